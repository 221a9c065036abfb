/** The frauds against the real prover. After a change of the circuit, RECORD=1 renews the proofs of the unit tests. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { afterAll, expect, test } from "vitest";
import { openProver } from "../../../netting/prover-process.ts";
import { developmentProver } from "../../../netting/testing/development-prover.ts";
import { banks, base64, entry, netIn, nettingChain, signCycle } from "../../../protocol/ledger/testing/netting.ts";
import { testFrauds } from "../../../protocol/ledger/testing/netting-frauds.ts";
import { statementOf } from "../../../protocol/netting/cycle-settlement.ts";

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

test("fraud: a debtor and the agent cannot state less than the gross sum, even if the net is a credit", async () => {
  const on = nettingChain({ verifyingKey: recorded.verifyingKey, requireProof: true });
  on.govern({ kind: "relimit", institution: banks[0]!, currency: "EUR", perDayLimit: 100 });
  const entries = [entry(0, 1, 20), entry(0, 2, 10), entry(1, 0, 31)];
  function stating(paid: bigint, proof: string) {
    const netted = netIn(on.group(), entries);
    return signCycle(on.chainId, on.group(), { ...netted, paid: netted.paid.with(0, paid) }, { proof });
  }
  const prove = (paid: bigint) => prover.prove(statementOf(on.group(), stating(paid, "")), entries);
  for (const expected of [30, 60]) {
    expect(await prove(29n)).toMatchObject({ kind: "unsatisfied" });
    const honest = await prove(30n);
    assert(honest.kind === "proven");
    const proof = base64(honest.proof);
    expect([on.settle(stating(29n, proof)), on.settle(stating(30n, proof))]).toEqual(["the proof is invalid", ""]);
    expect(on.chain.ledger.accounts.committed(0).dayTotal).toBe(expected);
  }
});

afterAll(() => {
  const file = new URL("../../../protocol/ledger/golden/netting-proofs.json", import.meta.url);
  if (process.env["RECORD"]) writeFileSync(file, `${JSON.stringify(recorded, null, 2)}\n`);
});
