/** The encrypted payloads of a segment. */
import { createHmac, randomBytes } from "node:crypto";
import { promisify } from "node:util";
import { deflateRaw, inflateRaw } from "node:zlib";
import { z } from "zod";
import { hpkeOpen, hpkeSeal } from "../../lib/keys/hpke.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { commitmentOf } from "../../protocol/netting/content.ts";
import { fieldFromHex, fieldToHex, type NettingGroup } from "../../protocol/netting/group.ts";
import { appendEntry, type JournalEntry } from "../../protocol/netting/journal.ts";
import { buildSegment, headOf, maxSegmentBytes } from "../../protocol/netting/segment.ts";
import type { Segment, Share } from "../../protocol/proto/netting/v1/agent_pb.js";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import type { PaymentRow, StoredPayment } from "./tables.ts";
import type { NettedFile } from "./writer-api.ts";

export const entryOf = ({ debtor, creditor, amount, commitment }: PaymentRow | StoredPayment): JournalEntry => ({
  debtor,
  creditor,
  amount,
  commitment: fieldFromHex(commitment),
});

/** The debtor's own share, from which a new volume is rebuilt. */
export interface Backup {
  readonly files: readonly NettedFile[];
  readonly rows: readonly PaymentRow[];
}

const CREDITS_INFO = "validator-swarm/v1/netting-credits";
/** HPKE authenticates no sender. This secret context keeps the agent from forging a backup, or moving one. */
const backupInfo = (seed: Uint8Array, from: string, head: string) =>
  createHmac("sha256", seed).update(`validator-swarm/v1/netting-backup/${from}/${head}`).digest("hex");

const seal = async (key: string, info: string, value: unknown) =>
  hpkeSeal(Buffer.from(key, "base64"), info, await promisify(deflateRaw)(JSON.stringify(value), { level: 1 }));

async function open(seeds: readonly Uint8Array[], info: (seed: Uint8Array) => string, sealed: Uint8Array) {
  for (const seed of seeds) {
    const packed = await hpkeOpen(seed, info(seed), sealed);
    if (packed)
      return promisify(inflateRaw)(packed, { maxOutputLength: maxSegmentBytes })
        .then((text): unknown => JSON.parse(text.toString()))
        .catch(() => undefined);
  }
  return undefined;
}

/** An HPKE key pair; the public key is base64. */
export interface WriterKey {
  readonly seed: Uint8Array;
  readonly publicKey: string;
}

function* chainEntries(from: bigint, entries: readonly JournalEntry[]): Generator<void, bigint[]> {
  const leaves: bigint[] = [];
  for (const entry of entries) {
    leaves.push(appendEntry(leaves.at(-1) ?? from, entry));
    yield;
  }
  return leaves;
}

/** Returns the unsigned segment that appends one or more payments to the head `from`, and their rows in it. */
export async function sealSegment(group: NettingGroup, key: WriterKey, from: string, { files, rows: uncut }: Backup) {
  const entries = uncut.map(entryOf);
  const { debtor } = entries[0]!;
  const leaves = await runCooperatively(chainEntries(fieldFromHex(from), entries));
  const head = fieldToHex(leaves.at(-1)!);
  const rows = uncut.map((row, at) => ({ ...row, segment: head, before: at ? fieldToHex(leaves[at - 1]!) : from }));
  const payloads = await Promise.all(
    group.members.map(({ writer }, member) => {
      if (member === debtor) return seal(key.publicKey, backupInfo(key.seed, from, head), { files, rows });
      const items = rows.filter(({ creditor }) => creditor === member).map(({ salt, content }) => [salt, content]);
      const none = new Uint8Array(0);
      // A creditor that registers an invalid key must not block this journal.
      return writer && items.length > 0 ? seal(writer.key, CREDITS_INFO, items).catch(() => none) : none;
    }),
  );
  const { generation } = group.members[debtor]!;
  const content = { debtor, generation, from: fieldFromHex(from), entries, leaves, payloads };
  return { segment: buildSegment(content, randomBytes), rows };
}

/** Returns undefined unless the holder of one of the seeds wrote the backup for a segment between these heads. */
export async function openBackup(seeds: readonly Uint8Array[], segment: Segment): Promise<Backup | undefined> {
  const own = segment.shares.find(({ creditor }) => creditor === segment.debtor);
  const info = (seed: Uint8Array) => backupInfo(seed, toHex(segment.from), fieldToHex(headOf(segment)));
  return own && ((await open(seeds, info, own.payload)) as Backup | undefined);
}

const itemsSchema = z.array(z.tuple([z.string().regex(/^[0-9a-f]{32}$/), z.string()]));

/** Returns each credit's salt and content. Both are empty if they do not match its commitment. */
export async function openCredits(seeds: readonly Uint8Array[], { credits, payload }: Share) {
  const items = itemsSchema.safeParse(await open(seeds, () => CREDITS_INFO, payload)).data;
  return credits.map(({ commitment }, at) => {
    const [salt = "", content = ""] = items?.[at] ?? [];
    return commitmentOf(salt, content) === toHex(commitment) ? { salt, content } : { salt: "", content: "" };
  });
}
