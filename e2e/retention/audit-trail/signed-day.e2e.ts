/** Verifies a signed day with nothing but the released program, the auditor's public key and the genesis document. */
import { execFileSync } from "node:child_process";
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { temporaryFolder } from "../../../lib/testing/temporary-folder.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { storeSwarm } from "../../../testkit/virtual-time/validators.ts";
import { buildKubectlPlugin, pluginName } from "../../../tools/release/kubectl-plugin.ts";

const source = join(import.meta.dirname, "../../../cli/main.ts");

scenario("a signed day, with only the program, the auditor's public key and the genesis document", async () => {
  const auditor = temporaryFolder();
  const reader = temporaryFolder();
  const stored = await storeSwarm(join(auditor, "store"));
  writeFileSync(join(auditor, "genesis.json"), stored.genesis);
  const simulated = ["--day", stored.day, "--trusting-period", "36500"];
  for (const args of [
    ["keys", "keys"],
    ["sign", "store", "--keys", "keys", "--genesis", "genesis.json", "-o", "day.json", ...simulated],
  ])
    execFileSync(process.execPath, [source, "audit", ...args], { cwd: auditor, stdio: "pipe" });

  execFileSync("tar", ["-xz", pluginName], { cwd: reader, input: (await buildKubectlPlugin()).archive });
  for (const name of ["day.json", "genesis.json"]) copyFileSync(join(auditor, name), join(reader, name));
  copyFileSync(join(auditor, "keys/auditor.pub"), join(reader, "auditor.pub"));
  const day = JSON.parse(readFileSync(join(reader, "day.json"), "utf8"));
  day.report.totals[0].paid += "0";
  writeFileSync(join(reader, "forged.json"), JSON.stringify(day));

  const verify = (file: string) => {
    const args = ["audit", "verify-day", file, "--auditor", "auditor.pub", "--genesis", "genesis.json"];
    return runProcess(join(reader, pluginName), args, { cwd: reader, env: {} });
  };
  const [genuine, forged] = [await verify("day.json"), await verify("forged.json")];
  if (genuine.code !== 0 || forged.code !== 1) throw new Error(JSON.stringify({ genuine, forged }));
  return `${genuine.stdout.split("\n")[0]}; another total: ${forged.stdout.trim()}`;
});
