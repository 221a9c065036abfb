/** A netting group as chain state holds it (docs/internals/netting.md). Amounts: minor units. Times: ms. */
import { z } from "zod";
import { maxGroupMembers } from "./journal.ts";
import { isFieldElement } from "./poseidon2.ts";

export const maxGroups = 32;
/** Cycles that the state keeps of a group. Each names the digest of the one before it. */
export const recentCycles = 8;

const count = z.int().nonnegative();
/** As an integer or its decimal digits. */
export const amountSchema = z
  .union([z.int(), z.string().regex(/^\d{1,16}$/)])
  .transform(Number)
  .pipe(count);
const hex = (bytes: number) =>
  z.string().regex(new RegExp(`^[0-9a-f]{${2 * bytes}}$`), {
    error: `must be ${bytes} bytes as lower-case hexadecimal`,
    abort: true,
  });
const base64 = (bytes: number) =>
  z.base64({ abort: true }).refine((text) => atob(text).length === bytes, `must be ${bytes} bytes as base64`);

/** Convert heads and roots to and from 64 hexadecimal digits. */
export const fieldToHex = (value: bigint): string => value.toString(16).padStart(64, "0");
export const fieldFromHex = (text: string): bigint => BigInt(`0x${text}`);
const field = hex(32).refine((text) => isFieldElement(fieldFromHex(text)), "must be below the field's order");

/** Fits `ClrSys/Prtry` and a Kubernetes name. */
const name = z
  .string()
  .regex(/^[a-z0-9]([a-z0-9-]{0,30}[a-z0-9])?$/, "must be at most 32 lower-case letters, digits and hyphens");
const bic = z.string().regex(/^[A-Z0-9]{11}$/, "must be a BIC of 11 characters");
const currency = z.string().regex(/^[A-Z]{3}$/, "must be an ISO 4217 code");
/** Public key of MLKEM768-X25519. */
const hpkeKey = base64(1_216);

const memberTerms = z.strictObject({
  bic,
  paymentLimit: amountSchema,
  /** Bounds what the member pays in one cycle, before netting. */
  cycleLimit: amountSchema,
  /** A retired member keeps its index, but neither pays, receives nor signs. */
  retired: z.literal(true).optional(),
});

/** What members rely on when they sign. It changes only after the notice period. */
export const termsSchema = z.strictObject({
  members: z.array(memberTerms).min(2).max(maxGroupMembers),
  /** Absent: cycles settle only with the signatures of all that take part. */
  verifyingKey: base64(4_272).optional(),
  requireProof: z.boolean().default(false),
  noticeSeconds: z
    .int()
    .min(1)
    .max(7 * 86_400)
    .default(600),
});

export const writerSchema = z.strictObject({
  /** Random, and new at each start of the writer. */
  id: hex(16),
  key: hpkeKey,
});

const registeredWriter = writerSchema.extend({
  /** `term` counts the bank's writers. The previous one's token is valid before `closesAt` (`fence.ts`). */
  fence: z.strictObject({ term: count, previousToken: count, closesAt: count }),
  /** Earliest block time of the next registration. */
  notBefore: count,
});

const memberSchema = memberTerms.extend({
  /** Index of the bank's main account, on which `balance` is held. */
  account: count,
  /** Prefunding, plus nets, less withdrawals. */
  balance: count,
  head: field,
  /** Signatures of earlier generations are void. */
  generation: count,
  /** Open payments of this generation and later ones may be signed again. Earlier ones have ended. */
  renewableFrom: count,
  /** Copies of the bank's suspension and its account's limit for one payment, for the agent and the writers. */
  suspended: z.literal(true).optional(),
  accountLimit: count.optional(),
  /** Present while its account has a day limit: what it has paid in all cycles since, by `totalAfter`. */
  paidTotal: count.optional(),
  /** The number of the bank's next order, and its earliest block time. */
  sequence: count,
  notBefore: count,
  writer: registeredWriter.optional(),
  /** Its writer ended with the bank's key, and no other has registered since. */
  writerRevoked: z.literal(true).optional(),
  retiredAt: count.optional(),
  notice: z.strictObject({ maturesAt: count, withdraw: count }).optional(),
});

