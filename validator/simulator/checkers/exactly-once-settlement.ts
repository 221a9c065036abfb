/** Checks a client's view: every accepted payment settles, exactly once. */
import { isRejection, type ReceiptName } from "../../../protocol/ledger/state/receipt-codes.ts";
import { bicOf } from "../parties.ts";
import {
  type Fact,
  type FactOf,
  grantedActions,
  type History,
  livenessBoundMs,
  type SubmittedMessage,
  shortHash,
  type Violation,
} from "../run-history-types.ts";

/**
 * Every acknowledged message is in exactly one settled block. None is in two, none appears from nowhere, and no two
 * settle under one id.
 */
export function checkPayments({ facts, submitted }: History): readonly Violation[] {
  const violations: Violation[] = [];
  const heights = new Map<string, number>();
  /** The first settled message of each id. */
  const used = new Map<string, string>();
  for (const fact of facts) {
    if (fact.kind !== "settled") continue;
    const report = (detail: string) => violations.push({ rule: "settles once", detail, at: fact.at });
    for (const { hash, codes } of fact.messages) {
      const known = heights.get(hash);
      heights.set(hash, fact.height);
      if (known !== undefined && known !== fact.height)
        report(`message ${shortHash(hash)} settled in blocks ${known} and ${fact.height}`);
      const sent = submitted.get(hash);
      const count = sent?.payments.length;
      if (count !== codes.length)
        report(`message ${shortHash(hash)} settled with ${codes.length} payments, submitted with ${count ?? 0}`);
      if (!sent || codes.every(isRejection)) continue;
      const first = used.get(sent.id) ?? hash;
      used.set(sent.id, first);
      if (first !== hash) report(`messages ${shortHash(first)} and ${shortHash(hash)} settled under one id`);
    }
  }
  for (const { message, node, at } of listUnanswered({ facts, submitted })) {
    const detail = `message ${shortHash(message)} was accepted by ${node} and never settled`;
    violations.push({ rule: "accepted is never lost", detail, at });
  }
  return violations;
}

/**
 * Returns the acknowledgements after which no block has judged a copy of the message, or deferred it. No verdict is owed
 * to a message whose key has ended, or that expired while all machines slept.
 */
export function listUnanswered({ facts, submitted }: Pick<History, "facts" | "submitted">) {
  const attemptOf = (hash: string) => submitted.get(hash)?.attempt ?? hash;
  const answered = new Set<string>();
  for (const fact of facts) {
    if (fact.kind === "settled") for (const { hash } of fact.messages) answered.add(attemptOf(hash));
    if (fact.kind === "deferred") answered.add(attemptOf(fact.message));
  }
  return facts
    .filter((fact) => fact.kind === "acknowledged")
    .filter((accepted) => {
      if (answered.has(attemptOf(accepted.message))) return false;
      const sent = submitted.get(accepted.message);
      return !sent || !(hasLostKey(facts, accepted, sent) || hasExpiredInSleep(facts, accepted, sent));
    });
}

/** Returns the blocks that had the message, and gave it no verdict for this reason. */
const listVoidings = (facts: readonly Fact[], { message }: FactOf<"acknowledged">, reason: ReceiptName) =>
  facts.filter((fact) => fact.kind === "void").filter((fact) => fact.message === message && fact.reason === reason);

/** A stolen key is valid until the chain replaces it, and even then a block must have what was accepted. */
function hasLostKey(facts: readonly Fact[], accepted: FactOf<"acknowledged">, sent: SubmittedMessage): boolean {
  const voided = listVoidings(facts, accepted, "bad-signature").at(-1);
  const theft = facts.filter((fact) => fact.kind === "stolen").find((fact) => fact.institution === sent.institution);
  if (!voided || !theft) return false;
  const changes = grantedActions(facts)
    .filter(({ height, action }) => height < voided.height && "bic" in action && action.bic === bicOf(sent.institution))
    .map(({ action }) => action.kind);
  const isRotated = changes.includes("rotate-institution");
  if (sent.signer === theft.key) return isRotated;
  return theft.delegates.includes(sent.signer) && (isRotated || changes.includes("delegate-institution"));
}

/** A block then has the message as expired, unless a member has dropped it at a restart or a checkpoint. */
function hasExpiredInSleep(facts: readonly Fact[], accepted: FactOf<"acknowledged">, sent: SubmittedMessage): boolean {
  const sleep = findSleepAcross(facts, sent.deadline);
  if (!sleep) return false;
  const asleep = facts.indexOf(sleep);
  const healed = facts.slice(0, asleep).find((fact) => fact.kind === "healed");
  const wasOverdue = healed !== undefined && sleep.at >= Math.max(healed.at, accepted.at) + livenessBoundMs;
  if (wasOverdue) return false;
  const later = facts.slice(asleep);
  const mayBeDropped = later.some(({ kind }) => kind === "started" || kind === "jumped");
  return mayBeDropped || listVoidings(later, accepted, "expired").length > 0;
}

/** `time`: as `SubmittedMessage.deadline`. */
function findSleepAcross(facts: readonly Fact[], time: number): Fact | undefined {
  let slept = 0;
  for (const fact of facts) {
    if (fact.kind !== "time-passed") continue;
    if (time < fact.at + slept) return undefined;
    slept += fact.milliseconds;
    if (time <= fact.at + slept) return fact;
  }
  return undefined;
}
