import { bytesToHex } from "@noble/hashes/utils.js";
import { describe, expect, test } from "vitest";
import { ed25519Signer, verifyEd25519 } from "../../../../lib/keys/ed25519.ts";
import { verifySignature } from "../../../../lib/keys/hybrid.ts";
import { blockHash } from "../../../codec/block.ts";
import { signedBytes } from "../../../codec/certificate.ts";
import { blockWith } from "../../../codec/testing/builders.ts";
import { unwrap } from "../../../codec/testing/unwrap.ts";
import type { Ballot, Digest, Evidence, Member, Proposal, Vote } from "../../../consensus/types.ts";
import { digest, epoch, power, seatIndex, view, zeroDigest } from "../../../consensus/types.ts";
import { blsSigner, verifyBls, verifyPossession } from "../../../crypto/bls.ts";
import { sha256 } from "../../../crypto/hash.ts";
import { restoreLedger } from "../../block-execution.ts";
import { buildSiteTransaction } from "../../state/governance/transaction.ts";
import { provePeerKey } from "../../state/membership/peer-proof.ts";
import { createMemoryIds } from "../../state/remembered-ids/in-memory.ts";
import { signAction, type TestChain, testChain } from "../../testing/chain.ts";
import { inSites, type SiteKeys } from "../../testing/sites.ts";
import { encodeEvidence, evidenceTransaction, parseEvidence } from "./equivocation-evidence.ts";
import { slashOffenders } from "./validator-set-changes.ts";

const seeded = (name: string) => sha256(new TextEncoder().encode(name));
const seats = Array.from({ length: 5 }, (_, i) => ({
  bls: blsSigner(seeded(`bls ${i}`)),
  peer: ed25519Signer(seeded(`peer ${i}`)),
}));
const governor = ed25519Signer(seeded("governance"));

function chainOf(powers: readonly number[] = [1, 1, 1, 1], site?: SiteKeys): TestChain {
  const changes = {
    members: seats.slice(0, powers.length).map(({ bls, peer }, i) => ({
      id: `seat-${i}`,
      power: powers[i] ?? 1,
      region: ["eu-west", "us-east", "ap-south", "eu-north"][i % 4] ?? "",
      blsKey: bytesToHex(bls.publicKey),
      peerKey: bytesToHex(peer.publicKey),
      proofOfPossession: bytesToHex(bls.provePossession(peer.publicKey)),
    })),
    governance: { threshold: 1, keys: [bytesToHex(governor.publicKey)] },
  };
  return testChain(
    inSites(changes.members, changes.governance, () => site),
    { crypto: { verifyEd25519, verifySignature, verifyBls, provesPossession: verifyPossession } },
  );
}

const [a, b] = [digest("a".repeat(64)), digest("b".repeat(64))];

function vote(chainId: Digest, kind: Vote["kind"], block: Digest, at = 7, by = 3): Vote {
  const ballot: Ballot = { kind, epoch: epoch(0), view: view(at), block };
  const signature = seats[by]!.bls.signBallot({ chainId }, ballot);
  return { ...ballot, signer: seatIndex(by), signature };
}

const memberOf = (chain: TestChain, seat: number): Member => chain.ledger.state.set.members[seat]!;
const votes = (first: Vote, second: Vote): Evidence => ({ kind: "conflicting-votes", first, second });
const doubleVote = ({ chainId }: TestChain, by = 3) =>
  votes(vote(chainId, "notarize", a, 7, by), vote(chainId, "notarize", b, 7, by));

function proposal(chain: TestChain, time: number): Proposal {
  const block = blockWith({ chainId: chain.chainId, view: view(7), time, proposer: seatIndex(3) });
  const { header } = block;
  expect(block.hash).toBe(blockHash(block.header));
  const signature = seats[3]!.peer.sign(signedBytes("proposal", chain.chainId, { ...header, block: block.hash }));
  return { block, signature, finalization: undefined };
}

/** Returns the ledger that a restart makes from a snapshot. */
function restartLedger({ genesis, chainId, ledger }: TestChain) {
  const crypto = { verifyEd25519, verifySignature, verifyBls, provesPossession: verifyPossession };
  const options = { genesis, chainId, ids: createMemoryIds(), crypto };
  return unwrap(restoreLedger(options, ledger.snapshot(), ledger.executed.root));
}

