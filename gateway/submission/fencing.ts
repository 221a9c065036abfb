/** Fencing tokens for messages that are signed outside a file's submission (docs/decisions/netting.md). */
import type { PaymentKeys } from "../iso20022/payment-keys.ts";
import { CLAIM_MARGIN_MS } from "../netting/writer-api.ts";
import { checkNettedKeys } from "./idempotency.ts";
import type { Sender } from "./pre-signing-checks.ts";

interface FencedMessage {
  readonly messageId: string;
  /** E.g. `pacs.008.001.08`. */
  readonly version: string;
  /** Those that it may pay; none for a refusal. */
  readonly payments: readonly PaymentKeys[];
  /** ms since the Unix epoch. */
  readonly expiry: number;
}

/**
 * Reserves the message's id and keys, and returns its token: 0 if it needs none, undefined if a netted file has them.
 * Rejects with a `StorageError` while the bank's writer cannot answer.
 */
export async function claimToken(
  { options, institution }: Sender,
  { messageId, version, payments, expiry }: FencedMessage,
): Promise<number | undefined> {
  const writer = version.startsWith("pacs.008") && options.netting.ofMember(institution);
  if (!writer) return 0;
  const { fence, file } = await writer.findFile({ messageId });
  if (file) return undefined;
  const verdicts = await checkNettedKeys(writer, payments, {
    messageId,
    until: expiry + CLAIM_MARGIN_MS,
    token: fence.token,
  });
  return verdicts.every((verdict) => verdict === "not-settled") ? fence.token : undefined;
}
