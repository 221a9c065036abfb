/**
 * Governance transactions: the canonical bytes and the signatures with which an action (`action.ts`) is requested. The
 * governance set may request anything with k of its n keys, a site's owner or operator changes of its own seats and
 * profile, and an institution changes of its key and delegate.
 */

import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { z } from "zod";
import { bytesEqual, concat, createReader, createWriter } from "../../../codec/binary-reader-writer.ts";
import { domain } from "../../../codec/certificate.ts";
import { type Decoded, decoded, memoizeParser, refused } from "../../../codec/decode-result.ts";
import {
  maxSignatureLength,
  missingSecondSignature,
  secondPartLength,
  signatureLengthOf,
} from "../../../codec/signature.ts";
import {
  authorities,
  authorityOf,
  governanceMagic,
  isUrgent,
} from "../../../consensus/governance/transaction-header.ts";
import type { Digest, GovernanceTransaction } from "../../../consensus/types.ts";
import { canonicalJson, parseCanonicalJson } from "../../canonical-json.ts";
import { maxGovernanceKeys } from "../genesis.ts";
import { siteSchema } from "../membership/site.ts";
import {
  type ActionDocument,
  type Authority,
  actionSchema,
  closesEpoch,
  type Proposal,
  proposalSchema,
  type SiteRole,
  siteRoles,
} from "./action.ts";
import type { AgentAction } from "./extension-actions.ts";
import type { OpenProposal } from "./state.ts";
import { isUrgentAction } from "./urgency.ts";

/** The action itself prevents replays: it names the key that it ends, or when it was signed. */
const orderSchema = z.strictObject({ action: actionSchema });
const requestSchema = z.strictObject({
  action: actionSchema,
  site: siteSchema.shape.name,
  role: z.enum(siteRoles),
  epoch: z.int().nonnegative(),
});

interface Signed {
  readonly chainId: Digest;
  /** The 32 bytes that the keys sign. */
  readonly signedBytes: Uint8Array;
}

export interface ProposalTransaction extends Signed, Proposal {
  /** `approval`: the signatures are only recorded. `governance`: they reach the threshold, and execute the action. */
  readonly authority: "governance" | "approval";
  /** `signedBytes`, hexadecimal. */
  readonly id: string;
  /** By ascending public key, hexadecimal. */
  readonly approvals: readonly { readonly key: string; readonly signature: Uint8Array }[];
}

export type ParsedTransaction =
  | ProposalTransaction
  | (Signed & z.output<typeof requestSchema> & { readonly authority: "site"; readonly signature: Uint8Array })
  | (Signed &
      z.output<typeof orderSchema> & {
        readonly authority: "institution" | "agent" | "governor";
        readonly signature: Uint8Array;
      });

export const isProposal = (transaction: ParsedTransaction): transaction is ProposalTransaction => "id" in transaction;

const maxBodyBytes = 48 * 1024;
/** A cycle carries up to 16 hybrid signatures. */
const maxCycleBytes = 120 * 1024;

const encodeBody = (content: object) => utf8ToBytes(canonicalJson(content));

/** Encodes `"VSG1"`, version u16, authority u8, urgent u8, chainId 32, body length u32 and the body. */
function encodeUnsigned(chainId: Digest, authority: Authority, body: Uint8Array, urgent = false): Uint8Array {
  const out = createWriter(64 + body.length);
  out.bytes(governanceMagic);
  out.u16(1);
  out.u8(authorities.indexOf(authority));
  out.u8(Number(urgent));
  out.digest(chainId);
  out.u32(body.length);
  out.bytes(body);
  return out.finish();
}

/** An approval signs the same bytes as the decision, which is built from the approvals. Urgency follows from the body. */
function bytesToSign(chainId: Digest, authority: Authority, body: Uint8Array): Uint8Array {
  return sha256(
    concat(domain("governance"), encodeUnsigned(chainId, authority === "approval" ? "governance" : authority, body)),
  );
}

export interface Signer {
  /** ed25519 or hybrid public key, hexadecimal. */
  readonly key: string;
  sign(bytes: Uint8Array): Uint8Array;
}

type ProposalDocument = z.input<typeof proposalSchema>;

/** Fills in defaults, so that the proposal in chain state encodes to the bytes that were signed. */
function encodeProposal({ action, expiresAt, nonce, governors }: ProposalDocument): Uint8Array {
  return encodeBody({ action: actionSchema.safeParse(action).data ?? action, expiresAt, nonce, governors });
}

/** Returns the digest that approvals of the proposal sign, hexadecimal. */
export function proposalId(chainId: Digest, proposal: ProposalDocument): string {
  return bytesToHex(bytesToSign(chainId, "governance", encodeProposal(proposal)));
}

/** 160 bits: a proposer chooses the nonces, so two proposals with one ID of n bits cost it only 2^(n/2) hashes. */
export const shortId = (id: string): string => id.slice(0, 40);

/** Builds a proposal with the approvals of these keys of the governance set. */
export function buildProposalTransaction(
  chainId: Digest,
  authority: ProposalTransaction["authority"],
  proposal: ProposalDocument,
  signers: readonly Signer[],
): GovernanceTransaction {
  const body = encodeProposal(proposal);
  const message = bytesToSign(chainId, authority, body);
  const approvals = signers
    .toSorted((a, b) => (a.key < b.key ? -1 : 1))
    .flatMap((signer) => [hexToBytes(signer.key), signer.sign(message)]);
  return {
    bytes: concat(encodeUnsigned(chainId, authority, body, isUrgentAction(proposal.action)), ...approvals),
    closesEpoch: closesEpoch(proposal.action, authority),
  };
}

