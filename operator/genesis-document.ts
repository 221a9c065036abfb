/** Builds a swarm's genesis document from the spec and the members' keys. */
import { isDeepStrictEqual } from "node:util";
import { verifyPossession } from "../protocol/crypto/bls.ts";
import { currencyOf } from "../protocol/ledger/currencies.ts";
import { dayMs } from "../protocol/ledger/duplicate-window.ts";
import {
  accountSchema,
  delegateSchema,
  encodeGenesis,
  type GenesisDocument,
  parseGenesis,
  type Recovery,
} from "../protocol/ledger/genesis.ts";
import { regionsOf } from "../protocol/ledger/site.ts";
import { minorUnits } from "./api/spec/amounts.ts";
import type { Account } from "./api/spec/genesis.ts";
import type { ValidatorSwarmSpec } from "./api/validator-swarm.ts";
import { delegateKey } from "./objects/names.ts";
import type { MemberChange } from "./plan/governance-transaction-types.ts";

export type GenesisResult =
  | { readonly kind: "ok"; readonly bytes: Uint8Array; readonly chainId: string }
  /** A sentence that says what to change in the spec. */
  | { readonly kind: "invalid"; readonly reason: string };

export interface GenesisInput {
  readonly name: string;
  readonly spec: ValidatorSwarmSpec;
  readonly members: readonly MemberChange[];
  /** Ids of the members that run here; the operator acts for their seats. */
  readonly managed: ReadonlySet<string>;
  /** The operator's ed25519 public key, hexadecimal. */
  readonly operatorKey: string;
  /** ed25519 public keys by BIC, hexadecimal, of institutions whose keys the spec leaves out. */
  readonly institutionKeys: ReadonlyMap<string, string>;
  /**
   * Subject of the swarm's own certificate, which authenticates institutions that have registered none. If absent, no
   * certificate does.
   */
  readonly swarmSubject?: string;
  /** Statement that this chain continues another one, and takes over its institutions, accounts and governance. */
  readonly restored?: Recovery | undefined;
  /** Start of the chain's time, ms since the Unix epoch. */
  readonly time: number;
}

/** Builds the document in its canonical bytes, or says what is wrong with the spec. */
export function buildGenesisDocument(input: GenesisInput): GenesisResult {
  const { name, spec, members, managed, operatorKey, institutionKeys, swarmSubject = "", time, restored } = input;
  const { faultModel, genesis, consensus, authority } = spec;
  const impostor = members.find((member) => !provesPossession(member));
  if (impostor) return invalid(`${impostor.id} does not prove that it holds its key.`);

  const accounts = genesis.accounts.map(convertAccount);
  const wrong = accounts.find((account) => account.kind === "invalid");
  if (wrong) return wrong;
  const delegate = delegateOf(genesis.delegate, institutionKeys);
  if (delegate?.kind === "invalid") return delegate;
  const { threshold } = genesis.governance;
  const regions = regionsOf(members.filter(({ id }) => managed.has(id)));
  const site = {
    name,
    owner: authority.seatOwner,
    operator: operatorKey,
    regions,
    institutions: genesis.institutions.map(({ bic }) => bic),
  };

  const { coverage, gossip: _, ...parameters } = consensus;
  const { requiredRegions } = coverage;
  const document: GenesisDocument = {
    chainName: name,
    time,
    faultModel,
    members: members.map((member) => {
      return {
        id: member.id,
        power: member.power,
        region: member.region,
        zones: [...member.zones],
        blsKey: member.keys.blsKey,
        peerKey: member.keys.peerKey,
        proofOfPossession: member.proofOfPossession ?? "",
        ...(managed.has(member.id) && { site: name }),
      };
    }),
    ...(requiredRegions === undefined ? {} : { requiredRegions }),
    parameters,
    protocolVersion: spec.protocolVersion,
    governance: { threshold, keys: [...genesis.governance.keys], sites: [site] },
    zones: [...new Set([...spec.regions, ...spec.members].flatMap(({ zones }) => zones))].sort(),
    ...(restored
      ? { restored }
      : {
          institutions: genesis.institutions.map(
            ({ bic, key = institutionKeys.get(bic) ?? "", certificateSubject, reachableParties }) => ({
              bic,
              key,
              certificateSubject: certificateSubject ?? swarmSubject,
              ...(reachableParties.length > 0 && { reachableParties }),
              ...(delegate && { delegate: delegate.delegate }),
            }),
          ),
          accounts: accounts.flatMap((account) => (account.kind === "ok" ? [account.account] : [])),
        }),
    expiryWindow: genesis.expiryWindowSeconds * 1_000,
    duplicateWindow: genesis.duplicateWindowDays * dayMs,
  };
  const parsed = parseGenesis(document);
  if (parsed.kind === "refused") return invalid(parsed.reasons.join(" "));
  return { kind: "ok", bytes: encodeGenesis(parsed.genesis), chainId: parsed.chainId };
}

/**
 * Lists the fields in which a spec differs from its chain's genesis. A retained volume brings its chain back,
 * regardless of the spec of a later swarm with the same name.
 */
