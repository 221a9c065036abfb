import { expect, test } from "vitest";
import { ed25519Signer } from "../../../lib/keys/ed25519.ts";
import { encodeGossip } from "../../../protocol/codec/gossip.ts";
import { buildInstitutionTransaction } from "../../../protocol/ledger/state/governance/transaction.ts";
import { epochEnding } from "../../simulator/strategies/epoch-change-replay.ts";
import { createByzantineSwarm } from "../testing/byzantine.ts";
import { buildKeyRotation, evidenceAgainst, seatRotation } from "../testing/governance-transactions.ts";
import { asOwner, newGovernors, newOperator, separateSites } from "../testing/named-keys.ts";
import { seeded } from "../testing/payment-messages.ts";
import { type Swarm, startSwarm } from "../testing/swarm.ts";
import { allMembers, allSettled, submitUntilAccepted, submitUntilSettled } from "../testing/swarm-helpers.ts";

const parameters = { idleInterval: 50 };
const submit = (swarm: Swarm, { bytes }: { readonly bytes: Uint8Array }, node = 0) =>
  swarm.driver(node).services.submitGovernance(bytes);
const epochs = (swarm: Swarm) => allMembers.map((node) => swarm.status(node).epoch);
/** Returns these members' votes against a leader's block. */
const refusals = (swarm: Swarm, nodes: readonly number[] = allMembers) =>
  nodes.flatMap((node) =>
    swarm.nodes[node]!.events.filter((event) => event.kind === "vote-cast" && event.reason === "invalid-proposal"),
  );

/** Runs until a new block of each of these members is final, so that whatever their pools hold has been proposed. */
async function untilEachHasLed(swarm: Swarm, nodes: readonly number[] = allMembers): Promise<void> {
  const before = swarm.nodes.map(({ events }) => events.length);
  const blocks = (node: number, kind: "proposed" | "finalized") =>
    swarm.nodes[node]!.events.slice(before[node]).flatMap((event) =>
      event.kind === "consensus" && event.event.kind === kind ? [event.event.block] : [],
    );
  const hasLed = (node: number) => blocks(node, "proposed").some((own) => blocks(node, "finalized").includes(own));
  await swarm.until(() => nodes.every(hasLed), 5_000);
}

test("a pending transaction of a replaced governance set is void, and blocks no leader", async () => {
  const swarm = await startSwarm({ seed: 41, parameters });
  const replace = swarm.governance(0, newGovernors(swarm.chain.chainId, 1, ["successor"]));
  const fund = swarm.governance(1, {
    kind: "fund",
    institution: "QSWADEFFXXX",
    currency: "EUR",
    amount: 1000,
    reference: "T2-1",
  });
  for (const transaction of [replace, fund]) expect((await submit(swarm, transaction)).kind).toBe("accepted");
  await swarm.until(() => epochs(swarm).every((at) => at === 1), 5_000);
  await submitUntilAccepted(swarm, 1, "after");
  await swarm.until(allSettled(swarm, 10), 1_000);
  await untilEachHasLed(swarm);
  expect(refusals(swarm)).toEqual([]);
  expect(await submit(swarm, fund)).toMatchObject({ kind: "refused" });
});

test.each([
  ["convicts after the owner's rotation", true],
  ["is void after governance's revocation", false],
])("pending evidence against a seat's replaced keys %s, and blocks no leader", async (_, byOwner) => {
  const swarm = await startSwarm({ seed: 42, parameters, learners: 1, sites: separateSites });
  const evidence = evidenceAgainst(swarm, 3);
  const action = seatRotation(swarm, 3, swarm.signersOf(4));
  const rotate = byOwner ? asOwner(swarm.chain.chainId, 3, action) : swarm.governance(0, action);
  expect((await submit(swarm, rotate)).kind).toBe("accepted");
  const { events, port } = swarm.nodes[0]!;
  // The block that ends the epoch is already proposed, so it cannot carry the evidence any more.
  await swarm.until(() => events.some((event) => event.kind === "vote-cast"), 5_000);
  port.send([swarm.nodes[1]!.name], encodeGossip({ kind: "governance", transaction: evidence.bytes }));
  port.send([swarm.nodes[2]!.name], encodeGossip({ kind: "governance", transaction: evidence.bytes }));
  const nodes = [0, 1, 2, 4];
  const lastEpoch = byOwner ? 2 : 1;
  await swarm.until(() => nodes.every((node) => swarm.status(node).epoch === lastEpoch), 5_000);
  await submitUntilAccepted(swarm, 1, "after");
  await swarm.until(allSettled(swarm, 10, nodes), 1_000);
  await untilEachHasLed(swarm, [0, 1, 2]);
  expect([refusals(swarm, nodes), swarm.status(0).epoch]).toEqual([[], lastEpoch]);
  expect(await submit(swarm, evidence)).toMatchObject({ kind: "refused" });
});

