/** Only the chain's current controls destroy records. Whoever writes an archiver's settings destroys none. */

import { globSync } from "node:fs";
import { Code } from "@connectrpc/connect";
import { expect, test } from "vitest";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import type { SomeControls } from "../../protocol/ledger/state/institutions/controls.ts";
import { createSignedChain, restorePoint } from "../../protocol/ledger/testing/signed-chain.ts";
import { pruneCheckpoints } from "../checkpoint/retention.ts";
import { openDirectoryStore } from "../stores/directory-store.ts";
import { type ArchiverSettings, archiverSchema } from "./config.ts";
import {
  createControlledChain,
  expectServed,
  runArchiver,
  serveChain,
  settingsFor,
} from "./testing/archive-fixture.ts";

const bic = "QSWADEFFXXX";
const firstDay = "2026-01-01";
const storesIn = (directory: string) => ({ destination: { directory }, keys: { directory } });
const daysWithKey = (cwd: string) => globSync("data-keys/*/*/*", { cwd }).map((path) => path.split("/")[2]);

/** Runs an archiver for one round, and returns its failure; "" if it had none. */
async function runOnce(settings: ArchiverSettings): Promise<string> {
  const archiver = await runArchiver(settings);
  const failure = await archiver.sync().then(() => "", String);
  await archiver.stop();
  return failure;
}

/** Archives a payment of the first day in two destinations. */
async function setUp(controls: SomeControls = {}) {
  const served = await serveChain(createControlledChain(controls));
  const [first, second] = [temporaryFolder(), temporaryFolder()];
  const settings = { ...settingsFor(served.chain.genesis, [served.url], first), second: storesIn(second) };
  const paid = served.pay("first");
  expect(await runOnce(settings)).toBe("");

  /** Checks each destination alone, after a round with the proper settings. */
  async function expectNames(state: "kept" | "gone"): Promise<void> {
    expect(await runOnce(settings)).toBe("");
    for (const folder of [first, second]) {
      expect(daysWithKey(folder).includes(firstDay)).toBe(state === "kept");
      const alone = await runArchiver(settingsFor(served.chain.genesis, [], folder));
      await alone.sync();
      if (state === "kept") await expectServed(alone, served.chain, paid);
      else await expect(alone.client.getPrivate(paid)).rejects.toMatchObject({ code: Code.FailedPrecondition });
      await alone.stop();
    }
  }
  return { ...served, first, second, settings, paid, expectNames };
}

test("no setting says what is kept, and no store in another's place destroys anything", async () => {
  const { chain, first, second, settings, expectNames } = await setUp();
  chain.skip(1, 180);
  for (const edit of [{ retentionDays: 1 }, { personalData: { erasures: [{ bic, day: firstDay }] } }])
    expect(archiverSchema.safeParse({ ...settings, ...edit }).success).toBe(false);
  expect(await runOnce({ ...settings, keys: { directory: second } })).toContain("is not signed with");
  expect(await runOnce({ ...settings, keys: { directory: temporaryFolder() } })).toContain("signing-key is missing");
  expect(await runOnce({ ...settings, zone: "EU" })).toContain("has the archive of the main archiver");
  expect(await runOnce({ ...settings, destination: { directory: temporaryFolder() } })).toBe("");
  await expectNames("kept");
  expect(daysWithKey(first)).toEqual([firstDay]);
});

test("pruning checkpoints spares a store of keys inside their folder", async () => {
  const { chain, url, pay } = await serveChain();
  const root = temporaryFolder();
  pay("first");
  await runOnce(settingsFor(chain.genesis, [url], `${root}/chunks`));
  const options = { chainId: chain.chainId, keep: 1, drop: [], now: Date.now() + 30 * 86_400_000 };
  expect(await pruneCheckpoints(openDirectoryStore(root), options)).toMatchObject({ chunks: 0 });
  expect(daysWithKey(`${root}/chunks`)).toEqual([firstDay]);
});

test.each([{ retentionDays: 1, personalDataDays: 1 }, { erasures: [firstDay] }])(
  "another chain with %j destroys only its own keys in the same stores",
  async (controls) => {
    const { chain, settings, first, expectNames } = await setUp();
    const other = await serveChain(createControlledChain(controls, "other"));
    const theirs = { ...settings, ...settingsFor(other.chain.genesis, [other.url], first) };
    other.pay("theirs");
    await runOnce(theirs);
    expect(daysWithKey(first)).toEqual([firstDay, firstDay]);
    for (const each of [chain, other.chain]) each.skip(1, 5);
    expect(await runOnce(theirs)).toBe("");
    expect(daysWithKey(first)).toEqual([firstDay]);
    await expectNames("kept");
  },
);

test("a tombstone in one store of keys destroys no key in the other, and is reported", async () => {
  const { chain, settings, first, second, reports } = await setUp();
  await openDirectoryStore(second).put(`erased/${chain.chainId}/${firstDay}/${bic}`, Buffer.from("forged"));
  chain.skip(1, 5);
  const archiver = await runArchiver(settings);
  for (let round = 0; round < 2; round++) await archiver.sync();
  expect(daysWithKey(first)).toEqual([firstDay]);
  expect(reports.at(-1)?.problem).toContain(`only the other destination has erased ${firstDay}/${bic}`);
});

const weakenings = [{ erasures: [firstDay] }, { personalDataDays: 1 }];

