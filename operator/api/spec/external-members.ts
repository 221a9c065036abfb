/** Seats that other institutions run; the operator counts them but never manages them. */
import { z } from "zod";
import { hex, integer, listMap, multiaddress, residencyZone, setOf, shortName, text } from "./schema-field-builders.ts";

/** An entry of `spec.members`. */
export const member = z.strictObject({
  id: text(
    /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/,
    63,
    "must be lower-case letters, digits and dashes, at most 63 characters",
  ).meta({ description: "Name of the seat on chain." }),
  power: integer(1, 1_000_000).meta({ description: "Voting power of the seat." }),
  region: shortName().meta({
    description: "Region of the seat. `regions` need not list it; the operator then runs no seat there.",
  }),
  zones: setOf(residencyZone(), 8)
    .default([])
    .meta({ description: "Residency zones whose private data the seat may hold." }),
  blsKey: hex(48, "a BLS12-381 public key").meta({
    description: "BLS12-381 public key with which the seat votes, hexadecimal.",
  }),
  peerKey: hex(32, "an ed25519 public key").meta({
    description:
      "Ed25519 public key by which other members identify the seat, and with which it signs proposals and some votes, hexadecimal.",
  }),
  proofOfPossession: hex(96, "a BLS12-381 proof of possession").meta({
    description: "Proof that the seat holds the private key of `blsKey`, hexadecimal.",
  }),
  owner: hex(32, "an ed25519 public key").optional().meta({
    description:
      "Public key of the institution that owns the seat, hexadecimal. If unset, only the governance set can act for the seat.",
  }),
  addresses: setOf(multiaddress(), 8)
    .min(1)
    .meta({ description: "Multiaddresses at which other members reach the seat." }),
});

/** `spec.members`. */
export const members = listMap(member, ["id"], 64).default([]);
