/** An auditor's signature needs both of its parts. */
import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { type AuditorKey, cosign, openCosigned, type VerifyCosignature } from "./auditor-cosignature.ts";

const digest = ({ publicKey }: AuditorKey, message: Uint8Array) =>
  createHash("sha512").update(publicKey).update(message).digest();
const keys = (["ed25519", "ml-dsa-44"] as const).map((algorithm, i) => ({
  algorithm,
  publicKey: new Uint8Array(32).fill(i),
}));
const signers = keys.map((key) => ({ ...key, sign: async (message: Uint8Array) => digest(key, message) }));
const verify: VerifyCosignature = (key, message, signature) => digest(key, message).equals(signature);

test("both signatures must carry the same time, so one broken key cannot change the date", async () => {
  const document = Buffer.from("a day");
  const [early, late] = await Promise.all([1_000, 2_000].map((time) => cosign("bank", document, signers, time)));
  const open = (note: string) => openCosigned(note, "bank", document, keys, verify);
  expect([open(early!), open(late!)]).toEqual([1_000, 2_000]);
  const lines = late!.trimEnd().split("\n");
  expect(open(`${[...lines.slice(0, -1), early!.trimEnd().split("\n").at(-1)].join("\n")}\n`)).toBeUndefined();
});

test("a note with any character changed, added or removed is refused", async () => {
  const document = Buffer.from("a day");
  const note = await cosign("bank", document, signers, 1_000);
  const edits = Array.from({ length: note.length + 1 }, (_, at) =>
    ["", " ", "\n", "B", "="].flatMap((text) => [0, 1].map((cut) => note.slice(0, at) + text + note.slice(at + cut))),
  );
  const accepted = edits.flat().filter((each) => openCosigned(each, "bank", document, keys, verify) !== undefined);
  expect(new Set(accepted)).toEqual(new Set([note]));
});
