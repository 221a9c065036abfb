/**
 * The actions that a governance transaction can request, and who may claim to request one. This file gives only their
 * shapes. Whether an action is granted is decided when it executes (`ledger/governance/action-handlers.ts`).
 */

import { z } from "zod";
import type { authorities } from "../../../consensus/governance/transaction-header.ts";
import { parameterTable } from "../../../consensus/parameters.ts";
import { mapAmounts, mapFlags, mapLimits } from "../accounts/settings.ts";
import { calendarRuleSchema } from "../calendar-rule.ts";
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
import { maxKeysPerApproval, maxSites, siteProfileSchema, siteSchema } from "../membership/site.ts";
import { duplicateWindowDays } from "../remembered-ids/duplicate-window.ts";
import { shareSchema } from "../share-limits.ts";
import { shareTermsSchema } from "../shares/allocation.ts";
import { extensionActionSchemas } from "./extension-actions.ts";
import { keyProofSchema } from "./key-proof.ts";
import { policyActionSchemas } from "./policy-actions.ts";
import { seatChangesSchema } from "./seat-changes.ts";
import { cardSchema } from "./site-card.ts";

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
/** One for each key that joins the governance set (`key-proof.ts`). */
const proofs = z.array(keyProofSchema).max(maxGovernanceKeys).optional();
/** Permits removing governors while a shard is out of reach. That shard needs their keys until it has heard of it. */
const withSilentShards = z.boolean().optional();
const currency = accountSchema.shape.currency;
/** Without the default of 0, which would also fill in the optional limits that an action leaves alone. */
const amount = accountSchema.shape.openingBalance.unwrap();
const { name, iban } = accountSchema.shape;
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
   * stays only if the institution itself asks, with an overlap. Without one, what its keys have granted and announced ends.
   */
  z.strictObject({
    kind: z.literal("rotate-institution"),
    bic,
    /** The key that is replaced. Required if the institution itself asks, and ignored otherwise. */
    currentKey: hexKey.optional(),
    key: hexKey,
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
    ...mapAmounts(() => amount.optional()),
    ...mapLimits(() => amount.optional()),
    /** This much of what was paid today no longer counts against `perDayLimit`: a thief's payments. */
    exemptToday: amount.optional(),
  }),
  /** Absent fields stay. Payments that are pending already go on as before. */
  z.strictObject({ kind: z.literal("configure-account"), ...account, iban, ...mapFlags(() => z.boolean().optional()) }),
  /** Replaces the rule of the currency's business days, with all its exceptions. */
  z.strictObject({ kind: z.literal("set-calendar"), currency, calendar: calendarRuleSchema }),
  /** Sets how long payments' ids are kept. A longer window does not bring back what is forgotten. */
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
  z.strictObject({ kind: z.literal("expel-site"), site, threshold, withoutLiveQuorum, withSilentShards }),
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
    proofs,
    withSilentShards,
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
    proofs,
    withSilentShards,
  }),
  /** Ends a proposal, also one that has not reached the chain. */
  z.strictObject({ kind: z.literal("cancel-proposal"), proposal }),
  /** Ends the approval of the key that signs this. `expiresAt`: the proposal's, or any other time within a week. */
  z.strictObject({ kind: z.literal("withdraw-approval"), proposal, key: hexKey, expiresAt }),
  ...policyActionSchemas,
  ...extensionActionSchemas,
]);

export type ActionDocument = z.input<typeof actionSchema>;
export type Action = z.output<typeof actionSchema>;
export type ActionOf<Kind extends Action["kind"]> = Extract<Action, { kind: Kind }>;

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
