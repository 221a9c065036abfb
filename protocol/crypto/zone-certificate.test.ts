import { expect, test } from "vitest";
import { concat } from "../codec/binary-reader-writer.ts";
import { hashOf } from "../consensus/testing/cluster.ts";
import { seatIndex } from "../consensus/types.ts";
import { testMembers } from "./testing/members.ts";
import { signAttestation, verifyZoneCertificate } from "./zone-certificate.ts";

const set = testMembers([3, 1, 2, 9]);
const members = set.config.members.map((member, seat) => ({ ...member, zones: [seat < 3 ? "EU" : "US"] }));
const digest = hashOf("batch");

function verifies({
  seats = [0, 2],
  keys = [] as number[],
  zone = "EU",
  chainId = set.config.chainId,
  batch = digest,
}) {
  const signature = concat(
    ...(keys.length > 0 ? keys : seats).map((key) => signAttestation(set.peer(key), chainId, batch)),
  );
  const certificate = { signers: seats.map(seatIndex), signature };
  return verifyZoneCertificate({ ...set.config, members }, { digest, zone, certificate });
}

test.each([
  ["exactly two thirds of the zone's power", { seats: [0, 1] }],
  ["one member twice", { seats: [0, 0] }],
  ["a member of another zone", { seats: [0, 2, 3] }],
  ["a signature by another key", { keys: [0, 1] }],
  ["a signature too few", { keys: [0] }],
  ["attestations of another batch", { batch: hashOf("other") }],
  ["attestations for another chain", { chainId: hashOf("other") }],
  ["no signer, for a zone without members", { seats: [], zone: "CH" }],
])("a zone's certificate does not verify with %s", (_, change) => {
  expect(verifies({})).toBe(true);
  expect(verifies(change)).toBe(false);
});
