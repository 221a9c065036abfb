/** A residency zone that cannot sign delays only its own payments. Parameters and limits are the defaults. */
import { expect, test } from "vitest";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { decodeGossip, type Gossip } from "../../protocol/codec/gossip.ts";
import { messageHash, messageIdHash } from "../../protocol/codec/payment-message.ts";
import { abandonAfterMs } from "./mempool/zone-certifier.ts";
import { seatRotation } from "./testing/governance-transactions.ts";
import type { MessageOptions } from "./testing/payment-messages.ts";
import { type Swarm, startSwarm } from "./testing/swarm.ts";
import { allSettled, awaitResult, refuseRequests, submitUntilSettled } from "./testing/swarm-helpers.ts";

const zones = [["EU"], [], [], ["EU"]];
const eu = { id: "eu", zone: 1, private: "Erika Mustermann" };
const outage = "residency zone EU cannot sign: its payments wait for seat-3";
/** The gossip by which others may learn of a member's attestation. */
const withAttestations: readonly Gossip["kind"][] = ["attestations", "certified", "proposal"];

const pay = (swarm: Swarm, at: number, of: MessageOptions) => swarm.submit(at, swarm.message(of), swarm.privateOf(of));
const stateOf = async (swarm: Swarm, at: number, id: string) =>
  (await awaitResult(swarm, swarm.driver(at).services.message(0, messageIdHash(id)))).kind;

/** Drops the gossip for which `isLost` holds. Returns the dropped messages. */
function loseGossip(swarm: Swarm, isLost: (from: number, message: Gossip, to: string) => boolean): readonly Gossip[] {
  const lost: Gossip[] = [];
  swarm.network.tap((from, to, bytes) => {
    const read = decodeGossip(bytes);
    if (
      read.kind !== "ok" ||
      !isLost(
        swarm.nodes.findIndex(({ name }) => name === from),
        read.value,
        to,
      )
    )
      return bytes;
    lost.push(read.value);
    return undefined;
  });
  return lost;
}

test.each([4, 8])(
  "with %i seats and half of the zone down, its payments wait and all others settle",
  async (members) => {
    const swarm = await startSwarm({ seed: 1, members, zones: [...zones, ...zones].slice(0, members) });
    await submitUntilSettled(swarm, 0, "first", 1);
    const down = [3, 7].filter((seat) => seat < members);
    for (const seat of down) swarm.crash(seat);
    const underWay = pay(swarm, 0, eu);
    for (let i = 0; i < 4; i++) {
      pay(swarm, 0, { id: `instant ${i}`, institution: 2, life: 10_000 });
      await swarm.world.runFor(3_000);
      expect(swarm.settled(1)).toBe(i + 2);
    }
    const later = pay(swarm, 0, { ...eu, id: "later" });
    await swarm.until(() => later.result !== undefined, 10);
    const reason = expect.stringContaining(outage);
    for (const { result } of [underWay, later]) expect(result).toEqual({ kind: "not-ready", reason });
    for (const at of [0, 1]) expect(swarm.status(at)).toMatchObject({ notReady: "", zones: [{ outage: reason }] });
    expect(swarm.status(0).queuedPayments).toBe(1);

    for (const seat of down) await swarm.start(seat);
    // A returning member may attest before its first vote, which is what ends the outage.
    await swarm.until(() => allSettled(swarm, 6)() && swarm.status(0).zones[0]?.outage === "", 3_000);
  },
);

test("while consensus is stalled, a backlog adds little traffic and learners add none", async () => {
  const swarm = await startSwarm({ seed: 1, zones, learners: 1 });
  await submitUntilSettled(swarm, 0, "first", 1);
  let isStalled = true;
  const sent: { from: number; kind: string }[] = [];
  loseGossip(swarm, (from, { kind }, to) => {
    if (to === swarm.nodes[1]?.name) sent.push({ from, kind });
    return isStalled && kind === "proposal";
  });
  for (let i = 0; i < 20; i++) {
    pay(swarm, 0, { ...eu, id: `eu ${i}` });
    await swarm.world.runFor(100);
  }
  await swarm.world.runFor(30_000);
  expect(swarm.settled(1)).toBe(1);
  const count = (...kinds: string[]) => sent.filter(({ from, kind }) => from === 0 && kinds.includes(kind)).length;
  expect.soft(count("certified")).toBeLessThan(count("vote", "certificate") / 3);
  expect.soft(sent.filter(({ from }) => from === 4).length).toBe(0);
  isStalled = false;
  await swarm.until(allSettled(swarm, 21), 30_000);
});

