/**
 * A bank's controls: the safeguards that no editor of a swarm can loosen, because the chain holds them
 * (docs/operations/controls.md). A change that tightens one takes effect at once, and any other is announced and waits.
 */

import { z } from "zod";
import { bankUrl, fingerprint, isDistinct } from "./access.ts";

const listOf = <Item extends z.ZodType>(item: Item, max: number) =>
  z.array(item).max(max).refine(isDistinct, "names an entry twice");
const days = z.int().min(1).max(36_500);
const lock = z.strictObject({ mode: z.enum(["Governance", "Compliance"]), days }).nullable();
/** The reference of the case. */
const hold = z
  .string()
  .regex(/^[!-~][ -~]{0,63}$/, "must be 1 to 64 ASCII characters")
  .nullable();
const day = z.string().regex(/^2\d{3}-(0[1-9]|1[0-2])-(0[1-9]|[12]\d|3[01])$/, "must be a date such as 2027-01-31");

export const latePaymentChoices = ["reject", "next-day"] as const;

const fields = {
  /** How long a change that weakens a control waits. */
  delaySeconds: z
    .int()
    .min(1)
    .max(90 * 86_400),
  /** Whether what a person enters waits for another person's approval. */
  approveEntries: z.boolean(),
  /** Whether the release of a sanctions hold needs two officers. */
  approveReleases: z.boolean(),
  /** Residency zones in one of which gateways keep the bank's payments. null permits keeping them in none. */
  zones: listOf(z.string().min(1).max(63).nullable(), 8).min(1),
  /** null: gateways screen nothing, and send the bank's payments to no service. */
  screening: z
    .strictObject({
      /** Gateways must ask one of these. */
      urls: listOf(bankUrl, 8).min(1),
      /** Gateways must take the service's authority from one of these Secrets. Absent: a public one vouches for it. */
      secretNames: listOf(z.string().regex(/^[a-z0-9.-]{1,253}$/, "must be the name of a Secret"), 8)
        .min(1)
        .optional(),
      /** Whether SCT Inst payments are screened too. */
      instant: z.boolean().optional(),
    })
    .nullable(),
  /** The only URLs to which gateways may push the bank's feeds. */
  webhooks: listOf(bankUrl, 8),
  /** Hashes of the certificates (DER) that may sign the headers of its documents. null: they need no signature. */
  headerSigners: listOf(fingerprint, 8).min(1).nullable(),
  /** What becomes of a payment that misses the business day that it names. */
  latePayments: z.enum(latePaymentChoices),
  /** How long archives keep blocks. They are shared, so the longest time of any bank counts. */
  retentionDays: days,
  /** The least Object Lock of archives, which therefore cannot be on volumes. null: none is demanded. */
  lock,
  /** The same for checkpoints and filed audit trails. */
  backupLock: lock,
  /** The least that is kept of each filed audit trail, GB. null: all of it. */
  trailGigabytes: z.int().min(1).max(100_000).nullable(),
  /** How long archives keep the names and accounts in the payments that the bank has sent. */
  personalDataDays: days,
  /** UTC days whose personal data is to be erased. */
  erasures: listOf(day, 366),
  /** While there is one, nothing that the bank has sent expires or is erased. */
  legalHold: hold,
  /** The same for all that any bank has sent, since this bank may have received it. */
  governedHold: hold,
};

export type Controls = Readonly<z.output<z.ZodObject<typeof fields>>>;
export type ControlName = keyof Controls;
export const controlNames = Object.keys(fields) as readonly ControlName[];
export const controlNameSchema = z.enum(controlNames);

/** Some of the controls. In a bank's state, the others have their defaults. */
export const controlsSchema = z.strictObject(fields).partial();
export type SomeControls = z.output<typeof controlsSchema>;

interface Rule<Value> {
  readonly initial: Value;
  readonly weakens: (from: Value, to: Value) => boolean;
  /** Only the governance set changes it, because it binds the bank or costs the others. */
  readonly isGoverned?: true;
}

