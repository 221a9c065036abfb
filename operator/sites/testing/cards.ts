/** Cards of the sample manifests, with keys that are derived from names. */
import { hash } from "node:crypto";
import { ed25519Signer } from "../../../lib/keys/ed25519.ts";
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { blsSigner } from "../../../protocol/crypto/bls.ts";
import { provePeerKey } from "../../../protocol/ledger/state/membership/peer-proof.ts";
import { readSites } from "../../api/testing/samples.ts";
import { parseValidatorSwarm } from "../../api/validator-swarm.ts";
import type { Invalid } from "../../genesis-document.ts";
import { delegateKey } from "../../objects/names.ts";
import { desiredOf } from "../../plan/api-conversion.ts";
import { solveLayout } from "../../plan/placement.ts";
import { buildCard, type CardInput } from "../card.ts";
import { parseTerms } from "../terms.ts";

export const signerOf = (name: string) => ed25519Signer(hash("sha256", name, "buffer"));
export const keyOf = (name: string) => toHex(signerOf(name).publicKey);

export function valid<Result extends { readonly kind: "ok" }>(result: Result | Invalid): Result {
  if (result.kind === "invalid") throw new Error(result.reason);
  return result;
}

/** What an operator would know once the manifest's seats have their keys. */
export function cardInputOf(manifest: string): CardInput {
  const parsed = parseValidatorSwarm(manifest);
  if (parsed.kind === "invalid") throw new Error(JSON.stringify(parsed.problems));
  const { metadata, spec } = parsed.swarm;
  const layout = solveLayout(desiredOf(metadata.name, spec), undefined);
  if (layout.kind === "refused") throw new Error(layout.message);
  const members = layout.seats.map(({ place: _, ...seat }) => {
    const bls = blsSigner(hash("sha256", seat.id, "buffer"));
    const keys = { blsKey: toHex(bls.publicKey), peerKey: keyOf(seat.id) };
    const place = { chainName: spec.site?.chainName ?? metadata.name, site: metadata.name, seat: seat.id };
    const peerProof = provePeerKey(signerOf(seat.id), place);
    return { ...seat, keys, peerProof, proofOfPossession: toHex(bls.provePossession(signerOf(seat.id).publicKey)) };
  });
  const signers = [...spec.genesis.institutions.map(({ bic }) => bic), delegateKey];
  const institutionKeys = new Map(signers.map((name) => [name, keyOf(name)]));
  return { name: metadata.name, spec, members, operatorKey: keyOf(`${metadata.name} operator`), institutionKeys };
}

export function sampleCards(sample: Parameters<typeof readSites>[0]) {
  const { terms, sites } = readSites(sample);
  const cards = [...sites.values()].map((manifest) => valid(buildCard(cardInputOf(manifest))).card);
  return { terms: valid(parseTerms(terms)).terms, cards };
}