/** Builds a site's request. It is valid from `epoch` on, until a request of the same role executes. */
export function buildSiteTransaction(
  chainId: Digest,
  epoch: number,
  action: ActionDocument,
  { site, role, sign }: { readonly site: string; readonly role: SiteRole; readonly sign: Signer["sign"] },
): GovernanceTransaction {
  return { bytes: signAlone(chainId, "site", { action, site, role, epoch }, sign), closesEpoch: closesEpoch(action) };
}

/** Builds a transaction of the institution that the action names. `sign`: signs with the institution's current key. */
export function buildInstitutionTransaction(
  chainId: Digest,
  action: ActionDocument,
  sign: Signer["sign"],
): GovernanceTransaction {
  return { bytes: signAlone(chainId, "institution", { action }, sign), closesEpoch: closesEpoch(action) };
}

/** Builds a transaction of the agent that the action names. `sign`: signs with that agent's key. */
export function buildAgentTransaction(
  chainId: Digest,
  action: AgentAction,
  sign: Signer["sign"],
): GovernanceTransaction {
  return { bytes: signAlone(chainId, "agent", { action }, sign), closesEpoch: false };
}

/** Builds the transaction by which a governance key takes back its approval of a proposal. */
export function buildWithdrawal(
  chainId: Digest,
  { id, expiresAt }: Pick<OpenProposal, "id" | "expiresAt">,
  { key, sign }: Signer,
): GovernanceTransaction {
  const action = { kind: "withdraw-approval", proposal: id, key, expiresAt } as const;
  return { bytes: signAlone(chainId, "governor", { action }, sign), closesEpoch: false };
}

function signAlone<Content extends { readonly action: ActionDocument }>(
  chainId: Digest,
  authority: Authority,
  content: Content,
  sign: Signer["sign"],
): Uint8Array {
  const body = encodeBody(content);
  const unsigned = encodeUnsigned(chainId, authority, body, isUrgentAction(content.action));
  return concat(unsigned, sign(bytesToSign(chainId, authority, body)));
}

/**
 * Returns the hash by which receipts name a transaction. A site's second signature counts as zeros: it is randomized,
 * and a restarted operator finds its request's receipt by signing again. No block may carry an invalid one.
 */
export function transactionHash(bytes: Uint8Array): Uint8Array {
  const parsed = authorityOf(bytes) === "site" ? parseTransaction(bytes) : undefined;
  const isHybrid = parsed?.kind === "ok" && !isProposal(parsed.value) && parsed.value.signature.length > 64;
  return sha256(isHybrid ? new Uint8Array(bytes).fill(0, -secondPartLength) : bytes);
}

/** Memoized, because the pool, block validation and execution all parse the same transaction. */
export const parseTransaction = memoizeParser((bytes): Decoded<ParsedTransaction> => {
  const parsed = parse(bytes);
  const isMislabeled = parsed.kind === "ok" && isUrgent(bytes) !== isUrgentAction(parsed.value.action);
  return isMislabeled ? refused("governance: its urgency contradicts its action", "not-canonical") : parsed;
});

const notCanonical = () => refused("governance: not a canonical action", "not-canonical");

function parse(bytes: Uint8Array): Decoded<ParsedTransaction> {
  const input = createReader(bytes);
  if (!bytesEqual(input.bytes(4), governanceMagic) || input.u16() !== 1) return refused("governance: magic or version");
  const authority = authorities[input.u8()];
  if (authority === undefined || input.u8() > 1) return refused("governance: unknown authority");
  const chainId = input.digest();
  const length = input.u32();
  if (length > (authority === "agent" ? maxCycleBytes : maxBodyBytes))
    return refused("governance: too large", "too-large");
  const body = input.bytes(length);
  const isSingle = authority !== "governance" && authority !== "approval";
  const { remaining } = input;
  const isOneSignature = remaining === 64 || remaining === maxSignatureLength;
  const isSigned = isSingle ? isOneSignature : remaining !== 0;
  if (input.failed || !isSigned) return refused("governance: invalid layout");
  const signed = { chainId, signedBytes: bytesToSign(chainId, authority, body) };
  const content = parseCanonicalJson(body);
  if (authority === "site") {
    const { data } = requestSchema.safeParse(content);
    return data ? decoded({ ...signed, ...data, authority, signature: input.bytes(remaining) }) : notCanonical();
  }
  if (isSingle) {
    const { data } = orderSchema.safeParse(content);
    return data ? decoded({ ...signed, ...data, authority, signature: input.bytes(remaining) }) : notCanonical();
  }
  const approvals: ProposalTransaction["approvals"][number][] = [];
  while (input.remaining > 0) {
    if (approvals.length === maxGovernanceKeys) return refused("governance: too many signatures", "too-large");
    const key = bytesToHex(input.bytes(32));
    const size = signatureLengthOf(key);
    approvals.push({ key, signature: input.bytes(size) });
    if (input.failed) return refused(`governance: ${size > 64 ? missingSecondSignature : "invalid layout"}`);
  }
  if (approvals.some(({ key }, i) => key <= (approvals[i - 1]?.key ?? "")))
    return refused("governance: signatures not ascending", "not-canonical");
  const { data } = proposalSchema.safeParse(content);
  if (!data || !bytesEqual(encodeBody(data), body)) return notCanonical();
  return decoded({ ...signed, ...data, authority, approvals, id: bytesToHex(signed.signedBytes) });
}
