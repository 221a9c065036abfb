import { expect, test } from "vitest";
import { systemClock } from "../kube/clock.ts";
import { createForkWatch } from "./periodic-fork-check.ts";
import { branch, genesisDocument, serveBlocks } from "./testing/branches.ts";

test("the operator sees a fork as soon as validators show it, and does not forget it", async () => {
  const main = branch("main", { length: 30 });
  const other = branch("other", { length: 28, after: main.blocks.slice(0, 20), by: [1, 2, 3] });
  let rounds = 0;
  let shown = main;
  const servers = [
    await serveBlocks(main.show),
    await serveBlocks((height) => {
      rounds += height === 0 ? 1 : 0;
      return shown.show(height);
    }),
  ];
  const watch = createForkWatch({ ...systemClock, after: (_, call) => systemClock.after(1, call) });
  const targets = servers.map(({ port }, i) => ({ identity: `seat-${i}`, metrics: `127.0.0.1:${port}` }));
  watch.follow(genesisDocument, targets);
  await expect.poll(() => rounds, { timeout: 60_000 }).toBeGreaterThan(2);
  expect(watch.forkedAt()).toBeUndefined();
  shown = other;
  await expect.poll(watch.forkedAt, { timeout: 60_000 }).toBe(21);
  watch.follow(genesisDocument, []);
  await watch.close();
  expect(watch.forkedAt()).toBe(21);
  await Promise.all(servers.map(({ close }) => close()));
});
