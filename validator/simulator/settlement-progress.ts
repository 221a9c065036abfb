/** Tracks what has settled as facts arrive, so that a run can ask often without reading its whole history. */
import { listUnanswered } from "./checkers/exactly-once-settlement.ts";
import type { Fact, History } from "./run-history-types.ts";

/** The copy of a message that a block has judged, and the receipt code of its first payment. */
export interface Answer {
  readonly hash: string;
  readonly code: number;
}

/** What `listUnanswered` reads, apart from settled blocks. */
const keptKinds = new Set<Fact["kind"]>([
  "acknowledged",
  "deferred",
  "void",
  "stolen",
  "governed",
  "time-passed",
  "healed",
  "started",
  "jumped",
]);

export type Progress = ReturnType<typeof createProgress>;

export function createProgress(submitted: History["submitted"]) {
  const facts: Fact[] = [];
  const answers = new Map<string | undefined, Answer>();
  const heights = new Set<number>();
  let newest = 0;
  let streamed = 0;
  let known = { facts: 0, isAnswered: true };
  return {
    onFact(fact: Fact): void {
      if (keptKinds.has(fact.kind)) facts.push(fact);
      if (fact.kind !== "settled" || heights.has(fact.height)) return;
      heights.add(fact.height);
      streamed = Math.max(streamed, fact.height);
      if (fact.messages.length === 0) return;
      facts.push(fact);
      newest = Math.max(newest, fact.height);
      for (const { hash, codes } of fact.messages) answers.set(submitted.get(hash)?.id, { hash, code: codes[0]! });
    },
    /** `id`: as in `SubmittedMessage`. */
    answerTo: (id: string) => answers.get(id),
    /** Returns whether every acknowledged message has the answer that it is owed. */
    isAnswered(): boolean {
      if (known.facts < facts.length)
        known = { facts: facts.length, isAnswered: listUnanswered({ facts, submitted }).length === 0 };
      return known.isAnswered;
    },
    /** Returns the height of the newest settled block with payments. */
    height: () => newest,
    /** Returns the newest height that any member's settlement stream has delivered. */
    streamed: () => streamed,
  };
}
