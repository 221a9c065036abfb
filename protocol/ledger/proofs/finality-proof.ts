/** Proves to a reader who trusts a validator set that a block is final (docs/reference/formats.md, Final block). */
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { z } from "zod";
import { blockHash, decodeHeader, encodeHeader, headerLength } from "../../codec/block.ts";
import { decodeCertificate, encodeCertificate } from "../../codec/certificate.ts";
import type { Certificate, EpochConfig, Header } from "../../consensus/types.ts";
import { decodeHandover } from "./settlement-proof-codec.ts";
import {
  finalizes,
  provenSet,
  type Refused,
  refuse,
  type TrustAnchor,
  verifyFromAnchor,
  verifyOtherSet,
} from "./validator-set-handover.ts";

export interface FinalityProof {
  /** Headers of the block and of those after it up to the certified one, each the parent of the next. */
  readonly headers: readonly Header[];
  readonly finalization: Certificate;
  /** Handovers from the reader's epoch to the validator set of the last header's epoch, which is included. */
  readonly handovers: readonly Uint8Array[];
}

/** Maximum headers in one proof. One proof covers all blocks of a checkpoint. */
const maxHeaders = 2_048;

/** Unlike a settlement proof, that of a checkpoint or a day leads all the way from genesis. */
const maxPathLength = 65_536;

const hex = z.string().regex(/^([0-9a-f]{2})+$/);
const finalitySchema = z.object({
  headers: z
    .array(hex.length(2 * headerLength))
    .min(1)
    .max(maxHeaders),
  finalization: hex.max(8_192),
  handovers: z.array(hex).max(maxPathLength),
});
/** A proof as JSON. Nothing of it may be used before `verifyFinality` accepts it. */
export type FinalityDocument = z.infer<typeof finalitySchema>;

export const finalityDocument = ({ headers, finalization, handovers }: FinalityProof): FinalityDocument => ({
  headers: headers.map((header) => bytesToHex(encodeHeader(header))),
  finalization: bytesToHex(encodeCertificate(finalization)),
  handovers: handovers.map(bytesToHex),
});

export interface Finality extends FinalityProof {
  readonly kind: "final";
  /** The epoch whose validator set signed. */
  readonly config: EpochConfig;
}

/** Verifies that every header of the document is final. Otherwise returns the reason. */
export function verifyFinality(document: unknown, anchor: TrustAnchor): Finality | Refused {
  const parsed = finalitySchema.safeParse(document);
  if (!parsed.success) return refuse("it is no proof of a final block");
  const headers: Header[] = [];
  for (const text of parsed.data.headers) {
    const header = decodeHeader(hexToBytes(text));
    if (header.kind === "refused") return refuse(header.error.reason);
    const before = headers.at(-1);
    if (before && header.value.parent !== blockHash(before)) return refuse("its headers are no chain");
    headers.push(header.value);
  }
  const last = headers.at(-1) as Header;
  if (last.chainId !== anchor.config.chainId) return refuse("it is of another chain");
  const certificate = decodeCertificate(hexToBytes(parsed.data.finalization));
  if (certificate.kind === "refused") return refuse(certificate.error.reason);
  const finalization = certificate.value;
  if (!finalizes(last, finalization)) return refuse("the certificate does not finalize the block");

  const handovers = parsed.data.handovers.map(hexToBytes);
  const signed = verifySigned(last, finalization, handovers, anchor);
  return signed.kind === "refused"
    ? signed
    : { kind: "final", headers, finalization, handovers, config: signed.config };
}

/**
 * The header's set may be older than the anchor's or, in a fork, another one of the same epoch. Then both its
 * handover and the header need a correct member of the anchor's set among their signers.
 */
function verifySigned(
  header: Header,
  finalization: Certificate,
  encoded: readonly Uint8Array[],
  anchor: TrustAnchor,
): { readonly kind: "trusted"; readonly config: EpochConfig } | Refused {
  const path = encoded.flatMap((bytes) => decodeHandover(bytes) ?? []);
  if (path.length < encoded.length) return refuse("a handover has an invalid layout");
  const own = path.pop();
  const isAnchors = header.epoch === anchor.config.epoch;
  if (isAnchors && anchor.verifyCertificate(finalization, anchor.config))
    return { kind: "trusted", config: anchor.config };
  const unsigned = refuse(`it is not signed by a quorum of epoch ${header.epoch}`);
  if (own?.header.epoch !== header.epoch)
    return isAnchors ? unsigned : refuse(`it does not lead to the validator set of epoch ${header.epoch}`);
  const proven = provenSet(own);
  if (proven.kind === "refused") return proven;
  const { set } = proven;
  if (header.epoch > anchor.config.epoch) {
    const next = verifyFromAnchor(anchor, path, { ...own, set });
    return next.kind === "refused" || anchor.verifyCertificate(finalization, next.config) ? next : unsigned;
  }
  const rival = verifyOtherSet(anchor, { ...own, set });
  return rival.kind === "refused" ? rival : verifyOtherSet(anchor, { header, finalization, set });
}
