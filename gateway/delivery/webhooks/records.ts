/**
 * What is kept of each pushed feed: its cursor and its state. The Lease, or else a file, and every running gateway have a copy. Copies
 * are merged record by record, so any one of them restores the others, and a stale one only repeats entries.
 */

import { readFile } from "node:fs/promises";
import { z } from "zod";
import { replaceFile } from "../../../lib/fs/durable-files.ts";
import { tryParseJson } from "../../../lib/json.ts";
import { hubName } from "../../../protocol/ledger/state/links/peer.ts";
import { CURSOR_FORM, withoutLanes } from "../feed-cursor.ts";
import { webhookError } from "./error-schema.ts";

const time = z.iso.datetime();

const recordSchema = z.object({
  cursor: z.string().regex(CURSOR_FORM),
  /**
   * The greater one wins. A replay sets it to its time in ms, so the last replay counts. A new chain's record
   * has the negative time, so it yields to any older record that turns up.
   */
  epoch: z.int(),
  /** Orders the records of one epoch. */
  revision: z.int(),
  /** Absent until the sender has taken up the cursor, and while it cannot tell whether entries wait. */
  status: z
    .object({
      entries: z.int(),
      blocks: z.int(),
      since: time.optional(),
      isFailing: z.boolean(),
      isStopped: z.boolean(),
    })
    .optional(),
  lastError: webhookError.optional(),
});
export type WebhookRecord = z.infer<typeof recordSchema>;

/** By `recordName`. */
export type Records = Map<string, WebhookRecord>;

/** `shard`: "" or `hub` for the hub. */
export const recordName = (bic: string, feed: string, shard: string): string =>
  shard === "" || shard === hubName ? `${bic}/${feed}` : `${bic}/${feed}/${shard}`;

/** Leaves out whatever is no valid record. */
export function decodeRecords(text = ""): Records {
  const records: Records = new Map();
  for (const [name, value] of Object.entries(tryParseJson(text) ?? {})) {
    const { data } = recordSchema.safeParse(value);
    if (data) records.set(name, data);
  }
  return records;
}

/** Above `maxLength`, the longest records keep only the place of their oldest lane. */
export function encodeRecords(records: Records, maxLength = Number.POSITIVE_INFINITY): string {
  const all = Object.fromEntries(records);
  const lengthOf = (value: object) => JSON.stringify(value).length;
  let excess = lengthOf(all) - maxLength;
  const longestFirst = excess > 0 ? [...records].sort(([, a], [, b]) => lengthOf(b) - lengthOf(a)) : [];
  for (const [name, record] of longestFirst) {
    if (excess <= 0) break;
    all[name] = { cursor: withoutLanes(record.cursor), epoch: record.epoch, revision: record.revision };
    excess -= lengthOf(record) - lengthOf(all[name]);
  }
  return JSON.stringify(all);
}

export function mergeRecords(own: Records, others: Records): void {
  for (const [name, other] of others) {
    const known = own.get(name);
    if (!known || (other.epoch - known.epoch || other.revision - known.revision) > 0) own.set(name, other);
  }
}

export function forgetStatus(records: Records, name: string): void {
  const record = records.get(name);
  if (record?.status) records.set(name, { ...record, status: undefined, revision: record.revision + 1 });
}

/** True if `copy` has this record's replay or start, or a later one. */
export const hasEpoch = (copy: Records, name: string, { epoch }: WebhookRecord): boolean =>
  (copy.get(name)?.epoch ?? Number.NEGATIVE_INFINITY) >= epoch;

/** The records of a gateway that has no Lease. */
export class RecordFile {
  /** Senders replace their records here. */
  readonly records: Records = new Map();
  /** What the file has. */
  stored: Records = new Map();
  private readonly path: string;

  constructor(path: string) {
    this.path = path;
  }

  /** Rejects if the file exists but is no readable JSON: saving would destroy what is left of it. */
  async load(): Promise<void> {
    const unlessAbsent = (error: NodeJS.ErrnoException) => (error.code === "ENOENT" ? "{}" : Promise.reject(error));
    const text = await readFile(this.path, "utf8").catch(unlessAbsent);
    if (tryParseJson(text) === undefined) throw new Error(`${this.path} is damaged`);
    this.stored = decodeRecords(text);
    mergeRecords(this.records, this.stored);
  }

  /** Calls must not overlap. */
  async save(): Promise<void> {
    if (this.records.entries().every(([name, record]) => this.stored.get(name) === record)) return;
    const copy = new Map(this.records);
    try {
      await replaceFile(this.path, encodeRecords(copy));
      this.stored = copy;
    } catch {
      // An unsaved cursor only repeats entries.
    }
  }
}
