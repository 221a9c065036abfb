/** A cycle's entries, encrypted for the group's auditor. */
import { z } from "zod";
import { tryParseJson } from "../lib/json.ts";
import { hpkeOpen, hpkeSeal } from "../lib/keys/hpke.ts";
import {
  cycleSchema,
  fieldFromHex,
  fieldToHex,
  type SettledCycle,
  settledCycleSchema,
} from "../protocol/netting/group.ts";
import { isValidEntry, type JournalEntry, maxCycleEntries, netCycle } from "../protocol/netting/journal.ts";

export interface AuditRecord {
  readonly cycle: SettledCycle;
  /** Each member's head before the cycle. */
  readonly from: readonly bigint[];
  readonly entries: readonly JournalEntry[];
}

const info = "validator-swarm/v1/netting-audit-record";
const field = cycleSchema.shape.root.transform(fieldFromHex);
const entry = z
  .tuple([z.int(), z.int(), z.int(), field])
  .transform(([debtor, creditor, amount, commitment]) => ({ debtor, creditor, amount, commitment }));
const recordSchema = z.strictObject({
  cycle: settledCycleSchema,
  from: z.array(field),
  entries: z.array(entry).max(maxCycleEntries),
});

/** `auditorKey`: base64. A full cycle takes at most 12 MB. */
export function sealAuditRecord(auditorKey: string, { cycle, from, entries }: AuditRecord): Promise<Uint8Array> {
  const rows = entries.map(({ debtor, creditor, amount, commitment }) => [
    debtor,
    creditor,
    amount,
    fieldToHex(commitment),
  ]);
  const text = JSON.stringify({ cycle, from: from.map(fieldToHex), entries: rows });
  return hpkeSeal(Buffer.from(auditorKey, "base64"), info, Buffer.from(text));
}

function parseRecord(bytes: Uint8Array): AuditRecord | undefined {
  return recordSchema.safeParse(tryParseJson(Buffer.from(bytes).toString())).data;
}

/**
 * Returns the record if its entries give its cycle's root, heads and sums; otherwise why not. The caller must check
 * that the chain settled that cycle.
 */
export async function openAuditRecord(seed: Uint8Array, sealed: Uint8Array): Promise<AuditRecord | string> {
  const opened = await hpkeOpen(seed, info, sealed);
  if (!opened) return "the record is encrypted for another key";
  const record = parseRecord(opened);
  if (!record) return "the record is malformed";
  const { cycle, from, entries } = record;
  const isValid = (each: JournalEntry) => isValidEntry(each) && Math.max(each.debtor, each.creditor) < from.length;
  if (from.length !== cycle.positions.length || !entries.every(isValid)) return "the record is malformed";
  const { root, heads, nets, paid } = netCycle(from, entries);
  if (fieldToHex(root) !== cycle.root) return "the entries do not give the cycle's root";
  const wrong = cycle.positions.find(({ head, net }, i) => fieldFromHex(head) !== heads[i] || BigInt(net) !== nets[i]);
  if (wrong) return `the entries do not give the head and net of ${wrong.bic}`;
  const misstated = cycle.positions.find((each, i) => each.paid !== undefined && BigInt(each.paid) !== paid[i]);
  return misstated ? `the entries do not give what ${misstated.bic} states to have paid` : record;
}
