/** The ceremony of docs/operations/netting.md, with the image's prover and one process for each step. */
import { execFile } from "node:child_process";
import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { createHome } from "../../../cli/testing/run-cli-process.ts";
import { openProver } from "../../../netting/prover-process.ts";
import { sampleCycle } from "../../../netting/testing/sample-cycle.ts";
import { loadProofVerifier, verifyCycleProof } from "../../../protocol/netting/groth16.ts";
import { isLong, needsLong } from "../../../testkit/size.ts";
import { collectProver } from "../../../tools/image/prover.ts";

const beacon = "ab".repeat(32);

// Even the smallest circuit takes minutes to enter the second phase, and again to verify.
test("two parties create keys that prove a cycle, and neither can drop the other's part", async ({ skip }) => {
  skip(!isLong, needsLong);
  using home = createHome();
  const cwd = home.path;
  const program = join(cwd, "netting-prover");
  const run = async (command: string) => (await promisify(execFile)(program, command.split(" "), { cwd })).stdout;
  const { file, modules } = await collectProver();
  expect(modules.map(({ name }) => name)).toContain("github.com/consensys/gnark");
  writeFileSync(program, file.contents, { mode: 0o755 });
  await run("begin transcript 2");
  const published: string[] = [];
  for (const phase of [1, 2]) {
    await expect(run(`close transcript ${beacon}`)).rejects.toThrow(`phase ${phase} has no contribution`);
    published.push(await run("contribute transcript"), await run("contribute transcript"));
    await expect(run("verify transcript keys")).rejects.toThrow(`phase ${phase} is not closed`);
    await run(`close transcript ${beacon}${phase}`);
  }
  const listed = await run("verify transcript keys");
  for (const line of published) expect(listed).toContain(/^[0-9a-f]{64} .*/.exec(line)![0]);

  const prover = await openProver({ program, keys: join(cwd, "keys") });
  const { statement, entries } = sampleCycle(2, 3);
  const outcome = await prover.prove(statement, entries);
  await loadProofVerifier();
  expect(outcome.kind === "proven" && verifyCycleProof(prover.verifyingKey, statement, outcome.proof)).toBe(true);

  cpSync(join(cwd, "transcript/phase1.2"), join(cwd, "transcript/phase1.1"));
  await expect(run("verify transcript other")).rejects.toThrow("phase 1 is invalid");
});
