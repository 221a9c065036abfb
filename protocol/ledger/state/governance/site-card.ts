/** A site's card: the public document, signed by its owner, with which it founds or joins a chain. */

import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { z } from "zod";
import { concat } from "../../../codec/binary-reader-writer.ts";
import { domain } from "../../../codec/certificate.ts";
import { signatureSchema } from "../../../codec/signature.ts";
import { canonicalJson } from "../../canonical-json.ts";
import { institutionSchema, memberSchema } from "../genesis.ts";
import { checkPeerProof, type VerifyEd25519 } from "../membership/peer-proof.ts";
import { maxMembers } from "../membership/seat-limits.ts";
import { checkSeatsAsGranted, hasPrefixOf, siteSchema } from "../membership/site.ts";

export const cardContentSchema = z.strictObject({
  chainName: siteSchema.shape.name,
  /** ms since the Unix epoch. */
  expiresAt: z.int().positive().max(8e15),
  site: siteSchema,
  seats: z.array(memberSchema).min(1).max(maxMembers),
  institutions: z.array(institutionSchema).max(1_024).default([]),
});

export const cardSchema = z.strictObject({
  content: cardContentSchema,
  /** Signature of `cardBytes` by `content.site.owner`. */
  signature: signatureSchema,
});

export interface CardCrypto {
  readonly verifySignature: (key: Uint8Array, message: Uint8Array, signature: Uint8Array) => boolean;
  readonly verifyEd25519: VerifyEd25519;
  readonly provesPossession: (blsKey: Uint8Array, peerKey: Uint8Array, proof: Uint8Array) => boolean;
}

export type CardContent = z.output<typeof cardContentSchema>;
export type Card = z.output<typeof cardSchema>;

/** Returns the 32 bytes that the owner signs. The content must have its defaults filled in by `cardContentSchema`. */
export function cardBytes(content: CardContent): Uint8Array {
  return sha256(concat(domain("site-card"), utf8ToBytes(canonicalJson(content))));
}

/** Identifies a card by what a genesis keeps of it, so that a founder's card counts as used too. */
export function cardId(site: string, seats: readonly { readonly blsKey: string }[]): string {
  return bytesToHex(sha256(utf8ToBytes([site, ...seats.map(({ blsKey }) => blsKey).sort()].join(" "))));
}

/** Returns why the card is not valid for this chain at this time (ms); "" if it is. */
export function checkCard(
  { content, signature }: Card,
  chain: { readonly chainName: string; readonly time: number },
  crypto: CardCrypto,
): string {
  const { site, seats, institutions, chainName, expiresAt } = content;
  const card = `the card of ${site.name}`;
  if (site.owner === undefined) return `${card} names no owner`;
  if (!crypto.verifySignature(hexToBytes(site.owner), cardBytes(content), hexToBytes(signature)))
    return `${card} was altered, or is not signed by its owner`;
  if (chainName !== chain.chainName) return `${card} is for the chain ${chainName}, not for ${chain.chainName}`;
  if (chain.time >= expiresAt) return `${card} has expired`;
  const names = [
    ...seats.flatMap(({ id, blsKey, peerKey }) => [id, blsKey, peerKey]),
    ...institutions.map(({ bic }) => bic),
  ];
  if (new Set(names).size < names.length) return `${card} has a name or a key twice`;
  const unlisted = institutions.find(({ bic }) => !site.institutions.includes(bic));
  if (unlisted) return `${card} registers ${unlisted.bic}, which is not among the site's institutions`;
  for (const seat of seats) {
    if (!hasPrefixOf(site, seat.id) || (seat.site ?? site.name) !== site.name)
      return `${card} has another site's seat, ${seat.id}`;
    if (!crypto.provesPossession(hexToBytes(seat.blsKey), hexToBytes(seat.peerKey), hexToBytes(seat.proofOfPossession)))
      return `${card} has no valid proof of possession for ${seat.id}`;
    const unproven = checkPeerProof(seat, { chainName, site: site.name, seat: seat.id }, crypto.verifyEd25519);
    if (unproven !== "") return `on ${card}, ${unproven}`;
  }
  return checkSeatsAsGranted(site, seats);
}
