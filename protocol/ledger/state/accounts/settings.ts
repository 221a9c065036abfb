/**
 * An account's settings, declared once. The schemas of genesis, governance, the CRD and the gateway are made from this
 * table, and each layer converts settings by their kind instead of by name (docs/internals/architecture.md, Add a
 * setting).
 */

/**
 * The settings by kind, each with the sentence that users read in the references.
 *
 * - `amounts` are money, and 0 unless they are set.
 * - `limits` are money, and without bound unless they are set.
 * - `flags` are off unless they are set.
 */
export const accountSettings = {
  amounts: {
    debitCap: "How far the balance may go below zero.",
  },
  limits: {
    perPaymentLimit: "Largest single payment.",
    perDayLimit: "Most that may leave the account in one business day.",
  },
  flags: {
    confirmInstant: "Hold instant customer transfers to this account until its institution accepts or rejects them.",
    queue: "Let payments from this account wait for funds until the business day closes. Instant payments never wait.",
    funding:
      "Make its institution a funder: other banks ask it to fund and defund their accounts from this one, up to `debitCap`.",
  },
} as const;

export type AmountName = keyof typeof accountSettings.amounts;
export type LimitName = keyof typeof accountSettings.limits;
export type FlagName = keyof typeof accountSettings.flags;
export type SettingName = AmountName | LimitName | FlagName;

function mapperOf<Name extends string>(descriptions: Readonly<Record<Name, string>>) {
  const names = Object.keys(descriptions) as Name[];
  return <Value>(valueFor: (name: Name, description: string) => Value) => {
    const values = {} as Record<Name, Value>;
    for (const name of names) values[name] = valueFor(name, descriptions[name]);
    return values;
  };
}

/**
 * Each returns an object with one field for every setting of its kind:
 * `mapFlags(() => false)` is `{ confirmInstant: false, queue: false, funding: false }`.
 */
export const mapAmounts = mapperOf(accountSettings.amounts);
export const mapLimits = mapperOf(accountSettings.limits);
export const mapFlags = mapperOf(accountSettings.flags);

/** The settings that are money, which documents state in a currency's major unit and the ledger in minor units. */
export const moneySettings = Object.keys({ ...accountSettings.amounts, ...accountSettings.limits }) as readonly (
  | AmountName
  | LimitName
)[];

export const flagSettings = Object.keys(accountSettings.flags) as readonly FlagName[];
