/** A bank's useless messages are charged to its own quota, not to a validator's or another bank's. */
import { expect, test } from "vitest";
import type { MessageOptions } from "../testing/payment-messages.ts";
import { createSwarm, type Swarm } from "../testing/swarm.ts";

/** `pushes`: how the first validator answered each batch that was pushed to it. */
type WatchedSwarm = Swarm & { readonly pushes: string[] };

async function startFixture(): Promise<WatchedSwarm> {
  const pushes: string[] = [];
  const swarm: Swarm = createSwarm({
    seed: 1,
    limits: { queueBytes: 10_000, pendingBytesPerPeer: 20_000 },
    port: (_, port) => ({
      ...port,
      async request(peer, protocol, ...rest) {
        const reply = await port.request(peer, protocol, ...rest);
        if (protocol === "batch" && peer === swarm.nodes[0]?.name)
          pushes.push(reply.kind === "ok" ? "ok" : reply.failure.message);
        return reply;
      },
    }),
  });
  await swarm.startAll();
  return { ...swarm, pushes };
}

/** Lets validators take these messages, by their index, and returns their answers once blocks have the messages. */
async function submitAll(swarm: Swarm, messages: readonly (readonly [number, Uint8Array])[]) {
  const sent = messages.map(([i, message]) => swarm.submit(i, message));
  await swarm.until(() => sent.every(({ result }) => result !== undefined), 20_000);
  await swarm.world.runFor(100);
  return sent.map(({ result }) => result?.kind);
}

/** Expects that each of these validators accepts another bank's payment, and that the first one takes its batch. */
async function expectCapacity(swarm: WatchedSwarm): Promise<void> {
  for (const i of [1, 2, 3]) {
    swarm.pushes.length = 0;
    const message = swarm.message({ id: `other ${i}`, institution: 1 });
    expect(await submitAll(swarm, [[i, message]])).toEqual(["accepted"]);
    // The answer counts, not how the batch arrived: a fetch for its block may overtake the push.
    expect(swarm.pushes).toEqual(["ok"]);
  }
}

const ways: [string, (round: number, amount: number) => MessageOptions][] = [
  ["signs different messages under one id", (round, amount) => ({ id: `${round}`, amount })],
  ["sends messages that expire on the way", (round, amount) => ({ id: `${round} ${amount}`, life: 3 })],
];

test.each(ways)("a bank that %s uses up its own quota, and none of the quotas between validators", async (_, way) => {
  const swarm = await startFixture();
  let answers: unknown[] = [];
  for (let round = 0; round < 40; round++) {
    const useless = [1, 2, 3].map((i) => [i, swarm.message({ ...way(round, 1 + i), payments: 20 })] as const);
    // A small message has the id first. The others come before it is executed.
    swarm.submit(0, swarm.message({ id: `${round}` }));
    await swarm.world.runFor(2);
    answers = await submitAll(swarm, useless);
  }
  expect(answers).toEqual(["overloaded", "overloaded", "overloaded"]);
  await expectCapacity(swarm);
});

test("a delegate whose bundles are mostly useless uses up its own quota, and none between validators", async () => {
  const swarm = await startFixture();
  let answers: unknown[] = [];
  for (let round = 0; round < 40; round++) {
    const bundles = [1, 2, 3].map((i) => {
      const expired = Array.from({ length: 15 }, (_, n) => ({ id: `${round} ${i} ${n}`, life: -1 }));
      return [i, swarm.bundle([...expired, { id: `${round} ${i}`, institution: 2 }]).message] as const;
    });
    answers = await submitAll(swarm, bundles);
    if (!answers.includes("accepted")) break;
  }
  expect(answers).toEqual(["overloaded", "overloaded", "overloaded"]);
  await expectCapacity(swarm);
});

test("a bank that sends each message to every validator loses no quota", async () => {
  const swarm = await startFixture();
  for (let round = 0; round < 20; round++) {
    const message = swarm.message({ id: `${round}`, payments: 20 });
    // Each validator has another payment as well, so that their batches differ.
    const sent = [0, 1, 2, 3].flatMap((i) => {
      const own = swarm.message({ id: `${round} ${i}`, institution: 1 });
      return [[i, own] as const, [i, message] as const];
    });
    expect(await submitAll(swarm, sent)).toEqual(sent.map(() => "accepted"));
  }
  await expectCapacity(swarm);
});
