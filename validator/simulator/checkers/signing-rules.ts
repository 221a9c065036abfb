/** Checks every signature of a correct member against rules 0 to 5 (internals/consensus.md), across all its restarts. */
import type { Ballot, Block, Digest, SeatIndex, VoteKind } from "../../../protocol/consensus/types.ts";
import { zeroDigest } from "../../../protocol/consensus/types.ts";
import { hasQuorum } from "../epoch-voting-power.ts";
import { type Fact, type History, shortHash, type Violation } from "../run-history-types.ts";

/** Statements of a member in one view, across restarts. */
interface SignedInView {
  proposal?: Digest;
  notarize?: Digest;
  finalize?: Digest;
  nullify?: boolean;
}

interface Member {
  /** Statements by `epoch/view`. */
  readonly signed: Map<string, SignedInView>;
  /** Signers of each ballot whose votes reached the member, including itself. */
  readonly reached: Map<string, Set<SeatIndex>>;
  /** Blocks for which a finalization reached the member. */
  readonly finalized: Set<Digest>;
  /** Newest finalized view of the epoch since the last restart. */
  newest: { readonly epoch: number; readonly view: number } | undefined;
}

const viewKey = (epoch: number, view: number) => `${epoch}/${view}`;
const ballotKey = ({ kind, epoch, view, block }: Ballot) => `${kind} ${viewKey(epoch, view)} ${block}`;

/** Returns every breach of rules 0 to 5 by a correct member, in order of time. */
export function checkSigningRules(history: History): readonly Violation[] {
  const members = new Map<number, Member>();
  const memberAt = (node: number): Member => {
    const known = members.get(node) ?? {
      signed: new Map(),
      reached: new Map(),
      finalized: new Set<Digest>(),
      newest: undefined,
    };
    members.set(node, known);
    return known;
  };
  const violations: Violation[] = [];
  for (const fact of history.facts) {
    if (!("node" in fact)) continue;
    const member = memberAt(fact.node);
    for (const [rule, detail] of checkFact(history, member, fact))
      violations.push({ rule: `rule ${rule}`, detail: `${fact.node} ${detail}`, at: fact.at });
  }
  return violations;
}

type Breach = readonly [rule: number, detail: string];

function checkFact(history: History, member: Member, fact: Fact): readonly Breach[] {
  switch (fact.kind) {
    case "started":
      member.newest = undefined;
      return [];
    case "reached":
      recordSigners(history, member, fact.ballot, fact.signers);
      return [];
    case "final": {
      const header = history.blocks.get(fact.block)?.header;
      if (header) member.newest = { epoch: header.epoch, view: header.view };
      return [];
    }
    case "sent-proposal":
      return checkProposal(history, member, fact.block);
    case "sent-vote": {
      const breaches = checkVote(history, member, fact.ballot);
      recordSigners(history, member, fact.ballot, [fact.node as SeatIndex]);
      return breaches;
    }
    default:
      return [];
  }
}

function signedIn(member: Member, epoch: number, view: number): SignedInView {
  const key = viewKey(epoch, view);
  const signed = member.signed.get(key) ?? {};
  member.signed.set(key, signed);
  return signed;
}

function checkProposal(history: History, member: Member, hash: Digest): readonly Breach[] {
  const block = history.blocks.get(hash);
  if (!block) return [[0, `proposed ${shortHash(hash)}, which no member has seen`]];
  const { epoch, view } = block.header;
  const signed = signedIn(member, epoch, view);
  if (signed.proposal === hash) return [];
  const first = signed.proposal;
  signed.proposal = hash;
  if (first !== undefined)
    return [[0, `proposed ${shortHash(first)} and ${shortHash(hash)} in ${viewKey(epoch, view)}`]];
  return isBelowFinal(member, epoch, view)
    ? [[5, `proposed in ${viewKey(epoch, view)}, below its finalized view ${member.newest?.view}`]]
    : [];
}

function isBelowFinal({ newest }: Member, epoch: number, view: number): boolean {
  return newest !== undefined && newest.epoch === epoch && view <= newest.view;
}

