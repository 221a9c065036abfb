/** The frauds against the real prover. After a change of the circuit, RECORD=1 renews the proofs of the unit tests. */
import { writeFileSync } from "node:fs";
import { afterAll } from "vitest";
import { openProver } from "../../../netting/prover-process.ts";
import { developmentProver } from "../../../netting/testing/development-prover.ts";
import { base64 } from "../../../protocol/ledger/testing/netting.ts";
import { testFrauds } from "../../../protocol/ledger/testing/netting-frauds.ts";

const prover = await openProver(await developmentProver());
const recorded = { verifyingKey: base64(prover.verifyingKey), proofs: {} as Record<string, string> };

testFrauds({
  verifyingKey: () => recorded.verifyingKey,
  async prove(name, statement, entries) {
    const outcome = await prover.prove(statement, entries);
    if (outcome.kind === "failed") throw new Error(outcome.reason);
    if (outcome.kind === "proven") recorded.proofs[name] = base64(outcome.proof);
    return recorded.proofs[name];
  },
});

afterAll(() => {
  const file = new URL("../../../protocol/ledger/golden/netting-proofs.json", import.meta.url);
  if (process.env["RECORD"]) writeFileSync(file, `${JSON.stringify(recorded, null, 2)}\n`);
});
