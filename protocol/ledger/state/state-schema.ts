/**
 * Schemas of chain state that comes from outside: checkpoints of peers, validator sets in proofs. They are strict and
 * reject unknown fields.
 */

import { z } from "zod";
import { signatureSchema } from "../../codec/signature.ts";
import { digest, height, power } from "../../consensus/types.ts";
import { currencyOf } from "./accounts/currencies.ts";
import { calendarSchema } from "./business-days.ts";
import type { ChainState, ValidatorSet } from "./chain-state.ts";
import { sectionSchemas } from "./extension-sections.ts";
import {
  accountSchema,
  delegateSchema,
  genesisSchema,
  institutionSchema,
  learnerSchema,
  maxInstitutions,
  maxRetiredKeys,
  memberSchema,
  parametersSchema,
  rolesSchema,
} from "./genesis.ts";
import { proposalSchema } from "./governance/action.ts";
import { memorySchema } from "./governance/memory.ts";
import { maxDecisions } from "./governance/state.ts";
import { policyShape } from "./institutions/policy.ts";
import { stopsSchema } from "./institutions/stops.ts";
import { homeSchema } from "./links/homes.ts";
import { accountLiquiditySchema } from "./liquidity.ts";
import { maxScore } from "./membership/leader-reputation.ts";
import { maxMissedTurns } from "./membership/region-roles.ts";
import { maxLearners, maxLearnersOfSeat, maxMembers } from "./membership/seat-limits.ts";
import { maxSites, maxUsedCards } from "./membership/site.ts";
import { protocolSchema } from "./protocol-version.ts";
import { packedShareSchema } from "./share-limits.ts";
import { shareTermsSchema } from "./shares/allocation.ts";
import { idCountsSchema } from "./shares/id-counts.ts";

const count = z.int().nonnegative();
const digestSchema = z
  .string()
  .regex(/^[0-9a-f]{64}$/)
  .transform(digest);
const { region, id, blsKey, peerKey, proofOfPossession } = memberSchema.shape;
const { bic, key, lei, secondReference, reachableParties } = institutionSchema.shape;
const { governance, faultModel, expiryWindow, duplicateWindow, zones } = genesisSchema.shape;

const standings = z
  .array(z.strictObject({ id, score: count.max(maxScore), reason: z.enum(["slow", "missed"]), demoted: z.boolean() }))
  .max(maxMembers);

const validatorSet = z
  .strictObject({
    members: z
      .array(
        z.strictObject({
          id,
          // 0 after proven equivocation.
          power: z.int().min(0).max(1_000_000).transform(power),
          region,
          zones: z.array(region).max(8),
          blsKey,
          peerKey,
        }),
      )
      .min(1)
      .max(maxMembers),
    possession: z.array(proofOfPossession),
    faultModel: faultModel.unwrap(),
    requiredRegions: z.record(region, z.int().min(1)),
    parameters: parametersSchema(false),
    epoch: count,
    standings: standings.optional(),
    roles: rolesSchema.optional(),
    absent: z.array(id).max(maxMembers).optional(),
    offenders: z.array(id).max(maxMembers),
    learners: z.array(learnerSchema).max(maxLearners + (maxMembers + maxSites * maxMembers) * maxLearnersOfSeat),
    siteOf: z.record(id, id),
    requesters: z
      .record(z.string().max(80), z.strictObject({ minEpoch: count, notBefore: count, admitted: z.array(peerKey) }))
      .optional(),
  })
  .refine(({ members, possession }) => members.length === possession.length);

const anchor = z.strictObject({
  hash: digestSchema,
  height: count.transform(height),
  time: count,
  rootHeight: count.transform(height),
  root: digestSchema,
});

const approval = z.strictObject({ key, signature: signatureSchema });
const decision = z.strictObject({
  id: digestSchema,
  expiresAt: count,
  granted: z.boolean(),
  transaction: digestSchema.optional(),
  reason: z.string().max(256).optional(),
});

export const governanceState = z.strictObject({
  ...governance.shape,
  proposals: z
    .array(proposalSchema.extend({ id: digestSchema, opener: key, approvals: z.array(approval).min(1) }))
    .optional(),
  decisions: z.array(decision).max(maxDecisions).optional(),
  withdrawals: z.array(z.strictObject({ id: z.string().regex(/^[0-9a-f]{40}$/), key, expiresAt: count })).optional(),
  protocol: protocolSchema,
  secondKeysRequired: z.literal(true).optional(),
  usedCards: z.array(digestSchema).max(maxUsedCards).optional(),
});

export const institutionStateSchema = z.strictObject({
  bic,
  key,
  suspended: z.boolean(),
  ...policyShape,
  policyRevision: count.optional(),
  lei,
  secondReference,
  formerReferences: z
    .array(z.strictObject({ name: secondReference.unwrap(), until: count }))
    .max(3)
    .optional(),
  reachableParties,
  retired: z
    .array(z.strictObject({ key, until: count }))
    .max(maxRetiredKeys)
    .optional(),
  delegate: delegateSchema.optional(),
  delegatedAt: count.optional(),
  selfRotated: z.literal(true).optional(),
  hasNetted: z.literal(true).optional(),
  notBefore: count.optional(),
  stoppedAt: stopsSchema.optional(),
  ...homeSchema.shape,
  movedShare: packedShareSchema.optional(),
});

const chainState = z.strictObject({
  chainId: digestSchema,
  zones: zones.unwrap(),
  expiryWindow: expiryWindow.unwrap(),
  duplicateWindow: duplicateWindow.unwrap(),
  institutions: z.array(institutionStateSchema).max(maxInstitutions),
  set: validatorSet.safeExtend({
    usedKeys: z.array(z.string().regex(/^([0-9a-f]{64}|[0-9a-f]{96})$/)),
    predecessors: z.record(id, z.strictObject({ blsKey, peerKey })),
    liabilities: z
      .array(z.strictObject({ id, site: id.optional(), blsKey, peerKey, power: count, until: count }))
      .optional(),
  }),
  governance: governanceState,
  memory: memorySchema.refine((logs) => Object.keys(logs).length > 0).optional(),
  coverage: z.strictObject({ modeSeq: count, degraded: z.array(region) }),
  beacon: z.strictObject({
    current: digestSchema,
    next: digestSchema,
    mixed: digestSchema,
    reveals: count,
    drawn: count,
  }),
  reputation: z.strictObject({ standings, changedAt: count }),
  attendance: z
    .strictObject({
      missed: z.array(z.strictObject({ id, turns: count.max(maxMissedTurns) })).max(maxMembers),
      heldUntil: count,
      holdMs: count,
    })
    .optional(),
  issued: z.record(
    z.string().refine((alpha) => currencyOf(alpha) !== undefined),
    z.int(),
  ),
  settledPayments: count,
  accountLabels: z.record(z.string().regex(/^\d+$/), accountSchema.pick({ name: true, iban: true })),
  calendars: z.record(accountSchema.shape.currency, calendarSchema),
  queueRounds: count,
  shares: shareTermsSchema,
  idCounts: idCountsSchema,
  ...sectionSchemas,
  restoredTime: count.optional(),
});

const blockTime = z.strictObject({ height: count, time: count });

/** All parts of a snapshot that are not in its arrays. */
export const snapshotSchema = z.strictObject({
  state: chainState.transform((state): ChainState => state),
  height: count,
  time: count,
  times: z.tuple([blockTime], blockTime),
  liquidity: z.array(accountLiquiditySchema),
  anchor,
});

export function parseValidatorSet(value: unknown): ValidatorSet | undefined {
  return validatorSet.safeParse(value).data;
}