const powers = (chain: TestChain) => chain.ledger.state.set.members.map((member) => member.power);

const kinds: Record<string, (chain: TestChain) => Evidence> = {
  "two notarize votes": (chain) => doubleVote(chain),
  "nullify and finalize": ({ chainId }) => votes(vote(chainId, "finalize", a), vote(chainId, "nullify", zeroDigest)),
  "two finalize votes": ({ chainId }) => votes(vote(chainId, "finalize", a), vote(chainId, "finalize", b)),
  "two proposals": (chain) => ({
    kind: "conflicting-proposals",
    first: proposal(chain, 1_767_225_600_001),
    second: proposal(chain, 1_767_225_600_002),
  }),
};

describe("evidence in a block", () => {
  test.each(Object.keys(kinds))("%s take the seat's power, with the epoch", (name) => {
    const chain = chainOf([1, 1, 1, 1, 1]);
    const evidence = evidenceTransaction(chain.chainId, memberOf(chain, 3), kinds[name]!(chain))!;
    expect(evidence.closesEpoch).toBe(true);
    expect(chain.ledger.isAdmissibleInBlock({ ...evidence, closesEpoch: false })).toBe(false);
    expect(chain.ledger.isAdmissibleInBlock(evidence)).toBe(true);
    const before = chain.ledger.executed.root;
    expect(chain.execute([], { governance: [evidence] }, { closing: true }).governance).toMatchObject([
      { granted: true },
    ]);
    expect(chain.ledger.executed.root).not.toBe(before);
    expect(powers(chain)).toEqual([1, 1, 1, 0, 1]);
    expect(chain.ledger.epochConfig.members[3]?.power).toBe(0);
    expect(chain.ledger.state.set.offenders).toEqual([]);
  });

  test("counts once, whatever else the seat signed", () => {
    const chain = chainOf();
    const { chainId } = chain;
    const more = votes(vote(chainId, "notarize", a, 9), vote(chainId, "notarize", b, 9));
    const member = memberOf(chain, 3);
    const [one, other] = [doubleVote(chain), more].map((evidence) => evidenceTransaction(chainId, member, evidence));
    chain.execute([], { governance: [one!] }, { closing: true });
    const again = chain.execute([], { governance: [one!, other!] });
    const refusal = { granted: false, reason: "it was proven before" };
    expect(again.governance).toMatchObject([refusal, refusal]);
    // Otherwise a leader could end every epoch with it.
    expect(chain.ledger.isAdmissibleInBlock(other!)).toBe(false);
  });

  test("of compatible votes, with a wrong or bad signature, or of another chain proves nothing", () => {
    const chain = chainOf();
    const { chainId } = chain;
    const member = memberOf(chain, 3);
    const together = [
      votes(vote(chainId, "notarize", a), vote(chainId, "nullify", zeroDigest)),
      votes(vote(chainId, "notarize", a), vote(chainId, "finalize", b)),
      votes(vote(chainId, "notarize", a), vote(chainId, "notarize", a)),
      votes(vote(chainId, "notarize", a, 7), vote(chainId, "notarize", b, 8)),
    ];
    for (const evidence of together) expect(evidenceTransaction(chainId, member, evidence)).toBeUndefined();
    const other = digest("c".repeat(64));
    const wrong = [
      evidenceTransaction(chainId, memberOf(chain, 2), doubleVote(chain)),
      evidenceTransaction(chainId, member, votes(vote(chainId, "notarize", a), vote(other, "notarize", b))),
      evidenceTransaction(other, member, doubleVote({ ...chain, chainId: other })),
      evidenceTransaction(chainId, { blsKey: "ab".repeat(48) }, doubleVote(chain)),
    ];
    for (const transaction of wrong) {
      expect(chain.ledger.isAdmissibleInBlock(transaction!)).toBe(false);
      expect(chain.execute([], { governance: [transaction!] }).governance).toMatchObject([{ granted: false }]);
    }
    chain.execute([], {}, { closing: true });
    expect(powers(chain)).toEqual([1, 1, 1, 1]);
  });

  test("any byte changed is refused, or is evidence of nothing", () => {
    const chain = chainOf();
    const { bytes } = evidenceTransaction(chain.chainId, memberOf(chain, 3), doubleVote(chain))!;
    expect(bytes.length).toBe(368);
    for (let at = 0; at < bytes.length; at += 3) {
      const flipped = bytes.map((byte, i) => (i === at ? byte ^ (1 << (at % 8)) : byte));
      expect(chain.ledger.isAdmissibleInBlock({ bytes: flipped, closesEpoch: true }), `byte ${at}`).toBe(false);
    }
    expect(parseEvidence(bytes.subarray(0, 367)).kind).toBe("refused");
    expect(parseEvidence(Uint8Array.of(...bytes, 0)).kind).toBe("refused");
    const proof = unwrap(parseEvidence(bytes));
    const [first, second] = proof.statements;
    expect(parseEvidence(encodeEvidence({ ...proof, statements: [second, first] })).kind).toBe("refused");
  });

  test("has these bytes", () => {
    const chain = chainOf();
    const { bytes } = evidenceTransaction(chain.chainId, memberOf(chain, 3), doubleVote(chain))!;
    expect(bytesToHex(sha256(bytes))).toMatchInlineSnapshot(
      `"ad4253f82fe598bf5ddfc6aabe2f5c513c9dce9661d53ee482469d5b2f471573"`,
    );
  });
});

