/** What three retired keys of four can make a verifier, a joining validator or a backup believe. */
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, describe, expect, test } from "vitest";
import { toSourcePart, writeParts } from "../../archive/checkpoint/testing/recorded-checkpoint.ts";
import { openDirectoryStore } from "../../archive/stores/directory-store.ts";
import { unwrap } from "../../protocol/codec/testing/unwrap.ts";
import { decodeProof, type TrustAnchor, verifyProof } from "../../protocol/ledger/proofs/settlement-proof.ts";
import {
  advanceToEpoch,
  dayMs,
  type History,
  newcomer,
  startForgedHistory,
  startRealHistory,
} from "./testing/retired-keys.ts";
import { awaitResult, expectSameRoots } from "./testing/swarm-helpers.ts";
import { anchorOf } from "./testing/trust-anchor.ts";

let real: History;
let forged: History;
let genesis: TrustAnchor;
/** The real set on day 400. */
let current: TrustAnchor;
/** The anchor that a starting validator gets. */
let given: TrustAnchor | undefined;
const forgeries = new Map<string, Uint8Array>();

beforeAll(async () => {
  real = await startRealHistory({ anchor: () => given });
  forged = await startForgedHistory({ anchor: () => given });
  genesis = anchorOf(real.swarm);
  forgeries.set("backdated", forged.saved);
  for (const history of [real, forged]) await history.skip(400 * dayMs);
  forgeries.set("dated today", await forged.refresh());
  await advanceToEpoch(forged, 4);
  forgeries.set("of the anchor's epoch", await forged.refresh());
  await advanceToEpoch(forged, 5);
  forgeries.set("of a later epoch", await forged.refresh());
  current = await real.anchor();
  expect([current.config.epoch, forged.swarm.chain.chainId]).toEqual([4, genesis.config.chainId]);
});

/** Returns the forgery, having shown that only the age of its keys is wrong with it. */
function forgery(name: string): Uint8Array {
  const bytes = forgeries.get(name)!;
  const verdict = verifyProof(bytes, genesis, { now: forged.now(), trustingPeriod: 500 * dayMs });
  expect(verdict).toMatchObject({ kind: "settled", payment: { amount: 900_000_000 } });
  return bytes;
}

describe("a proof by retired keys", () => {
  const names = ["backdated", "dated today", "of the anchor's epoch", "of a later epoch"];

  test.each(names)("is refused by a verifier whose anchor has expired: %s", (name) => {
    expect(verifyProof(forgery(name), genesis, { now: real.now() })).toMatchObject({ undecided: "anchor-expired" });
  });

  test.each(names)("is refused by a verifier that has moved its anchor: %s", (name) => {
    expect(verifyProof(forgery(name), current, { now: real.now() })).toMatchObject({
      undecided: "signers-not-trusted",
    });
  });

  test("is refused when it is dated in the verifier's future", () => {
    const verdict = verifyProof(forgery("dated today"), genesis, { now: genesis.time + dayMs });
    expect(verdict).toMatchObject({ undecided: "ahead-of-clock" });
  });

  test("is believed for 14 days and no longer", () => {
    const at = (age: number) => verifyProof(forged.saved, genesis, { now: genesis.time + age }).kind;
    expect([at(14 * dayMs - 1), at(14 * dayMs)]).toEqual(["settled", "refused"]);
  });

  test("is not refreshed by today's validators, and a genuine one is", async () => {
    const refreshing = real.services().refreshProof(unwrap(decodeProof(forgery("backdated"))), 4);
    expect(await awaitResult(real.swarm, refreshing)).toEqual({
      kind: "none",
      reason: "the payment is not in this chain's history",
    });
    const clock = { now: real.now() };
    expect(verifyProof(real.saved, current, clock)).toMatchObject({ undecided: "signers-not-trusted" });
    expect(verifyProof(await real.refresh(), current, clock)).toMatchObject({
      payment: { amount: 1 },
      debtorBic: "QSWADEFFXXX",
      creditorBic: "QSWBDEFFXXX",
    });
  });
});

describe("a validator that starts from genesis on day 400", () => {
  const heightIn = ({ swarm }: History) => swarm.nodes[newcomer]?.driver?.services.status().finalizedHeight ?? 0;

  test("joins today's members through its anchor", async () => {
    given = current;
    await real.swarm.start(newcomer);
    await real.swarm.until(() => heightIn(real) > current.height, 60_000);
    await expectSameRoots(real.swarm, [7, newcomer]);
    expect(real.swarm.nodes[newcomer]!.events.filter(({ kind }) => kind === "trust-expired")).toEqual([]);
  });

  test("follows no chain of retired keys, though it would without an anchor, and then warns", async () => {
    const lured = await startForgedHistory({ anchor: () => given });
    await lured.skip(400 * dayMs);
    const { swarm } = lured;
    given = current;
    await swarm.start(newcomer);
    await lured.passBlocks(12);
    expect(heightIn(lured)).toBe(0);
    swarm.crash(newcomer);
    given = undefined;
    await swarm.start(newcomer);
    await lured.passBlocks(12);
    expect(swarm.settled(newcomer)).toBe(1);
    expect(swarm.nodes[newcomer]!.events).toContainEqual({ kind: "trust-expired", epoch: 0 });
  });
});

test("a checkpoint by retired keys is not taken for a backup", async () => {
  async function backUp({ swarm, services }: History, anchor: TrustAnchor | undefined) {
    const backup = await awaitResult(
      swarm,
      services().backup({ height: undefined, replay: 1 }, new AbortController().signal),
    );
    if (backup.kind === "none") throw new Error(backup.reason);
    const parts = await awaitResult(swarm, Array.fromAsync(backup.parts, toSourcePart));
    using folder = mkdtempDisposableSync(join(tmpdir(), "retired-keys-"));
    const store = openDirectoryStore(join(folder.path, "store"));
    return await writeParts(parts, folder.path, { store, chainId: swarm.chain.chainId, notBelow: 0, anchor });
  }
  expect(await backUp(forged, undefined)).toMatchObject({ kind: "written" });
  expect(await backUp(forged, current)).toMatchObject({
    reason: "Forged",
    message: expect.stringContaining("trust anchor"),
  });
  expect(await backUp(real, current)).toMatchObject({ kind: "written" });
});
