import { describe, expect, test } from "vitest";
import { generateKeyFile, keyFileSigner } from "../../../../lib/keys/hybrid.ts";
import { decodeGossip } from "../../../../protocol/codec/gossip.ts";
import {
  messageHash,
  messageIdHash,
  messageSignedBytes,
  withSignature,
} from "../../../../protocol/codec/payment-message.ts";
import type { PrivateResult, SubmitResult } from "../../service-interfaces.ts";
import { createBatchInjector, storedBytes } from "../../testing/batch-injector.ts";
import type { MessageOptions } from "../../testing/payment-messages.ts";
import { createSwarm, type Swarm, startSwarm } from "../../testing/swarm.ts";
import { allMembers, allSettled, awaitResult } from "../../testing/swarm-helpers.ts";

async function resultOf(swarm: Swarm, sent: ReturnType<Swarm["submit"]>, limitMs: number): Promise<SubmitResult> {
  await swarm.until(() => sent.result !== undefined, limitMs);
  return sent.result as SubmitResult;
}

const submitAndWait = (swarm: Swarm, index: number, of: MessageOptions) =>
  resultOf(swarm, swarm.submit(index, swarm.message(of), swarm.privateOf(of)), 20_000);

describe("refusals at admission", () => {
  test("each with its reason code", async () => {
    const swarm = await startSwarm({ seed: 30, zones: [["EU"], [], [], []] });
    const codeOf = async (index: number, message: Uint8Array, privatePayload?: Uint8Array) => {
      const sent = await resultOf(swarm, swarm.submit(index, message, privatePayload), 1_000);
      return sent.kind === "refused" ? sent.code : sent.kind;
    };
    const good = swarm.message({ id: "m" });
    const flipped = (at: number) => good.map((byte, i) => (i === at ? byte ^ 1 : byte));
    expect(await codeOf(0, good.subarray(0, 200))).toBe("FF01");
    expect(await codeOf(0, flipped(50))).toBe("FF01");
    expect(await codeOf(0, flipped(230))).toBe("FF01");
    expect(await codeOf(0, flipped(170))).toBe("DS17");
    expect(await codeOf(0, swarm.message({ id: "old", life: -60_000 }))).toBe("TM01");
    expect(await codeOf(0, swarm.message({ id: "far", life: 90_000_000 }))).toBe("TM01");
    expect(await codeOf(0, swarm.message({ id: "zone", zone: 9 }))).toBe("FF01");
    expect(await codeOf(1, swarm.message({ id: "zone", zone: 1 }))).toBe("AG01");
    expect(await codeOf(0, swarm.message({ id: "private", private: "x" }))).toBe("FF01");
    expect(
      await codeOf(0, swarm.message({ id: "private", private: "x" }), swarm.privateOf({ id: "y", private: "x" })),
    ).toBe("FF01");
    const huge = { id: "huge", payments: 8_000, private: "x".repeat(1_000) };
    expect(await codeOf(0, swarm.message(huge), swarm.privateOf(huge))).toBe("FF01");
    expect(await codeOf(0, good)).toBe("accepted");
  });
});

