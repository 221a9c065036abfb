/**
 * Governance transactions: canonical bytes, signatures, and the actions that they request. The governance set may
 * request anything with k of its n keys, a site's owner or operator changes of its own seats and profile,
 * and an institution changes of its key and delegate. Whether an action is granted is decided
 * when it executes (`action-handlers.ts`).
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
import { parameterTable } from "../../../consensus/parameters.ts";
import type { Digest, GovernanceTransaction } from "../../../consensus/types.ts";
import { canonicalJson, parseCanonicalJson } from "../../canonical-json.ts";
import { plannedDaysSchema } from "../business-days.ts";
import { duplicateWindowDays } from "../executed-keys/duplicate-window.ts";
import {
  accountSchema,
  delegateSchema,
  institutionSchema,
  learnerSchema,
  maxGovernanceKeys,
  memberSchema,
  partySchema,
  rolesSchema,
} from "../genesis.ts";
import { maxMembers } from "../membership/seat-limits.ts";
import { maxKeysPerApproval, maxSites, type Site, siteProfileSchema, siteSchema } from "../membership/site.ts";
import type { Protocol } from "../protocol-version.ts";
import { shareSchema, shareTermsSchema } from "../shares/allocation.ts";
import { type AgentAction, extensionActionSchemas } from "./extension-actions.ts";
import { seatChangesSchema } from "./seat-changes.ts";
import { cardSchema } from "./site-card.ts";
import { isUrgentAction } from "./urgency.ts";

const bic = institutionSchema.shape.bic;
const hexKey = institutionSchema.shape.key;
const seat = memberSchema.shape.id;
const site = siteSchema.shape.name;
const { blsKey, peerKey, peerProof } = memberSchema.shape;
const learnerFields = { seat, learner: memberSchema.shape.id };
const requiredRegions = z.record(memberSchema.shape.region, z.int().min(1)).optional();
/** Absent: as before. null: none. */
const roles = rolesSchema.nullable().optional();
/** The governance set's next threshold. Absent: see `resizeGovernance`. */
const threshold = z.int().min(1).optional();
/** Permits a change after which the keys that vote now are no quorum (`live-quorum.ts`). */
const withoutLiveQuorum = z.boolean().optional();
const currency = accountSchema.shape.currency;
/** Without the default of 0, which would also fill in the optional limits that an action leaves alone. */
const amount = accountSchema.shape.debitCap.unwrap();
const { name, iban, confirmInstant, queue } = accountSchema.shape;
const account = { institution: bic, currency, name };
const governed = parameterTable.map((row) => row.name);
/** Names the movement of money outside the chain (`funding-references.ts`). */
const reference = z.string().regex(/^[!-~][ -~]{0,63}$/, "must be 1 to 64 ASCII characters");
const proposal = z.string().regex(/^[0-9a-f]{40,64}$/, "must be at least 40 characters of a proposal's ID");
/** Block time, ms since the Unix epoch. */
const expiresAt = z.int().positive().max(8e15);
const maxOverlapSeconds = 30 * 86_400;