/** `generation` is 0 unless the head moves, so that only a member that pays can void a cycle. */
export const positionSchema = z.strictObject({
  bic,
  generation: count,
  head: field,
  net: z.int(),
  /** The sum of its payments. Only a member that pays and has a day limit reveals it. */
  paid: count.optional(),
});

/** All that the chain learns of a cycle. */
export const cycleSchema = z.strictObject({
  group: name,
  currency,
  /** Counts from 1. */
  cycle: z.int().min(1),
  /** `settledCycleDigest` and block of the cycle before; absent in the first. */
  previous: z.strictObject({ digest: hex(32), height: count }).optional(),
  root: field,
  /** See `share-tree.ts`. Only co-signers check it, so it means nothing in a proven cycle. */
  sharesRoot: hex(32).optional(),
  /** By member index. Nets are received less paid. */
  positions: z.array(positionSchema).min(2).max(maxGroupMembers),
});

/** A cycle with the height and time of its block. */
export const settledCycleSchema = cycleSchema.extend({ height: count, time: count, proven: z.boolean() });

export const groupSchema = termsSchema.extend({
  name,
  currency,
  /** Distinguishes groups that had the same name. */
  openedAt: count,
  agent: z.strictObject({
    key: hex(32),
    address: z
      .string()
      .max(256)
      .regex(/^https:\/\/[!-~]+$/, "must be an https URL"),
  }),
  auditorKey: hpkeKey,
  members: z.array(memberSchema).min(2).max(maxGroupMembers),
  /** The newest cycles, oldest first. */
  cycles: z.array(settledCycleSchema).max(recentCycles),
  /** Earliest block time of the next cycle. */
  notBefore: count,
  /** Governance's pending change. Without `terms`, the group closes. */
  change: z.strictObject({ maturesAt: count, terms: termsSchema.optional() }).optional(),
  /** A closed group stays for a while, with all members retired, so that they can read their last heads. */
  closedAt: count.optional(),
});
export const groupsSchema = z.array(groupSchema).max(maxGroups);

export type NettingGroup = Readonly<z.output<typeof groupSchema>>;
export type NettingMember = Readonly<z.output<typeof memberSchema>>;
export type GroupTerms = Readonly<z.output<typeof termsSchema>>;
export type Cycle = Readonly<z.output<typeof cycleSchema>>;
export type SettledCycle = Readonly<z.output<typeof settledCycleSchema>>;

/** Returns the number of the newest settled cycle; 0 if there is none. */
export const lastCycle = ({ cycles }: NettingGroup): number => cycles.at(-1)?.cycle ?? 0;

export const isActive = ({ retired, suspended }: NettingMember): boolean => !retired && !suspended;

/** Returns the most that one netted payment of the member may be. */
export const paymentLimitOf = ({ paymentLimit, accountLimit = paymentLimit }: NettingMember): number =>
  Math.min(paymentLimit, accountLimit);

/** Returns the member's `paidTotal` after it has paid this much more, modulo 2^53; undefined without a day limit. */
export const totalAfter = ({ paidTotal }: NettingMember, paid = 0): number | undefined =>
  paidTotal === undefined ? undefined : Number(BigInt.asUintN(53, BigInt(paidTotal) + BigInt(paid)));

/** Returns what a position counts against its member's day limit. */
export const debitOf = ({ net, paid = 0 }: Cycle["positions"][number]): number => Math.max(paid, -net);

/** Returns whether the member pays or receives in the next cycle, where it has this position. */
export const takesPart = (member: NettingMember, { head, net }: Cycle["positions"][number]): boolean =>
  head !== member.head || net !== 0;

/** Returns whether the bank may have netted payments, so that its gateways must ask a writer about duplicates. */
export const needsWriter = ({ writer, writerRevoked, head }: NettingMember): boolean =>
  writer !== undefined || (writerRevoked === true && fieldFromHex(head) !== 0n);

/** Decodes `GetNettingResponse.groups`; undefined if it is malformed. */
export function decodeGroups(json: string): readonly NettingGroup[] | undefined {
  try {
    return groupsSchema.safeParse(JSON.parse(json)).data;
  } catch {
    return undefined;
  }
}
