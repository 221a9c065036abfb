import library from "@chainsafe/blst";
import { describe, expect, test } from "vitest";
import * as ed25519 from "../../../lib/keys/ed25519.ts";
import * as mlDsa from "../../../lib/keys/ml-dsa.ts";
import { sha256 } from "../../../protocol/crypto/hash.ts";
import * as ed25519Model from "./ed25519.ts";
import * as mlDsaModel from "./ml-dsa.ts";
import model from "./model.ts";

const seeded = (text: string) => sha256(new TextEncoder().encode(text));
const [message, another] = [seeded("a ballot"), seeded("another ballot")];

describe.each([
  ["the library", library],
  ["its model", model as unknown as typeof library],
])("%s", (_name, bls) => {
  const secrets = ["a", "b", "c"].map((name) => bls.SecretKey.fromKeygen(seeded(name)));
  const keys = secrets.map((secret) => bls.PublicKey.fromBytes(secret.toPublicKey().toBytes(), true));
  const sign = (signed: Uint8Array) =>
    secrets.map((secret) => bls.Signature.fromBytes(secret.sign(signed).toBytes(), true));
  const sum = bls.aggregateSignatures(sign(message));

  test("a sum of signatures verifies for its message, its signers, and nothing else", () => {
    expect(bls.fastAggregateVerify(message, keys, sum)).toBe(true);
    expect(bls.fastAggregateVerify(another, keys, sum)).toBe(false);
    expect(bls.fastAggregateVerify(message, keys.slice(1), sum)).toBe(false);
    expect(bls.fastAggregateVerify(message, keys, bls.aggregateSignatures(sign(message).slice(1)))).toBe(false);
  });

  test("many at once verify when each does", () => {
    const pk = bls.aggregatePublicKeys(keys);
    const other = { msg: another, pk, sig: bls.aggregateSignatures(sign(another)) };
    expect(bls.verifyMultipleAggregateSignatures([{ msg: message, pk, sig: sum }, other])).toBe(true);
    expect(
      bls.verifyMultipleAggregateSignatures([
        { msg: message, pk, sig: sum },
        { ...other, sig: sum },
      ]),
    ).toBe(false);
  });

  test("bytes that are no point are refused", () => {
    expect(() => bls.Signature.fromBytes(new Uint8Array(96).fill(255), true)).toThrow();
    expect(() => bls.PublicKey.fromBytes(new Uint8Array(48).fill(255), true)).toThrow();
  });

  test("points have the lengths of compressed ones", () => {
    expect(sum.toBytes()).toHaveLength(96);
    expect(keys[0]?.toBytes()).toHaveLength(48);
  });
});

describe.each([
  ["ed25519", ed25519.ed25519Signer, ed25519.verifyEd25519, [32, 64]],
  ["the model of ed25519", ed25519Model.ed25519Signer, ed25519Model.verifyEd25519, [32, 64]],
  ["ML-DSA", mlDsa.mlDsaSigner, mlDsa.verifyMlDsa, [1_952, 3_309]],
  ["the model of ML-DSA", mlDsaModel.mlDsaSigner, mlDsaModel.verifyMlDsa, [1_952, 3_309]],
])("%s", (_name, signerOf, verify, lengths) => {
  test("a signature verifies for its key and message, and nothing else does", () => {
    const [signer, other] = [signerOf(seeded("a")), signerOf(seeded("b"))];
    const signature = signer.sign(message);
    expect([signer.publicKey.length, signature.length]).toEqual(lengths);
    expect(verify(signer.publicKey, message, signature)).toBe(true);
    expect(verify(signer.publicKey, another, signature)).toBe(false);
    expect(verify(other.publicKey, message, signature)).toBe(false);
    expect(verify(signer.publicKey, message, other.sign(message))).toBe(false);
    expect(verify(signer.publicKey, message, signature.subarray(1))).toBe(false);
    expect(verify(signer.publicKey.subarray(1), message, signature)).toBe(false);
  });
});
