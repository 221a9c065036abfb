import { bytesToHex } from "@noble/hashes/utils.js";
import { expect, test } from "vitest";
import { decodeGossip } from "../../protocol/codec/gossip.ts";
import { messageIdHash } from "../../protocol/codec/payment-message.ts";
import { publicKeysOf } from "./testing/governance-transactions.ts";
import { asOperator, separateSites } from "./testing/named-keys.ts";
import { type Swarm, startSwarm } from "./testing/swarm.ts";

/** Sends a payment every 50 ms, and returns the 90th percentile of their times to settlement, ms. */
async function pay(swarm: Swarm, count: number): Promise<number> {
  const { world } = swarm;
  const sentAt = new Map<string, number>();
  const waits: number[] = [];
  const stop = new AbortController();
  void (async () => {
    for await (const { messages } of swarm.driver(0).services.settlements(0, stop.signal))
      for (const message of messages) {
        const since = sentAt.get(bytesToHex(message.messageIdHash));
        if (since !== undefined && message.settled > 0) waits.push(world.now() - since);
      }
  })();
  while (sentAt.size < count) {
    const id = `at ${world.now()}`;
    sentAt.set(bytesToHex(messageIdHash(id)), world.now());
    swarm.submit(0, swarm.message({ id }));
    await world.runFor(50);
  }
  await swarm.until(() => waits.length === count, 5_000);
  stop.abort();
  return waits.toSorted((a, b) => a - b)[Math.floor(0.9 * (count - 1))]!;
}

test("a site that votes but never proposes stays demoted when it replaces its seat by one of another name", async () => {
  const swarm = await startSwarm({ seed: 1, powers: [12, 12, 12, 12], sites: separateSites, learners: 1 });
  const mute = swarm.nodes.slice(3).map(({ name }) => name);
  swarm.network.tap((from, _, bytes) => {
    const message = mute.includes(from) ? decodeGossip(bytes) : undefined;
    return message?.kind === "ok" && message.value.kind === "proposal" ? undefined : bytes;
  });
  const demoted = () => swarm.status(0).standings.flatMap(({ id, demoted }) => (demoted ? id : []));
  const undemoted = await pay(swarm, 40);
  while (demoted().length === 0 && swarm.world.now() < 120_000) await pay(swarm, 20);
  expect(demoted()).toEqual(["seat-3"]);
  // A demoted seat still leads now and then, which must not decide the percentile.
  const before = await pay(swarm, 150);
  expect(undemoted).toBeGreaterThan(5 * before);

  const keys = publicKeysOf(swarm.signersOf(4), { site: "site-3", seat: "site-3-b" });
  const members = [{ id: "site-3-b", power: 12, region: "eu-north", ...keys }];
  const { epoch } = swarm.status(0);
  const { bytes } = asOperator(
    swarm.chain.chainId,
    3,
    { kind: "set-seats", site: "site-3", members, remove: ["seat-3"] },
    epoch,
  );
  expect(await swarm.driver(0).services.submitGovernance(bytes)).toMatchObject({ kind: "accepted" });
  await swarm.until(() => swarm.status(0).epoch > epoch, 20_000);
  expect(demoted()).toEqual(["site-3-b"]);
  expect(await pay(swarm, 150)).toBeLessThan(2 * before);
});
