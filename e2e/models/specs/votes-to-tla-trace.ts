/** Converts the votes of correct members in a simulated world into steps of the model. */
import type { Block, Digest } from "../../../protocol/consensus/types.ts";
import type { Fact, History } from "../../../validator/simulator/run-history-types.ts";
import { type Header, type ModelInstance, toTlaValue } from "./tla-model-instances.ts";

export interface Step {
  readonly rule: "notarize" | "nullify" | "finalize";
  readonly member: string;
  /** A block's number, or an epoch and view. Epochs count from 1. */
  readonly of: number | readonly [epoch: number, view: number];
}

type SentVote = Extract<Fact, { kind: "sent-vote" }>;

/** Returns the world in which the votes were cast, and each vote once, because members repeat votes after a restart. */
export function buildTrace(history: History): { readonly world: ModelInstance; readonly steps: readonly Step[] } {
  const sent = new Map<string, SentVote>();
  for (const fact of history.facts) {
    if (fact.kind !== "sent-vote" || !isStep(fact.ballot.kind)) continue;
    const { kind, epoch, view, block } = fact.ballot;
    const key = `${fact.node} ${kind} ${epoch} ${view} ${block}`;
    if (!sent.has(key)) sent.set(key, fact);
  }
  const votes = [...sent.values()];
  const blocks = numberBlocks(history, votes);
  const steps = votes.map(({ node, ballot: { kind, epoch, view, block } }): Step => {
    const of = kind === "nullify" ? ([epoch + 1, view] as const) : (blocks.get(block) ?? 0);
    return { rule: kind as Step["rule"], member: `m${node}`, of };
  });
  return { world: buildInstance(history, votes, blocks), steps };
}

const isStep = (kind: string) => kind === "notarize" || kind === "nullify" || kind === "finalize";

/** Numbers the blocks that votes name, with all their ancestors, from 1 in order of epoch and view. */
function numberBlocks({ blocks }: History, votes: readonly SentVote[]): ReadonlyMap<Digest, number> {
  const found = new Map<Digest, Block>();
  for (const { ballot } of votes)
    for (let at = blocks.get(ballot.block); at && !found.has(at.hash); at = blocks.get(at.header.parent))
      found.set(at.hash, at);
  const order = [...found.values()].sort((a, b) => a.header.epoch - b.header.epoch || a.header.view - b.header.view);
  return new Map(order.map(({ hash }, index) => [hash, index + 1]));
}

function buildInstance(
  history: History,
  votes: readonly SentVote[],
  numbers: ReadonlyMap<Digest, number>,
): ModelInstance {
  const headers = [...numbers.keys()].flatMap((hash): Header[] => {
    const header = history.blocks.get(hash)?.header;
    if (!header) return [];
    const { epoch, view, parent, height, closing } = header;
    return [{ epoch: epoch + 1, view, parent: numbers.get(parent) ?? 0, height, closing }];
  });
  const epochs = [...history.electorates].sort(([a], [b]) => a - b).map(([, electorate]) => electorate);
  const seats = epochs.reduce((max, { powers }) => Math.max(max, powers.length), 0);
  const members = Array.from({ length: seats }, (_, seat) => seat);
  const lastView = (epoch: number) =>
    votes.reduce((last, { ballot }) => (ballot.epoch === epoch ? Math.max(last, ballot.view) : last), 1);
  return {
    correct: members.filter((seat) => history.correct.includes(seat)).map((seat) => `m${seat}`),
    faulty: members.filter((seat) => !history.correct.includes(seat)).map((seat) => `m${seat}`),
    powers: epochs.map(({ powers }) => Object.fromEntries(members.map((seat) => [`m${seat}`, powers[seat] ?? 0]))),
    quorums: epochs.map(({ quorum }) => quorum),
    views: epochs.map((_, epoch) => lastView(epoch)),
    headers,
  };
}

/** Returns the TLA+ module `Trace`. */
export function renderTraceModule(steps: readonly Step[]): string {
  const line = ({ rule, member, of }: Step) => `[rule |-> "${rule}", member |-> ${member}, of |-> ${toTlaValue(of)}]`;
  return `---- MODULE Trace ----\nEXTENDS World\nSteps == <<\n${steps.map(line).join(",\n")}\n>>\n====\n`;
}
