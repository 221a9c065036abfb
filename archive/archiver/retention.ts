/**
 * Says what the banks' controls have an archive destroy (docs/operations/archive.md). No setting of the archiver has a
 * part in it, and ages count by block time, so that neither an edit nor a wrong clock destroys anything.
 */

import { utcDayOf } from "../../lib/utc-day.ts";
import type { ProvenDirectory } from "../../protocol/ledger/proofs/proven-directory.ts";
import {
  type Controls,
  controlsOf,
  controlsOfRecords,
  controlsSchema,
  weakens,
} from "../../protocol/ledger/state/institutions/controls.ts";
import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";

export type Banks = readonly Pick<ProvenDirectory["institutions"][number], "bic" | "controls">[];

/** By BIC: the personal data that the bank sent on earlier UTC days (`YYYY-MM-DD`) has expired. */
export type ExpiredBefore = Readonly<Record<string, string>>;

/** `owner`: `YYYY-MM-DD/BIC`. */
export const hasExpired = (expiredBefore: ExpiredBefore, owner: string): boolean =>
  owner < (expiredBefore[owner.slice("YYYY-MM-DD/".length)] ?? "");

/** Returns the latest day before which the data of some bank has expired; "" if none has. */
export const latestExpiry = (expiredBefore: ExpiredBefore): string => Object.values(expiredBefore).sort().at(-1) ?? "";

/** `day` begins with `YYYY-MM-DD`. `time`: ms since the Unix epoch. */
export const hasEnded = (day: string, time: number): boolean => Date.parse(day.slice(0, 10)) + dayMs <= time;

export interface Due {
  readonly expiredBefore: ExpiredBefore;
  /** `YYYY-MM-DD/BIC`. An erasure waits for the end of its day, whose further payments must still be delivered. */
  readonly erasures: readonly string[];
  /** Blocks before this time have expired, ms since the Unix epoch; 0 if none has. */
  readonly blocksBefore: number;
}

export const nothingDue: Due = { expiredBefore: {}, erasures: [], blocksBefore: 0 };

/** Returns undefined for controls that this release cannot read. */
function readControls({ controls = {} }: Banks[number]): Controls | undefined {
  const { data } = controlsSchema.safeParse(controls);
  return data && controlsOf({ controls: data });
}

/** Returns undefined if none of the bank's records may go. */
function unlessHeld(bank: Banks[number]): Controls | undefined {
  const controls = readControls(bank);
  return controls?.legalHold === null && controls.governedHold === null ? controls : undefined;
}

/** Returns the most that any bank keeps of what all share; infinite if one is held. */
function mostOf(banks: Banks, amountOf: (controls: Controls) => number | null): number {
  const amounts = banks.map(unlessHeld).map((each) => (each && amountOf(each)) ?? Number.POSITIVE_INFINITY);
  return amounts.length > 0 ? Math.max(...amounts) : Number.POSITIVE_INFINITY;
}

/**
 * `time` is that of the newest archived block, and no record is older than `since`, both in ms since the Unix epoch.
 * Records expire by whole UTC days, so the result changes once a day, or with the controls.
 */
export function findDue(banks: Banks, time: number, since: number): Due {
  // Names are kept by sender, so those that a bank has received are safe only if every bank's are.
  if (banks.some((bank) => readControls(bank)?.governedHold)) return nothingDue;
  const cutoff = (days: number) => time - (time % dayMs) - days * dayMs;
  const expiredBefore: Record<string, string> = {};
  const erasures: string[] = [];
  for (const bank of banks) {
    const controls = unlessHeld(bank);
    if (!controls) continue;
    const before = cutoff(controls.personalDataDays);
    if (before > since) expiredBefore[bank.bic] = utcDayOf(before);
    for (const day of controls.erasures) if (hasEnded(day, time)) erasures.push(`${day}/${bank.bic}`);
  }
  // Personal data can only be found through its block.
  const blocksBefore = cutoff(mostOf(banks, (each) => Math.max(each.retentionDays, each.personalDataDays)));
  return { expiredBefore, erasures, blocksBefore: blocksBefore > since ? blocksBefore : 0 };
}

/** Returns the least that is kept of each filed audit trail, bytes; infinite if all of it is. */
export const leastTrailBytes = (banks: Banks): number => 1e9 * mostOf(banks, (each) => each.trailGigabytes);

/** Names a control by which `now` would destroy records that `before` keeps, such as "legalHold of BIC"; "" if none. */
export function findWeakened(before: Banks, now: Banks): string {
  const earlier = new Map(before.map((bank) => [bank.bic, bank]));
  for (const bank of now) {
    const from = earlier.has(bank.bic) && readControls(earlier.get(bank.bic)!);
    if (from === undefined) return `the controls of ${bank.bic}`;
    const to = readControls(bank);
    const name = from && to && controlsOfRecords.find((each) => weakens(each, from, to));
    if (name) return `${name} of ${bank.bic}`;
  }
  return "";
}