describe("a convicted seat", () => {
  const rotated = blsSigner(seeded("bls new"));
  const peer = ed25519Signer(seeded("peer new"));

  test.each([4, 5])("of %i is reinstated by governance, under new keys", (count) => {
    const chain = chainOf(Array(count).fill(1));
    chain.execute([], { governance: [evidenceTransaction(chain.chainId, memberOf(chain, 3), doubleVote(chain))!] });
    chain.execute([], {}, { closing: true });
    const members = chain.ledger.state.set.members.map((member, i) => ({
      ...member,
      zones: [...member.zones],
      power: 1,
      blsKey: i === 3 ? bytesToHex(rotated.publicKey) : member.blsKey,
      peerKey: i === 3 ? bytesToHex(peer.publicKey) : member.peerKey,
      peerProof: provePeerKey(peer, { chainName: "test", seat: member.id }),
      proofOfPossession: bytesToHex(
        (i === 3 ? rotated : seats[i]!.bls).provePossession((i === 3 ? peer : seats[i]!.peer).publicKey),
      ),
    }));
    const sign = (bytes: Uint8Array) => governor.sign(bytes);
    const restore = signAction(chain, { kind: "set-members", members }, 0, sign);
    const block = chain.execute([], { governance: [restore] }, { closing: true });
    expect(block.governance).toMatchObject([{ granted: true, reason: "" }]);
    expect(chain.ledger.epochConfig.members.map((member) => member.power)).toEqual(Array(count).fill(1));
    expect(chain.ledger.epochConfig.convicted).toBeUndefined();
  });

  test("waits for the epoch after when a change of the set moves F power already", () => {
    const chain = chainOf([4, 4, 4, 1, 1]);
    const { set } = chain.ledger.state;
    // F is 4, and the block that ends the epoch gives another seat new keys.
    const members = set.members.with(0, { ...set.members[0]!, blsKey: "ab".repeat(48) });
    const next = slashOffenders({ ...set, members, offenders: ["seat-3"] }, set);
    expect(next.members.map((member) => member.power)).toEqual([4, 4, 4, 1, 1].map(power));
    expect(next.offenders).toEqual(["seat-3"]);
    const after = slashOffenders(next, next);
    expect(after.members.map((member) => member.power)).toEqual([4, 4, 4, 0, 1]);
    expect(after.offenders).toEqual([]);
  });
});

const owner = ed25519Signer(seeded("owner"));
const ownedChain = () => chainOf(undefined, { name: "seat", owner: bytesToHex(owner.publicKey) });