describe("back-pressure", () => {
  test("a full queue says so and keeps nothing; it empties once blocks come again", async () => {
    const swarm = await startSwarm({ seed: 31, limits: { queuePayments: 100 } });
    const first = swarm.submit(0, swarm.message({ id: "a", payments: 60 }));
    expect(await submitAndWait(swarm, 0, { id: "b", payments: 60 })).toMatchObject({
      kind: "overloaded",
      retryAfterMs: 250,
    });
    expect(swarm.status(0).queuedPayments).toBe(60);
    await swarm.until(() => swarm.status(0).queuedPayments === 0, 2_000);
    expect(first.result?.kind).toBe("accepted");
    expect(await submitAndWait(swarm, 0, { id: "b", payments: 60 })).toMatchObject({ kind: "accepted" });
  });

  test("one institution's queued messages leave capacity for the others", async () => {
    const swarm = await startSwarm({ seed: 36, limits: { queuePayments: 100 } });
    const many = ["a", "b", "c"].map((id) => swarm.submit(0, swarm.message({ id, payments: 30 })));
    const other = swarm.submit(0, swarm.message({ id: "d", payments: 30, institution: 1 }));
    await swarm.until(() => [...many, other].every(({ result }) => result !== undefined), 2_000);
    expect(many.map(({ result }) => result?.kind)).toEqual(["accepted", "accepted", "overloaded"]);
    expect(other.result?.kind).toBe("accepted");
  });

  test("a message that waits here while a block takes it from another member does not end in a batch without a block", async () => {
    const pushes = Promise.withResolvers<void>();
    const swarm = createSwarm({
      seed: 37,
      port: (index, port) => ({
        ...port,
        async request(...what) {
          if (index === 1 && what[1] === "batch") await pushes.promise;
          return port.request(...what);
        },
      }),
    });
    await swarm.startAll();
    // The first batch is on its way, so the same message waits at one member and goes into a block from the other.
    const sent = [swarm.submit(1, swarm.message({ id: "first" }))];
    await swarm.world.runFor(1);
    for (const index of [1, 0]) sent.push(swarm.submit(index, swarm.message({ id: "twice" })));
    await swarm.until(() => swarm.settled(1) > 0, 5_000);
    pushes.resolve();
    await swarm.until(() => sent.every(({ result }) => result?.kind === "accepted"), 5_000);
    await swarm.world.runFor(6_000);
    expect(swarm.status(1).queuedPayments).toBe(0);
    expect(await submitAndWait(swarm, 1, { id: "next" })).toMatchObject({ kind: "accepted" });
  });

  test("without F + 1 power a message is not accepted; it stays queued and is once members are back", async () => {
    const swarm = await startSwarm({ seed: 32, limits: { acceptTimeoutMs: 1_000 } });
    for (const i of [1, 2, 3]) swarm.crash(i);
    const message = swarm.message({ id: "a" });
    const submit = () => resultOf(swarm, swarm.submit(0, message), 20_000);
    expect(await submit()).toMatchObject({ kind: "not-ready" });
    expect(swarm.status(0).queuedPayments).toBe(1);
    for (const i of [1, 2, 3]) await swarm.start(i);
    expect(await submit()).toMatchObject({ kind: "accepted" });
    await swarm.until(allSettled(swarm, 1), 20_000);
  });
});

test("a message that came by another member is accepted once a block has it, whatever that member says of others", async () => {
  const swarm = createSwarm({
    seed: 37,
    limits: { acceptTimeoutMs: 1_000 },
    // The last member's batches reach only the first one.
    port: (node, port) => ({
      ...port,
      request: (peer, protocol, bytes, timeoutMs) =>
        node === 3 && protocol === "batch" && peer !== swarm.nodes[0]?.name
          ? Promise.resolve({ kind: "ok", bytes: new Uint8Array(0) })
          : port.request(peer, protocol, bytes, timeoutMs),
    }),
  });
  await swarm.startAll();
  swarm.network.tap((_from, _to, bytes) => {
    const gossip = decodeGossip(bytes);
    return gossip.kind === "ok" && gossip.value.kind === "batch" ? bytes : undefined;
  });
  const message = swarm.message({ id: "a" });
  swarm.submit(3, message);
  await swarm.until(() => swarm.nodes[0]!.events.some(({ kind }) => kind === "batch-stored"), 1_000);
  // The author's announcement claims that the others hold the batch, too.
  await swarm.world.runFor(100);
  const again = await resultOf(swarm, swarm.submit(0, message), 2_000);
  expect(again).toMatchObject({ kind: "not-ready" });
  swarm.network.tap((_from, _to, bytes) => bytes);
  const isFinal = () => swarm.nodes[0]!.events.some((event) => event.kind === "block-final" && event.payments > 0);
  // Only two members hold the batch, and a view of the other two idles for as long as a client waits.
  for (let attempt = 0; attempt < 20 && !isFinal(); attempt++) {
    const late = await resultOf(swarm, swarm.submit(0, message), 2_000);
    expect(late).toMatchObject({ kind: isFinal() ? "accepted" : "not-ready" });
  }
  expect(isFinal()).toBe(true);
});