export function diffGenesis(document: Uint8Array, spec: ValidatorSwarmSpec): readonly string[] {
  const original: GenesisDocument = JSON.parse(Buffer.from(document).toString("utf8"));
  // A restored chain has the accounts of its predecessor.
  if (original.restored) return [];
  const { genesis, faultModel, restoreFrom } = spec;
  const { threshold, keys } = genesis.governance;
  const governs = isDeepStrictEqual(keys.toSorted(), original.governance.keys.toSorted());
  const institutions = diffEntries(
    genesis.institutions,
    original.institutions,
    ({ bic }) => bic,
    (wanted, was) =>
      (["key", "certificateSubject"] as const).every((field) => (wanted[field] ?? was[field]) === was[field]) &&
      isDeepStrictEqual(wanted.reachableParties, was.reachableParties ?? []),
  );
  const accounts = diffEntries(
    genesis.accounts,
    original.accounts,
    ({ institution, currency }) => `${institution} ${currency}`,
    (wanted, was) => {
      const made = convertAccount(wanted);
      return made.kind === "ok" && isDeepStrictEqual(accountSchema.safeParse(made.account).data, was);
    },
  );
  return [
    ...(faultModel === original.faultModel ? [] : ["faultModel"]),
    ...(restoreFrom === undefined ? [] : ["restoreFrom"]),
    ...institutions.map((bic) => `institution ${bic}`),
    ...accounts.map((account) => `account ${account}`),
    ...(isDelegate(genesis.delegate, original) ? [] : ["delegate"]),
    ...(threshold === original.governance.threshold && governs ? [] : ["governance"]),
    ...(genesis.expiryWindowSeconds * 1_000 === original.expiryWindow ? [] : ["expiryWindowSeconds"]),
    ...(genesis.duplicateWindowDays * dayMs === original.duplicateWindow ? [] : ["duplicateWindowDays"]),
  ];
}

/** Names of the entries that are missing on one side or differ. */
function diffEntries<Desired, Actual>(
  wanted: readonly Desired[],
  were: readonly Actual[] = [],
  nameOf: (entry: Desired | Actual) => string,
  isSame: (wanted: Desired, was: Actual) => boolean,
): readonly string[] {
  const former = new Map(were.map((each) => [nameOf(each), each]));
  const changed = wanted.filter((each) => {
    const was = former.get(nameOf(each));
    former.delete(nameOf(each));
    return was === undefined || !isSame(each, was);
  });
  return [...changed.map(nameOf), ...former.keys()];
}

/** Chain id of a document from `buildGenesisDocument`, hexadecimal; "" when the document is invalid. */
export function chainIdOf(document: Uint8Array): string {
  try {
    const parsed = parseGenesis(JSON.parse(Buffer.from(document).toString("utf8")));
    return parsed.kind === "ok" ? parsed.chainId : "";
  } catch {
    return "";
  }
}

const invalid = (reason: string) => ({ kind: "invalid", reason }) as const;

function provesPossession({ keys, proofOfPossession }: MemberChange): boolean {
  const bytes = (hex: string) => Buffer.from(hex, "hex");
  return (
    proofOfPossession !== undefined &&
    verifyPossession(bytes(keys.blsKey), bytes(keys.peerKey), bytes(proofOfPossession))
  );
}

type GenesisDelegate = NonNullable<NonNullable<GenesisDocument["institutions"]>[number]["delegate"]>;

function delegateOf(
  delegate: ValidatorSwarmSpec["genesis"]["delegate"],
  keys: ReadonlyMap<string, string>,
): { readonly kind: "ok"; readonly delegate: GenesisDelegate } | ReturnType<typeof invalid> | undefined {
  if (!delegate) return undefined;
  const limits: GenesisDelegate["limits"] = [];
  for (const { currency, payment, day } of delegate.limits) {
    const { digits = 0 } = currencyOf(currency) ?? {};
    const [maxPerPayment, maxPerDay] = [payment, day].map((amount) => amount && minorUnits(amount, digits));
    if (maxPerPayment === undefined || (day !== undefined && maxPerDay === undefined))
      return invalid(`spec.genesis.delegate has a limit with more digits than ${currency} has.`);
    limits.push({ currency, perPaymentLimit: maxPerPayment, ...(maxPerDay && { perDayLimit: maxPerDay }) });
  }
  return { kind: "ok", delegate: { key: delegate.key ?? keys.get(delegateKey) ?? "", limits } };
}

/** Whether a chain began with this delegate. A key that the spec leaves out is the one that was made for the swarm. */
function isDelegate(wanted: ValidatorSwarmSpec["genesis"]["delegate"], began: GenesisDocument): boolean {
  // All institutions begin with the same one.
  const was = began.institutions?.[0]?.delegate;
  if (!wanted || !was) return wanted === was;
  const made = delegateOf(wanted, new Map([[delegateKey, was.key]]));
  return made?.kind === "ok" && isDeepStrictEqual(delegateSchema.safeParse(made.delegate).data, was);
}

type GenesisAccount = NonNullable<GenesisDocument["accounts"]>[number];

type ConvertedAccount = { readonly kind: "ok"; readonly account: GenesisAccount } | ReturnType<typeof invalid>;

function convertAccount(account: Account): ConvertedAccount {
  const { institution, currency } = account;
  const digits = currencyOf(currency)?.digits;
  if (digits === undefined)
    return invalid(`${institution} has an account in ${currency}, which is no ISO 4217 currency.`);
  const minor = (amount: string) => minorUnits(amount, digits);
  const amounts = [account.balance, account.debitCap, account.paymentLimit, account.dayLimit];
  const wrong = amounts.find((amount) => amount !== undefined && minor(amount) === undefined);
  if (wrong !== undefined) return invalid(`${institution} ${currency}: ${wrong} has more than ${digits} decimals.`);
  const limit = (amount: string | undefined) => (amount === undefined ? undefined : minor(amount));
  const perPaymentLimit = limit(account.paymentLimit);
  const perDayLimit = limit(account.dayLimit);
  return {
    kind: "ok",
    account: {
      institution,
      currency,
      openingBalance: minor(account.balance) ?? "0",
      debitCap: minor(account.debitCap) ?? "0",
      ...(perPaymentLimit === undefined ? {} : { perPaymentLimit }),
      ...(perDayLimit === undefined ? {} : { perDayLimit }),
    },
  };
}
