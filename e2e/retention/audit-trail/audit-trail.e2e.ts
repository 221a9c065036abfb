/** `npm run e2e:audit-trail` tests what auditors rely on, at full size. */
import { join } from "node:path";
import { describe } from "vitest";
import { scenario, useLogDirectory } from "../../../testkit/scenario.ts";
import { testArchiveOutage } from "./archive-outage.ts";
import { testFastBlocks } from "./fast-blocks.ts";
import { defineTamperScenarios, expectVerdict } from "./tamper-detection.ts";
import { testStandaloneVerification } from "./verify-signed-day-standalone.ts";

const records = Number(process.env["TRAIL_RECORDS"] ?? 1_000_000);
const directory = useLogDirectory("evidence-");

describe(`a trail of ${records} records`, () => defineTamperScenarios(join(directory, "log"), records));

scenario("a signed day, with only the program, the auditor's public key and the genesis document", () =>
  testStandaloneVerification(directory),
);

scenario("ten minutes without an archive, a validator killed and a disk full meanwhile", async () => {
  const { archive, genesis, summary } = await testArchiveOutage(directory);
  return `${summary}\n        ${await expectVerdict([archive], genesis, "INTACT")}`;
});

scenario("the archived trails have no gap at the highest block rate", () => testFastBlocks(directory));