test("a message that has executed is answered with its height, although a copy waits in another batch", async () => {
  const injector = createBatchInjector(3);
  const swarm = createSwarm({ seed: 39, port: injector.port });
  await swarm.startAll();
  const message = swarm.message({ id: "a" });
  const leftover = injector.pack([message]);
  const [first, , , last] = swarm.nodes.map(({ name }) => name);
  // Only the first member learns of the leftover batch, and it can neither propose nor offer it.
  swarm.network.tap((from, to, bytes) => {
    const gossip = decodeGossip(bytes);
    if (gossip.kind !== "ok" || !Buffer.from(bytes).includes(leftover.digest, "hex")) return bytes;
    return from === last && to === first ? bytes : undefined;
  });
  injector.announce(swarm, leftover);
  await swarm.until(() => storedBytes(swarm, 0) > 0, 1_000);
  injector.announce(swarm, injector.pack([message, swarm.message({ id: "b" })]));
  await swarm.until(allSettled(swarm, 2), 5_000);
  expect(storedBytes(swarm, 0)).toBeGreaterThan(storedBytes(swarm, 1));
  const resent = await resultOf(swarm, swarm.submit(0, message), 100);
  expect(resent.kind === "accepted" && resent.height).toBeGreaterThan(0);
});

test("a message that a member shows the others without its private payload is taken by each of them", async () => {
  const injector = createBatchInjector(3);
  const swarm = createSwarm({ seed: 38, port: injector.port });
  await swarm.startAll();
  const of = { private: "flat 7" };
  const batch = injector.make(swarm, 1, of)[0]!;
  injector.announce(swarm, batch);
  await swarm.world.runFor(1_000);
  expect(injector.served()).toBeGreaterThan(0);
  for (const i of [0, 1, 2]) {
    const sent = swarm.submit(i, batch.messages[0]!.bytes, swarm.privateOf({ id: "given 0", ...of }));
    expect(await resultOf(swarm, sent, 1_000)).toMatchObject({ kind: "accepted" });
  }
});

test("a message of which every payment was rejected has its outcome after a restart too, when it comes again", async () => {
  const swarm = await startSwarm({ seed: 12 });
  const poor = { id: "poor", amount: 2_000_000_000 };
  const message = swarm.message(poor);
  const sent = await resultOf(swarm, swarm.submit(0, message), 2_000);
  await swarm.world.runFor(2_000);
  for (const i of allMembers) swarm.crash(i);
  await swarm.startAll();
  await swarm.until(() => allMembers.every((i) => swarm.status(i).notReady === ""), 10_000);
  // Another message takes the same id in the meantime, and is rejected too.
  await resultOf(swarm, swarm.submit(1, swarm.message({ ...poor, amount: 3_000_000_000 })), 2_000);
  await swarm.world.runFor(2_000);
  const again = await resultOf(swarm, swarm.submit(2, message), 2_000);
  const state = await awaitResult(swarm, swarm.driver(2).services.message(0, messageIdHash("poor")), 1_000);
  expect(state).toMatchObject({ kind: "settled", outcome: { settled: 0, messageHash: messageHash(message) } });
  // A repeated submission gets the height of its outcome.
  expect(again).toEqual({ ...sent, height: state.kind === "settled" && state.height });
  expect(swarm.status(2).queuedPayments).toBe(0);
});

