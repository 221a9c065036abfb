/**
 * A model of a signing key: requests, views that become final, a log that learns of them later and is pruned, and
 * restarts. The record is compared with the rules, which are written out over everything ever signed.
 */
import { digest, epoch, view, zeroDigest } from "../../../protocol/consensus/types.ts";
import {
  evaluateStatement,
  type Floor,
  mustRetain,
  restoreSigningRecord,
  type SigningRecord,
  type Statement,
  withFinalized,
  withSigned,
} from "../signing-record.ts";

export const [a, b] = [digest("a".repeat(64)), digest("b".repeat(64))];
export const makeStatement = (kind: Statement["kind"], at: number, block = a, of = 0): Statement => ({
  kind,
  epoch: epoch(of),
  view: view(at),
  block: kind === "nullify" ? zeroDigest : block,
});
export const statementsOf = (at: number, of: number): readonly Statement[] => [
  ...(["proposal", "notarize", "finalize"] as const).flatMap((kind) => [
    makeStatement(kind, at, a, of),
    makeStatement(kind, at, b, of),
  ]),
  makeStatement("nullify", at, a, of),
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
interface KeyState {
  readonly everything: readonly Statement[];
  readonly floor: Floor;
  readonly record: SigningRecord;
  readonly log: readonly Statement[];
  readonly durable: Floor;
}

export const initialKeyState: KeyState = {
  everything: [],
  floor: { epoch: epoch(0), view: view(0) },
  record: restoreSigningRecord(undefined, []),
  log: [],
  durable: { epoch: epoch(0), view: view(0) },
};

export type Event =
  Statement | { readonly kind: "final"; readonly floor: Floor } | { readonly kind: "sync" | "restart" };

/** Applies an event. Throws if record and rules disagree. */
export function applyEvent(state: KeyState, event: Event): KeyState {
  const { everything, floor, record, log, durable } = state;
  switch (event.kind) {
    case "final": {
      const higher = event.floor.epoch > floor.epoch || event.floor.view > floor.view;
      const isNews = event.floor.epoch >= record.epoch && event.floor.epoch >= floor.epoch && higher;
      return isNews ? { ...state, floor: event.floor, record: withFinalized(record, event.floor) } : state;
    }
    case "sync":
      return { ...state, durable: floor, log: log.filter((old) => mustRetain(floor, old)) };
    case "restart":
      // Entries that were only kept are lost, so the floor falls back to the durable one.
      return { ...state, floor: durable, record: restoreSigningRecord(durable, log) };
    default: {
      const verdict = evaluateStatement(record, event).kind;
      if ((verdict === "refused") !== forbids(everything, floor, event))
        throw new Error(
          `${nameOf(event)} is ${verdict} after ${everything.map(nameOf).join(", ")}, final ${floor.view}`,
        );
      if (verdict === "refused") return state;
      const next = { ...state, record: withSigned(record, event) };
      return verdict === "again" ? next : { ...next, everything: [...everything, event], log: [...log, event] };
    }
  }
}

/** Returns a key that is equal for states with the same future. */
function keyOf({ everything, floor, record, log, durable }: KeyState): string {
  const names = (statements: readonly Statement[]) => statements.map(nameOf).sort().join();
  const views = [...record.views].map(([at, inView]) => `${at}${JSON.stringify(inView)}`).sort();
  return [names(everything), names(log), floor.epoch, floor.view, durable.epoch, durable.view, views].join("|");
}

export const final = (at: number, of = 0): Event => ({ kind: "final", floor: { epoch: epoch(of), view: view(at) } });
export const crashEvents: readonly Event[] = [{ kind: "sync" }, { kind: "restart" }];

/** Explores every sequence of these events until it leads to nothing new. Returns the number of distinct states. */
export function explore(events: readonly Event[]): number {
  const seen = new Set([keyOf(initialKeyState)]);
  const left = [initialKeyState];
  for (let state = left.pop(); state; state = left.pop())
    for (const event of events) {
      const next = applyEvent(state, event);
      const key = next === state ? undefined : keyOf(next);
      if (key === undefined || seen.has(key)) continue;
      seen.add(key);
      left.push(next);
    }
  return seen.size;
}

/** Events for two blocks in each of two views, and for a view in each of two epochs. */
export const twoViews: readonly Event[] = [
  ...[1, 2].flatMap((at) => statementsOf(at, 0).filter(({ kind }) => kind !== "proposal")),
  ...[final(1), final(2), ...crashEvents],
];
export const twoEpochs: readonly Event[] = [
  ...[...statementsOf(1, 0).filter(({ block }) => block !== b), ...statementsOf(1, 1)],
  ...[final(1), final(1, 1), ...crashEvents],
];