/** The action that a transaction asks for. Amounts are in minor units. */
export const actionSchema = z.discriminatedUnion("kind", [
  z.strictObject({
    kind: z.literal("add-institution"),
    institution: institutionSchema.omit({ reachableParties: true }),
  }),
  z.strictObject({ kind: z.literal("set-lei"), bic, lei: institutionSchema.shape.lei.unwrap() }),
  z.strictObject({
    kind: z.literal("set-second-reference"),
    bic,
    secondReference: institutionSchema.shape.secondReference.unwrap(),
  }),
  z.strictObject({ kind: z.literal("suspend-institution"), bic }),
  z.strictObject({ kind: z.literal("resume-institution"), bic }),
  /**
   * Gives an institution a new key, never used before. The earlier one stays valid for `overlapSeconds`. The delegate
   * stays only if the institution itself asks, with an overlap.
   */
  z.strictObject({
    kind: z.literal("rotate-institution"),
    bic,
    /** The key that is replaced. Required if the institution itself asks, and ignored otherwise. */
    currentKey: hexKey.optional(),
    key: hexKey,
    certificateSubject: institutionSchema.shape.certificateSubject.unwrap().optional(),
    overlapSeconds: z.int().min(0).max(maxOverlapSeconds),
  }),
  /** Routes payments for these agents through this institution, in place of any earlier one; absent: through none. */
  z.strictObject({
    kind: z.literal("route-parties"),
    parties: z.array(partySchema).min(1).max(4_096),
    through: bic.optional(),
  }),
  /** Names the delegate that may also sign payments for the institution, with limits. Absent: none from now on. */
  z.strictObject({
    kind: z.literal("delegate-institution"),
    bic,
    delegate: delegateSchema.optional(),
    /**
     * ms since the Unix epoch. Required if the institution itself asks; the order is then valid for a day, unless a
     * later one came first.
     */
    signedAt: z.int().positive().optional(),
  }),
  z.strictObject({ kind: z.literal("open-account"), account: accountSchema }),
  z.strictObject({ kind: z.literal("fund"), ...account, amount, reference }),
  z.strictObject({ kind: z.literal("withdraw"), ...account, amount, reference }),
  z.strictObject({
    kind: z.literal("relimit"),
    ...account,
    debitCap: amount.optional(),
    perPaymentLimit: amount.optional(),
    perDayLimit: amount.optional(),
    /** This much of what was paid today no longer counts against `perDayLimit`: a thief's payments. */
    exemptToday: amount.optional(),
  }),
  /** Absent fields stay. Payments that are pending already go on as before. */
  z.strictObject({ kind: z.literal("configure-account"), ...account, iban, confirmInstant, queue }),
  /** Replaces the currency's future business days (`business-days.ts`). */
  z.strictObject({ kind: z.literal("set-calendar"), currency, days: plannedDaysSchema }),
  /** Sets how long payments' keys are kept. A longer window does not bring back what is forgotten. */
  z.strictObject({
    kind: z.literal("set-duplicate-window"),
    days: z.int().min(duplicateWindowDays.min).max(duplicateWindowDays.max),
  }),
  /** Declares the load for which all validators are sized. The banks' shares follow from it. */
  z.strictObject({ kind: z.literal("set-capacity"), paymentsPerDay: shareTermsSchema.shape.paymentsPerDay }),
  /** Replaces a bank's own limits or, without `bic`, the default ones. What a bank uses beyond them stays. */
  z.strictObject({ kind: z.literal("set-share"), bic: bic.optional(), share: shareSchema }),
  z.strictObject({
    kind: z.literal("set-members"),
    ...seatChangesSchema.shape,
    requiredRegions,
    roles,
    withoutLiveQuorum,
  }),
  z.strictObject({
    kind: z.literal("rotate-seat"),
    seat,
    currentKey: blsKey,
    blsKey,
    peerKey,
    peerProof,
    proofOfPossession: memberSchema.shape.proofOfPossession,
    /** Name under which the seat's previous holder continues as a learner. Absent: it does not. */
    keepAs: memberSchema.shape.id.optional(),
    withoutLiveQuorum,
  }),
  /** Like `set-members`, for the seats of one site. */
  z.strictObject({
    kind: z.literal("set-seats"),
    site,
    ...seatChangesSchema.shape,
    requiredRegions,
    roles,
    withoutLiveQuorum,
  }),
  z.strictObject({ kind: z.literal("set-site-profile"), site, profile: siteProfileSchema }),
  /** Names the site's operator. Absent: none. */
  z.strictObject({ kind: z.literal("set-site-operator"), site, operator: hexKey.optional() }),
  /** Lets the site's operator give any power to these keys of its members and learners (`key-approval.ts`). */
  z.strictObject({
    kind: z.literal("approve-keys"),
    site,
    keys: z.array(z.strictObject({ blsKey, peerKey })).min(1).max(maxKeysPerApproval),
  }),
  z.strictObject({
    kind: z.literal("admit-site"),
    card: cardSchema,
    accounts: z.array(accountSchema).max(256).optional(),
    threshold,
    /** Added once the site has taken its weight. Absent: its regions, if the chain requires all of its own. */
    requiredRegions,
  }),
  z.strictObject({ kind: z.literal("expel-site"), site, threshold, withoutLiveQuorum }),
  /** Absent fields stay, except that replacing an owner ends its operator. It names nothing that the site can change. */
  z.strictObject({
    kind: z.literal("change-site"),
    site,
    owner: hexKey.optional(),
    /** null: none. */
    operator: hexKey.nullable().optional(),
    regions: siteSchema.shape.regions.optional(),
    institutions: siteSchema.shape.institutions.unwrap().optional(),
    maxSeats: siteSchema.shape.maxSeats,
    /** Whether the operator needs `approve-keys`. Turning it on approves the keys that hold the site's seats. */
    keyApproval: z.boolean().optional(),
  }),
  /** Admits learners for seats, which may take these over later, and dismisses others. All changes, or none. */
  z.strictObject({
    kind: z.literal("change-learners"),
    admit: z.array(z.strictObject({ ...learnerFields, peerKey, peerProof })).max(maxMembers),
    dismiss: z.array(z.strictObject(learnerFields)).max(maxMembers),
  }),
  /** Removes learners and then adds others, also those without a seat. Learners that it does not name stay. */
  z.strictObject({
    kind: z.literal("set-learners"),
    learners: z.array(learnerSchema.extend({ peerProof })).max(maxMembers).default([]),
    remove: z
      .array(learnerSchema.pick({ id: true, seat: true }))
      .max(maxMembers)
      .default([]),
  }),
  z.strictObject({
    kind: z.literal("set-parameters"),
    parameters: z.partialRecord(z.enum(governed as [string, ...string[]]), z.union([z.number(), z.string()])),
  }),
  /** Approves the next version (`protocol-version.ts`). Naming the version in force withdraws the approval. */
  z.strictObject({
    kind: z.literal("activate-protocol"),
    version: z.int().min(1),
    /** Sites, with at most F power, that need not know the version. */
    leaveBehind: z.array(site).max(maxSites).optional(),
  }),
  /** Refused while a signer lacks a second key. Afterwards no key without one can be registered. */
  z.strictObject({ kind: z.literal("require-second-keys"), required: z.boolean().default(true) }),
  z.strictObject({
    kind: z.literal("set-governance"),
    threshold: z.int().min(1),
    keys: z.array(hexKey).min(1).max(maxGovernanceKeys),
    /** Permits a set whose threshold needs new keys. If those cannot sign, nothing can undo the change. */
    withUnprovenKeys: z.boolean().optional(),
  }),
  /** Ends a proposal, also one that has not reached the chain. */
  z.strictObject({ kind: z.literal("cancel-proposal"), proposal }),
  /** Ends the approval of the key that signs this. `expiresAt`: the proposal's, or any other time within a week. */
  z.strictObject({ kind: z.literal("withdraw-approval"), proposal, key: hexKey, expiresAt }),
  ...extensionActionSchemas,
]);

