/** Days signed by an auditor, stored beside the checkpoints and the audit trails. */

import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { ObjectStore } from "../stores/object-store.ts";

const folderOf = (chainId: string) => `days/${chainId}/`;

/** A UTC day (`YYYY-MM-DD`) as signed at an archived height, and whether it had ended by then. */
interface DayName {
  readonly chainId: string;
  readonly day: string;
  readonly height: number;
  readonly hasEnded: boolean;
}

/** Returns the key of a signed day. One day may be signed several times; only after its end does it count as signed. */
export const dayKey = ({ chainId, day, height, hasEnded }: DayName): string =>
  `${folderOf(chainId)}${hasEnded ? "" : "unfinished/"}${day}-${String(height).padStart(16, "0")}.json`;

/** Returns the beginnings of the signed days, ms since the Unix epoch, ascending. */
export async function listSignedDays(store: ObjectStore, chainId: string): Promise<readonly number[]> {
  const days = new Set<number>();
  for await (const { key } of store.list(folderOf(chainId))) {
    const [, day = ""] = /^(\d{4}-\d\d-\d\d)-\d{16}\.json$/.exec(key.slice(folderOf(chainId).length)) ?? [];
    const from = Date.parse(day);
    if (!Number.isNaN(from)) days.add(from);
  }
  return [...days].sort((a, b) => a - b);
}

/**
 * Returns the time up to which every day is signed, from the first signed one on, ms since the Unix epoch; 0 when there
 * is none.
 */
export async function readSignedUntil(store: ObjectStore, chainId: string): Promise<number> {
  let until = 0;
  for (const day of await listSignedDays(store, chainId)) {
    if (until > 0 && until < day) break;
    until = day + dayMs;
  }
  return until;
}
