import { createCipheriv } from "node:crypto";
import { expect, test } from "vitest";
import { createGossipCipher, type GossipCipher, type OpenResult } from "./encryption.ts";

const bytesOf = (text: string) => Buffer.from(text);
const plaintextOf = (opened: OpenResult) => (opened.kind === "ok" ? Buffer.from(opened.bytes).toString() : opened.kind);

/** Returns two ciphers: Ann seals, and Bob opens with her key. */
function pair() {
  const [ann, bob] = [createGossipCipher("chain", "ann"), createGossipCipher("chain", "bob")];
  expect(bob.addSenderKey("ann", ann.ownKey)).toEqual([]);
  return { ann, bob };
}

test("a frame opens once, for any holder of the key", () => {
  const { ann, bob } = pair();
  const frame = ann.seal(bytesOf("vote"));
  expect(plaintextOf(bob.open("ann", frame))).toBe("vote");
  expect(plaintextOf(bob.open("ann", frame))).toBe("replayed");
});

test("any changed byte is noticed", () => {
  const { ann, bob } = pair();
  const frame = ann.seal(bytesOf("vote"));
  for (let i = 0; i < frame.length; i += 1) {
    const changed = Uint8Array.from(frame);
    changed[i] = (changed[i] ?? 0) ^ 1;
    // The first eight bytes name the key, so a changed name stands for an unknown key.
    expect(["forged", i < 8 ? "parked" : "forged"]).toContain(plaintextOf(bob.open("ann", changed)));
  }
  expect(plaintextOf(bob.open("ann", frame))).toBe("vote");
  expect(plaintextOf(bob.open("ann", frame.subarray(0, 20)))).toBe("forged");
});

test("another member cannot pass a frame off as its own, nor another chain's", () => {
  const { ann, bob } = pair();
  const frame = ann.seal(bytesOf("vote"));
  bob.addSenderKey("cyd", ann.ownKey);
  expect(plaintextOf(bob.open("cyd", frame))).toBe("forged");
  const elsewhere = createGossipCipher("other chain", "bob");
  elsewhere.addSenderKey("ann", ann.ownKey);
  expect(plaintextOf(elsewhere.open("ann", frame))).toBe("forged");
});

test("messages may overtake each other within the window, each once", () => {
  const { ann, bob } = pair();
  const frames = Array.from({ length: 5_000 }, (_, i) => ann.seal(bytesOf(`${i}`)));
  const at = (i: number) => frames[i] ?? bytesOf("");
  expect(plaintextOf(bob.open("ann", at(4_500)))).toBe("4500");
  expect(plaintextOf(bob.open("ann", at(405)))).toBe("405");
  expect(plaintextOf(bob.open("ann", at(404)))).toBe("replayed");
  expect(plaintextOf(bob.open("ann", at(405)))).toBe("replayed");
  expect(plaintextOf(bob.open("ann", at(4_999)))).toBe("4999");
  expect(plaintextOf(bob.open("ann", at(4_500)))).toBe("replayed");
  // A counter that shares its bit with one of the previous window is still distinguished from it.
  expect(plaintextOf(bob.open("ann", at(4_501)))).toBe("4501");
  expect(plaintextOf(bob.open("ann", at(904)))).toBe("904");
});

test("both keys open around a rotation, the one before them does not", () => {
  const { ann, bob } = pair();
  const first = ann.seal(bytesOf("first"));
  ann.rotate();
  bob.addSenderKey("ann", ann.ownKey);
  const second = ann.seal(bytesOf("second"));
  expect(plaintextOf(bob.open("ann", second))).toBe("second");
  expect(plaintextOf(bob.open("ann", first))).toBe("first");
  const late = ann.seal(bytesOf("late"));
  ann.rotate();
  bob.addSenderKey("ann", ann.ownKey);
  ann.rotate();
  bob.addSenderKey("ann", ann.ownKey);
  expect(plaintextOf(bob.open("ann", late))).toBe("parked");
});

test("a peer without the next key cannot read further messages", () => {
  const { ann, bob } = pair();
  ann.rotate();
  expect(plaintextOf(bob.open("ann", ann.seal(bytesOf("members only"))))).toBe("parked");
});

test("a frame that comes before its key waits for it; the key is asked for once; the wait is bounded", () => {
  const { ann, bob } = pair();
  ann.rotate();
  const frames = Array.from({ length: 70 }, (_, i) => ann.seal(bytesOf(`${i}`)));
  const first = frames.map((frame) => bob.open("ann", frame));
  expect(first.filter(({ kind }) => kind === "parked")).toHaveLength(64);
  expect(first.filter(({ kind }) => kind === "dropped")).toHaveLength(6);
  expect(first.filter((opened) => "needsKeyRequest" in opened && opened.needsKeyRequest)).toHaveLength(1);
  const waited = bob.addSenderKey("ann", ann.ownKey) ?? [];
  expect(waited.map((frame) => plaintextOf(bob.open("ann", frame)))).toEqual(
    Array.from({ length: 64 }, (_, i) => `${i}`),
  );
});

test("a key that comes again keeps its counters", () => {
  const { ann, bob } = pair();
  const frame = ann.seal(bytesOf("vote"));
  expect(plaintextOf(bob.open("ann", frame))).toBe("vote");
  bob.addSenderKey("ann", ann.ownKey);
  expect(plaintextOf(bob.open("ann", frame))).toBe("replayed");
  expect(bob.addSenderKey("ann", new Uint8Array(31))).toBeUndefined();
});

test("two processes of one member never share a key", () => {
  expect(createGossipCipher("chain", "ann").ownKey).not.toEqual(createGossipCipher("chain", "ann").ownKey);
});

/** Seals with a counter of the sender's choice, as only a hostile one does. */
function sealedAt(counter: bigint, ann: GossipCipher): Uint8Array {
  const nonce = Buffer.alloc(12);
  nonce.writeBigUInt64BE(counter, 4);
  const cipher = createCipheriv("aes-256-gcm", ann.ownKey, nonce);
  cipher.setAAD(bytesOf("chain ann"));
  const keyId = ann.seal(bytesOf("")).subarray(0, 8);
  return Buffer.concat([keyId, nonce.subarray(4), cipher.update(bytesOf("vote")), cipher.final(), cipher.getAuthTag()]);
}

test("a counter to which 1 can't be added is refused: the receiver would count on for ever", () => {
  const { ann, bob } = pair();
  expect(plaintextOf(bob.open("ann", sealedAt(2n ** 53n - 2n, ann)))).toBe("vote");
  // These are apart, because a receiver that takes the first never ends with the second.
  expect(plaintextOf(bob.open("ann", sealedAt(2n ** 53n, ann)))).toBe("forged");
  expect(plaintextOf(bob.open("ann", sealedAt(2n ** 53n + 2n, ann)))).toBe("forged");
});
