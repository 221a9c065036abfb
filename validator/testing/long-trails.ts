/** Writes the trails of two members of a long chain. Only some finalizations have real signatures: `verify` checks no others. */

import { createFirstRecord, createTrailBuilder, type TrailBuilder } from "../../protocol/audit/testing/trails.ts";
import { sizeOf, type TrailFile } from "../../protocol/audit/trail/builder.ts";
import { encodeRecord } from "../../protocol/audit/trail/record.ts";
import type { NoteSigner } from "../../protocol/audit/trail/signed-checkpoint.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { sealBlock } from "../../protocol/codec/block.ts";
import { encodeGossip } from "../../protocol/codec/gossip.ts";
import {
  type Ballot,
  type Block,
  type Certificate,
  digest,
  height,
  seatIndex,
  type TrailHead,
  view,
} from "../../protocol/consensus/types.ts";
import { certify } from "../../protocol/crypto/testing/members.ts";
import { canonicalJson } from "../../protocol/ledger/canonical-json.ts";
import { createSwarm } from "../../validator/driver/testing/swarm.ts";

export interface LongTrails {
  /** The chain's document. */
  readonly genesis: string;
  /** Of the first member's trail. */
  readonly origin: string;
  readonly signer: NoteSigner;
  /** Its entries. */
  readonly size: number;
  /** The files that a validator replaces, as they were after nine tenths of the records. */
  readonly earlier: readonly TrailFile[];
}

/** Duration of a view. */
const viewMs = 250;
const publishViews = 20;
/** Interval of real finalizations, which take milliseconds to sign; proposals carry the newest. */
const finalizedViews = 64;
/** A proposal, and of each of four members two votes and two certificates. */
const recordsOfView = 17;

/** Writes at least `records` records for each of the members 0 and 1. */
export function writeLongTrails(records: number, write: (member: number, file: TrailFile) => void): LongTrails {
  const swarm = createSwarm({ seed: 1 });
  const config = swarm.genesisConfig;
  const { chainId, epoch, anchor, members } = config;
  const begin = (i: number) => {
    const [origin, signer] = [`validator-swarm/${chainId}/${members[i]?.id}`, swarm.signersOf(i).peer];
    const trail = createTrailBuilder((file) => write(i, file), origin, signer);
    trail.add(encodeRecord(createFirstRecord(origin, signer)));
    return { origin, signer, trail };
  };
  const [own, other] = [begin(0), begin(1)];
  const trails = [own.trail, other.trail];

  const finalize = ({ hash, header }: Block): Certificate => {
    const ballot: Ballot = { kind: "finalize", epoch, view: header.view, block: hash };
    return certify(config, ballot, [...members.keys()], swarm.signersOf);
  };

  const views = Math.ceil(records / recordsOfView);
  let heads: readonly TrailHead[] = [];
  let earlier: readonly TrailFile[] = [];
  let finalization: Certificate | undefined;
  let before: Block | undefined;
  for (let at = 1; at <= views; at++) {
    if (at % publishViews === 0)
      heads = trails.map(({ head: { size, root } }) => ({ trail: 1, size, root: digest(toHex(root)) }));
    if (at === Math.floor(views * 0.9)) earlier = own.trail.open();
    if (before && (at % finalizedViews === 0 || at === views)) finalization = finalize(before);
    const proposer = seatIndex(at % members.length);
    const header = {
      ...{ chainId, epoch, view: view(at), height: height(anchor.height + at), proposer, closing: false },
      ...{ parentView: view(at - 1), parent: before?.hash ?? anchor.hash, time: anchor.time + viewMs * at },
      ...{ rootHeight: anchor.rootHeight, root: anchor.root, trail: heads[proposer] },
    };
    before = sealBlock(header, { batches: [], governance: [], coverage: [] }, undefined);
    recordView(trails, members, before, finalization);
  }
  for (const [i, trail] of trails.entries()) for (const file of trail.open()) write(i, file);
  const { origin, signer } = own;
  return { genesis: canonicalJson(swarm.chain.genesis), origin, signer, size: sizeOf(own.trail.trail), earlier };
}

/** Adds what both members send and receive until this block is final. */
function recordView(
  trails: readonly TrailBuilder[],
  members: readonly { readonly id: string }[],
  block: Block,
  finalization: Certificate | undefined,
): void {
  const { epoch, view, proposer, time } = block.header;
  const messages = [{ by: proposer, content: proposalOf(block, finalization) }];
  for (const kind of ["notarize", "finalize"] as const) {
    const ballot = { kind, epoch, view, block: block.hash };
    for (const by of members.keys()) {
      const vote = { ...ballot, signer: seatIndex(by), signature: new Uint8Array(96).fill(by) };
      messages.push({ by: seatIndex(by), content: encodeGossip({ kind: "vote", vote }) });
    }
    const certificate = { ...ballot, signers: [0, 1, 2].map(seatIndex), signature: new Uint8Array(96) };
    const content = encodeGossip({ kind: "certificate", certificate });
    for (const by of members.keys()) messages.push({ by: seatIndex(by), content });
  }
  for (const [self, trail] of trails.entries())
    trail.add(
      messages.flatMap(({ by, content }) => {
        const party = by === self ? "" : (members[by]?.id ?? "");
        return encodeRecord({ kind: "message", direction: party === "" ? "sent" : "received", time, party, content });
      }),
    );
}

const proposalOf = (block: Block, finalization: Certificate | undefined) =>
  encodeGossip({ kind: "proposal", proposal: { block, signature: new Uint8Array(64), finalization } });
