import { expect, test } from "vitest";
import { decodeCertificate, encodeCertificate } from "../codec/certificate.ts";
import { unwrap } from "../codec/testing/unwrap.ts";
import { hashOf } from "../consensus/testing/cluster.ts";
import { type Ballot, seatIndex, type Vote, type VoteKind, view, zeroDigest } from "../consensus/types.ts";
import { memberKeys } from "./bls.ts";
import {
  assembleCertificate,
  memberSigners,
  verifyCertificate,
  verifyCertificates,
  verifyVote,
} from "./quorum-certificate-verification.ts";
import { testMembers } from "./testing/members.ts";

const four = testMembers([1, 1, 1, 1]);
const config = { ...four.config, peerVotes: true };
const members = memberKeys(config);

function vote(seat: number, kind: VoteKind, at = 7): Vote {
  const block = kind === "nullify" ? zeroDigest : hashOf("a block");
  const ballot: Ballot = { kind, epoch: config.epoch, view: view(at), block };
  const signature = memberSigners(four.bls(seat), four.peer(seat)).signBallot(config, ballot);
  return { ...ballot, signer: seatIndex(seat), signature };
}

function quorum(kind: VoteKind, at = 7) {
  const votes = [3, 0, 2].map((seat) => vote(seat, kind, at));
  const { signer: _, signature: __, ...ballot } = votes[0]!;
  return { ballot, votes, made: assembleCertificate(members, ballot, votes) };
}

test.each([
  ["notarize", 64, 3 * 64],
  ["nullify", 64, 3 * 64],
  ["finalize", 96, 96],
] as const)("where peer keys vote, a %s vote has %i bytes, a certificate %i", (kind, ofVote, ofCertificate) => {
  const { votes, made } = quorum(kind);
  if (made.kind === "bad") throw new Error("the votes are bad");
  const { certificate } = made;
  expect([votes[0]?.signature.length, certificate.signature.length]).toEqual([ofVote, ofCertificate]);
  for (const each of votes) expect(verifyVote(members, each)).toEqual(each);
  const read = unwrap(decodeCertificate(encodeCertificate(certificate)));
  expect(read).toEqual({ ...certificate, signature: new Uint8Array(certificate.signature) });
  expect(verifyCertificate(members, read)).toBeDefined();
  expect(verifyCertificate(four.members, read) !== undefined).toBe(kind === "finalize");
  const changed = certificate.signature.map((byte, i) => (i === 70 ? byte ^ 1 : byte));
  for (const signature of [changed, certificate.signature.slice(1), new Uint8Array(0)])
    expect(verifyCertificate(members, { ...certificate, signature })).toBeUndefined();
});

test("every bad signature by a peer key is named, and no other", () => {
  const { ballot } = quorum("notarize");
  const byBls = { ...vote(0, "notarize"), signature: four.bls(0).signBallot(config, ballot) };
  const ofAnotherView = { ...vote(1, "notarize"), signature: vote(1, "notarize", 8).signature };
  const ofAnother = { ...vote(3, "notarize"), signature: vote(2, "notarize").signature };
  expect(assembleCertificate(members, ballot, [byBls, ofAnotherView, vote(2, "notarize"), ofAnother])).toEqual({
    kind: "bad",
    bad: [0, 1, 3],
  });
});

test("certificates of both forms verify together, and one that is bad spoils them", () => {
  const all = (["notarize", "finalize", "nullify"] as const).map((kind, i) => {
    const { made } = quorum(kind, i + 1);
    if (made.kind === "bad") throw new Error("the votes are bad");
    return made.certificate;
  });
  expect(verifyCertificates(members, all)).toEqual(all);
  for (const bad of all.keys()) {
    const moved = all.map((certificate, i) => (i === bad ? { ...certificate, view: view(9) } : certificate));
    expect(verifyCertificates(members, moved)).toBeUndefined();
  }
});
