import { expect, test } from "vitest";
import { buildBatch } from "../../protocol/codec/batch.ts";
import { checkMessage, messageHash, messageIdHash } from "../../protocol/codec/payment-message.ts";
import { encodeBatchPush } from "../../protocol/codec/peer-requests.ts";
import { unwrap } from "../../protocol/codec/testing/unwrap.ts";
import { outcomesOf } from "../../protocol/ledger/payments/bundle-execution.ts";
import type { MessageState } from "./service-interfaces.ts";
import { type Swarm, startSwarm } from "./testing/swarm.ts";

/** Makes the last member send all peers a copy of the message with an invalid signature. */
function forge(swarm: Swarm, original: Uint8Array, content: Uint8Array): void {
  const forged = original.slice();
  forged[170]! ^= 1;
  const copy = unwrap(checkMessage(forged));
  const push = encodeBatchPush({
    batch: buildBatch(0, [copy], undefined, content.length).bytes,
    privates: [{ message: messageHash(forged), content }],
  });
  const [faulty, ...others] = swarm.nodes.toReversed();
  for (const { name } of others) void faulty!.port.request(name, "batch", push, 1_000);
}

test("ordering a forged copy of a payment first does not make the original appear rejected", async () => {
  const swarm = await startSwarm({ seed: 92 });
  const followed = swarm.stream(1, 1);
  const order = { id: "paid", private: "for one" };
  const original = swarm.message(order);
  const content = swarm.privateOf(order)!;
  forge(swarm, original, content);
  const blocks = () => followed.blocks.filter(({ messages }) => messages.length > 0);
  await swarm.until(() => blocks().length === 1, 20_000);
  const { services } = swarm.driver(1);
  expect(await services.message(0, messageIdHash("paid"))).toEqual({ kind: "unknown" });

  swarm.submit(1, original, content);
  await swarm.until(() => blocks().length === 2, 20_000);
  expect(blocks().flatMap(({ messages }) => messages.flatMap(outcomesOf))).toMatchObject([
    { messageHash: messageHash(original), settled: 1 },
  ]);
  expect(await services.message(0, messageIdHash("paid"))).toMatchObject({ kind: "settled", outcome: { settled: 1 } });
  followed.stop();
});

test("a copy with a false signature that waits for its block keeps no validator from accepting the payment", async () => {
  const swarm = await startSwarm({ seed: 93 });
  const order = { id: "paid", private: "for one" };
  const [original, content] = [swarm.message(order), swarm.privateOf(order)!];
  forge(swarm, original, content);
  await swarm.until(() => swarm.nodes[1]!.events.some(({ kind }) => kind === "batch-stored"), 2_000);
  const { services } = swarm.driver(1);
  const states: MessageState[] = [];
  void services.message(0, messageIdHash("paid")).then((state) => states.push(state));
  const sent = swarm.submit(1, original, content);
  await swarm.until(() => sent.result !== undefined && states.length > 0, 2_000);
  expect(states[0]?.kind).toBe("pending");
  expect(sent.result).toMatchObject({ kind: "accepted" });
  await swarm.until(() => [0, 1, 2].every((i) => swarm.settled(i) === 1), 20_000);
});
