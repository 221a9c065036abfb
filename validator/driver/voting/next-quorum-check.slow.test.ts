import { expect, test } from "vitest";
import { decodeGossip } from "../../../protocol/codec/gossip.ts";
import { seatIndex } from "../../../protocol/consensus/types.ts";
import { signatureChecks } from "../../../protocol/crypto/set-signature-checks.ts";
import { followReport } from "../../../protocol/ledger/proofs/chain-report-verification.ts";
import { genesisAnchor } from "../../../protocol/ledger/proofs/validator-set-handover.ts";
import { buildProposalTransaction } from "../../../protocol/ledger/state/governance/transaction.ts";
import { chainReportMessage } from "../../rpc/services/to-proto.ts";
import { alterProposal, substituteProposals } from "../../simulator/strategies/strategy.ts";
import { startWithAttacker } from "../testing/byzantine.ts";
import { seatRotation } from "../testing/governance-transactions.ts";
import { asOperator, keyNamed, separateSites } from "../testing/named-keys.ts";
import { signerNamed } from "../testing/payment-messages.ts";
import { type Swarm, startSwarm } from "../testing/swarm.ts";
import { allSettled, submitUntilAccepted } from "../testing/swarm-helpers.ts";

const options = { seed: 1, powers: [12, 12, 12, 12], sites: separateSites, learners: 1 };
const expulsion = { kind: "expel-site", site: "site-3" } as const;
const submit = (swarm: Swarm, { bytes }: { readonly bytes: Uint8Array }) =>
  swarm.driver(0).services.submitGovernance(bytes);
const untilEpoch = (swarm: Swarm, epoch: number) => swarm.until(() => swarm.status(0).epoch === epoch, 20_000);
const untilRunning = (swarm: Swarm) => swarm.until(() => swarm.status(0).executedHeight > 1, 10_000);

async function expectPayment(swarm: Swarm, nodes: number[], earlier = 0): Promise<void> {
  await submitUntilAccepted(swarm, 0, "after");
  await swarm.until(allSettled(swarm, earlier + 10, nodes), 20_000);
}

function moveAway(swarm: Swarm, node: number): void {
  const far = swarm.nodes[node]!.name;
  for (const { name } of swarm.nodes) {
    swarm.network.link(name, far, { delay: [140, 150] });
    swarm.network.link(far, name, { delay: [140, 150] });
  }
}

test.each([0, 15])("after %i payments, an expulsion waits until a lost site is repaired and votes", async (count) => {
  const swarm = await startSwarm(options);
  const { chainId, genesis } = swarm.chain;
  await untilRunning(swarm);
  swarm.crash(2);
  for (let i = 0; i < count; i++) {
    await submitUntilAccepted(swarm, 0, `${i}`, 1);
    await swarm.world.runFor(1_000);
  }
  if (count === 0) await swarm.world.runFor(4_500);
  expect(await submit(swarm, swarm.governance(0, expulsion))).toEqual({
    kind: "refused",
    reason: expect.stringContaining("would hold 24 power, a quorum would be 25 (silent or new: seat-2)"),
  });
  const governor = { key: keyNamed("governance"), sign: signerNamed("governance").sign };
  const proposal = { action: expulsion, expiresAt: genesis.time + 3_600_000, nonce: 1 };
  await submit(swarm, buildProposalTransaction(chainId, "approval", proposal, [governor]));
  await swarm.world.runFor(3_000);
  expect([swarm.status(0).governanceHeight > 0, swarm.status(0).epoch]).toEqual([true, 0]);
  await submit(swarm, asOperator(chainId, 2, seatRotation(swarm, 2, swarm.signersOf(4))));
  await untilEpoch(swarm, 2);
  await expectPayment(swarm, [0, 1, 4], count);
});

test.each([
  ["hides that a member is lost", undefined],
  ["reports a live member as silent", [seatIndex(2)]],
])("a leader that %s gets no votes for an expulsion", async (_, silent) => {
  let isArmed = false;
  let attacks = 0;
  const swarm: Swarm = await startWithAttacker(
    (member) => ({
      onSend: substituteProposals(member, (proposal) => {
        if (!isArmed) return undefined;
        attacks += 1;
        return alterProposal(
          member,
          proposal,
          { closing: true, silent },
          { governance: [swarm.governance(0, expulsion)] },
        );
      }),
    }),
    { ...options, learners: 0, parameters: { idleInterval: 200 } },
  );
  await untilRunning(swarm);
  if (!silent) swarm.crash(2);
  await swarm.world.runFor(3_000);
  isArmed = true;
  await swarm.until(() => attacks > 0, 20_000);
  await swarm.world.runFor(200);
  expect(swarm.nodes[0]!.events).toContainEqual(
    expect.objectContaining({ kind: "vote-cast", reason: "invalid-proposal" }),
  );
  expect(swarm.status(0).epoch).toBe(0);
});