test("no payment spends the credit of one that waits for its zone", async () => {
  const swarm = await startSwarm({ seed: 2, zones });
  const balances = () =>
    swarm
      .driver(1)
      .services.directory()
      .accounts.map(({ balance }) => balance);
  const spend = (id: string) => pay(swarm, 1, { id, institution: 1, amount: Number(swarm.openings[1]) + 1 });
  swarm.crash(3);
  pay(swarm, 0, eu);
  await swarm.world.runFor(500);
  const early = spend("early");
  await swarm.world.runFor(3_000);
  expect([early.result?.kind, await stateOf(swarm, 1, eu.id), balances()]).toEqual([
    "accepted",
    "pending",
    swarm.openings,
  ]);
  await swarm.start(3);
  await swarm.until(allSettled(swarm, 1), 3_000);
  spend("covered");
  await swarm.until(allSettled(swarm, 2), 3_000);
});

test.each([
  ["half of its zone", [1, 1, 1, 1], 0],
  ["its only holder, whom the rest of the zone asks in vain,", [1, 3, 3, 3], 3],
])("an accepted payment settles although %s fails at once", async (_, powers, at) => {
  const port = refuseRequests((index, protocol) => at === 3 && index === 0 && protocol === "batch");
  const swarm = await startSwarm({ seed: 3, zones, powers, port });
  await submitUntilSettled(swarm, 0, "first", 1);
  let isUp = true;
  loseGossip(swarm, (_from, { kind }) => isUp && kind === "proposal");
  const sent = pay(swarm, at, eu);
  await swarm.until(() => sent.result?.kind === "accepted", 100);
  await swarm.world.runFor(5);
  expect(await stateOf(swarm, 1, eu.id)).toBe("pending");
  swarm.crash(3);
  isUp = false;
  await swarm.until(allSettled(swarm, 2, [0, 1, 2]), 3_000);
});

test("a member that votes and never attests is named, and its zone's backlog takes no room from others", async () => {
  const swarm = await startSwarm({ seed: 4, zones, limits: { queuePayments: 64, batchPayments: 1 } });
  const lost = loseGossip(swarm, (from, { kind }) => from === 3 && withAttestations.includes(kind));
  const backlog = [];
  for (let i = 0; i < 70; i++) {
    backlog.push(pay(swarm, 0, { ...eu, id: `eu ${i}`, institution: i % 3 }));
    await swarm.world.runFor(1);
  }
  expect(backlog.at(-1)?.result?.kind).toBe("overloaded");
  pay(swarm, 0, { id: "during", institution: 3, payments: 8 });
  await swarm.until(() => swarm.settled(0) === 8, 3_000);
  await swarm.world.runFor(6_000);
  expect(lost.map(({ kind }) => kind)).toContain("attestations");
  expect(swarm.status(0)).toMatchObject({ notReady: "", settledPayments: 8, zones: [{ outage }] });
});

test("any leader orders a batch that a member has attested only to its creator", async () => {
  const swarm = await startSwarm({ seed: 10, zones });
  const lost = loseGossip(swarm, (from, { kind }, to) =>
    kind === "proposal"
      ? from === 0 || from === 3
      : from === 3 && withAttestations.includes(kind) && to !== swarm.nodes[0]?.name,
  );
  pay(swarm, 0, eu);
  await swarm.until(allSettled(swarm, 1), 5_000);
  expect(lost.map(({ kind }) => kind)).toContain("attestations");
});

test("a member that is connected and silent shows as its zone's outage without any payment", async () => {
  const swarm = await startSwarm({ seed: 5, zones });
  await swarm.world.runFor(5_000);
  expect(swarm.status(1).zones[0]?.outage).toBe("");
  loseGossip(swarm, (from) => from === 3);
  await swarm.until(() => swarm.status(1).zones[0]?.outage === outage, 6_000);
});

test("an accepted payment is certified again after all members have lost power", async () => {
  const swarm = await startSwarm({ seed: 6, zones });
  const sent = pay(swarm, 0, eu);
  await swarm.until(() => sent.result?.kind === "accepted", 100);
  expect(swarm.status(0).finalizedHeight).toBe(0);
  for (const node of swarm.nodes.keys()) swarm.crash(node);
  for (const node of swarm.nodes.keys()) {
    await swarm.start(node);
    await swarm.world.runFor(100);
  }
  await swarm.until(allSettled(swarm, 1), 5_000);
});

