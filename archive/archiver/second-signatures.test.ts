import { expect, test } from "vitest";
import { generateKeyFile, keyFileSigner } from "../../lib/keys/hybrid.ts";
import { buildMessage, checkMessage } from "../../protocol/codec/payment-message.ts";
import { sampleBundle } from "../../protocol/codec/testing/samples.ts";
import { unwrap } from "../../protocol/codec/testing/unwrap.ts";
import { zeroDigest } from "../../protocol/consensus/types.ts";
import { bookBlock } from "../../protocol/ledger/bookings.ts";
import { blockLeaf } from "../../protocol/ledger/proofs/block-range.ts";
import { buildSiteTransaction } from "../../protocol/ledger/state/governance/transaction.ts";
import { noChainReceipts } from "../../protocol/ledger/trees/chain-receipts.ts";
import { hasAlteredSignature } from "./second-signatures.ts";

test("an altered second signature leaves a block's leaf and exported bookings unchanged, and is found", async () => {
  const { sign } = keyFileSigner(generateKeyFile());
  const { header, records } = sampleBundle;
  const message = buildMessage({ ...header, chainId: zeroDigest }, records, sign);
  const action = { kind: "activate-protocol", version: 2 } as const;
  const request = buildSiteTransaction(zeroDigest, 0, action, { site: "a", role: "operator", sign }).bytes;
  const blockOf = (bytes: Uint8Array, transaction: Uint8Array) => ({
    ...noChainReceipts,
    height: 1,
    time: 1,
    messages: [{ signed: unwrap(checkMessage(bytes)), codes: new Uint8Array(header.count) }],
    governance: [{ transaction, granted: true }],
  });
  const altered = (bytes: Uint8Array) => Uint8Array.from(bytes).fill(0, -500);
  const genuine = blockOf(message, request);
  expect(await hasAlteredSignature([genuine])).toBe(false);
  expect(bookBlock({ accounts: [], dates: {} }, genuine)).toHaveLength(header.count);
  for (const block of [blockOf(altered(message), request), blockOf(message, altered(request))]) {
    expect(blockLeaf(block)).toEqual(blockLeaf(genuine));
    expect(bookBlock({ accounts: [], dates: {} }, block)).toEqual(bookBlock({ accounts: [], dates: {} }, genuine));
    expect(await hasAlteredSignature([genuine, block])).toBe(true);
  }
});