test.each([true, false])("on a resting chain, an expulsion waits for a needed member's vote: %s", async (votes) => {
  const swarm = await startSwarm({ ...options, learners: 0, parameters: { idleInterval: 10_000 } });
  moveAway(swarm, 2);
  await swarm.world.runFor(10_000);
  await swarm.until(() => swarm.status(0).restedMs > 1_500 && swarm.status(0).restedMs < 2_500, 30_000);
  // It still answers pings, so that it stays connected.
  const isConsensus = (bytes: Uint8Array) => decodeGossip(bytes).kind === "ok";
  swarm.network.tap((from, _, bytes) =>
    !votes && from === swarm.nodes[2]!.name && isConsensus(bytes) ? undefined : bytes,
  );
  await swarm.world.runFor(5_000);
  expect(await submit(swarm, swarm.governance(0, expulsion))).toMatchObject({ kind: "accepted" });
  await swarm.world.runFor(votes ? 2_500 : 20_000);
  expect(swarm.status(0).epoch).toBe(Number(votes));
  if (votes) for (const node of [0, 1, 2]) expect(swarm.status(node).timeouts).toBe(0);
  await expectPayment(swarm, [0, 1]);
});

test("a distant member counts as live while the others are many views ahead of its votes", async () => {
  const swarm = await startSwarm({ ...options, learners: 0 });
  moveAway(swarm, 2);
  await untilRunning(swarm);
  const isBehind = () => !swarm.status(0).liveMembers.includes("seat-2");
  for (let i = 0; i < 1_000 && !isBehind(); i++) {
    swarm.submit(0, swarm.message({ id: `payment ${i}` }));
    await swarm.world.runFor(10);
  }
  expect(isBehind()).toBe(true);
  expect(await submit(swarm, swarm.governance(0, expulsion))).toMatchObject({ kind: "accepted" });
  await untilEpoch(swarm, 1);
});

test("a member that shows itself to only some makes few views fail, and the change follows once all see it", async () => {
  const swarm = await startSwarm({ ...options, learners: 0 });
  await untilRunning(swarm);
  let isHiding = true;
  swarm.network.tap((from, to, bytes) => {
    if (!isHiding || from !== swarm.nodes[2]!.name) return bytes;
    const read = decodeGossip(bytes);
    const isSignOfLife = read.kind === "ok" && read.value.kind === "vote" && read.value.vote.kind !== "notarize";
    return isSignOfLife && to !== swarm.nodes[1]!.name ? bytes : undefined;
  });
  await swarm.world.runFor(8_000);
  expect(await submit(swarm, swarm.governance(0, expulsion))).toMatchObject({ kind: "accepted" });
  const lastView = swarm.status(0).view + 48;
  await swarm.until(() => swarm.status(0).view > lastView, 120_000);
  const refused = swarm.nodes[1]!.events.filter(
    (each) => each.kind === "vote-cast" && each.reason === "invalid-proposal",
  );
  expect(refused.length).toBeGreaterThan(0);
  expect(refused.length).toBeLessThanOrEqual(6);
  isHiding = false;
  await swarm.until(() => swarm.status(0).epoch === 1, 60_000);
});

test("three sites revoke a validator's key; payments and readers of proofs go on", async () => {
  const swarm = await startSwarm(options);
  await untilRunning(swarm);
  await submit(swarm, swarm.governance(0, expulsion));
  await untilEpoch(swarm, 1);
  await swarm.world.runFor(2_000);
  const revocation = { ...seatRotation(swarm, 2, swarm.signersOf(4)), withoutLiveQuorum: true };
  await submit(swarm, swarm.governance(1, revocation));
  await untilEpoch(swarm, 2);
  await expectPayment(swarm, [0, 1, 4]);
  const {
    handovers = [],
    header,
    finalization,
  } = chainReportMessage(await swarm.driver(0).services.chainReport(0, []));
  const anchor = genesisAnchor(swarm.chain.genesis, swarm.chain.chainId, signatureChecks);
  const followed = followReport(anchor, { handovers, header: header!, finalization: finalization! }, signatureChecks);
  expect(followed).toMatchObject({ kind: "reached", next: { set: { epoch: 2 } } });
});
