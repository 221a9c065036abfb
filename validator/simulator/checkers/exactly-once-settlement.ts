/** Checks a client's view: every accepted payment settles, exactly once. */
import { isRejection } from "../../../protocol/ledger/payments/receipt-codes.ts";
import { type History, type SubmittedMessage, shortHash, type Violation } from "../run-history-types.ts";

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
 * Returns the acknowledgements after which no block has judged a copy of the message, or deferred it. None is owed to a
 * stolen key, or to a message that expired while all machines slept.
 */
export function listUnanswered({ facts, submitted }: Pick<History, "facts" | "submitted">) {
  const attemptOf = (hash: string) => submitted.get(hash)?.attempt ?? hash;
  const answered = new Set<string>();
  let slept = 0;
  let wokenAt = 0;
  for (const fact of facts) {
    if (fact.kind === "settled") for (const { hash } of fact.messages) answered.add(attemptOf(hash));
    if (fact.kind === "deferred") answered.add(attemptOf(fact.message));
    if (fact.kind !== "time-passed") continue;
    slept += fact.milliseconds;
    wokenAt = fact.at + slept;
  }
  const thefts = facts.filter((fact) => fact.kind === "stolen");
  const isVoid = (sent: SubmittedMessage | undefined) =>
    sent !== undefined &&
    (sent.deadline < wokenAt ||
      thefts.some(({ keys, institution }) => institution === sent.institution && keys.includes(sent.signer)));
  return facts
    .filter((fact) => fact.kind === "acknowledged")
    .filter(({ message }) => !answered.has(attemptOf(message)) && !isVoid(submitted.get(message)));
}
