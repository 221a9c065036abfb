import { peerIdFromString } from "@libp2p/peer-id";
import { expect, test } from "vitest";
import { peerName } from "../libp2p-peer-id.ts";
import { createGossipCipher } from "./encryption.ts";
import { createGossipPacer, createGossipRateLimiter } from "./rate-limit.ts";

const nameOf = (byte: string) => peerName(byte.repeat(32));
const [alice, mallory, stranger] = [nameOf("aa"), nameOf("bb"), nameOf("cc")];
const idOf = (name: string) => peerIdFromString(name).toMultihash().bytes;

/** A member that allows Alice and the Byzantine member, and has their keys. */
function start() {
  const clock = { now: 0 };
  const sealing = createGossipCipher("chain", "bob");
  const allowed = new Map([alice, mallory].map((name) => [name, undefined]));
  const authors = createGossipRateLimiter(sealing, { allowed }, () => clock.now);
  const sealings = new Map([alice, mallory, stranger].map((name) => [name, createGossipCipher("chain", name)]));
  for (const [name, { ownKey }] of sealings) if (allowed.has(name)) sealing.addSenderKey(name, ownKey);
  const seal = (name: string, count: number, bytes = 4) =>
    Array.from({ length: count }, () => sealings.get(name)!.seal(Buffer.alloc(bytes)));
  /** Returns how many of the frames had their signature checked, which was right. */
  const send = (name: string, frames: readonly Uint8Array[]) =>
    frames.filter((frame) => {
      const isChecked = authors.admits(idOf(name), frame);
      if (isChecked) authors.count(idOf(name), frame);
      return isChecked;
    }).length;
  return { clock, sealing, seal, send };
}

test("a flooding member gets 500 signature checks a second, and the others are unaffected", () => {
  const { clock, seal, send } = start();
  for (let second = 0; second < 3; second++) {
    clock.now = second * 1_000;
    const checked = send(mallory, seal(mallory, 4_000));
    expect(checked).toBeGreaterThan(500);
    expect(checked).toBeLessThanOrEqual(512);
    expect(send(alice, seal(alice, 100))).toBe(100);
  }
});

test.each([200, 256 * 1024])(
  "a paced author of %i-byte messages stays within the limit, with a bounded backlog",
  (bytes) => {
    const { clock, seal, send } = start();
    const frames = seal(alice, 1, bytes);
    let offeredAt = 0;
    const pace = createGossipPacer(() => offeredAt);
    for (; offeredAt < 10_000; offeredAt++) {
      const delayMs = pace(frames[0]!.length);
      if (delayMs === undefined) continue;
      clock.now = offeredAt + delayMs;
      expect(send(alice, frames)).toBe(1);
    }
    expect(clock.now).toBeGreaterThan(11_000);
    expect(clock.now).toBeLessThanOrEqual(12_000);
  },
);

test("replaying a member's old frames does not use up its quota", () => {
  const { sealing, seal, send } = start();
  const old = seal(alice, 1_000);
  for (const frame of old) sealing.open(alice, frame);
  expect(send(alice, old)).toBe(0);
  // Her last key is not known here any more.
  const before = createGossipCipher("chain", alice);
  const older = old.map(() => before.seal(Buffer.from("vote")));
  expect(send(alice, older)).toBeLessThan(older.length);
  expect(send(alice, seal(alice, 100))).toBe(100);
});

test("messages signed by non-members are not verified at all", () => {
  const { seal, send } = start();
  expect(send(stranger, seal(stranger, 10))).toBe(0);
});
