import { expect, onTestFinished, test } from "vitest";
import { systemClock } from "../../kube/clock.ts";
import { createForkWatch } from "./periodic-fork-check.ts";
import { anchor, type Branch, branch, serveBlocks } from "./testing/branches.ts";

const main = branch("main", { length: 30 });
const other = branch("other", { length: 28, after: main.blocks.slice(0, 20), by: [1, 2, 3] });

/** Watches as site "here", with a validator for each of `own`, and another site for each of `remote`. */
async function watching(
  own: readonly Branch["show"][],
  remote: readonly Branch["show"][] = [],
  isExpired = () => false,
) {
  const servers = await Promise.all(own.map(serveBlocks));
  const newest = { ...anchor, set: { ...anchor.set, siteOf: { "seat-3": remote.length > 0 ? "there-0" : "here" } } };
  const clock = { ...systemClock, after: (_: number, call: () => void) => systemClock.after(5, call) };
  const watch = createForkWatch(clock, "here", () => ({ newest, isExpired }));
  onTestFinished(async () => {
    await watch.close();
    await Promise.all(servers.map(({ close }) => close()));
  });
  watch.follow({
    targets: servers.map(({ port }, i) => ({ identity: `seat-${i}`, metrics: `127.0.0.1:${port}` })),
    others: remote.map((show, i) => ({
      site: `there-${i}`,
      finalBlock: async (height) => JSON.stringify(show(height) ?? ""),
    })),
  });
  return { watch, shows: (result: object) => expect.poll(watch.result, { timeout: 60_000 }).toEqual(result) };
}

test("the operator sees a fork as soon as validators show it, and does not forget it", async () => {
  let shown = main;
  const { watch, shows } = await watching([main.show, (height) => shown.show(height)]);
  await shows({ compared: 2 });
  shown = other;
  await shows({ forkedAt: 21 });
  watch.follow({ targets: [], others: [] });
  await watch.close();
  expect(watch.result()).toEqual({ forkedAt: 21 });
});

test("a site's validators count as one, and are compared with another site", async () => {
  let shown: Branch | undefined;
  const { shows } = await watching([main.show, main.show], [(height) => shown?.show(height)]);
  await shows({ compared: 1 });
  shown = main;
  await shows({ compared: 2 });
  shown = other;
  await shows({ forkedAt: 21 });
});

test("sites that agree only with each other do not count as compared with this one", async () => {
  const recent = (height: number) => (height === 0 || height > 28 ? main.show(height) : undefined);
  const { shows } = await watching([recent, recent], [other.show, other.show]);
  await shows({ compared: 1 });
});

test("under an expired anchor nothing counts as compared", async () => {
  const { shows } = await watching([main.show, main.show], [], () => true);
  await shows({ compared: 0 });
});
