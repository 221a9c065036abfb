/**
 * Decides which lines the security log writes, so that a flood neither fills it nor hides another caller. Pure: times
 * are arguments, in ms since the Unix epoch.
 *
 * The first request of a kind is written at once. Its repeats are summed, and written when the minute ends. Each party
 * has only so many kinds a minute, and the rest are summed with fewer fields. Submissions are never summed away.
 */
import { type Act, bounded, type SecurityLine, type Source, type Who } from "./lines.ts";

export const tallyLimits = {
  windowMs: 60_000,
  /** Kinds of request in a window: of one principal, once for its refusals and once for its answers. */
  perPrincipal: 256,
  /** The same for one address without a registered certificate. */
  perStranger: 64,
  /** Such addresses in a window. Each has one line of its own, and they share as many further ones. */
  strangers: 512,
  /** Container runtimes split a line at 16 KiB. */
  idsPerLine: 256,
} as const;

/** `party`: who has caused the line. */
export type WriteLine = (line: SecurityLine, party: string) => void;

interface Entry {
  readonly party: string;
  readonly fields: Who & Act & Pick<SecurityLine, "summary">;
  /** Requests that no line has counted yet, with the time of the first. */
  count: number;
  since: number;
  readonly ids?: Set<string>;
}

/** The party of all strangers in what is written: there may be any number of them. */
const strangers = "strangers";

export class Tally {
  readonly #write: WriteLine;
  readonly #entries = new Map<string, Entry>();
  /** By operation, and then by the source's key. */
  readonly #submissions = new Map<string, Map<string, Entry>>();
  /** The kinds that each party has used in this window. */
  readonly #principals = new Map<string, number>();
  readonly #strangers = new Map<string, number>();
  #sharedByStrangers = 0;
  #windowEnd = 0;

  constructor(write: WriteLine) {
    this.#write = write;
  }

  /** True if `flush` has nothing to do, however late it is called. */
  get isIdle(): boolean {
    return this.#entries.size === 0 && this.#submissions.size === 0;
  }

  count(source: Source, act: Act, now: number): void {
    if (this.#entries.size === 0) this.#windowEnd = now + tallyLimits.windowMs;
    const reason = bounded(act.reason);
    const key = `${source.key} ${act.outcome} ${act.operation} ${act.status} ${reason}`;
    const known = this.#entries.get(key);
    if (known) return add(known, now);
    if (this.#takeKind(source, act)) return this.#begin(key, partyOf(source), { ...act, reason, ...source.who }, now);
    const fields = this.#summarize(source, act);
    const shared = JSON.stringify(fields);
    if (this.#entries.has(shared)) add(this.#entries.get(shared)!, now);
    else this.#begin(shared, partyOf(source), fields, now);
  }

  /** Records that the caller has submitted what the ledger knows by this id. After a pause, that is written at once. */
  list(source: Source, operation: string, id: string, now: number): void {
    if (!this.#submissions.has(operation)) this.#submissions.set(operation, new Map());
    const bySource = this.#submissions.get(operation)!;
    const known = bySource.get(source.key);
    const entry = known ?? {
      party: partyOf(source),
      fields: { outcome: "submitted", operation, ...source.who },
      count: 0,
      since: now,
      ids: new Set(),
    };
    if (!known) bySource.set(source.key, entry);
    add(entry, now);
    entry.ids!.add(id);
    if (!known || entry.ids!.size === tallyLimits.idsPerLine) this.#writeOut(entry);
  }

  /** Writes the submissions since the last call, and the sums of a window that has ended. */
  flush(now: number): void {
    for (const [operation, bySource] of this.#submissions) {
      for (const [key, entry] of bySource)
        if (entry.count > 0) this.#writeOut(entry);
        else bySource.delete(key);
      if (bySource.size === 0) this.#submissions.delete(operation);
    }
    // A clock that was set back must not prolong the window.
    if (now < this.#windowEnd && now >= this.#windowEnd - tallyLimits.windowMs) return;
    for (const entry of this.#entries.values()) if (entry.count > 0) this.#writeOut(entry);
    for (const each of [this.#entries, this.#principals, this.#strangers]) each.clear();
    this.#sharedByStrangers = 0;
  }

  /** Returns false if the source's party may have no further kind in this window. */
  #takeKind({ who, party }: Source, { outcome }: Act): boolean {
    if (who.principal !== undefined) {
      const used = this.#principals.get(`${outcome} ${party}`) ?? 0;
      this.#principals.set(`${outcome} ${party}`, used + 1);
      return used < tallyLimits.perPrincipal;
    }
    const used = this.#strangers.get(party) ?? 0;
    const taken = used === 0 ? this.#strangers.size : this.#sharedByStrangers;
    if (taken >= tallyLimits.strangers || used >= tallyLimits.perStranger) return false;
    this.#strangers.set(party, used + 1);
    if (used > 0) this.#sharedByStrangers += 1;
    return true;
  }

  /** Keeps only the fields of which a client cannot make up new values. */
  #summarize({ who: { bank, principal }, party }: Source, { outcome, operation, status }: Act): Entry["fields"] {
    if (principal !== undefined) return { outcome, operation, status, bank, principal, summary: true };
    return { outcome, address: this.#strangers.has(party) ? party : undefined, summary: true };
  }

  #begin(key: string, party: string, fields: Entry["fields"], now: number): void {
    const entry = { party, fields, count: 1, since: now };
    this.#entries.set(key, entry);
    this.#writeOut(entry);
  }

  #writeOut(entry: Entry): void {
    const { party, fields, count, since, ids } = entry;
    const line = { ...fields, count, since, ids: ids && [...ids] };
    entry.count = 0;
    ids?.clear();
    this.#write(line, party);
  }
}

const partyOf = ({ who, party }: Source) => (who.principal === undefined ? strangers : party);

function add(entry: Entry, now: number): void {
  if (entry.count === 0) entry.since = now;
  entry.count += 1;
}
