/** Encodes a ledger's whole state as parts for a checkpoint. Canonical: equal states give equal bytes. */
import { utf8ToBytes } from "@noble/hashes/utils.js";
import { bytesEqual, concat, createReader, createWriter, type Reader } from "../codec/binary-reader-writer.ts";
import { type Decoded, decoded, refused } from "../codec/decode-result.ts";
import { resolutionLength } from "../codec/payment-message.ts";
import { encodePending, readPending } from "../codec/pending-payment.ts";
import { type Anchor, zeroDigest } from "../consensus/types.ts";
import { canonicalJson, parseCanonicalJson } from "./canonical-json.ts";
import { type AccountFields, accountLength, readAccount, writeAccount } from "./state/accounts/accounts.ts";
import { currencyByNumber } from "./state/accounts/currencies.ts";
import type { ChainState } from "./state/chain-state.ts";
import { maxAccounts } from "./state/genesis.ts";
import type { AccountLiquidity } from "./state/liquidity.ts";
import { maxSlots } from "./state/pending/slot-tree.ts";
import type { PendingSlot } from "./state/pending/table.ts";
import type { RetentionMarks } from "./state/remembered-ids/duplicate-window.ts";
import { areKeptIdsCanonical, keptIdLength } from "./state/remembered-ids/kept-ids.ts";
import { snapshotSchema } from "./state/state-schema.ts";
import { decodeHistory, type History } from "./trees/receipt-history-tree.ts";

export interface SnapshotContent {
  readonly state: ChainState;
  readonly accounts: readonly AccountFields[];
  /** Ascending. */
  readonly pending: readonly PendingSlot[];
  /** Ascending by account. */
  readonly liquidity: readonly AccountLiquidity[];
  /** As `KeptIds.encode` returns them. */
  readonly keptIds: Uint8Array;
  readonly history: History;
  readonly height: number;
  readonly time: number;
  readonly times: RetentionMarks;
  /** Anchor of the current epoch. At the anchor's own height its root is that of this state, and is zero here. */
  readonly anchor: Anchor;
}

/** Length of a part, which fits a stream's frame. */
const partLength = 512 * 1024;
const slotLength = 4 + resolutionLength;
const magic = utf8ToBytes("VSS1");

export function encodeSnapshot(content: SnapshotContent): readonly Uint8Array[] {
  const { state, height, time, times, anchor, liquidity } = content;
  const small = utf8ToBytes(canonicalJson({ state, height, time, times, anchor, liquidity }));
  const history = content.history.encode();
  const tables = accountLength * content.accounts.length + slotLength * content.pending.length;
  const out = createWriter(64 + small.length + history.length + tables + content.keptIds.length);
  out.bytes(magic);
  out.u32(small.length);
  out.u32(history.length);
  out.u32(content.accounts.length);
  out.bytes(small);
  out.bytes(history);
  const leaf = new Uint8Array(accountLength);
  for (const account of content.accounts) {
    leaf.fill(0);
    writeAccount(leaf, account);
    out.bytes(leaf);
  }
  out.u32(content.keptIds.length / keptIdLength);
  out.bytes(content.keptIds);
  out.u32(content.pending.length);
  for (const { slot, bytes } of content.pending) {
    out.u32(slot);
    out.bytes(bytes);
  }
  const all = out.finish();
  const parts: Uint8Array[] = [];
  for (let at = 0; at < all.length; at += partLength) parts.push(all.subarray(at, at + partLength));
  return parts;
}

/**
 * Decodes a snapshot. Refuses, with a reason, anything that `encodeSnapshot` would not write. The caller must check
 * that the root is certified.
 */
export function decodeSnapshot(parts: readonly Uint8Array[]): Decoded<SnapshotContent> {
  const input = createReader(concat(...parts));
  if (!bytesEqual(input.bytes(4), magic)) return refused("snapshot: magic");
  const smallLength = input.u32();
  const historyLength = input.u32();
  const accountCount = input.u32();
  const small = snapshotSchema.safeParse(parseCanonicalJson(input.bytes(smallLength))).data;
  const history = decodeHistory(input.bytes(historyLength));
  if (input.failed || !history || accountCount > maxAccounts || input.remaining < accountLength * accountCount)
    return refused("snapshot: invalid layout");
  if (!small) return refused("snapshot: chain state is not canonical", "not-canonical");
  if (small.anchor.height === small.height && small.anchor.root !== zeroDigest)
    return refused("snapshot: its anchor names a root too early", "not-canonical");
  if (history.count !== small.height) return refused("snapshot: its history is of another height");
  if (small.liquidity.some(({ account }, i, all) => account >= accountCount || account <= (all[i - 1]?.account ?? -1)))
    return refused("snapshot: invalid liquidity orders");
  const accounts: AccountFields[] = [];
  for (let i = 0; i < accountCount; i++) {
    const account = readAccount(input.bytes(accountLength));
    if (!account) return refused(`snapshot: account ${i} is not canonical`, "not-canonical");
    if (account.institution >= small.state.institutions.length || !currencyByNumber(account.currency))
      return refused(`snapshot: account ${i} is of an unknown institution or currency`);
    accounts.push(account);
  }
  const keptIds = input.bytes(keptIdLength * input.u32());
  if (input.failed || !areKeptIdsCanonical(keptIds)) return refused("snapshot: invalid kept ids");
  const pending = readSlots(input, accountCount);
  return pending
    ? decoded({ ...small, accounts, pending, keptIds, history })
    : refused("snapshot: invalid pending payments");
}

function readSlots(input: Reader, accounts: number): PendingSlot[] | undefined {
  const count = input.u32();
  if (input.failed || input.remaining !== slotLength * count) return undefined;
  const slots: PendingSlot[] = [];
  while (slots.length < count) {
    const slot = input.u32();
    const bytes = input.bytes(resolutionLength);
    const payment = readPending(bytes);
    if (slot >= maxSlots || slot <= (slots.at(-1)?.slot ?? -1) || payment.record.debtor >= accounts) return undefined;
    if (!bytesEqual(encodePending(payment), bytes)) return undefined;
    slots.push({ slot, bytes });
  }
  return slots;
}