test("a leader who repeats a transaction that ended an epoch ends no other", async () => {
  const swarm = createByzantineSwarm(3, epochEnding, { seed: 43, parameters });
  await swarm.startAll();
  // After the second change the first would have an effect again, so only its remembered digest stands against it.
  for (const [nonce, idleInterval] of [60, 70].entries()) {
    const change = swarm.governance(nonce, { kind: "set-parameters", parameters: { idleInterval } });
    expect((await submit(swarm, change)).kind).toBe("accepted");
    await swarm.until(() => epochs(swarm).every((at) => at > nonce), 5_000);
  }
  const [attacks, refused] = [swarm.attacks(), refusals(swarm, [0, 1, 2]).length];
  for (let i = 0; i < 4; i++) await submitUntilSettled(swarm, i % 3, `m${i}`);
  await swarm.until(() => refusals(swarm, [0, 1, 2]).length >= refused + 6 || swarm.status(0).epoch > 2, 5_000);
  expect(swarm.attacks()).toBeGreaterThan(attacks);
  expect(epochs(swarm)).toEqual([2, 2, 2, 2]);
});

test("what a seat's owner signed for a later epoch waits for that one, and ends it once", async () => {
  const swarm = await startSwarm({ seed: 44, parameters, sites: separateSites });
  expect((await submit(swarm, newOperator(swarm.chain.chainId, 2, 1))).kind).toBe("accepted");
  await submitUntilSettled(swarm, 1, "before");
  await swarm.world.runFor(200);
  expect(epochs(swarm)).toEqual([0, 0, 0, 0]);
  await submit(swarm, swarm.governance(0, { kind: "set-parameters", parameters: { idleInterval: 60 } }));
  await swarm.until(() => epochs(swarm).every((at) => at === 2), 5_000);
  await swarm.world.runFor(200);
  expect(epochs(swarm)).toEqual([2, 2, 2, 2]);
  expect(refusals(swarm)).toEqual([]);
});

test("an owner who signed for every epoch ahead leaves others the time to sign for one", async () => {
  const swarm = await startSwarm({ seed: 47, parameters: { idleInterval: 500 }, sites: separateSites });
  const request = (site: number, epoch: number) => newOperator(swarm.chain.chainId, site, epoch);
  for (let epoch = 0; epoch < 60; epoch++) expect((await submit(swarm, request(2, epoch))).kind).toBe("accepted");
  for (const seen of [1, 3]) {
    await swarm.until(() => epochs(swarm).every((at) => at >= seen), 15_000);
    const signed = request(1, seen);
    await swarm.world.runFor(5_000);
    expect((await submit(swarm, signed, 1)).kind).toBe("accepted");
    await swarm.until(() => epochs(swarm).every((at) => at === seen + 1), 1_000);
  }
  expect(refusals(swarm)).toEqual([]);
});

test("a bank that floods requests is throttled, and crowds out neither evidence nor another bank", async () => {
  const swarm = await startSwarm({ seed: 45, parameters });
  const answers = await Promise.all(Array.from({ length: 66 }, (_, n) => submit(swarm, buildKeyRotation(swarm, 0, n))));
  expect(answers.filter(({ kind }) => kind === "accepted")).toHaveLength(64);
  expect(answers.at(-1)).toEqual({ kind: "overloaded", retryAfterMs: 1_000 });
  const evidence = evidenceAgainst(swarm, 3);
  expect((await submit(swarm, buildKeyRotation(swarm, 1, 99))).kind).toBe("accepted");
  expect((await submit(swarm, evidence)).kind).toBe("accepted");
  // The bank's requests fill eight blocks.
  const heights = () => allMembers.map((node) => swarm.status(node).executedHeight);
  await swarm.until(() => heights().every((height) => height >= 3), 5_000);
  expect(Math.max(...heights())).toBeLessThan(6);
  for (const node of allMembers) expect(await submit(swarm, evidence, node)).toMatchObject({ kind: "refused" });
});

test("evidence convicts its member even if all validators restart before a block has it", async () => {
  const swarm = await startSwarm({ seed: 46, parameters });
  const evidence = evidenceAgainst(swarm, 3);
  for (const node of [2, 3]) swarm.crash(node);
  expect((await submit(swarm, evidence)).kind).toBe("accepted");
  await swarm.world.runFor(500);
  for (const node of [0, 1]) swarm.crash(node);
  await swarm.startAll();
  await submitUntilSettled(swarm, 1, "after");
  await swarm.until(() => allMembers.every((node) => swarm.status(node).executedHeight > 8), 20_000);
  for (const node of allMembers) expect(await submit(swarm, evidence, node)).toMatchObject({ kind: "refused" });
});

test("requests that a Byzantine member sends to one member only are relayed, so that it times out on no leader", async () => {
  const swarm = await startSwarm({ seed: 48 });
  await swarm.world.runFor(1_000);
  const [recipient, byzantine] = [swarm.nodes[0]!, swarm.nodes[3]!];
  const { sign } = ed25519Signer(seeded("institution 0"));
  for (let i = 0; i < 10; i++) {
    const signedAt = Math.floor(recipient.clock.now().wall);
    const action = { kind: "delegate-institution", bic: "QSWADEFFXXX", signedAt } as const;
    const transaction = buildInstitutionTransaction(swarm.genesisConfig.chainId, action, sign).bytes;
    byzantine.port.send([recipient.name], encodeGossip({ kind: "governance", transaction }));
    await swarm.world.runFor(500);
  }
  expect(swarm.status(1).executedHeight).toBeGreaterThan(9);
  expect(recipient.events.filter((event) => event.kind === "vote-cast" && event.vote === "nullify")).toEqual([]);
});