test.each(weakenings)("%j waits for its delay, and can be cancelled meanwhile", async (controls) => {
  const { chain, setControls, expectNames } = await setUp();
  setControls(controls);
  chain.skip(1, 2.9);
  await expectNames("kept");
  chain.execute([], [{ kind: "cancel-changes", bic, controls: ["erasures", "personalDataDays"] }]);
  chain.skip(1, 5);
  await expectNames("kept");
  setControls(controls);
  chain.skip(1, 3);
  await expectNames("gone");
});

test.each([
  ["legalHold", weakenings[0]!],
  ["governedHold", weakenings[1]!],
] as const)("a %s overrides %j, at validators too, until it has been lifted", async (hold, controls) => {
  const { chain, setControls, reports, expectNames } = await setUp(controls);
  const isErasedAtValidators = () => {
    const { erased, expiredBefore } = reports.at(-1)!;
    return erased.includes(`${firstDay}/${bic}`) || bic in expiredBefore;
  };
  setControls({ [hold]: "case 7" });
  chain.skip(1, 5);
  setControls({ [hold]: null });
  await expectNames("kept");
  expect(isErasedAtValidators()).toBe(false);
  chain.skip(1, 3);
  await expectNames("gone");
  expect(isErasedAtValidators()).toBe(true);
});

test("one bank's hold keeps the blocks that all share", async () => {
  const { chain, settings, pay, paid, first } = await setUp({ retentionDays: 1, personalDataDays: 1 });
  const hold = (legalHold: string | null) =>
    chain.execute([], [{ kind: "set-controls", bic: "QSWBUS33XXX", controls: { legalHold } }]);
  const archiver = await runArchiver(settings);
  hold("case 7");
  chain.skip(1, 5);
  pay("later");
  await archiver.sync();
  expect(await archiver.client.getPayment(paid)).toMatchObject({ height: paid.height });
  hold(null);
  chain.skip(1, 3);
  await archiver.sync();
  await expect(archiver.client.getBlockRange({ fromHeight: 1n })).rejects.toMatchObject({ code: Code.OutOfRange });
  expect(globSync("archive/**/private/**/*-*", { cwd: first })).toEqual([]);
});

test("validators that lack the block with a hold, or no validators, make an archiver destroy nothing", async () => {
  const controls = { erasures: [firstDay] };
  // The same chain as far as it goes.
  const lagging = await serveChain(createControlledChain(controls));
  const { chain, setControls, settings, first, second, expectNames } = await setUp(controls);
  lagging.pay("first");
  for (const each of [chain, lagging.chain]) each.skip(1, 2);
  setControls({ legalHold: "case 7" });
  const behind = { identity: "behind", url: lagging.url };
  chain.skip(1, 1 / 24);
  expect(await runOnce({ ...settings, validators: [behind] })).toBe("");
  expect(lagging.reports.at(-1)?.problem).toContain("nothing expires or is erased, because the newest block");
  expect(await runOnce({ ...settings, validators: [] })).toBe("");
  expect(await runOnce({ ...settings, validators: [{ ...behind, url: "http://127.0.0.1:1" }] })).not.toBe("");
  expect([first, second].flatMap(daysWithKey)).toEqual([firstDay, firstDay]);
  await expectNames("kept");
});

test("a restored chain destroys nothing until it has the hold that came after its checkpoint", async () => {
  const { chain, setControls, first, expectNames } = await setUp({ personalDataDays: 1 });
  const restored = await serveChain(createSignedChain(...restorePoint(chain.ledger())));
  setControls({ legalHold: "case 7" });
  await expectNames("kept");
  const settings = settingsFor(restored.chain.genesis, [restored.url], first);
  restored.chain.skip(1, 5);
  await runOnce(settings);
  expect(restored.reports.at(-1)?.problem).toContain(`has undone a change of legalHold of ${bic}`);
  restored.setControls({ legalHold: "case 7" });
  restored.setControls({ legalHold: null });
  await runOnce(settings);
  expect([restored.reports.at(-1)?.problem, daysWithKey(first)]).toEqual(["", [firstDay]]);
  restored.chain.skip(1, 3);
  await runOnce(settings);
  expect(daysWithKey(first)).toEqual([]);
});

test("a restored chain goes on destroying once a hold that left nothing due has been lifted", async () => {
  const { chain, first, expectNames } = await setUp({ personalDataDays: 1, governedHold: "case 7" });
  await expectNames("kept");
  const restored = await serveChain(createSignedChain(...restorePoint(chain.ledger())));
  const settings = settingsFor(restored.chain.genesis, [restored.url], first);
  restored.chain.skip(1, 5);
  await runOnce(settings);
  restored.chain.execute([], [{ kind: "set-controls", controls: { governedHold: null } }]);
  restored.chain.skip(1, 3);
  await runOnce(settings);
  expect([restored.reports.at(-1)?.problem, daysWithKey(first)]).toEqual(["", []]);
});

test("nothing is archived on a volume while the chain demands a lock, and its removal waits", async () => {
  const { chain, pay, setControls, settings, reports, expectNames } = await setUp();
  setControls({ lock: { mode: "Compliance", days: 30 } });
  pay("second");
  setControls({ lock: null });
  expect(await runOnce(settings)).toContain("the chain demands Object Lock (Compliance, 30 days)");
  expect(reports.at(-1)?.height).toBe(1);
  chain.skip(1, 3);
  await expectNames("kept");
});
