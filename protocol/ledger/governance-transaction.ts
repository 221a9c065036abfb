/**
 * Governance transactions: canonical bytes, signatures, and the actions that they request. The governance set may
 * request anything with k of its n keys, a site's owner or operator changes of its own seats and profile,
 * and an institution changes of its key and delegate. Whether an action is granted is decided
 * when it executes (`governance-action-handlers.ts`).
 */
import { sha256 } from "@noble/hashes/sha2.js";
import { utf8ToBytes } from "@noble/hashes/utils.js";
import { z } from "zod";
import { bytesEqual, concat, createReader, createWriter } from "../codec/binary-reader-writer.ts";
import { domain } from "../codec/certificate.ts";
import { type Decoded, decoded, memoizeParser, refused } from "../codec/decode-result.ts";
import { authorities, governanceMagic } from "../consensus/governance-transaction-header.ts";
import { parameterTable } from "../consensus/parameters.ts";
import type { Digest, GovernanceTransaction } from "../consensus/types.ts";
import { duplicateWindowDays } from "./duplicate-window.ts";
import {
  accountSchema,
  canonicalJson,
  delegateSchema,
  institutionSchema,
  learnerSchema,
  maxGovernanceKeys,
  maxLearners,
  memberSchema,
  parseCanonicalJson,
  partySchema,
} from "./genesis.ts";
import type { Protocol } from "./protocol-version.ts";
import { maxSeatsOfSite, maxSites, type Site, siteProfileSchema, siteSchema } from "./site.ts";
import { cardSchema } from "./site-card.ts";

const bic = institutionSchema.shape.bic;
const hexKey = institutionSchema.shape.key;
const seat = memberSchema.shape.id;
const site = siteSchema.shape.name;
const learnerFields = { seat, learner: memberSchema.shape.id };
const requiredRegions = z.record(memberSchema.shape.region, z.int().min(1)).optional();
/** The governance set's next threshold. Absent: see `resizeGovernance`. */
const threshold = z.int().min(1).optional();
const currency = accountSchema.shape.currency;
/** Without the default of 0, which would also fill in the optional limits that an action leaves alone. */
const amount = accountSchema.shape.debitCap.unwrap();
const account = { institution: bic, currency };
const governed = parameterTable.map((row) => row.name);
const maxOverlapSeconds = 30 * 86_400;

