import { expect, test, vi } from "vitest";
import { startSwarm } from "./testing/swarm.ts";

test.each([
  ["its sender's share is taken", { institution: 0, payments: 1 }, "overloaded"],
  ["less room is left than it needs", { institution: 1, payments: 5 }, "overloaded"],
  ["there is room", { institution: 1, payments: 4 }, "refused"],
])("a message is checked only if the queue could take it: %s", async (_, options, kind) => {
  const swarm = await startSwarm({ seed: 92, limits: { queuePayments: 16 } });
  await swarm.until(() => swarm.status(0).executedHeight > 0, 20_000);
  // Without a quorum the first message stays in the queue.
  for (const i of [2, 3]) swarm.crash(i);
  swarm.submit(0, swarm.message({ id: "first", payments: 12 }));
  await swarm.until(() => swarm.status(0).queuedPayments === 12, 20_000);
  const forged = swarm.message({ id: "second", ...options });
  forged[170]! ^= 1;
  const answer = swarm.submit(0, forged);
  await swarm.until(() => answer.result !== undefined, 20_000);
  expect(answer.result?.kind).toBe(kind);
});

test("messages awaiting verification use queue capacity, and forged ones release it", async () => {
  const swarm = await startSwarm({ seed: 93, limits: { queuePayments: 16 } });
  await swarm.until(() => swarm.status(0).executedHeight > 0, 20_000);
  const { services } = swarm.driver(0);
  const answers = ["a", "b", "c"].map((id) => {
    const forged = swarm.message({ id, payments: 6 });
    forged[170]! ^= 1;
    return swarm.submit(0, forged);
  });
  expect(services.shed({ institution: 0, count: 1 })?.kind).toBe("overloaded");
  expect(services.shed({ institution: 1, count: 4 })).toBeUndefined();
  await swarm.until(() => answers.every(({ result }) => result !== undefined), 20_000);
  expect(answers.map(({ result }) => result?.kind)).toEqual(["refused", "refused", "overloaded"]);
  expect(services.status().queuedPayments).toBe(0);
});

test("while unarchived blocks fill the volume, new payments wait and known ones are answered", async () => {
  const swarm = await startSwarm({ seed: 94 });
  await swarm.until(() => swarm.status(0).executedHeight > 0, 20_000);
  async function submit(message: Uint8Array) {
    const answer = swarm.submit(0, message);
    await swarm.until(() => answer.result !== undefined, 20_000);
    return answer.result?.kind;
  }
  const [first, second] = [swarm.message({ id: "first" }), swarm.message({ id: "second" })];
  await submit(first);
  const { history } = swarm.nodes[0]!.store!;
  vi.spyOn(history, "capacityBytes", "get").mockReturnValue(1e9);
  const backlog = vi.spyOn(history, "unarchivedBytes", "get").mockReturnValue(0.8e9);
  expect([await submit(first), await submit(second)]).toEqual(["accepted", "not-ready"]);
  backlog.mockReturnValue(0.7e9);
  expect(await submit(second)).toBe("accepted");
});
