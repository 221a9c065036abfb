/** Histories for the checkers' tests: a good one of two blocks, which tests spoil one fact at a time. */
import { blockWith } from "../../../../protocol/codec/testing/builders.ts";
import type { Block, Digest, SeatIndex, VoteKind } from "../../../../protocol/consensus/types.ts";
import { digest, epoch, height, view, zeroDigest } from "../../../../protocol/consensus/types.ts";
import { electorateOf } from "../../epoch-voting-power.ts";
import type { Fact, FactOf, History, SubmittedMessage } from "../../run-history-types.ts";

export const named = (name: string): Digest => digest(Buffer.from(name.padEnd(32, ".")).toString("hex"));

export interface BlockFields {
  readonly view: number;
  readonly height: number;
  readonly parent: Digest;
  readonly parentView: number;
  /** Distinguishes blocks in the same place. */
  readonly time?: number;
}

export const anchor = named("anchor");

export function block(fields: BlockFields): Block {
  return blockWith({
    view: view(fields.view),
    height: height(fields.height),
    parentView: view(fields.parentView),
    parent: fields.parent,
    time: fields.time ?? 1_000 + fields.height,
  });
}

/** A fact's time is its position in the list. */
type Untimed<F> = F extends infer G ? Omit<G, "at"> : never;
export type Event = Untimed<Fact>;

export function ballot(kind: VoteKind, at: number, hash: Digest = zeroDigest) {
  return { kind, epoch: epoch(0), view: view(at), block: hash } as const;
}

export function sends(node: number, kind: VoteKind, at: number, hash?: Digest): Event {
  return { kind: "sent-vote", node, ballot: ballot(kind, at, hash) };
}

/** A certificate or a single vote reaches the member. */
export function receives(
  node: number,
  kind: VoteKind,
  at: number,
  hash?: Digest,
  by: readonly number[] = [0, 1, 2],
): Event {
  return { kind: "reached", node, ballot: ballot(kind, at, hash), signers: by as readonly SeatIndex[] };
}

export const first = block({ view: 1, height: 1, parent: anchor, parentView: 0 });
export const second = block({ view: 2, height: 2, parent: first.hash, parentView: 1 });
export const rival = block({ view: 2, height: 2, parent: first.hash, parentView: 1, time: 2_000 });
/** A block on the first one, past a nullified view 2. */
export const skipping = block({ view: 3, height: 2, parent: first.hash, parentView: 1 });

/** A message of bank 0, by default with one small payment. */
export const sent = (id: string, more: Partial<SubmittedMessage> = {}): SubmittedMessage => ({
  id: `0 ${id}`,
  institution: 0,
  attempt: id,
  signer: "key",
  deadline: 3_600_000,
  payments: [{ debtor: 0, creditor: 1, amount: 1 }],
  ...more,
});

/** Builds a history of four members of power 1, the first three correct, and two payments from account 0 to 1. */
export function history(events: readonly Event[], more: Partial<History> = {}): History {
  return {
    electorates: new Map([[0, electorateOf([1, 1, 1, 1])]]),
    anchor,
    correct: [0, 1, 2],
    departed: [],
    clocks: [],
    openings: [100n, 100n],
    blocks: new Map([first, second, rival, skipping].map((made) => [made.hash, made])),
    submitted: new Map([
      ["paid", sent("paid", { payments: [{ debtor: 0, creditor: 1, amount: 7 }] })],
      ["fresh", sent("fresh")],
    ]),
    facts: events.map((event, at) => ({ at, ...event })),
    ...more,
  };
}

/** Returns the events of a member that follows the rules for two views. */
export function goodMember(node: number): readonly Event[] {
  return [
    { kind: "started", node },
    sends(node, "notarize", 1, first.hash),
    receives(node, "notarize", 1, first.hash),
    sends(node, "finalize", 1, first.hash),
    sends(node, "notarize", 2, second.hash),
    receives(node, "finalize", 1, first.hash),
    { kind: "final", node, height: 1, block: first.hash },
    receives(node, "notarize", 2, second.hash),
    sends(node, "finalize", 2, second.hash),
  ];
}

/** A settled block with one message. */
export const settled = (height: number, hash: string, codes: readonly number[] = [0], node = 0): Event => ({
  kind: "settled",
  node,
  height,
  receipts: "",
  messages: [{ hash, codes }],
});

/** A settled block that ends the first payment of a message. */
export const resolved = (height: number, hash: string, code: number): Event => ({
  kind: "settled",
  node: 0,
  height,
  receipts: "",
  messages: [],
  resolutions: [{ hash, index: 0, code }],
});

type Governed = FactOf<"governed">;

/** A granted decision. */
export const governed = (height: number, action: Governed["action"], more: Partial<Governed> = {}): Event => ({
  kind: "governed",
  height,
  action,
  authority: "governance",
  signers: [],
  refusal: "",
  nonce: 0,
  ...more,
});