describe("private payloads", () => {
  async function privateAt(swarm: Swarm, index: number): Promise<PrivateResult> {
    const stream = swarm.stream(index, 1);
    await swarm.until(() => stream.blocks.length > 0, 10_000);
    stream.stop();
    const hash = stream.blocks[0]?.messages[0]?.messageHash ?? new Uint8Array(32);
    return awaitResult(swarm, swarm.driver(index).services.privatePayload(hash), 1_000);
  }

  test("of a settled message that commits to none is there, and empty", async () => {
    const swarm = await startSwarm({ seed: 13 });
    await submitAndWait(swarm, 0, { id: "bare" });
    for (const i of allMembers)
      expect(await privateAt(swarm, i)).toMatchObject({ kind: "found", content: new Uint8Array(0), institution: 0 });
  });

  test("reach every member without a zone, after a restart too", async () => {
    const swarm = await startSwarm({ seed: 33 });
    const of = { id: "a", payments: 3, private: "Erika Mustermann" };
    expect(await submitAndWait(swarm, 0, of)).toMatchObject({ kind: "accepted" });
    await swarm.until(allSettled(swarm, 3), 5_000);
    for (const i of allMembers) expect(await privateAt(swarm, i)).toMatchObject({ kind: "found", institution: 0 });
    for (const i of allMembers) swarm.crash(i);
    await swarm.startAll();
    const found = await privateAt(swarm, 2);
    expect(found.kind === "found" && Uint8Array.from(found.content)).toEqual(swarm.privateOf(of));
  });

  test("of a zone stay in it: others order and execute the message and hold nothing of it", async () => {
    const swarm = await startSwarm({ seed: 34, zones: [["EU"], ["EU"], ["EU"], []] });
    const of = { id: "a", zone: 1, private: "Erika Mustermann" };
    expect(await submitAndWait(swarm, 0, of)).toMatchObject({ kind: "accepted" });
    await swarm.until(allSettled(swarm, 1), 5_000);
    for (const i of [0, 1, 2]) expect(await privateAt(swarm, i)).toMatchObject({ kind: "found" });
    expect(await privateAt(swarm, 3)).toMatchObject({ kind: "none" });
  });

  test("never enter gossip, nor the disks in clear", async () => {
    const swarm = createSwarm({ seed: 35 });
    const broadcasts: string[] = [];
    swarm.network.tap((_from, _to, bytes) => {
      broadcasts.push(Buffer.from(bytes).toString("latin1"));
      return bytes;
    });
    await swarm.startAll();
    expect(await submitAndWait(swarm, 0, { id: "a", private: "Erika Mustermann" })).toMatchObject({ kind: "accepted" });
    await swarm.until(allSettled(swarm, 1), 5_000);
    expect(broadcasts.length).toBeGreaterThan(10);
    expect(broadcasts.filter((text) => text.includes("Mustermann"))).toEqual([]);
    for (const { disk } of swarm.nodes) {
      for (const [path, size] of disk.files()) {
        const file = await disk.open(path, { create: false });
        const content = Buffer.from(await file.read(0, size)).toString("latin1");
        expect(content.includes("Mustermann")).toBe(false);
      }
    }
  });
});

test.each([false, true])("members store a peer's batch unless a second signature is damaged: %s", async (isDamaged) => {
  const injector = createBatchInjector(3);
  const swarm = createSwarm({ seed: 38, port: injector.port });
  await swarm.startAll();
  const bytes = swarm.message({ id: "hybrid" });
  const message = withSignature(bytes, keyFileSigner(generateKeyFile()).sign(messageSignedBytes(bytes)));
  injector.announce(swarm, injector.pack([isDamaged ? message.fill(0, -500) : message]));
  await swarm.world.runFor(1_000);
  expect(injector.served()).toBeGreaterThan(0);
  expect([0, 1, 2].some((node) => storedBytes(swarm, node) > 0)).toBe(!isDamaged);
});
