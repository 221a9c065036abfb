/**
 * Simulated lives of a signing key: requests, views that become final, a log that learns of them later and is pruned,
 * and restarts. The record is compared with the rules, which are written out over everything ever signed.
 */
import { digest, epoch, view, zeroDigest } from "../../../protocol/consensus/types.ts";
import {
  type Floor,
  finalized,
  isKept,
  judge,
  recordOf,
  type SigningRecord,
  type Statement,
  signed,
} from "../record.ts";

export const [a, b] = [digest("a".repeat(64)), digest("b".repeat(64))];
export const say = (kind: Statement["kind"], at: number, block = a, of = 0): Statement => ({
  kind,
  epoch: epoch(of),
  view: view(at),
  block: kind === "nullify" ? zeroDigest : block,
});
export const statementsOf = (at: number, of: number): readonly Statement[] => [
  ...(["proposal", "notarize", "finalize"] as const).flatMap((kind) => [say(kind, at, a, of), say(kind, at, b, of)]),
  say("nullify", at, a, of),
];
const same = (one: Statement, other: Statement) => nameOf(one) === nameOf(other);
const nameOf = ({ kind, epoch: of, view: at, block }: Statement) => `${kind} ${of}/${at} ${block[0]}`;

/** Applies the rules of docs/internals/double-sign-protection.md to everything ever signed, independently of the record. */
function forbids(everything: readonly Statement[], floor: Floor, next: Statement): boolean {
  const newest = Math.max(floor.epoch, ...everything.map((statement) => statement.epoch));
  if (next.epoch < newest || (next.epoch === floor.epoch && next.view < floor.view)) return true;
  const here = everything.filter((old) => old.epoch === next.epoch && old.view === next.view);
  if (here.some((old) => same(old, next))) return false;
  if (here.some((old) => old.kind === next.kind)) return true;
  if (here.some((old) => [old.kind, next.kind].sort().join() === "finalize,nullify")) return true;
  return next.epoch === floor.epoch && next.view === floor.view && next.kind !== "finalize";
}

/** A key's state: everything it signed, its record, and its log, which learns of final blocks later. */
interface Life {
  readonly everything: readonly Statement[];
  readonly floor: Floor;
  readonly record: SigningRecord;
  readonly log: readonly Statement[];
  readonly durable: Floor;
}

export const newborn: Life = {
  everything: [],
  floor: { epoch: epoch(0), view: view(0) },
  record: recordOf(undefined, []),
  log: [],
  durable: { epoch: epoch(0), view: view(0) },
};

export type Event =
  | Statement
  | { readonly kind: "final"; readonly floor: Floor }
  | { readonly kind: "sync" | "restart" };

/** Applies an event. Throws if record and rules disagree. */
export function live(life: Life, event: Event): Life {
  const { everything, floor, record, log, durable } = life;
  switch (event.kind) {
    case "final": {
      const higher = event.floor.epoch > floor.epoch || event.floor.view > floor.view;
      const isNews = event.floor.epoch >= record.epoch && event.floor.epoch >= floor.epoch && higher;
      return isNews ? { ...life, floor: event.floor, record: finalized(record, event.floor) } : life;
    }
    case "sync":
      return { ...life, durable: floor, log: log.filter((old) => isKept(floor, old)) };
    case "restart":
      // Entries that were only kept are lost, so the floor falls back to the durable one.
      return { ...life, floor: durable, record: recordOf(durable, log) };
    default: {
      const judged = judge(record, event).kind;
      if ((judged === "refused") !== forbids(everything, floor, event))
        throw new Error(
          `${nameOf(event)} is ${judged} after ${everything.map(nameOf).join(", ")}, final ${floor.view}`,
        );
      if (judged === "refused") return life;
      const next = { ...life, record: signed(record, event) };
      return judged === "again" ? next : { ...next, everything: [...everything, event], log: [...log, event] };
    }
  }
}

/** Returns a key that is equal for states with the same future. */
function keyOf({ everything, floor, record, log, durable }: Life): string {
  const names = (statements: readonly Statement[]) => statements.map(nameOf).sort().join();
  const views = [...record.views].map(([at, said]) => `${at}${JSON.stringify(said)}`).sort();
  return [names(everything), names(log), floor.epoch, floor.view, durable.epoch, durable.view, views].join("|");
}

export const final = (at: number, of = 0): Event => ({ kind: "final", floor: { epoch: epoch(of), view: view(at) } });
export const deaths: readonly Event[] = [{ kind: "sync" }, { kind: "restart" }];

/** Explores every sequence of these events until it leads to nothing new. Returns the number of distinct states. */
export function explore(events: readonly Event[]): number {
  const seen = new Set([keyOf(newborn)]);
  const left = [newborn];
  for (let life = left.pop(); life; life = left.pop())
    for (const event of events) {
      const next = live(life, event);
      const key = next === life ? undefined : keyOf(next);
      if (key === undefined || seen.has(key)) continue;
      seen.add(key);
      left.push(next);
    }
  return seen.size;
}

/** Events for two blocks in each of two views, and for a view in each of two epochs. */
export const twoViews: readonly Event[] = [
  ...[1, 2].flatMap((at) => statementsOf(at, 0).filter(({ kind }) => kind !== "proposal")),
  ...[final(1), final(2), ...deaths],
];
export const twoEpochs: readonly Event[] = [
  ...[...statementsOf(1, 0).filter(({ block }) => block !== b), ...statementsOf(1, 1)],
  ...[final(1), final(1, 1), ...deaths],
];