function checkVote(history: History, member: Member, ballot: Ballot): readonly Breach[] {
  const { kind, epoch, view, block } = ballot;
  const where = viewKey(epoch, view);
  const signed = signedIn(member, epoch, view);
  const breaches: Breach[] = [];
  switch (kind) {
    case "notarize":
      if (signed.notarize === block) return [];
      if (signed.notarize !== undefined)
        breaches.push([1, `notarized ${shortHash(signed.notarize)} and ${shortHash(block)} in ${where}`]);
      signed.notarize = block;
      breaches.push(...checkParent(history, member, ballot));
      break;
    case "nullify":
      if (signed.nullify) return [];
      signed.nullify = true;
      if (signed.finalize !== undefined)
        breaches.push([2, `nullified ${where} after it finalized ${shortHash(signed.finalize)}`]);
      break;
    case "finalize":
      if (signed.finalize === block) return [];
      if (signed.finalize !== undefined)
        breaches.push([3, `finalized ${shortHash(signed.finalize)} and ${shortHash(block)} in ${where}`]);
      if (signed.nullify) breaches.push([2, `finalized ${shortHash(block)} in ${where} after it nullified the view`]);
      signed.finalize = block;
      if (!isProven(history, member, { kind: "notarize", epoch, view, block }) && !isProven(history, member, ballot))
        breaches.push([3, `finalized ${shortHash(block)} in ${where} without a notarization of it`]);
      break;
    default:
      return [];
  }
  if (kind !== "finalize" && isBelowFinal(member, epoch, view))
    breaches.push([5, `said ${kind} in ${where}, at or below its finalized view ${member.newest?.view}`]);
  return breaches;
}

/** Rule 4: the parent is notarized or final, and every view between is nullified, as far as the member can know. */
function checkParent(history: History, member: Member, { epoch, view, block: hash }: Ballot): readonly Breach[] {
  const block = history.blocks.get(hash);
  if (!block) return [[4, `notarized ${shortHash(hash)}, which no member has seen`]];
  const { parent, parentView } = block.header;
  const what = `notarized ${shortHash(hash)} in ${viewKey(epoch, view)}`;
  if (block.header.view !== view || block.header.epoch !== epoch) return [[4, `${what}, a block of another view`]];
  if (parentView >= view) return [[4, `${what}, whose parent is of view ${parentView}`]];
  const breaches: Breach[] = [];
  if (!isKnownParent(history, member, block))
    breaches.push([4, `${what}, whose parent ${shortHash(parent)} of view ${parentView} is not notarized`]);
  for (let between = parentView + 1; between < view; between++) {
    const nullify = { kind: "nullify" as const, epoch, view: between as typeof view, block: zeroDigest };
    if (!isProven(history, member, nullify))
      breaches.push([4, `${what} on ${viewKey(epoch, parentView)} while view ${between} is not nullified`]);
  }
  return breaches;
}

function isKnownParent(history: History, member: Member, { header }: Block): boolean {
  const { epoch, parent, parentView } = header;
  if (parentView === 0) {
    const last = history.blocks.get(parent)?.header;
    return epoch === 0 ? parent === history.anchor : last !== undefined && last.epoch === epoch - 1 && last.closing;
  }
  const actual = history.blocks.get(parent)?.header;
  if (actual && (actual.view !== parentView || actual.epoch !== epoch)) return false;
  const ballot = { epoch, view: parentView, block: parent };
  return (
    isProven(history, member, { ...ballot, kind: "notarize" }) ||
    isProven(history, member, { ...ballot, kind: "finalize" }) ||
    [...member.finalized].some((descendant) => descends(history, descendant, parent))
  );
}

/** Returns whether `ancestor` is the block or one of its ancestors, as far as blocks are known. */
function descends({ blocks }: History, from: Digest, ancestor: Digest): boolean {
  const height = blocks.get(ancestor)?.header.height ?? 0;
  for (let at = blocks.get(from); at && at.header.height >= height; at = blocks.get(at.header.parent))
    if (at.hash === ancestor) return true;
  return false;
}

function recordSigners(history: History, member: Member, ballot: Ballot, signers: readonly SeatIndex[]): void {
  const key = ballotKey(ballot);
  const all = member.reached.get(key) ?? new Set();
  for (const signer of signers) all.add(signer);
  member.reached.set(key, all);
  if (ballot.kind === ("finalize" satisfies VoteKind) && isProven(history, member, ballot))
    member.finalized.add(ballot.block);
}

/** Returns whether a quorum's signatures of the ballot reached the member, in votes or certificates. */
function isProven({ electorates }: History, { reached }: Member, ballot: Ballot): boolean {
  return hasQuorum(electorates.get(ballot.epoch), reached.get(ballotKey(ballot)) ?? []);
}
