import { expect, test } from "vitest";
import { buildBatch } from "../../../../protocol/codec/batch.ts";
import { samplePayments } from "../../../../protocol/codec/testing/samples.ts";
import { testConfig } from "../../../../protocol/consensus/testing/cluster.ts";
import { type Input, seatIndex } from "../../../../protocol/consensus/types.ts";
import { createSimClock, createSimWorld } from "../../../simulator/ports/sim-clock.ts";
import { createMembership } from "../../chain/seat-mapping.ts";
import { createDissemination, type DisseminationOptions } from "./dissemination.ts";
import type { SealedBatch } from "./sealer.ts";

const config = testConfig({ powers: [1, 1, 1, 1] });
const [own, other] = config.members;
const sealed: SealedBatch = { batch: buildBatch(samplePayments.header.zone, [samplePayments]), zone: "", entries: [] };

/** The first member, with a disk and a network of the test. */
function createTestDissemination(request: DisseminationOptions["network"]["request"], options: object) {
  const common: unknown = {
    clock: createSimClock(createSimWorld(1)),
    membership: () => createMembership(config, own?.peerKey ?? "", (key) => key),
    network: { request, broadcast: () => {}, send: () => {} },
    batches: { isHeld: () => true, store: async () => {} },
    zoneCertifier: { certifiedAt: () => 0 },
    feed: () => {},
    observe: () => {},
    limits: { requestTimeoutMs: 1_000 },
    ...options,
  };
  return createDissemination(common as DisseminationOptions);
}

const answer = { kind: "ok", bytes: new Uint8Array(0) } as const;
const noAnswer = { kind: "failed", failure: { kind: "timeout", message: "" } } as const;

test("a batch on its way to the disk is not held here, though a new epoch begins", async () => {
  const disk = Promise.withResolvers<void>();
  let isStored = false;
  // One member claims to hold every batch.
  const dissemination = createTestDissemination(async (peer) => (peer === other?.peerKey ? answer : noAnswer), {
    batches: { isHeld: () => isStored, store: () => disk.promise },
  });
  let isAccepted = false;
  const accepted = dissemination.disseminate(sealed).then(() => {
    isAccepted = true;
  });
  dissemination.epochChanged();
  await new Promise(setImmediate);
  expect(isAccepted).toBe(false);
  isStored = true;
  disk.resolve();
  await accepted;
});

test("acknowledging a push without private payloads does not count for a member that joined the zone meanwhile", async () => {
  let zone = [own];
  const membership = () => {
    const members = config.members.map((member) => ({ ...member, zones: zone.includes(member) ? ["EU"] : [] }));
    return createMembership({ ...config, members }, own?.peerKey ?? "", (key) => key);
  };
  const pushes: (() => void)[] = [];
  const dissemination = createTestDissemination(
    async (peer) => (peer === other?.peerKey ? new Promise((resolve) => pushes.push(() => resolve(answer))) : noAnswer),
    { membership },
  );
  let isAccepted = false;
  const accepted = dissemination.disseminate({ ...sealed, zone: "EU" }).then(() => {
    isAccepted = true;
  });
  zone = config.members.slice(0, 3);
  dissemination.epochChanged();
  const [answerWithout, answerWith] = pushes;
  answerWithout?.();
  await new Promise(setImmediate);
  expect(isAccepted).toBe(false);
  answerWith?.();
  await accepted;
});

test.each([false, true])(
  "the core hears that a quorum holds a large batch once it knows the batch; the others answer first: %s",
  async (isLast) => {
    const [disk, peers] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const inputs: Input[] = [];
    const dissemination = createTestDissemination(() => peers.promise.then(() => answer), {
      batches: { isHeld: () => true, store: () => disk.promise },
      feed: (input: Input) => void inputs.push(input),
    });
    const accepted = dissemination.disseminate({
      ...sealed,
      batch: { ...sealed.batch, bytes: new Uint8Array(1 << 17) },
    });
    for (const next of isLast ? [peers, disk] : [disk, peers]) {
      next.resolve();
      await new Promise(setImmediate);
    }
    await accepted;
    expect(inputs.slice(-2).map(({ kind }) => kind)).toEqual(["batch-held", "batch-hinted"]);
  },
);

test("a flapping member does not get more pushes", async () => {
  const world = createSimWorld(1);
  let pushes = 0;
  const failPush = async () => {
    pushes += 1;
    return noAnswer;
  };
  const dissemination = createTestDissemination(failPush, { clock: createSimClock(world) });
  void dissemination.disseminate(sealed);
  for (let i = 0; i < 50; i++) {
    dissemination.connected(seatIndex(1));
    await world.runFor(50);
  }
  pushes = 0;
  await world.runFor(20_000);
  expect(pushes).toBeLessThan(30);
});
