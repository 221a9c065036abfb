import { bytesToHex } from "@noble/hashes/utils.js";
import { expect, test } from "vitest";
import { runToCompletion } from "../../../../lib/async/cooperative-scheduler.ts";
import { ed25519Signer, verifyEd25519 } from "../../../../lib/keys/ed25519.ts";
import { generateKeyFile, keyFileSigner, verifySignature } from "../../../../lib/keys/hybrid.ts";
import { buildBatch } from "../../../../protocol/codec/batch.ts";
import { buildMessage, checkMessage, messageIdHash, recordLength } from "../../../../protocol/codec/payment-message.ts";
import { messageWith } from "../../../../protocol/codec/testing/builders.ts";
import { sampleBundle } from "../../../../protocol/codec/testing/samples.ts";
import { unwrap } from "../../../../protocol/codec/testing/unwrap.ts";
import { signAction, testChain } from "../../../../protocol/ledger/testing/chain.ts";
import { createChainView } from "../../chain/executed-state-view.ts";
import { checkPeerBatch, isAuthentic, isSignedBy } from "./message-signatures.ts";

const signerOf = (fill: number) => ed25519Signer(new Uint8Array(32).fill(fill));
const keyOf = (fill: number) => bytesToHex(signerOf(fill).publicKey);

test("a signature by an institution's previous key is valid until that key expires, and no longer", () => {
  const bic = "QSWADEFFXXX";
  const chain = testChain(
    { institutions: [{ bic, key: keyOf(1) }], accounts: [], governance: { threshold: 1, keys: [keyOf(9)] } },
    {
      crypto: { verifyEd25519, verifySignature, verifyBls: () => true, provesPossession: () => true },
    },
  );
  const view = createChainView(
    () => chain.ledger,
    () => chain.blocks.at(-1)!.header.time,
  );
  const signed = [1, 2].map((fill) => {
    const fields = {
      messageIdHash: messageIdHash(`m${fill}`),
      chainId: chain.chainId,
      expiry: chain.genesis.time + 3_600_000,
    };
    return unwrap(checkMessage(messageWith(fields, new Uint8Array(recordLength), signerOf(fill).sign)));
  });
  const batch = buildBatch(0, signed);
  /** The messages of the batch, without any earlier finding about their signatures. */
  const stored = { batch, authenticUnder: batch.messages.map((): Uint8Array | undefined => undefined) };
  const goodAt = (time: number) => batch.messages.map((_, i) => isAuthentic(stored, i, view, time));

  expect(goodAt(chain.genesis.time)).toEqual([true, false]);
  const action = { kind: "rotate-institution", bic, key: keyOf(2), overlapSeconds: 60 } as const;
  const governance = [signAction(chain, action, 0, signerOf(9).sign)];
  expect(chain.execute([], { governance }).governance).toMatchObject([{ granted: true }]);
  const { time } = chain.blocks.at(-1)!.header;
  expect([goodAt(time), goodAt(time + 59_999), goodAt(time + 60_000)]).toEqual([
    [true, true],
    [true, true],
    [false, true],
  ]);
  expect(view.keysAt(7, time)).toEqual([]);
});

test("second signatures change a batch's digest but no message's hash, so a batch with a damaged one is refused", () => {
  const { publicKey, sign } = keyFileSigner(generateKeyFile());
  const fields = { ...sampleBundle.header, chainId: testChain().chainId };
  const signed = () => buildMessage(fields, sampleBundle.records, sign);
  const batchOf = (bytes: Uint8Array) => buildBatch(fields.zone, [unwrap(checkMessage(bytes)), sampleBundle]);
  const [genuine, again, damaged] = [batchOf(signed()), batchOf(signed()), batchOf(signed().fill(0, -500))];
  expect([again.hashes, damaged.hashes]).toEqual([genuine.hashes, genuine.hashes]);
  expect(again.digest).not.toBe(genuine.digest);
  const received = unwrap(runToCompletion(checkPeerBatch(genuine.bytes)));
  expect(received.digest).toBe(genuine.digest);
  expect(received.messages.map((message) => isSignedBy(publicKey, message))).toEqual([true, false]);
  expect(runToCompletion(checkPeerBatch(damaged.bytes))).toMatchObject({
    error: { reason: "batch: an invalid hybrid signature" },
  });
});
