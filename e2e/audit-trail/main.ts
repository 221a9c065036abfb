/** `npm run e2e:audit-trail` tests what auditors rely on, at full size. Ends with `N passed, N failed`. */
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createScenarios } from "../scenario-runner.ts";
import { testArchiveOutage } from "./archive-outage.ts";
import { testStandaloneVerification } from "./signed-day.ts";
import { expectVerdict, runTamperScenarios } from "./tamper-detection.ts";

const { scenario, end } = createScenarios();
const parts: Readonly<Record<string, (directory: string) => Promise<void>>> = {
  log: (directory) =>
    runTamperScenarios({ scenario }, join(directory, "log"), Number(process.env["TRAIL_RECORDS"] ?? 1_000_000)),
  day: (directory) =>
    scenario("a signed day, with only the program, the auditor's public key and the genesis document", () =>
      testStandaloneVerification(directory),
    ),
  archive: (directory) =>
    scenario("ten minutes without an archive, a validator killed and a disk full meanwhile", async () => {
      const { archive, genesis, summary } = await testArchiveOutage(directory);
      return `${summary}\n        ${await expectVerdict([archive], genesis, "INTACT")}`;
    }),
};

const help = `npm run e2e:audit-trail -- [${Object.keys(parts).join("|")}]…

TRAIL_RECORDS is the length of the audit trail, by default a million.`;

const wanted = process.argv.slice(2);
const unknown = wanted.find((name) => !(name in parts));
if (unknown !== undefined) {
  console.log(unknown === "--help" ? help : `There is no part ${unknown}.\n\n${help}`);
  process.exit(unknown === "--help" ? 0 : 2);
}
const directory = mkdtempSync(join(tmpdir(), "evidence-"));
for (const [name, run] of Object.entries(parts)) if (wanted.length === 0 || wanted.includes(name)) await run(directory);
end(directory);
