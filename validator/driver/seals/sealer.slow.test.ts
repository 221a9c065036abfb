import { beforeAll, expect, test } from "vitest";
import { mlDsaSigner } from "../../../lib/keys/ml-dsa.ts";
import { concat } from "../../../protocol/codec/binary-reader-writer.ts";
import { unwrap } from "../../../protocol/codec/testing/unwrap.ts";
import { decodeProof } from "../../../protocol/ledger/proofs/settlement-proof.ts";
import {
  decodeSeals,
  encodeSeals,
  type Seal,
  sealDigest,
  sealLength,
  verifySeals,
} from "../../../protocol/seals/seal.ts";
import { thinLinks } from "../../../protocol/seals/seal-chain.ts";
import { sealProof, verifySealedProof, withoutSeal } from "../../../protocol/seals/sealed-proof.ts";
import type { StreamProtocol } from "../io-interfaces.ts";
import { seatRotation } from "../testing/governance-transactions.ts";
import { type History, startHistory, startRealHistory } from "../testing/retired-keys.ts";
import type { SwarmOptions } from "../testing/swarm.ts";
import { awaitResult } from "../testing/swarm-helpers.ts";
import { anchorOf } from "../testing/trust-anchor.ts";

const damage = (bytes: Uint8Array) => bytes.with(-100, bytes.at(-100)! ^ 1);

/** Seal keys for all, and a network that damages the replies which a node gets while `isDamaged` says so. */
const withSeals = (isDamaged: (node: number, protocol: StreamProtocol) => boolean): Partial<SwarmOptions> => ({
  seals: true,
  port: (node, port) => ({
    ...port,
    async request(...call) {
      const reply = await port.request(...call);
      if (reply.kind !== "ok" || reply.bytes.length === 0 || !isDamaged(node, call[1])) return reply;
      // A reply may have two seals, and either may close a gap.
      const seals = call[1] === "fetch-seals" ? decodeSeals(reply.bytes) : undefined;
      const forged = seals?.map((seal) => ({
        ...seal,
        shares: new Map([...seal.shares].map(([key, share]) => [key, damage(share)])),
      }));
      return { ...reply, bytes: forged ? encodeSeals(forged) : damage(reply.bytes) };
    },
  }),
});

async function sealedProofOf({ swarm, services, refresh }: History, node?: number) {
  const { seals } = node === undefined ? services() : swarm.driver(node).services;
  const proof = unwrap(decodeProof(await refresh()));
  const root = await awaitResult(swarm, seals!.cover(proof, 0));
  return root && sealProof(proof, root);
}
const verify = ({ swarm, now }: History, proof: Uint8Array | undefined) =>
  verifySealedProof(proof!, anchorOf(swarm), { now: now() });

let damaged: readonly StreamProtocol[] = ["fetch-seal-share", "fetch-seals"];
let real: History;
const sealsAt = (node: number) => real.swarm.driver(node).services.seals!;

beforeAll(async () => {
  real = await startRealHistory(withSeals((node, protocol) => node === 7 && damaged.includes(protocol)));
});

test("seals lead from genesis to a set with none of its keys, and no part of a sealed proof can change", async () => {
  const proof = (await sealedProofOf(real, 4))!;
  expect(verify(real, proof)).toMatchObject({ kind: "settled" });
  expect(verify(real, withoutSeal(proof))).toMatchObject({ reason: "it has no seal" });
  const paths = 8 + withoutSeal(proof).length;
  const flipped = (at: number) => verify(real, proof.with(at, proof.at(at)! ^ 1));
  for (let at = paths + 1; at < paths + 900; at += 17) expect(flipped(at).kind, String(at - paths)).toBe("refused");
  expect(flipped(-100)).toMatchObject({ reason: "the seal of epoch 4 has an invalid signature" });
  expect(verify(real, proof.subarray(0, -1))).toMatchObject({ reason: "sealed proof: invalid layout" });
});

