/** Withholds other banks' customers from a bank that a message pays. */
import { viewOf } from "../../../protocol/codec/binary-reader-writer.ts";
import { entryLength, parseMessage, readersOf, recordLength } from "../../../protocol/codec/payment-message.ts";
import { decodePrivatePayload, encodePrivatePayload } from "../../../protocol/codec/private-payload.ts";

/** Stands for the item of a payment between other banks. */
export const withheld = { salt: new Uint8Array(16), content: new Uint8Array(0) };

/** Returns the payload with empty items for payments to other accounts. Each record commits to its own item. */
export function redactPayload(
  { signed, content }: { readonly signed: Uint8Array; readonly content: Uint8Array },
  isOwnAccount: (account: number) => boolean,
): Uint8Array {
  // A bundle's entry is served alone, and only to its parties.
  if (signed.length === entryLength) return content;
  const message = parseMessage(signed);
  const items = decodePrivatePayload(content);
  if (message.kind === "refused" || items.kind === "refused") return new Uint8Array(0);
  const records = viewOf(message.value.records);
  return encodePrivatePayload(
    items.value.map((item, at) => (readersOf(records, at * recordLength).some(isOwnAccount) ? item : withheld)),
  );
}
