/** Divides what the ledger can hold among the banks (docs/operations/sizing.md#shares). */
import { z } from "zod";
import { defaultPaymentsPerDay, maxPaymentsPerDay, paymentIdsInWindow } from "../remembered-ids/capacity.ts";
import { dayMs } from "../remembered-ids/duplicate-window.ts";

/** What a bank's messages use up. */
export const resources = ["ids", "keptIds", "holds", "waiting"] as const;
export type Resource = (typeof resources)[number];
export type Amounts = Readonly<Record<Resource, number>>;

export const resourceNames: Readonly<Record<Resource, string>> = {
  ids: "remembered ids",
  keptIds: "kept message ids",
  holds: "held payments",
  waiting: "waiting payments",
};

/** A validator's reason for turning away a bank's messages below its share. Gateways recognise it. */
export const partOfVolumeUsed = "the volume is too small for the shares, and the bank has used its part of the volume";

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

export const shareTermsSchema = z.strictObject({
  /** The declared capacity. */
  paymentsPerDay: z.int().min(1).max(maxPaymentsPerDay),
  /** For banks without a limit of their own. It cannot raise their equal part of the capacity. */
  defaultShare: shareSchema,
  byBic: z.record(z.string().length(11), shareSchema),
});
export type ShareTerms = z.output<typeof shareTermsSchema>;

export const initialShareTerms = (paymentsPerDay = defaultPaymentsPerDay, defaultShare = {}): ShareTerms => ({
  paymentsPerDay,
  defaultShare,
  byBic: {},
});

/** The parts of the chain's state from which shares follow. */
interface Basis {
  readonly shares: ShareTerms;
  readonly duplicateWindow: number;
  readonly institutions: readonly { readonly bic: string }[];
}

/** Slots in each lane that belong to no bank, so that a file larger than its bank's share can usually wait too. */
export const spareSlots = 32_768;

const clamp = (value: number, min: number, max: number) => Math.min(Math.max(Math.ceil(value), min), max);

/**
 * Returns what all shares add up to, for a duplicate window of so many days. The minima fit the smallest default volume,
 * and let each of 150 banks schedule 1,000 payments. The maxima bound what is kept in memory.
 */
export function sharedCapacity(paymentsPerDay: number, days: number): Amounts {
  return {
    ids: Math.max(paymentIdsInWindow(paymentsPerDay, days), 100_000_000),
    // The payments of half an hour, of a minute, and of five minutes.
    keptIds: clamp(paymentsPerDay / 48, 2 ** 20, 2 ** 21),
    holds: clamp(paymentsPerDay / 1_440, 32_768, 65_536),
    waiting: clamp(paymentsPerDay / 288, 163_840, 393_216),
  };
}

export interface Share extends Amounts {
  readonly gridlock: number;
  /** Whether the bank may take spare slots of a lane. A limit that governance has set is strict. */
  readonly borrows: { readonly holds: boolean; readonly waiting: boolean };
}

function divide({ shares, duplicateWindow, institutions }: Basis, resource: Resource) {
  const capacity = sharedCapacity(shares.paymentsPerDay, duplicateWindow / dayMs)[resource];
  const limits = Object.values(shares.byBic).flatMap((share) => share[resource] ?? []);
  const assigned = limits.reduce((sum, limit) => sum + limit, 0);
  // A tenth stays for other and later banks.
  const assignable = Math.floor((9 * capacity) / 10);
  // A hub can shorten a shard's window, and with it the capacity, without `checkShares`.
  const rest = capacity - Math.min(assigned, assignable);
  const equalPart = Math.floor(rest / Math.max(1, institutions.length - limits.length));
  return { assignable, assigned, byDefault: Math.min(equalPart, shares.defaultShare[resource] ?? equalPart) };
}

/** Returns why the capacity cannot carry the banks' own limits; "" if it can. */
export function checkShares(basis: Basis): string {
  for (const resource of resources) {
    const { assignable, assigned } = divide(basis, resource);
    if (assigned > assignable)
      return `the banks' own shares would add up to ${assigned} ${resourceNames[resource]}, and the capacity allows ${assignable}`;
  }
  return "";
}

const cache = new WeakMap<ShareTerms, Omit<Basis, "shares"> & { readonly all: readonly Share[] }>();

/** Returns the shares by the institutions' index. They are computed again only after governance changed their basis. */
export function sharesOf(basis: Basis): readonly Share[] {
  const { shares, duplicateWindow, institutions } = basis;
  const known = cache.get(shares);
  if (known?.institutions === institutions && known.duplicateWindow === duplicateWindow) return known.all;
  const defaults = resources.map((resource) => [resource, divide(basis, resource).byDefault] as const);
  const all = institutions.map(({ bic }): Share => {
    const own = shares.byBic[bic] ?? {};
    const governed = { ...shares.defaultShare, ...own };
    const amounts = defaults.map(([resource, byDefault]) => [resource, own[resource] ?? byDefault]);
    return {
      ...(Object.fromEntries(amounts) as Amounts),
      gridlock: governed.gridlock ?? gridlockShare.default,
      borrows: { holds: governed.holds === undefined, waiting: governed.waiting === undefined },
    };
  });
  cache.set(shares, { duplicateWindow, institutions, all });
  return all;
}
