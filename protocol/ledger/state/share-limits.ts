/** The limits of one bank's share, as governance sets them and as they follow the bank to another chain. */
import { z } from "zod";

/** What a bank's messages use up. */
export const resources = ["ids", "keptIds", "holds", "waiting"] as const;
export type Resource = (typeof resources)[number];

/** Payments of each of a bank's queues that one round examines. */
export const gridlockShare = { min: 2, default: 4_096, max: 16_384 } as const;

const amount = z.int().min(1).optional();
/** Limits that governance has set. Absent fields have their default. */
export const shareSchema = z.strictObject({
  ids: amount,
  keptIds: amount,
  holds: amount,
  waiting: amount,
  gridlock: z.int().min(gridlockShare.min).max(gridlockShare.max).optional(),
});

export type OwnShare = z.output<typeof shareSchema>;

const packedFields = [...resources, "gridlock"] as const;

/** A share's limits in a row, with 0 for an absent one. In this form all banks' shares fit one packet of a link. */
export const packedShareSchema = z
  .array(z.int().nonnegative())
  .length(packedFields.length)
  .refine((packed) => shareSchema.safeParse(unpackShare(packed)).success);

export const packShare = (share: OwnShare): number[] => packedFields.map((field) => share[field] ?? 0);

export const unpackShare = (packed: readonly number[]): OwnShare =>
  Object.fromEntries(packedFields.flatMap((field, i) => (packed[i] ? [[field, packed[i]]] : [])));
