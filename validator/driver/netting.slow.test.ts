import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { ed25519Signer } from "../../lib/keys/ed25519.ts";
import { signatureChecks } from "../../protocol/crypto/set-signature-checks.ts";
import {
  type CycleProof,
  encodeNettedProof,
  proveCycle,
  verifyNettedProof,
} from "../../protocol/ledger/proofs/netting-proof.ts";
import { genesisAnchor } from "../../protocol/ledger/proofs/validator-set-handover.ts";
import {
  buildAgentTransaction,
  buildInstitutionTransaction,
} from "../../protocol/ledger/state/governance/transaction.ts";
import { agent, base64, entry, memberTerms, netIn, opening, signCycle } from "../../protocol/ledger/testing/netting.ts";
import { loadProofVerifier } from "../../protocol/netting/groth16.ts";
import { lastCycle, type NettingGroup } from "../../protocol/netting/group.ts";
import { seeded } from "./testing/payment-messages.ts";
import { startSwarm } from "./testing/swarm.ts";
import { allMembers } from "./testing/swarm-helpers.ts";

const recorded = new URL("../../protocol/ledger/golden/netting-proofs.json", import.meta.url);
const { verifyingKey, proofs } = JSON.parse(readFileSync(recorded, "utf8"));

test("a proven cycle of the largest size passes pools and blocks, ends no epoch, and is provable offline", async () => {
  // Compiling takes real time, which the virtual clock does not wait for.
  await loadProofVerifier();
  const swarm = await startSwarm({ seed: 61, parameters: { idleInterval: 50 } });
  const { chainId, genesis } = swarm.chain;
  const { services } = swarm.driver(0);
  const group = () => services.settledSections()!.sections.netting![0]!;
  async function submit({ bytes }: { bytes: Uint8Array }, isDone: (group: NettingGroup) => boolean) {
    expect(await services.submitGovernance(bytes)).toMatchObject({ kind: "accepted" });
    await swarm.until(
      () => allMembers.every((node) => swarm.driver(node).services.settledSections()?.sections.netting?.some(isDone)),
      9_000,
    );
  }
  const banks = genesis.institutions.map(({ bic }) => bic);
  const members = memberTerms.map((terms, i) => ({ ...terms, bic: banks[i]! }));
  const keys = banks.map((_, i) => ({ key: "", sign: ed25519Signer(seeded(`institution ${i}`)).sign }));
  await submit(swarm.governance(0, opening({ verifyingKey, members })), () => true);
  const order = { group: "retail", bic: banks[0]!, sequence: 0, expiresAt: group().openedAt + 60_000, amount: 2_000 };
  await submit(
    buildInstitutionTransaction(chainId, { kind: "prefund-netting", ...order }, keys[0]!.sign),
    ({ members }) => members[0]!.balance > 0,
  );

  const netted = netIn(group(), [entry(0, 1, 1_000), entry(0, 2, 300), entry(1, 2, 450)]);
  const cycle = signCycle(chainId, group(), netted, { keys, proof: proofs.first });
  // An unused signature stands in for the bytes of 16 hybrid ones.
  cycle.signatures[2] = { expiresAt: 1, signature: base64(new Uint8Array(16 * 5_357)) };
  await submit(buildAgentTransaction(chainId, cycle, agent.sign), (now) => lastCycle(now) === 1);
  const [settled] = group().cycles;
  for (const number of [2, 3]) {
    const next = signCycle(chainId, group(), netIn(group(), [entry(2, 0, 1)]), { keys });
    await submit(buildAgentTransaction(chainId, next, agent.sign), (now) => lastCycle(now) === number);
  }
  expect(swarm.status(0).epoch).toBe(0);

  await swarm.until(() => services.settledSections()!.height > settled!.height + 10, 5_000);
  let range: Awaited<ReturnType<typeof services.blockRange>>;
  void services.blockRange({ first: 2, fromEpoch: 0, knownDirectory: new Uint8Array() }).then((found) => {
    range = found;
  });
  await swarm.until(() => range !== undefined, 1_000);
  const proof = proveCycle(range as Parameters<typeof proveCycle>[0], "retail", 1)!;
  const anchor = genesisAnchor(genesis, chainId, signatureChecks);
  const verify = (changes: Partial<CycleProof>, inclusion = netted.inclusionOf(1), from = anchor) =>
    verifyNettedProof(encodeNettedProof({ ...proof, ...changes }, inclusion), from, {
      now: services.settledSections()!.time,
    });
  expect(verify({})).toMatchObject({ kind: "proven", cycle: settled, creditorBic: banks[2], entry: { amount: 300 } });
  expect(verify({}, { ...netted.inclusionOf(1), entry: entry(0, 2, 301) })).toMatchObject({
    reason: "the payment is not in the cycle",
  });
  const transaction = Buffer.from(buildAgentTransaction(chainId, { ...cycle, cycle: 9 }, agent.sign).bytes).toString(
    "hex",
  );
  for (const forged of [{ transaction }, { time: 1 }, { idsDigest: "0".repeat(64) }, { block: "00" }, { block: "x" }])
    expect(verify(forged).kind).toBe("refused");
  const stranger = genesisAnchor(genesis, swarm.genesisConfig.anchor.hash, signatureChecks);
  expect(verify({}, undefined, stranger).kind).toBe("refused");
});