/** Gives seat 3 the keys with this name; "3" are its first. Returns why that is refused. */
function rotateSeat3(chain: TestChain, name: string, by: "owner" | "governance") {
  const { blsKey: currentKey } = memberOf(chain, 3);
  const [bls, peer] = [blsSigner(seeded(`bls ${name}`)), ed25519Signer(seeded(`peer ${name}`))];
  const keys = { blsKey: bytesToHex(bls.publicKey), peerKey: bytesToHex(peer.publicKey) };
  const proofOfPossession = bytesToHex(bls.provePossession(peer.publicKey));
  const { epoch } = chain.ledger.epochConfig;
  const peerProof = provePeerKey(peer, { chainName: "test", site: "seat", seat: "seat-3" });
  const action = { kind: "rotate-seat", seat: "seat-3", currentKey, ...keys, proofOfPossession, peerProof } as const;
  const transaction =
    by === "owner"
      ? buildSiteTransaction(chain.chainId, epoch, action, { site: "seat", role: "owner", sign: owner.sign })
      : signAction(chain, action, 0, governor.sign);
  return chain.execute([], { governance: [transaction] }, { closing: true, minutes: 1 }).governance[0]?.reason;
}

test.each([
  [13.9, ["new"], true],
  [14, ["new"], false],
  [14, ["new", "3"], true],
])("former keys convict for a limited time: %d days after rotations to %j, %s", (days, names, convicts) => {
  const chain = ownedChain();
  const { ledger } = chain;
  const evidence = evidenceTransaction(chain.chainId, memberOf(chain, 3), doubleVote(chain))!;
  for (const name of names) expect(rotateSeat3(chain, name, "owner")).toBe("");
  chain.execute([], {}, { minutes: Math.round(days * 1_440) });
  expect(ledger.admissionStatus(evidence).kind).toBe(convicts ? "waits" : "void");
  // A leader that pooled it in time keeps its turn, but it ends one epoch only.
  expect(ledger.isAdmissibleInBlock(evidence)).toBe(true);
  chain.execute([], { governance: [evidence] }, { closing: true });
  expect(ledger.state.set.offenders).toEqual(convicts ? ["seat-3"] : []);
  expect(ledger.isAdmissibleInBlock(evidence)).toBe(false);
});

test.each([[[]], [["interim"]]])("keys that governance revoked neither convict nor return, after %j", (earlier) => {
  const chain = ownedChain();
  const evidence = evidenceTransaction(chain.chainId, memberOf(chain, 3), doubleVote(chain))!;
  for (const name of earlier) expect(rotateSeat3(chain, name, "owner")).toBe("");
  expect(chain.ledger.isAdmissibleInBlock(evidence)).toBe(true);
  expect(rotateSeat3(chain, "new", "governance")).toBe("");
  expect(restartLedger(chain).isAdmissibleInBlock(evidence)).toBe(false);
  expect(rotateSeat3(chain, "3", "owner")).toBe("a key is never used again");
});

test("evidence against the keys that a seat has just given up still counts", () => {
  const chain = ownedChain();
  const evidence = evidenceTransaction(chain.chainId, memberOf(chain, 3), doubleVote(chain))!;
  const rotate = (n: number) => expect(rotateSeat3(chain, `new ${n}`, "owner")).toBe("");
  // A second rotation does not help either.
  for (const n of [1, 2]) rotate(n);
  expect(chain.ledger.isAdmissibleInBlock(evidence)).toBe(true);
  expect(chain.ledger.admissionStatus(evidence).kind).toBe("waits");
  expect(restartLedger(chain).isAdmissibleInBlock(evidence)).toBe(true);
  expect(chain.execute([], { governance: [evidence] }).governance[0]?.reason).toBe("");
  chain.execute([], {}, { closing: true });
  // Nor does a rotation end the conviction.
  rotate(3);
  expect(restartLedger(chain).epochConfig.convicted).toEqual([3]);
  chain.execute([], {}, { closing: true, minutes: 14 * 1_440 });
  expect(chain.ledger.state.set.liabilities).toBeUndefined();
});

test("evidence of votes by a peer key counts", () => {
  const chain = chainOf();
  const { chainId } = chain;
  const byPeerKey = (block: Digest) => {
    const given = vote(chainId, "notarize", block);
    return { ...given, signature: seats[3]!.peer.sign(signedBytes("notarize", chainId, given)) };
  };
  const evidence = evidenceTransaction(chainId, memberOf(chain, 3), votes(byPeerKey(a), byPeerKey(b)))!;
  expect(chain.ledger.isAdmissibleInBlock(evidence)).toBe(true);
  expect(chain.execute([], { governance: [evidence] }).governance[0]?.reason).toBe("");
});
