/** Decides whether a cycle settles. */
import type { SettleCycle } from "./actions.ts";
import { cycleDigest, headDigest, settledCycleDigest } from "./digests.ts";
import type { CycleStatement } from "./groth16.ts";
import {
  type Cycle,
  debitOf,
  fieldFromHex,
  lastCycle,
  type NettingGroup,
  type NettingMember,
  paymentLimitOf,
  recentCycles,
  type SettledCycle,
  takesPart,
  totalAfter,
} from "./group.ts";

export type VerifyCycleProof = (verifyingKey: Uint8Array, statement: CycleStatement, proof: Uint8Array) => boolean;

export interface CycleContext {
  readonly chainId: string;
  /** Of the block; time in ms. */
  readonly height: number;
  readonly time: number;
  /** Returns why suspension or limits keep a member out of a cycle with this debit (`debitOf`); "" if they do not. */
  readonly checkMember: (member: NettingMember, debit: number) => string;
  readonly isSignedBy: (bic: string, digest: Uint8Array, signature: Uint8Array) => boolean;
  readonly verifyCycleProof: VerifyCycleProof;
}

/** The one refusal that an agent cannot foresee, since ordinary payments use the same limit. */
export const aboveDayLimit = (bic: string): string => `${bic} pays more than is left of its day limit`;

const fromBase64 = (text: string): Uint8Array => Buffer.from(text, "base64");

/** Returns the record of a cycle that this block granted. */
export function toSettledCycle(
  { kind: _, signatures: __, proof, ...cycle }: SettleCycle,
  { height, time }: Pick<CycleContext, "height" | "time">,
): SettledCycle {
  return { ...cycle, height, time, proven: proof !== undefined };
}

/** Returns the group after the cycle, or why it is refused. The caller has verified the agent's signature. */
export function settleCycle(group: NettingGroup, cycle: SettleCycle, context: CycleContext): NettingGroup | string {
  const reason =
    checkSuccession(group, cycle) ||
    checkPositions(group, cycle, context) ||
    checkSignatures(group, cycle, context) ||
    checkProof(group, cycle, context);
  if (reason !== "") return reason;
  const members = group.members.map((member, index) => {
    const { head, net, paid } = cycle.positions[index]!;
    return { ...member, head, balance: member.balance + net, paidTotal: totalAfter(member, paid) };
  });
  return { ...group, members, cycles: [...group.cycles, toSettledCycle(cycle, context)].slice(-recentCycles) };
}

function checkSuccession(group: NettingGroup, { cycle, previous }: SettleCycle): string {
  const last = group.cycles.at(-1);
  if (cycle !== lastCycle(group) + 1) return `the next cycle is ${lastCycle(group) + 1}`;
  const follows = previous?.height === last?.height && previous?.digest === (last && settledCycleDigest(last));
  return follows ? "" : "it names another previous cycle";
}

/** A proof implies most of this. Checked in the open, it bounds the harm of a broken circuit or set-up. */
function checkPositions(
  { members }: NettingGroup,
  { positions, signatures }: SettleCycle,
  context: CycleContext,
): string {
  if (positions.length !== members.length || signatures.length !== members.length)
    return `the group has ${members.length} members`;
  if (positions.every(({ head }, index) => head === members[index]!.head)) return "it contains nothing new";
  if (positions.reduce((sum, { net }) => sum + BigInt(net), 0n) !== 0n) return "the nets do not add up to zero";
  for (const [index, { bic, generation, head, net, paid }] of positions.entries()) {
    const member = members[index]!;
    const pays = head !== member.head;
    if (bic !== member.bic) return `member ${index} is ${member.bic}`;
    const revealsSum = pays && member.paidTotal !== undefined;
    if (!revealsSum && paid !== undefined) return `${bic} must not state what it pays`;
    if (!takesPart(member, positions[index]!)) continue;
    if (member.retired) return `${bic} is retired`;
    const stopped = context.checkMember(member, debitOf(positions[index]!));
    if (stopped !== "") return stopped;
    if (pays && generation !== member.generation) return `${bic} is in generation ${member.generation}`;
    if (revealsSum && paid === undefined) return `${bic} has a day limit, and must state what it pays`;
    if (!pays && net < 0) return `${bic} has made no payment`;
    if (-net > member.balance) return `the prefunding of ${bic} does not cover its net`;
    if (-net > member.cycleLimit) return `the net of ${bic} is above its cycle limit`;
  }
  return "";
}

function checkSignatures(group: NettingGroup, cycle: SettleCycle, { chainId, time, isSignedBy }: CycleContext): string {
  for (const [member, { bic, generation, head: settled, retired }] of group.members.entries()) {
    const { head, paid } = cycle.positions[member]!;
    const signed = cycle.signatures[member];
    if (!cycle.proof && retired && signed) return `${bic} is retired, and cannot sign`;
    // Proofs of payments rely on every signature in a co-signed cycle having been verified.
    const isLeftOut = !signed && !takesPart(group.members[member]!, cycle.positions[member]!);
    if (cycle.proof ? head === settled : isLeftOut) continue;
    if (!signed) return `${bic} did not sign`;
    const { expiresAt, signature } = signed;
    if (expiresAt < time) return `the signature of ${bic} has expired`;
    const paidTotal = totalAfter(group.members[member]!, paid);
    const digest = cycle.proof
      ? headDigest(chainId, group, { member, generation, head: fieldFromHex(head), paidTotal, expiresAt })
      : cycleDigest(chainId, group, cycle, expiresAt);
    if (!isSignedBy(bic, digest, fromBase64(signature))) return `the signature of ${bic} is invalid`;
  }
  return "";
}

/** Returns what a proof of the group's next cycle must state. */
export function statementOf(group: NettingGroup, cycle: Cycle): CycleStatement {
  const positions = group.members.map((member, index) => ({
    from: fieldFromHex(member.head),
    to: fieldFromHex(cycle.positions[index]!.head),
    net: BigInt(cycle.positions[index]!.net),
    paymentLimit: BigInt(paymentLimitOf(member)),
    // So the proof shows that the member pays no more than it states.
    cycleLimit: BigInt(Math.min(member.cycleLimit, cycle.positions[index]!.paid ?? member.cycleLimit)),
  }));
  return { root: fieldFromHex(cycle.root), positions };
}

function checkProof(group: NettingGroup, cycle: SettleCycle, { verifyCycleProof }: CycleContext): string {
  if (!cycle.proof) return group.requireProof ? "the group requires a proof" : "";
  if (!group.verifyingKey) return "the group has no verifying key";
  return verifyCycleProof(fromBase64(group.verifyingKey), statementOf(group, cycle), fromBase64(cycle.proof))
    ? ""
    : "the proof is invalid";
}