export type ActionDocument = z.input<typeof actionSchema>;
export type Action = z.output<typeof actionSchema>;
export type ActionOf<Kind extends Action["kind"]> = Extract<Action, { kind: Kind }>;

export interface Governance {
  readonly threshold: number;
  /** ed25519 or hybrid public keys, hexadecimal. */
  readonly keys: readonly string[];
  /** Open proposals, oldest first. */
  readonly proposals?: readonly OpenProposal[] | undefined;
  readonly decisions?: readonly Decision[] | undefined;
  /** Approvals that no longer count: the proposal's short ID, the key, and until when that is remembered, ms. */
  readonly withdrawals?:
    | readonly { readonly id: string; readonly key: string; readonly expiresAt: number }[]
    | undefined;
  readonly protocol: Protocol;
  readonly secondKeysRequired?: true | undefined;
  /** In the order of their names. Absent if no operator runs a seat. */
  readonly sites?: readonly Site[] | undefined;
  /** `cardId` of the cards with which sites have joined. */
  readonly usedCards?: readonly string[] | undefined;
}

/** The authority that a transaction claims. */
export type Authority = (typeof authorities)[number];

export const siteRoles = ["owner", "operator"] as const;
export type SiteRole = (typeof siteRoles)[number];

export const proposalSchema = z.strictObject({
  action: actionSchema,
  expiresAt,
  /** Distinguishes proposals that are otherwise equal. */
  nonce: z.int().nonnegative(),
  /** `governorsDigest` of those who may decide it. Without it, a change of governors ends it only if it is open. */
  governors: z
    .string()
    .regex(/^[0-9a-f]{64}$/)
    .optional(),
});
export type Proposal = z.output<typeof proposalSchema>;

/** Returns the digest of the threshold and the keys, in any order; hexadecimal. */
export function governorsDigest({ threshold, keys }: Pick<Governance, "threshold" | "keys">): string {
  return bytesToHex(sha256(utf8ToBytes([threshold, ...keys.toSorted()].join())));
}

export interface OpenProposal extends Proposal {
  /** Its digest, hexadecimal. */
  readonly id: string;
  /** The key that approved it first. The proposal takes its room, also after it has withdrawn. */
  readonly opener: string;
  /** Hexadecimal, in the order of arrival. */
  readonly approvals: readonly { readonly key: string; readonly signature: string }[];
}

/** How a proposal ended. */
export interface Decision {
  readonly id: string;
  readonly expiresAt: number;
  readonly granted: boolean;
  /** Hash of the transaction that executed it, whose receipt has the reason of a refusal. */
  readonly transaction?: string | undefined;
  /** Why it ended without being executed. */
  readonly reason?: string | undefined;
}

/** The action itself prevents replays: it names the key that it ends, or when it was signed. */
const orderSchema = z.strictObject({ action: actionSchema });
const requestSchema = z.strictObject({
  action: actionSchema,
  site,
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

const epochClosingActions: ReadonlySet<Action["kind"]> = new Set([
  "set-members",
  "rotate-seat",
  "set-seats",
  "set-site-profile",
  "set-site-operator",
  "approve-keys",
  "admit-site",
  "expel-site",
  "change-site",
  "change-learners",
  "set-learners",
  "set-parameters",
  "activate-protocol",
  "require-second-keys",
  "set-governance",
]);

/** Returns whether the block that carries the action closes its epoch. An approval never does. */
export function closesEpoch(action: Pick<Action, "kind">, authority?: Authority): boolean {
  return authority !== "approval" && epochClosingActions.has(action.kind);
}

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
