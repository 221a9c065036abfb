import { expect, test } from "vitest";
import { parseBatch } from "../../protocol/codec/batch.ts";
import { type RuleBook, ruleBook } from "../../protocol/ledger/rules-by-version.ts";
import { rulesOfTwo } from "../../protocol/ledger/testing/chain.ts";
import { scheduleNextVersion } from "./testing/governance-transactions.ts";
import { type Swarm, startSwarm } from "./testing/swarm.ts";
import { allSettled, expectSameRoots, submitUntilAccepted, submitUntilSettled } from "./testing/swarm-helpers.ts";

const parameters = { idleInterval: 50 };
/** An account with 1,000 million can make two of three such payments, or none if a message is all or nothing. */
const large = 400_000_000;

const settledOf = async (swarm: Swarm, id: string) => {
  const before = swarm.settled(0);
  await submitUntilAccepted(swarm, 0, id, 3, large);
  const { services } = swarm.driver(0);
  const { settledHeight } = services.status();
  await swarm.until(() => services.status().settledHeight > settledHeight + 8, 20_000);
  return swarm.settled(0) - before;
};

test("governance brings the next rules into force at a height; a release without them says so, halts there, and its successor goes on", async () => {
  const releases: (RuleBook | undefined)[] = [rulesOfTwo, rulesOfTwo, rulesOfTwo, ruleBook];
  const swarm = await startSwarm({ seed: 81, parameters, rules: (node) => releases[node] });
  const { status } = swarm;
  await submitUntilAccepted(swarm, 0, "first");
  const height = await scheduleNextVersion(swarm, 0);
  expect(height).toBeGreaterThan(0);

  const { events, failures } = swarm.nodes[3]!;
  await swarm.until(() => events.some(({ kind }) => kind === "unsupported-protocol"), 20_000);
  expect(events.find(({ kind }) => kind === "unsupported-protocol")).toMatchObject({ version: 2, height });
  expect(status(3)).toMatchObject({ voting: true, notReady: "" });
  await swarm.until(() => !status(3).voting, 60_000);
  const halted = {
    role: "validator",
    voting: false,
    executedHeight: height - 1,
    notReady: expect.stringMatching(new RegExp(`^block ${height} needs protocol version 2`)),
  };
  expect(status(3)).toMatchObject(halted);

  // The others continue under the next rules.
  expect(await settledOf(swarm, "all or none")).toBe(0);
  await submitUntilAccepted(swarm, 1, "second");
  await swarm.until(allSettled(swarm, 20, [0, 1, 2]), 20_000);
  const seen = events.length;
  swarm.crash(3);
  await swarm.start(3);
  await submitUntilSettled(swarm, 1, "third");
  expect(status(3)).toMatchObject(halted);
  expect(events.slice(seen).filter(({ kind }) => kind === "vote-cast")).toEqual([]);

  releases[3] = rulesOfTwo;
  swarm.crash(3);
  await swarm.start(3);
  await swarm.until(allSettled(swarm, 30), 60_000);
  await expectSameRoots(swarm);
  expect(status(3)).toMatchObject({ voting: true });
  expect(failures).toEqual([]);
});

test("payments go on while the next version comes into force", async () => {
  const swarm = await startSwarm({ seed: 83, parameters, rules: () => rulesOfTwo });
  const status = () => swarm.status(0);
  const height = await scheduleNextVersion(swarm, 0);
  expect(height).toBeGreaterThan(0);
  const order = (n: number) => ({ id: `${n}`, private: "Erika Mustermann" });
  let sent = 0;
  for (; status().executedHeight < height + 8; sent++) {
    const answer = swarm.submit(sent % 4, swarm.message(order(sent)), swarm.privateOf(order(sent)));
    await swarm.until(() => answer.result !== undefined, 10_000);
    expect(answer.result).toMatchObject({ kind: "accepted" });
    await swarm.world.runFor(50);
  }
  await swarm.until(allSettled(swarm, sent), 20_000);
  await expectSameRoots(swarm);
  expect(swarm.network.penalties).toEqual([]);
  const { events, store } = swarm.nodes[0]!;
  const ordered = events.flatMap((event) => (event.kind === "block-final" ? event.batches : []));
  const last = await store!.batch(ordered.at(-1)!);
  expect(parseBatch(last!)).toMatchObject({ value: { privateBytes: swarm.privateOf(order(0))!.length } });
});

test("learners that try the next rules agree with each other, beside a real execution that is as it was", async () => {
  const blocks = 16;
  // Node 6 computes the next rules differently, and node 7 does not have them.
  const other: RuleBook = new Map([...ruleBook, [2, ruleBook.get(1)!]]);
  const releases: Readonly<Record<number, RuleBook>> = { 4: rulesOfTwo, 5: rulesOfTwo, 6: other, 7: ruleBook };
  const swarm = await startSwarm({
    seed: 82,
    learners: 4,
    parameters,
    limits: { rehearsedBlocks: blocks },
    rehearseProtocol: 2,
    rules: (node) => releases[node],
  });
  const rehearsed = async (node: number) => (await swarm.driver(node).services.chainReport(0, [])).rehearsed;
  const executed = () => Math.min(...[4, 5, 6, 7].map((node) => swarm.status(node).executedHeight));
  await swarm.until(() => executed() >= blocks, 60_000);
  expect(await settledOf(swarm, "part")).toBe(2);
  // A restarted process joins at the next height that all processes share.
  swarm.crash(5);
  await swarm.start(5);
  const until = executed() + 2 * blocks;
  await swarm.until(() => executed() >= until, 60_000);

  const [four, five, six, seven] = await Promise.all([4, 5, 6, 7].map(rehearsed));
  expect(four!.map(({ height }) => height)).toEqual(four!.map((_, i) => (i + 2) * blocks));
  expect(five!.length).toBeGreaterThan(0);
  for (const fork of five!) expect(four).toContainEqual(fork);
  // Both forks began from the same state, and differ after the payments of the first one.
  expect(six![0]).toMatchObject({ height: 2 * blocks, failure: "" });
  expect(six![0]!.root).not.toBe(four![0]!.root);
  expect(six![1]).toEqual(four![1]);
  expect(seven![0]).toMatchObject({ root: undefined, failure: expect.stringContaining("not known to this release") });
  expect(await rehearsed(0)).toEqual([]);
  await expectSameRoots(swarm, [0, 1, 2, 3, 4, 5, 6, 7]);
  for (const { failures } of swarm.nodes) expect(failures).toEqual([]);
});