test("a zone recovers although its member returns with a batch that has expired", async () => {
  const swarm = await startSwarm({ seed: 7, zones });
  let isMuted = true;
  const lost = loseGossip(swarm, (from, { kind }) => isMuted && from === 3 && withAttestations.includes(kind));
  pay(swarm, 0, { ...eu, life: 1_000 });
  await swarm.until(() => swarm.status(0).zones[0]?.outage === outage, 6_000);
  expect(lost).not.toEqual([]);
  swarm.crash(3);
  isMuted = false;
  await swarm.start(3);
  await swarm.until(() => swarm.status(0).queuedPayments === 0, 3_000);
  expect(swarm.status(0)).toMatchObject({ settledPayments: 0, zones: [{ outage: "" }] });
});

test("a waiting payment settles once governance moves its zone, and the new members hold its private payload", async () => {
  const swarm = await startSwarm({ seed: 8, zones });
  swarm.crash(3);
  const bytes = swarm.message(eu);
  swarm.submit(0, bytes, swarm.privateOf(eu));
  await swarm.world.runFor(3_000);
  // The batch's creator forgets to push it.
  swarm.crash(0);
  await swarm.start(0);
  const holders = () => [1, 2].filter((at) => swarm.nodes[at]?.store?.hasPrivate(toHex(messageHash(bytes))));
  expect([await stateOf(swarm, 1, eu.id), holders()]).toEqual(["pending", []]);
  const early = loseGossip(swarm, (from, { kind }) => kind === "attestations" && from > 0 && !holders().includes(from));
  const members = swarm.chain.genesis.members.map((member, at) => ({
    ...member,
    zones: at === 1 || at === 2 ? ["EU"] : [],
  }));
  await swarm.driver(1).services.submitGovernance(swarm.governance(0, { kind: "set-members", members }).bytes);
  await swarm.until(() => swarm.settled(1) === 1, 5_000);
  expect([early, holders()]).toEqual([[], [1, 2]]);
});

test("members outside a zone keep its waiting batch only for as long as somebody attests it", async () => {
  const swarm = await startSwarm({ seed: 9, zones, parameters: { idleInterval: 60_000, tickInterval: 60_000 } });
  swarm.crash(3);
  pay(swarm, 0, eu);
  await swarm.world.runFor(10_000);
  loseGossip(swarm, (_from, { kind }) => kind === "attestations");
  await swarm.world.runFor(abandonAfterMs - 1_000);
  expect(await stateOf(swarm, 1, eu.id)).toBe("pending");
  await swarm.world.runFor(2_000);
  expect([await stateOf(swarm, 0, eu.id), await stateOf(swarm, 1, eu.id)]).toEqual(["pending", "unknown"]);
});

test.each([
  ["one", [["EU"], [], [], []]],
  ["two", zones],
])("rotating a seat of a zone of %s under load is no outage, and resent payments settle once", async (size, layout) => {
  const swarm = await startSwarm({ seed: 1, zones: layout, learners: 1 });
  for (const from of swarm.nodes)
    for (const to of swarm.nodes) swarm.network.link(from.name, to.name, { delay: [10, 40] });
  await swarm.until(() => swarm.status(4).executedHeight > 1, 10_000);
  const rotation = { ...seatRotation(swarm, 0, swarm.signersOf(4)), keepAs: "blue" };
  void swarm.driver(1).services.submitGovernance(swarm.governance(0, rotation).bytes);
  const sent = [];
  for (let i = 0; i < 15; i++) {
    const of = { ...eu, id: `eu ${i}` };
    const parts = [swarm.message(of), swarm.privateOf(of)] as const;
    sent.push({ parts, answer: swarm.submit(0, ...parts) });
    await swarm.world.runFor(20);
  }
  await swarm.world.runFor(6_000);
  expect(swarm.status(0).queuedPayments).toBeGreaterThan(0);
  expect(swarm.status(0)).toMatchObject({ epoch: 1, zones: [{ outage: "" }] });
  // A zone's only member takes the private payloads with it, so the gateway has to resend what it accepted last.
  const accepted = sent.filter(({ answer }) => answer.result?.kind === "accepted");
  if (size === "two") expect(swarm.settled(1)).toBeGreaterThanOrEqual(accepted.length);
  for (const { parts } of sent) swarm.submit(4, ...parts);
  await swarm.world.runFor(3_000);
  expect(swarm.settled(1)).toBe(sent.length);
});
