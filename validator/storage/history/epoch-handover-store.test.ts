import { expect, test } from "vitest";
import { epoch, seatIndex, zeroDigest } from "../../../protocol/consensus/types.ts";
import {
  decodeHandover,
  encodeHandover,
  type Handover,
} from "../../../protocol/ledger/proofs/settlement-proof-codec.ts";
import { selectHandoverPath } from "../../../protocol/ledger/proofs/validator-set-handover.ts";
import { initialChainState } from "../../../protocol/ledger/state/chain-state.ts";
import { testGenesis } from "../../../protocol/ledger/testing/chain.ts";
import { encodeSet } from "../../../protocol/ledger/trees/state-root.ts";
import { createSimDisk } from "../../simulator/ports/sim-disk.ts";
import { testBlock, testCertificate } from "../testing.ts";
import { type Handovers, openHandovers } from "./epoch-handover-store.ts";

const disk = () => createSimDisk(() => 0.5);

test("handovers come back in the order of their epochs; an epoch's first stays", async () => {
  const here = disk();
  await here.makeDirectory("/v");
  const first = await openHandovers(here, "/v/h");
  for (const epoch of [2, 10, 1]) await first.save(epoch, Uint8Array.of(epoch));
  await first.save(2, Uint8Array.of(99));
  const again = await openHandovers(here, "/v/h");
  expect([...again.all]).toEqual([1, 2, 10].map((epoch) => [epoch, Uint8Array.of(epoch)]));
});

test("a flipped byte is reported", async () => {
  const here = disk();
  await here.makeDirectory("/v");
  const first = await openHandovers(here, "/v/h");
  await first.save(1, new Uint8Array(40));
  const [path] = [...here.files().keys()].filter((name) => name.endsWith(".handover"));
  here.flip(path!, 20, 1);
  await expect(openHandovers(here, "/v/h")).rejects.toMatchObject({ fault: { kind: "corrupt", path } });
});

const { genesis, chainId } = testGenesis();
const { set: first } = initialChainState(genesis, chainId);
const hex = (n: number, bytes: number) => n.toString(16).padStart(2 * bytes, "0");

/** The first three seats got new keys in an epoch each. The fourth gets them again and again. */
function handover(at: number, signers: readonly number[] = [0, 1, 2]): Handover {
  const members = first.members.map((member, seat) => {
    const key = 100 * (seat + 1) + (seat === 3 ? at : 0);
    return seat < at ? { ...member, blsKey: hex(key, 48), peerKey: hex(key, 32) } : member;
  });
  return {
    set: encodeSet({ ...first, epoch: at, members }),
    setPath: new Uint8Array(96),
    header: { ...testBlock(at).header, epoch: epoch(at) },
    finalization: { ...testCertificate("finalize", at, zeroDigest), epoch: epoch(at), signers: signers.map(seatIndex) },
  };
}

/** Returns the epochs through which a reader of genesis comes to the last one. */
function trustPathTo(last: Handover, { all }: Handovers) {
  const known = [...all.values()].map((bytes) => () => decodeHandover(bytes));
  return selectHandoverPath(first, known, last)?.map(({ header }) => header.epoch);
}

test("the trust path from genesis, which new validators need, is kept however many epochs pass", async () => {
  const here = await openHandovers(disk(), "/h", 8);
  for (let at = 1; at <= 50; at++) await here.save(at, encodeHandover(handover(at)));
  expect(here.all.size).toBeLessThanOrEqual(8);
  expect(trustPathTo(handover(51), here)).toEqual([1, 2]);
});

test("the trust path from genesis is kept, however few finalizations lead on from one of its epochs", async () => {
  // Later sets share the first two members with that of epoch 2, and need both signatures to follow it.
  const signersAt = (at: number) => (at < 4 || at === 10 || at === 14 ? [0, 1, 2] : [1, 2, 3]);
  const here = await openHandovers(disk(), "/h", 16);
  for (let at = 1; at <= 17; at++) await here.save(at, encodeHandover(handover(at, signersAt(at))));
  expect(trustPathTo(handover(18, signersAt(18)), here)).toEqual([1, 2, 3]);
});

test("large handovers are pruned by their bytes", async () => {
  const here = await openHandovers(disk(), "/h", undefined, 12 * encodeHandover(handover(50)).length);
  for (let at = 1; at <= 50; at++) await here.save(at, encodeHandover(handover(at)));
  expect(here.all.size).toBeLessThanOrEqual(12);
  expect(trustPathTo(handover(51), here)).toEqual([1, 2]);
});