/** The action that a transaction asks for. Amounts are in minor units. */
export const actionSchema = z.discriminatedUnion("kind", [
  z.strictObject({
    kind: z.literal("add-institution"),
    institution: institutionSchema.omit({ reachableParties: true }),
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
  z.strictObject({ kind: z.literal("fund"), ...account, amount }),
  z.strictObject({ kind: z.literal("withdraw"), ...account, amount }),
  z.strictObject({
    kind: z.literal("relimit"),
    ...account,
    debitCap: amount.optional(),
    perPaymentLimit: amount.optional(),
    perDayLimit: amount.optional(),
    /** This much of what was paid today no longer counts against `perDayLimit`: a thief's payments. */
    exemptToday: amount.optional(),
  }),
  /** Sets how long payments' keys are kept. A longer window does not bring back what is forgotten. */
  z.strictObject({
    kind: z.literal("set-duplicate-window"),
    days: z.int().min(duplicateWindowDays.min).max(duplicateWindowDays.max),
  }),
  z.strictObject({
    kind: z.literal("set-members"),
    members: z.array(memberSchema).min(1).max(1_024),
    requiredRegions,
  }),
  z.strictObject({
    kind: z.literal("rotate-seat"),
    seat,
    currentKey: memberSchema.shape.blsKey,
    blsKey: memberSchema.shape.blsKey,
    peerKey: memberSchema.shape.peerKey,
    proofOfPossession: memberSchema.shape.proofOfPossession,
    /** Name under which the seat's previous holder continues as a learner. Absent: it does not. */
    keepAs: memberSchema.shape.id.optional(),
  }),
  /** Replaces all seats of one site. */
  z.strictObject({
    kind: z.literal("set-seats"),
    site,
    members: z.array(memberSchema).max(maxSeatsOfSite),
    requiredRegions,
  }),
  z.strictObject({ kind: z.literal("set-site-profile"), site, profile: siteProfileSchema }),
  /** Names the site's operator. Absent: none. */
  z.strictObject({ kind: z.literal("set-site-operator"), site, operator: hexKey.optional() }),
  z.strictObject({
    kind: z.literal("admit-site"),
    card: cardSchema,
    accounts: z.array(accountSchema).max(256).optional(),
    threshold,
    /** Added once the site has taken its weight. Absent: its regions, if the chain requires all of its own. */
    requiredRegions,
  }),
  z.strictObject({ kind: z.literal("expel-site"), site, threshold }),
  /** Absent fields stay, except that a new owner ends the operator. It names nothing that the site can change. */
  z.strictObject({
    kind: z.literal("change-site"),
    site,
    owner: hexKey.optional(),
    /** null: none. */
    operator: hexKey.nullable().optional(),
    regions: siteSchema.shape.regions.optional(),
    institutions: siteSchema.shape.institutions.unwrap().optional(),
    maxSeats: siteSchema.shape.maxSeats,
  }),
  /** Admits learners for seats, which may take these over later, and dismisses others. All changes, or none. */
  z.strictObject({
    kind: z.literal("change-learners"),
    admit: z.array(z.strictObject({ ...learnerFields, peerKey: memberSchema.shape.peerKey })).max(maxLearners),
    dismiss: z.array(z.strictObject(learnerFields)).max(maxLearners),
  }),
  z.strictObject({ kind: z.literal("set-learners"), learners: z.array(learnerSchema).max(maxLearners) }),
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
  z.strictObject({
    kind: z.literal("set-governance"),
    threshold: z.int().min(1),
    keys: z.array(hexKey).min(1).max(maxGovernanceKeys),
  }),
]);

export type ActionDocument = z.input<typeof actionSchema>;
export type Action = z.output<typeof actionSchema>;
export type ActionOf<Kind extends Action["kind"]> = Extract<Action, { kind: Kind }>;

export interface Governance {
  readonly threshold: number;
  /** ed25519 public keys, hexadecimal. */
  readonly keys: readonly string[];
  /** Number that the next transaction must carry. It counts executed transactions, granted or refused. */
  readonly sequence: number;
  readonly protocol: Protocol;
  /** In the order of their names. Absent if no operator runs a seat. */
  readonly sites?: readonly Site[] | undefined;
  /** `cardId` of the cards with which sites have joined. */
  readonly usedCards?: readonly string[] | undefined;
}

/** The authority that a transaction claims. */
export type Authority = (typeof authorities)[number];

export const siteRoles = ["owner", "operator"] as const;
export type SiteRole = (typeof siteRoles)[number];

const plainBody = z.strictObject({ action: actionSchema });
const siteBody = plainBody.extend({ site, role: z.enum(siteRoles) });

export type ParsedTransaction = Signed &
  (
    | { readonly authority: "governance" | "institution" }
    | { readonly authority: "site"; readonly site: string; readonly role: SiteRole }
  );

interface Signed {
  readonly chainId: Digest;
  /** Prevents repetition: the governance set's own counter, or for a site the epoch in which it signs. Otherwise 0. */
  readonly sequence: number;
  readonly action: Action;
  readonly signatures: readonly { readonly key: number; readonly signature: Uint8Array }[];
  /** The 32 bytes that the keys sign. */
  readonly signedBytes: Uint8Array;
}

const epochClosingActions: ReadonlySet<Action["kind"]> = new Set([
  "set-members",
  "rotate-seat",
  "set-seats",
  "set-site-profile",
  "set-site-operator",
  "admit-site",
  "expel-site",
  "change-site",
  "change-learners",
  "set-learners",
  "set-parameters",
  "activate-protocol",
  "set-governance",
]);

/** Returns whether the block that carries the action closes its epoch. */
export function closesEpoch(action: Pick<Action, "kind">): boolean {
  return epochClosingActions.has(action.kind);
}

const maxActionBytes = 48 * 1024;
const maxSignatures = 32;
/** Position (u16) and signature. */
const signatureBytes = 2 + 64;

/**
 * Encodes the signed part: `"VSG1"`, version u16, authority u16, chainId 32, sequence u64, action length u32 and the
 * action's canonical JSON.
 */
function encodeUnsigned(chainId: Digest, authority: Authority, sequence: number, content: object): Uint8Array {
  const body = utf8ToBytes(canonicalJson(content));
  const out = createWriter(64 + body.length);
  out.bytes(governanceMagic);
  out.u16(1);
  out.u16(authorities.indexOf(authority));
  out.digest(chainId);
  out.u64(sequence);
  out.u32(body.length);
  out.bytes(body);
  return out.finish();
}

function bytesToSign(unsigned: Uint8Array): Uint8Array {
  return sha256(concat(domain("governance"), unsigned));
}

interface Signer {
  /** Position of the key in the governance set. */
  readonly key: number;
  sign(bytes: Uint8Array): Uint8Array;
}

/** Builds a transaction signed by these keys of the governance set, given by position. */
export function buildTransaction(
  chainId: Digest,
  sequence: number,
  action: ActionDocument,
  signers: readonly Signer[],
): GovernanceTransaction {
  return build(chainId, "governance", sequence, action, signers);
}

/** Builds a site's request. It is valid from `epoch` on, until a request of the same role executes. */
export function buildSiteTransaction(
  chainId: Digest,
  epoch: number,
  action: ActionDocument,
  { site, role, sign }: { readonly site: string; readonly role: SiteRole; readonly sign: Signer["sign"] },
): GovernanceTransaction {
  const unsigned = encodeUnsigned(chainId, "site", epoch, { action, site, role });
  return { bytes: withSignatures(unsigned, [{ key: 0, sign }]), closesEpoch: closesEpoch(action) };
}

/** Builds a transaction of the institution that the action names. `sign`: signs with the institution's current key. */
export function buildInstitutionTransaction(
  chainId: Digest,
  action: ActionDocument,
  sign: Signer["sign"],
): GovernanceTransaction {
  return build(chainId, "institution", 0, action, [{ key: 0, sign }]);
}

function build(
  chainId: Digest,
  authority: Authority,
  sequence: number,
  action: ActionDocument,
  signers: readonly Signer[],
): GovernanceTransaction {
  const unsigned = encodeUnsigned(chainId, authority, sequence, { action });
  return { bytes: withSignatures(unsigned, signers), closesEpoch: closesEpoch(action) };
}

function withSignatures(unsigned: Uint8Array, signers: readonly Signer[]): Uint8Array {
  const message = bytesToSign(unsigned);
  const out = createWriter(unsigned.length + 2 + signatureBytes * signers.length);
  out.bytes(unsigned);
  out.u16(signers.length);
  for (const signer of [...signers].sort((a, b) => a.key - b.key)) {
    out.u16(signer.key);
    out.bytes(signer.sign(message));
  }
  return out.finish();
}

/** Adds signatures to a transaction. Returns undefined if the bytes are none. */
export function signAlso(transaction: Uint8Array, signers: readonly Signer[]): Uint8Array | undefined {
  const parsed = parseTransaction(transaction);
  if (parsed.kind === "refused") return undefined;
  const { signatures } = parsed.value;
  const unsigned = transaction.subarray(0, transaction.length - 2 - signatureBytes * signatures.length);
  const others = signatures.filter(({ key }) => signers.every((signer) => signer.key !== key));
  const kept = others.map(({ key, signature }) => ({ key, sign: () => signature }));
  return withSignatures(unsigned, [...kept, ...signers]);
}

/** Memoized, because the pool, block validation and execution all parse the same transaction. */
export const parseTransaction = memoizeParser(parse);

function parse(bytes: Uint8Array): Decoded<ParsedTransaction> {
  const input = createReader(bytes);
  if (!bytesEqual(input.bytes(4), governanceMagic) || input.u16() !== 1) return refused("governance: magic or version");
  const authority = authorities[input.u16()];
  if (authority === undefined) return refused("governance: unknown authority");
  const chainId = input.digest();
  const sequence = input.u64();
  const length = input.u32();
  if (length > maxActionBytes) return refused("governance: too large", "too-large");
  const body = input.bytes(length);
  const unsigned = bytes.subarray(0, bytes.length - input.remaining);
  const count = input.u16();
  if (count > maxSignatures) return refused("governance: too many signatures", "too-large");
  const signatures = Array.from({ length: count }, () => ({ key: input.u16(), signature: input.bytes(64) }));
  if (input.failed || input.remaining > 0) return refused("governance: invalid layout");
  if (signatures.some(({ key }, i) => i > 0 && key <= (signatures[i - 1]?.key ?? 0)))
    return refused("governance: signatures not ascending", "not-canonical");
  if (authority === "institution" && sequence !== 0) return refused("governance: it has no sequence", "not-canonical");
  const content = parseBody(authority, parseCanonicalJson(body));
  if (!content) return refused("governance: not a canonical action", "not-canonical");
  return decoded({ ...content, chainId, sequence, signatures, signedBytes: bytesToSign(unsigned) });
}

function parseBody(authority: Authority, body: unknown) {
  if (authority === "site") {
    const { data } = siteBody.safeParse(body);
    return data && { ...data, authority };
  }
  const { data } = plainBody.safeParse(body);
  return data && { ...data, authority };
}
