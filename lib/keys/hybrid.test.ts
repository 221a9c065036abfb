import { expect, test } from "vitest";
import { ed25519Signer } from "./ed25519.ts";
import { generateKeyFile, hybridSigner, pairKeys, recoverHybridKey, verifySignature } from "./hybrid.ts";
import { hybridOffset } from "./hybrid-layout.ts";
import { parseReference } from "./key-reference-parser.ts";

const seed = (fill: number) => new Uint8Array(32).fill(fill);
const [first, both, digest] = [ed25519Signer(seed(1)), hybridSigner(seed(1), seed(2)), seed(9)];
const signature = both.sign(digest);

test("every part of a hybrid signature is verified", () => {
  expect(verifySignature(both.publicKey, digest, signature)).toBe(true);
  expect(verifySignature(both.publicKey, seed(8), signature)).toBe(false);
  for (const at of [0, 65, ...Object.values(hybridOffset), signature.length - 1])
    expect(recoverHybridKey(digest, signature.with(at, signature[at]! ^ 1))).toBeUndefined();
});

test("the holder of only one key cannot sign", () => {
  for (const thief of [first, hybridSigner(seed(1), seed(3)), hybridSigner(seed(3), seed(2))])
    expect(verifySignature(both.publicKey, digest, thief.sign(digest))).toBe(false);
});

test("the first signature is valid neither alone nor with another second key", () => {
  const half = signature.subarray(0, 64);
  for (const { publicKey } of [first, both]) expect(verifySignature(publicKey, digest, half)).toBe(false);
  const { prepare, complete } = pairKeys(first.publicKey, seed(3));
  expect(recoverHybridKey(digest, complete(prepare(digest), half))).toBeUndefined();
});

test("a key file's second line is used or refused, never ignored", () => {
  const text = generateKeyFile("arn:aws:kms:eu-west-1:123456789012:key/abc");
  expect(parseReference(text)).toMatchObject({ reference: { kind: "device", secondSeed: expect.any(Uint8Array) } });
  for (const wrong of [text.replace("ml-dsa-65", "fn-dsa-512"), text.slice(0, -3), text + text])
    expect(parseReference(wrong).kind).toBe("invalid");
});
