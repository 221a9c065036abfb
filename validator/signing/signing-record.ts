/**
 * Records what one key has signed, and decides what it may still sign by the rules of docs/internals/double-sign-protection.md, whatever the
 * core asks for. It knows epochs, views and digests, but no blocks, timers or peers.
 */
import type { Digest, Epoch, View, VoteKind } from "../../protocol/consensus/types.ts";
import { epoch as toEpoch, view as toView, zeroDigest } from "../../protocol/consensus/types.ts";

/** A statement that a key signs: a ballot, or the proposal of a block. */
export interface Statement {
  readonly kind: VoteKind | "proposal";
  readonly epoch: Epoch;
  readonly view: View;
  readonly block: Digest;
}

/** Position of the newest final block. Everything before it is closed. */
export interface Floor {
  readonly epoch: Epoch;
  readonly view: View;
}

export interface SigningRecord {
  /** The newest epoch with a signature or a final block. Nothing in an earlier one is signed any more. */
  readonly epoch: Epoch;
  /** Newest finalized view of the epoch; 0 if there is none. */
  readonly finalized: View;
  /** `views` is complete from this view on, and in every later epoch. */
  readonly knownFrom: View;
  readonly views: ReadonlyMap<View, SignedInView>;
}

/** The block of each statement signed in a view, by kind. */
type SignedInView = Readonly<Partial<Record<Statement["kind"], Digest>>>;

export type SigningVerdict =
  | { readonly kind: "allowed" }
  /** The same bytes were signed before. */
  | { readonly kind: "again" }
  /** `against`: the earlier statement, or the final view that closed this one. */
  | { readonly kind: "refused"; readonly against: SigningConflict };

export type SigningConflict = Statement | ({ readonly kind: "final" } & Omit<Statement, "kind">);

/** Number of views without a final block that are remembered: a week of them at the longest timeout. */
export const maxRecordedViews = 65_536;

/** Statements that the rules never allow together in one view. Two different ones of a kind are never allowed. */
const excludes: Readonly<Record<Statement["kind"], readonly Statement["kind"][]>> = {
  proposal: [],
  // A member that gave up on a view may still notarize its block, but never finalizes it.
  notarize: [],
  nullify: ["finalize"],
  finalize: ["nullify"],
};

/** Returns whether a record above this floor needs the statement or certificate, so that storage must keep it. */
export function mustRetain(floor: Floor, { epoch, view }: Pick<Statement, "epoch" | "view">): boolean {
  return epoch === floor.epoch ? view >= floor.view : epoch > floor.epoch;
}

/** Returns whether the statement is too late. Finalize votes never are within their epoch: they complete regions. */
export function isOver(record: SigningRecord, { kind, epoch, view }: Omit<Statement, "block">): boolean {
  if (epoch !== record.epoch) return epoch < record.epoch;
  return kind !== "finalize" && view <= record.finalized;
}

export function evaluateStatement(record: SigningRecord, statement: Statement): SigningVerdict {
  const { kind, epoch, view, block } = statement;
  if (epoch === record.epoch) {
    const inView = record.views.get(view) ?? {};
    if (inView[kind] === block) return { kind: "again" };
    for (const other of [kind, ...excludes[kind]]) {
      const first = inView[other];
      if (first !== undefined) return { kind: "refused", against: { kind: other, epoch, view, block: first } };
    }
  }
  const forgotten = epoch === record.epoch && view < record.knownFrom;
  if (!forgotten && !isOver(record, statement)) return { kind: "allowed" };
  return {
    kind: "refused",
    against: { kind: "final", epoch: record.epoch, view: record.finalized, block: zeroDigest },
  };
}

/** Returns the record after signing a statement that `evaluateStatement` does not refuse. */
export function withSigned(record: SigningRecord, { kind, epoch, view, block }: Statement): SigningRecord {
  if (epoch < record.epoch) return record;
  const here = epoch > record.epoch ? emptyRecord(epoch) : record;
  if (view < here.knownFrom) return here;
  const views = new Map(here.views).set(view, { [kind]: block, ...here.views.get(view) });
  if (views.size <= maxRecordedViews) return { ...here, views };
  return pruneBelow({ ...here, views }, toView(Math.min(...views.keys()) + 1));
}

/** Returns the record once a view is final: everything below is closed and forgotten. */
export function withFinalized(record: SigningRecord, { epoch, view }: Floor): SigningRecord {
  if (epoch < record.epoch || (epoch === record.epoch && view <= record.finalized)) return record;
  const here = epoch > record.epoch ? emptyRecord(epoch) : record;
  return pruneBelow({ ...here, finalized: view }, view);
}

function emptyRecord(epoch: Epoch): SigningRecord {
  return { epoch, finalized: toView(0), knownFrom: toView(0), views: new Map() };
}

function pruneBelow(record: SigningRecord, from: View): SigningRecord {
  if (from <= record.knownFrom) return record;
  return { ...record, knownFrom: from, views: new Map([...record.views].filter(([view]) => view >= from)) };
}

/** Restores the record from the log: `floor` is its newest final block, `statements` all that `mustRetain` keeps. */
export function restoreSigningRecord(floor: Floor | undefined, statements: readonly Statement[]): SigningRecord {
  const from = floor ? withFinalized(emptyRecord(toEpoch(0)), floor) : emptyRecord(toEpoch(0));
  const newest = toEpoch(statements.reduce<number>((highest, { epoch }) => Math.max(highest, epoch), from.epoch));
  const here = newest > from.epoch ? emptyRecord(newest) : from;
  // Signing one after the other would copy all views for each: minutes after ten thousands of views without a block.
  const views = new Map<View, SignedInView>();
  for (const { kind, epoch, view, block } of statements)
    if (epoch === newest && view >= here.knownFrom) views.set(view, { [kind]: block, ...views.get(view) });
  const dropped = [...views.keys()].sort((a, b) => b - a)[maxRecordedViews];
  return pruneBelow({ ...here, views }, toView(dropped === undefined ? 0 : dropped + 1));
}

const kinds = ["proposal", "notarize", "nullify", "finalize"] as const;

/** Returns what the key signed in the epoch, as far as the record has it. */
export function statementsIn({ epoch, views }: SigningRecord, of: Epoch): readonly Statement[] {
  if (epoch !== of) return [];
  return [...views].flatMap(([view, inView]) =>
    kinds.flatMap((kind) => {
      const block = inView[kind];
      return block === undefined ? [] : [{ kind, epoch, view, block }];
    }),
  );
}

/** Returns whether the record lacks this genuine statement of its key, and so is not the key's newest record. */
export function lacksStatement(record: SigningRecord, { kind, epoch, view, block }: Statement): boolean {
  if (epoch < record.epoch) return false;
  if (epoch > record.epoch) return true;
  return view >= record.knownFrom && record.views.get(view)?.[kind] !== block;
}

/** Returns a description for logs: `finalize of 5d41402a in view 7 of epoch 0`. */
export function describeStatement({ kind, epoch, view, block }: SigningConflict): string {
  const what = kind === "final" ? "all" : block === zeroDigest ? kind : `${kind} of ${block}`;
  return `${what} ${kind === "final" ? "up to" : "in"} view ${view} of epoch ${epoch}`;
}