const adds = <Item>(from: readonly Item[], to: readonly Item[]) => to.some((item) => !from.includes(item));
const lowers = (from: number, to: number) => to < from;
const turnsOff = (from: boolean, to: boolean) => from && !to;
const lifts = (from: string | null, to: string | null) => from !== null && to !== from;
/** Any demand is tighter than none, and dropping one weakens it. */
const unlessNone =
  <Value>(weakens: (from: Value, to: Value) => boolean) =>
  (from: Value | null, to: Value | null) =>
    from !== null && (to === null || weakens(from, to));

const loosensLock = unlessNone<NonNullable<Controls["lock"]>>(
  (from, to) => to.days < from.days || (from.mode === "Compliance" && to.mode !== from.mode),
);

const rules: { readonly [Name in ControlName]: Rule<Controls[Name]> } = {
  // Three days span a weekend.
  delaySeconds: { initial: 3 * 86_400, weakens: lowers, isGoverned: true },
  approveEntries: { initial: false, weakens: turnsOff },
  approveReleases: { initial: false, weakens: turnsOff },
  zones: { initial: [null], weakens: (from, to) => !from.includes(null) && adds(from, to) },
  screening: {
    initial: null,
    weakens: unlessNone(
      (from, to) =>
        adds(from.urls, to.urls) ||
        adds(from.secretNames ?? [""], to.secretNames ?? [""]) ||
        turnsOff(from.instant ?? false, to.instant ?? false),
    ),
  },
  webhooks: { initial: [], weakens: adds },
  headerSigners: { initial: null, weakens: unlessNone(adds) },
  // Whoever can send a late payment could as well give it the next date.
  latePayments: { initial: "reject", weakens: () => false },
  retentionDays: { initial: 3_653, weakens: lowers, isGoverned: true },
  lock: { initial: null, weakens: loosensLock, isGoverned: true },
  backupLock: { initial: null, weakens: loosensLock, isGoverned: true },
  trailGigabytes: {
    initial: null,
    weakens: (from, to) => to !== null && (from === null || to < from),
    isGoverned: true,
  },
  personalDataDays: { initial: 1_827, weakens: lowers },
  erasures: { initial: [], weakens: adds },
  legalHold: { initial: null, weakens: lifts },
  governedHold: { initial: null, weakens: lifts, isGoverned: true },
};

export const defaultControls = Object.fromEntries(controlNames.map((name) => [name, rules[name].initial])) as Controls;

/** Returns the controls that are in force for a bank. */
export function controlsOf({ controls = {} }: { readonly controls?: SomeControls | undefined }): Controls {
  const given = Object.entries(controls).filter(([, value]) => value !== undefined);
  return { ...defaultControls, ...Object.fromEntries(given) };
}

/** The controls by which archives keep or destroy records. */
export const controlsOfRecords = [
  "legalHold",
  "governedHold",
  "retentionDays",
  "personalDataDays",
  "erasures",
] as const;

export const isGovernedControl = (name: ControlName): boolean => rules[name].isGoverned === true;

/** Returns whether the value of one control in `to` is weaker than that in `from`, in any respect. */
export const weakens = <Name extends ControlName>(name: Name, from: Controls, to: Controls): boolean =>
  rules[name].weakens(from[name], to[name]);

/** Returns the names of the controls that have a value. */
export const namesIn = (controls: SomeControls): readonly ControlName[] =>
  controlNames.filter((name) => controls[name] !== undefined);

/** A change of one control that waits. */
const announcementSchema = z.strictObject({
  /** The control, with its next value. */
  change: controlsSchema.refine((change) => namesIn(change).length === 1),
  /** It takes effect at the end of the first block of this time or later, ms since the Unix epoch. */
  dueAt: z.int().nonnegative(),
  by: z.enum(["bank", "governance"]),
});
export type Announcement = z.output<typeof announcementSchema>;

/** At most one for each control. */
export const announcementsSchema = z.array(announcementSchema).max(controlNames.length);

export const controlOf = ({ change }: Announcement): ControlName => namesIn(change)[0]!;
