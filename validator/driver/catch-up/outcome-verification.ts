/**
 * Checks a peer's claim about the outcome of a block from before this validator's checkpoint. Together with the block's
 * batches it must lead to the block's leaf in the certified history.
 */

import type { Batch } from "../../../protocol/codec/batch.ts";
import { bytesEqual } from "../../../protocol/codec/binary-reader-writer.ts";
import {
  creditBundle,
  messageIdOf,
  type PaymentMessage,
  recordLeaves,
} from "../../../protocol/codec/payment-message.ts";
import { type Block, type Digest, zeroDigest } from "../../../protocol/consensus/types.ts";
import {
  type BlockOutcome,
  createOutcomeMatcher,
  decodeOutcome,
  encodeOutcome,
} from "../../../protocol/ledger/block-outcome.ts";
import { encodeEntryOutcomes } from "../../../protocol/ledger/payments/bundle-execution.ts";
import type { MessageOutcome } from "../../../protocol/ledger/payments/message-outcome.ts";
import { askedBy, receiversOf } from "../../../protocol/ledger/payments/message-outcome.ts";
import { transactionHash } from "../../../protocol/ledger/state/governance/transaction.ts";
import { isReceived } from "../../../protocol/ledger/state/receipt-codes.ts";
import { chainSources } from "../../../protocol/ledger/trees/chain-receipts.ts";
import { historyLeaf } from "../../../protocol/ledger/trees/receipt-history-tree.ts";
import {
  countUnsettled,
  idsDigest,
  type ReceiptSource,
  receiptLeaves,
  receiptSource,
  receiptsRoot,
} from "../../../protocol/ledger/trees/receipt-tree.ts";

/**
 * Returns the outcome, rebuilt from what the leaf covers, or an error message if the claim does not match the block.
 */
export function verifyOutcome(
  { header, body }: Block,
  bytes: Uint8Array,
  batches: ReadonlyMap<Digest, Batch>,
  leaf: Uint8Array,
  institutionOf: (account: number) => number,
): { readonly bytes: Uint8Array } | string {
  const claimed = decodeOutcome(bytes);
  if (claimed.kind === "refused") return claimed.error.reason;
  const { granted, resolutions, closings, sweeps, notifications } = claimed.value;
  if (claimed.value.height !== header.height || granted.length !== body.governance.length)
    return "an outcome of another block";
  const sources: ReceiptSource[] = [];
  const messages: MessageOutcome[] = [];
  const nextOutcome = createOutcomeMatcher(claimed.value.messages);
  for (const { digest } of body.batches) {
    const batch = batches.get(digest);
    if (!batch) return "an outcome without its batches";
    for (const [i, message] of batch.messages.entries()) {
      const hash = batch.hashes[i] as Uint8Array;
      const next = nextOutcome(hash);
      if (!next) continue;
      if (next.codes.length !== message.header.count) return "an outcome that is not its message's";
      sources.push(receiptSource(message, hash, next.codes));
      messages.push(rebuildOutcome(message, hash, next.codes, institutionOf));
    }
  }
  sources.push(...chainSources(claimed.value));
  const governance = body.governance.map((transaction, i) => {
    return { hash: transactionHash(transaction.bytes), granted: granted[i] === true, reason: "" };
  });
  const receipts = receiptsRoot(receiptLeaves(sources, governance, header));
  const matchesLeaf = bytesEqual(historyLeaf(receipts, idsDigest(sources)), leaf);
  if (messages.length !== claimed.value.messages.length || !matchesLeaf)
    return "an outcome that is not the certified one";
  // The leaf does not cover the root after the block, and the root of such an old block is never read.
  const rebuilt: BlockOutcome = {
    height: header.height,
    root: zeroDigest,
    receiptsRoot: receipts,
    messages,
    resolutions,
    closings,
    sweeps,
    notifications,
    granted,
  };
  return { bytes: encodeOutcome(rebuilt) };
}

/** Returns the outcome that executing a message with these codes gave. */
export function rebuildOutcome(
  message: PaymentMessage,
  messageHash: Uint8Array,
  codes: Uint8Array,
  institutionOf: (account: number) => number,
): MessageOutcome {
  const { header, records } = message;
  const { institution, count, kind } = header;
  const settled = count - countUnsettled(codes);
  const parties = {
    creditors: receiversOf(message, codes, institutionOf, isReceived),
    ...askedBy(message, codes, institutionOf),
  };
  const messageIdHash = messageIdOf(header, messageHash);
  const outcome = { institution, messageIdHash, messageHash, payments: count, settled, codes, ...parties };
  if (kind !== creditBundle) return outcome;
  return { ...outcome, entries: encodeEntryOutcomes(message, recordLeaves(kind, records), codes, institutionOf) };
}
