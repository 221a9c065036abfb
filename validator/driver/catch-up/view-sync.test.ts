import { expect, test } from "vitest";
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { encodeBlocks } from "../../../protocol/codec/peer-requests.ts";
import { startEpoch } from "../../../protocol/consensus/state-machine-step.ts";
import { testConfig } from "../../../protocol/consensus/testing/cluster.ts";
import type { Certificate, Epoch } from "../../../protocol/consensus/types.ts";
import { height, seatIndex, view, zeroDigest } from "../../../protocol/consensus/types.ts";
import { blsSigner, memberKeys } from "../../../protocol/crypto/bls.ts";
import { certify } from "../../../protocol/crypto/testing/members.ts";
import { createMembership } from "../chain/seat-mapping.ts";
import { createViewSync, type ViewSyncOptions } from "./view-sync.ts";

const signers = [0, 1, 2, 3].map((i) => blsSigner(new Uint8Array(32).fill(i + 1)));
const plain = testConfig({ powers: [1, 1, 1, 1] });
const members = plain.members.map((member, i) => ({
  ...member,
  blsKey: toHex(signers[i]!.publicKey),
  peerKey: `0${i}`.repeat(32),
}));

/** Returns what a driver knows in an epoch. In the second one the seats are in another order. */
function epochOf(epoch: number) {
  const config = { ...plain, epoch: epoch as Epoch, members: epoch === 0 ? members : members.toReversed() };
  const executed = { height: height(0), root: config.anchor.root, coverage: { modeSeq: 0, degraded: [] } };
  return {
    keys: memberKeys(config),
    membership: createMembership(config, members[3]!.peerKey, (key) => key),
    state: startEpoch(config, undefined, executed),
  };
}

const nullifications = Array.from({ length: 130 }, (_, i): Certificate => {
  const { keys } = epochOf(0);
  const ballot = { kind: "nullify", epoch: keys.config.epoch, view: view(i + 1), block: zeroDigest } as const;
  return certify(keys.config, ballot, [...signers.keys()], (seat) => signers[seat]!);
});

/** Requests views of an epoch that ends at the given moment. Returns the penalized peers. */
async function requestViews(reply: Uint8Array, ends: "before the answer" | "between two slices") {
  const penalized: string[] = [];
  let now = epochOf(0);
  const options: unknown = {
    clock: {
      now: () => ({ monotonic: 0, wall: 0 }),
      async yield() {
        now = epochOf(1);
      },
    },
    network: {
      async request() {
        if (ends === "before the answer") now = epochOf(1);
        return { kind: "ok", bytes: reply };
      },
    },
    keys: () => now.keys,
    membership: () => now.membership,
    state: () => now.state,
    feed: () => {},
    penalizePeer: (peer: string) => penalized.push(peer),
    limits: { requestTimeoutMs: 1_000 },
  };
  const fetchViews = createViewSync(options as ViewSyncOptions);
  await fetchViews({ kind: "fetch-views", above: view(0), below: view(200), from: seatIndex(0) });
  return penalized;
}

test("no peer is penalized for certificates of an epoch that ends while they are verified", async () => {
  const heights = { finalizedHeight: height(0), lowestHeight: height(1) };
  const reply = { blocks: [], finalization: undefined, outcomes: [], ...heights, certificates: nullifications };
  expect(await requestViews(encodeBlocks(reply), "between two slices")).toEqual([]);
});

test("the sender of a malformed reply is penalized, not the next holder of its seat", async () => {
  const [first] = await requestViews(Uint8Array.of(255), "before the answer");
  expect(first).toBe(members[0]!.peerKey);
});

test.each([
  [false, 1],
  [true, 2],
])("while a peer is slow to answer, a member with patience %s has %i requests open", async (isPatient, requests) => {
  const { keys, membership, state } = epochOf(0);
  const asked: string[] = [];
  let patience = false;
  const options: unknown = {
    clock: { now: () => ({ monotonic: 0, wall: 0 }) },
    network: { request: (peer: string) => new Promise(() => asked.push(peer)) },
    keys: () => keys,
    membership: () => membership,
    state: () => ({ ...state, isPatient: patience }),
    limits: { requestTimeoutMs: 1_000 },
  };
  const fetchViews = createViewSync(options as ViewSyncOptions);
  for (const leader of [0, 1, 1]) {
    void fetchViews({ kind: "fetch-views", above: view(0), below: view(200 + leader), from: seatIndex(leader) });
    patience = isPatient;
  }
  expect(asked).toEqual(members.slice(0, requests).map(({ peerKey }) => peerKey));
});
