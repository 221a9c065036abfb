/** Divides what the ledger can hold among the banks (docs/operations/sizing.md#shares). */
import { z } from "zod";
import { type Home, homeOf, isMoving, nameOf } from "../links/homes.ts";
import { defaultPaymentsPerDay, maxPaymentsPerDay, paymentIdsInWindow } from "../remembered-ids/capacity.ts";
import { dayMs } from "../remembered-ids/duplicate-window.ts";
import { gridlockShare, type OwnShare, type Resource, resources, shareSchema } from "../share-limits.ts";

export type Amounts = Readonly<Record<Resource, number>>;

export const resourceNames: Readonly<Record<Resource, string>> = {
  ids: "remembered ids",
  keptIds: "kept message ids",
  holds: "held payments",
  waiting: "waiting payments",
};

/** A validator's reason for turning away a bank's messages below its share. Gateways recognise it. */
export const partOfVolumeUsed = "the volume is too small for the shares, and the bank has used its part of the volume";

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
  readonly institutions: readonly (Home & { readonly bic: string })[];
  readonly links?:
    | { readonly shard?: string | undefined; readonly departures: Readonly<Record<number, object>> }
    | undefined;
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

/** A bank that has left counts for as long as its departure is listed, because this chain keeps its ids that long. */
function isResident(basis: Basis, index: number): boolean {
  const bank = basis.institutions[index]!;
  const name = nameOf(basis);
  if (!basis.links || homeOf(bank) === name || basis.links.departures[index]) return true;
  return isMoving(bank) && bank.formerHomes?.at(-1)?.name === name;
}

/** A bank that pays elsewhere only decides on holds and asks for funding here, so it gets this fraction of an equal part. */
const visitorsPerPart = 10;

function sumUp({ shares, duplicateWindow }: Basis, resource: Resource) {
  const capacity = sharedCapacity(shares.paymentsPerDay, duplicateWindow / dayMs)[resource];
  const assigned = Object.values(shares.byBic).reduce((sum, share) => sum + (share[resource] ?? 0), 0);
  // A tenth stays for other and later banks.
  return { capacity, assigned, assignable: Math.floor((9 * capacity) / 10) };
}

/** Returns each bank's amount, by index. Together they never exceed the capacity. */
function divide(basis: Basis, resource: Resource): number[] {
  const { shares, institutions } = basis;
  const { capacity, assigned, assignable } = sumUp(basis, resource);
  const limits = institutions.map(({ bic }) => shares.byBic[bic]?.[resource]);
  const others = limits.flatMap((limit, index) => (limit === undefined ? index : []));
  const residents = others.filter((index) => isResident(basis, index)).length;
  const rest = capacity - Math.min(assigned, assignable);
  const ofVisitor = Math.ceil(Math.floor(rest / Math.max(1, others.length)) / visitorsPerPart);
  const ofResident = Math.floor((rest - ofVisitor * (others.length - residents)) / Math.max(1, residents));
  const most = shares.defaultShare[resource] ?? capacity;
  return limits.map((limit, index) => {
    if (limit === undefined) return Math.min(most, isResident(basis, index) ? ofResident : ofVisitor);
    // A hub can shorten a shard's window, and with it the capacity, without `checkShares`.
    return assigned > assignable ? Number((BigInt(limit) * BigInt(assignable)) / BigInt(assigned)) : limit;
  });
}

/**
 * Returns a share that a bank brings from another chain, cut to what other banks' own shares leave here. Where they
 * leave less than the default could ever be, it has the default.
 */
export function fitShare(basis: Basis, bic: string, wanted: OwnShare): OwnShare {
  const without = { ...basis, shares: { ...basis.shares, byBic: { ...basis.shares.byBic, [bic]: {} } } };
  const fitted = { ...wanted };
  for (const resource of resources) {
    const { capacity, assigned, assignable } = sumUp(without, resource);
    const free = Math.max(0, assignable - assigned);
    if ((wanted[resource] ?? 0) <= free) continue;
    if (free > (capacity - assignable) / basis.institutions.length) fitted[resource] = free;
    else delete fitted[resource];
  }
  return fitted;
}

/** Returns why the capacity cannot carry the banks' own limits; "" if it can. */
export function checkShares(basis: Basis): string {
  for (const resource of resources) {
    const { assignable, assigned } = sumUp(basis, resource);
    if (assigned > assignable)
      return `the banks' own shares would add up to ${assigned} ${resourceNames[resource]}, and the capacity allows ${assignable}`;
  }
  return "";
}

const cache = new WeakMap<ShareTerms, { readonly parts: readonly unknown[]; readonly all: readonly Share[] }>();

/** Returns the shares by the institutions' index. They are computed again only after their basis has changed. */
export function sharesOf(basis: Basis): readonly Share[] {
  const { shares, duplicateWindow, institutions, links } = basis;
  const parts = [institutions, duplicateWindow, links?.departures];
  const known = cache.get(shares);
  if (known?.parts.every((part, i) => part === parts[i])) return known.all;
  const divided = resources.map((resource) => [resource, divide(basis, resource)] as const);
  const all = institutions.map(({ bic }, index): Share => {
    const governed = { ...shares.defaultShare, ...shares.byBic[bic] };
    return {
      ...(Object.fromEntries(divided.map(([resource, amounts]) => [resource, amounts[index]])) as Amounts),
      gridlock: governed.gridlock ?? gridlockShare.default,
      borrows: { holds: governed.holds === undefined, waiting: governed.waiting === undefined },
    };
  });
  cache.set(shares, { parts, all });
  return all;
}