test("a missing link, a missing signer, a repeated one and another header are refused", () => {
  const { seals } = sealsAt(4).newest(0)!;
  const [last, anchor] = [seals.at(-1)!, anchorOf(real.swarm)];
  const changed = (change: Partial<Seal>) => verifySeals(anchor, [...seals, { ...last, ...change }]);
  expect(verifySeals(anchor, [last])).toMatchObject({ undecided: "signers-not-trusted" });
  expect(changed({ shares: new Map([...last.shares].slice(0, 2)) })).toMatchObject({
    reason: "the seal of epoch 4 is not signed by a quorum",
  });
  expect(changed({ header: { ...last.header, root: last.header.parent } })).toMatchObject({
    reason: "the seal of epoch 4 has an invalid signature",
  });
  const bytes = encodeSeals([last]);
  expect(decodeSeals(concat(bytes.subarray(0, -5_262), bytes.subarray(-2 * 5_262, -5_262)))).toBeUndefined();
  expect(bytes.length).toBe(sealLength(last));
  expect(thinLinks(anchor.set, seals, bytes.length)).toEqual([last]);
});

test("a seal carries no former key, and stays below 20 kB after every seat was rotated", () => {
  const seal = sealsAt(4).newest(0)!.seals.at(-1)!;
  for (const { blsKey } of anchorOf(real.swarm).set.members)
    expect(Buffer.from(seal.set).toString()).not.toContain(blsKey);
  expect(sealLength(seal)).toBeLessThan(20_000);
});

test("a genuine seal cannot be padded with signatures of other keys", () => {
  const seal = sealsAt(4).newest(0)!.seals.at(-1)!;
  const { publicKey, sign } = mlDsaSigner(new Uint8Array(32));
  const shares = new Map(seal.shares).set("", concat(publicKey, sign(sealDigest(seal.header))));
  expect(decodeSeals(encodeSeals([{ ...seal, shares }]))).toBeUndefined();
});

test("a validator that missed every change reports the gap, closes it with valid links only, and keeps them", async () => {
  expect(sealsAt(7).newest(0)).toBeUndefined();
  expect([4, 7].map((node) => real.swarm.status(node).awaitsSeal)).toEqual([false, true]);
  damaged = ["fetch-seals"];
  await real.skip(60_000);
  expect(sealsAt(7).status().gaps).toBe(1);
  expect(real.swarm.status(7).awaitsSeal).toBe(true);
  // A gap that stays must not hold the operator back for good.
  await real.skip(3_600_000);
  await real.swarm.until(() => sealsAt(7).status().age < 60_000, 60_000);
  expect([sealsAt(7).status().gaps, real.swarm.status(7).awaitsSeal]).toEqual([1, false]);
  expect(verify(real, await sealedProofOf(real))).toMatchObject({ undecided: "signers-not-trusted" });
  damaged = [];
  await real.skip(60_000);
  expect(sealsAt(7).status().gaps).toBe(0);
  damaged = ["fetch-seals"];
  real.swarm.crash(7);
  await real.swarm.start(7);
  await real.skip(60_000);
  await real.swarm.until(() => sealsAt(7).newest(0) !== undefined, 90_000);
  expect(verify(real, await sealedProofOf(real))).toMatchObject({ kind: "settled" });
});

test("payments settle without seals, the age shows it, and the next seal covers them", async () => {
  let isDamaged = true;
  const history = await startHistory(
    [0, 1, 2, 3],
    1,
    withSeals((_, protocol) => isDamaged && protocol === "fetch-seal-share"),
  );
  await history.skip(600_000);
  expect(history.services().seals!.status().age).toBeGreaterThan(600_000);
  expect(await sealedProofOf(history)).toBeUndefined();
  isDamaged = false;
  await history.skip(60_000);
  expect(history.services().seals!.status().age).toBeLessThan(60_000);
  expect(verify(history, await sealedProofOf(history))).toMatchObject({ kind: "settled" });
});

test("governance revokes a key without a seal, and members report the change as unsealed until it has one", async () => {
  let isDamaged = true;
  const { swarm, services, skip } = await startHistory(
    [0, 1, 2, 4, 3],
    1,
    withSeals((_, protocol) => isDamaged && protocol === "fetch-seal-share"),
  );
  expect(services().status().awaitsSeal).toBe(false);
  await services().submitGovernance(swarm.governance(0, seatRotation(swarm, 0, swarm.signersOf(4))).bytes);
  await swarm.until(() => services().status().epoch === 1, 60_000);
  expect(services().status().awaitsSeal).toBe(true);
  await skip(7_200_000);
  expect(services().status().awaitsSeal).toBe(true);
  isDamaged = false;
  await skip(60_000);
  expect(services().status().awaitsSeal).toBe(false);
});
