/** The genesis document, which contains everything that the first block builds on and gives the chain its id. */

import { sha256 } from "@noble/hashes/sha2.js";
import { utf8ToBytes } from "@noble/hashes/utils.js";
import { z } from "zod";
import { toHex } from "../../codec/binary-reader-writer.ts";
import { defaultParameters, parameterTable } from "../../consensus/parameters.ts";
import { type Digest, digest, type Parameters, power } from "../../consensus/types.ts";
import { isRotatable } from "../../consensus/voting-power.ts";
import { canonicalJson, forbiddenText } from "../canonical-json.ts";
import { currencyOf } from "./accounts/currencies.ts";
import { mapAmounts, mapFlags, mapLimits } from "./accounts/settings.ts";
import { accessSchema, checkAccess } from "./institutions/access.ts";
import { controlsSchema } from "./institutions/controls.ts";
import { leiSchema } from "./institutions/lei.ts";
import { secondReferences } from "./institutions/second-reference.ts";
import { shardNameSchema, shardSchema } from "./links/peer.ts";
import { maxLinks } from "./links/state.ts";
import { maxLearners, maxMembers } from "./membership/seat-limits.ts";
import {
  checkSeatsAsGranted,
  checkSitesDisjoint,
  hasPrefixOf,
  maxSites,
  type Site,
  siteSchema,
} from "./membership/site.ts";
import { protocolSchema } from "./protocol-version.ts";
import { dayMs, duplicateWindowDays } from "./remembered-ids/duplicate-window.ts";
import { checkSecondKeys } from "./second-keys.ts";
import { shareSchema } from "./share-limits.ts";
import { shareTermsSchema } from "./shares/allocation.ts";

const hex = (bytes: number) =>
  z.string().regex(new RegExp(`^[0-9a-f]{${2 * bytes}}$`), `must be ${bytes} bytes as lower-case hexadecimal`);
/** Minor units, as an integer or its decimal digits. */
const amount = z
  .union([z.int().nonnegative(), z.string().regex(/^\d{1,16}$/, "must be minor units: digits only")])
  .transform(Number)
  .refine(Number.isSafeInteger, "must be at most 2^53 − 1 minor units");
const bic = z.string().regex(/^[A-Z0-9]{4}[A-Z]{2}[A-Z0-9]{2}[A-Z0-9]{3}$/, "must be a BIC of 11 characters");
const { name } = siteSchema.shape;

/** Bounds of the chain's tables. */
export const maxInstitutions = 65_535;
export const maxAccounts = 1_000_000;
/** Total of all institutions. */
export const maxReachableParties = 65_535;
/** Number for each institution. Older ones are forgotten. */
export const maxRetiredKeys = 256;
/** Fewer than sites, because every key has room for open proposals in the state that all operators read. */
export const maxGovernanceKeys = 32;
export const maxZones = 32;
export const maxCorrections = 1_024;

export const memberSchema = z.strictObject({
  id: name,
  power: z.int().min(1).max(1_000_000).transform(power),
  region: name,
  zones: z.array(name).max(8).default([]),
  blsKey: hex(48),
  peerKey: hex(32),
  /** A BLS signature, then the seal key if the member has one: algorithm 1 (ML-DSA-65) and the key's SHA-256. */
  proofOfPossession: z
    .string()
    .regex(/^[0-9a-f]{192}(01[0-9a-f]{64})?$/, "must be 96 bytes, or 129 with a seal key, as lower-case hexadecimal"),
  /** Required on a card, and where the peer key is new to the chain (`peer-proof.ts`). The set does not keep it. */
  peerProof: hex(64).optional(),
  /** Absent: the seat is run by hand, and only the governance set acts for it. */
  site: name.optional(),
});

/** A process that follows without a vote. `seat`: the seat that it may take over later. `site`: that seat's. */
export const learnerSchema = z.strictObject({
  id: name,
  peerKey: hex(32),
  seat: name.optional(),
  site: name.optional(),
});

/** Returns a schema of all parameters with their ranges. `optional`: absent ones take their defaults. */
export function parametersSchema(optional: boolean) {
  const shape = parameterTable.map(({ name: parameter, range: [low, high] }) => {
    const value = typeof low === "number" ? z.int().min(low).max(Number(high)) : z.enum(["ema", "jacobson", "learned"]);
    return [parameter, optional ? value.optional() : value];
  });
  return z
    .strictObject(Object.fromEntries(shape))
    .transform((value): Parameters => ({ ...defaultParameters, ...value }));
}

/**
 * An agent that is paid through an institution: a bank or branch by its BIC, or a member of a clearing system by the
 * system's ISO 20022 code and the member's number, such as `USABA/021000021`. `INFSC/QSWA0*` stands for every number
 * that begins so.
 */
export const partySchema = z
  .string()
  .regex(
    /^([A-Z0-9]{4}[A-Z]{2}[A-Z0-9]{5}|[A-Z]{5}\/[A-Z0-9]{1,34}(\*|[A-Z0-9]))$/,
    "must be a BIC of 11 characters, or a clearing system and a member's number such as USABA/021000021",
  );

const currency = z
  .string()
  .refine((alpha) => currencyOf(alpha) !== undefined, "must be an ISO 4217 code that the ledger knows");

/** A delegate that may also sign payments for an institution, with limits, in bundles for many institutions. */
export const delegateSchema = z.strictObject({
  /** ed25519 or hybrid public key. */
  key: hex(32),
  /** Limits by currency. The delegate cannot pay in other currencies. */
  limits: z
    .array(
      z.strictObject({
        currency,
        perPaymentLimit: amount,
        /** Limit on what the delegate signs for an account in one business day. Absent: only the account's limit. */
        perDayLimit: amount.optional(),
      }),
    )
    .max(64)
    .refine(
      (limits) => new Set(limits.map((limit) => limit.currency)).size === limits.length,
      "names a currency twice",
    ),
  /** True if the delegate may also accept, reject and cancel pending payments. */
  decides: z.boolean().optional(),
});

export const institutionSchema = z.strictObject({
  bic,
  /** ed25519 or hybrid public key. */
  key: hex(32),
  /** Who acts for it at gateways. Absent: nobody. */
  access: accessSchema
    .superRefine((access, context) => {
      const message = checkAccess(access);
      if (message !== "") context.addIssue({ code: "custom", message });
    })
    .optional(),
  /** Those that differ from the defaults. */
  controls: controlsSchema.optional(),
  /** Legal Entity Identifier, by which the other banks screen the institution. */
  lei: leiSchema.optional(),
  /** Absent: `TxId`. It is on the chain so that all gateways, and a payment's receiver, derive the same ids. */
  secondReference: z.enum(secondReferences).optional(),
  /** Agents for which the institution sends and receives payments. Absent if there are none. */
  reachableParties: z.array(partySchema).max(maxReachableParties).optional(),
  /** Absent if no delegate signs for the institution. */
  delegate: delegateSchema.optional(),
  /** The shard in which it pays. Absent: the hub. */
  home: shardNameSchema.optional(),
});

export const accountSchema = z.strictObject({
  institution: bic,
  currency,
  /** Absent: the institution's main account in this currency. */
  name: z
    .string()
    .regex(/^[A-Za-z0-9][A-Za-z0-9-]{0,33}$/, "must be at most 34 letters, digits and hyphens")
    .optional(),
  iban: z
    .string()
    .regex(/^[A-Z]{2}[0-9]{2}[A-Z0-9]{1,30}$/, "must be an IBAN without spaces")
    .optional(),
  ...mapFlags(() => z.boolean().optional()),
  openingBalance: amount.default(0),
  ...mapAmounts(() => amount.default(0)),
  ...mapLimits(() => amount.optional()),
});

/** The checkpoint of another chain from which a chain continues (`disaster-recovery.ts`). */
export const restorePointSchema = z.strictObject({
  /** Id of the chain that is restored. */
  chainId: hex(32),
  height: z.int().min(1),
  /** State root certified at that height. */
  stateRoot: hex(32),
  /** The last height known to have settled. Payments above `height` up to this one have to be submitted again. */
  settledHeight: z.int().min(1),
  /** Governance actions that apply to the checkpoint's state. `parseCorrections` checks them. */
  corrections: z.array(z.record(z.string(), z.unknown())).max(maxCorrections).optional(),
  /** Names of shards that a restored hub waits for, also if the checkpoint has no open link to them. */
  shards: z.array(shardNameSchema).max(maxLinks).optional(),
});
export type RestorePoint = z.output<typeof restorePointSchema>;

const governanceSchema = z.strictObject({
  threshold: z.int().min(1),
  /** ed25519 or hybrid public keys. Any `threshold` of them together may request any action. Empty: no governance over money. */
  keys: z.array(hex(32)).max(maxGovernanceKeys),
  sites: z.array(siteSchema).max(maxSites).optional(),
});

/** The regions that lead most views (`region-roles.ts`). */
export const rolesSchema = z
  .strictObject({ primary: name, secondary: name.optional() })
  .refine(({ primary, secondary }) => primary !== secondary, "must name two different regions");

export const genesisSchema = z
  .strictObject({
    chainName: name,
    /** Milliseconds since the Unix epoch. The first block's time must be above it. */
    time: z.int().positive(),
    faultModel: z.enum(["Byzantine", "Crash"]).default("Byzantine"),
    members: z.array(memberSchema).min(1).max(maxMembers),
    /** Processes that may connect to the members and follow without a vote. */
    learners: z.array(learnerSchema).max(maxLearners).optional(),
    /** Minimum power that must sign from each region; regions not named are not required. Absent: every region, 1. */
    requiredRegions: z.record(name, z.int().min(1)).optional(),
    roles: rolesSchema.optional(),
    parameters: parametersSchema(true).prefault({}),
    governance: governanceSchema,
    /** Protocol version that the chain begins with. */
    protocolVersion: protocolSchema.shape.version.default(1),
    zones: z.array(name).max(maxZones).default([]),
    institutions: z.array(institutionSchema).max(maxInstitutions).default([]),
    accounts: z.array(accountSchema).max(maxAccounts).default([]),
    /** Longest life of a payment message, milliseconds of block time. */
    expiryWindow: z
      .int()
      .min(60_000)
      .max(7 * 86_400_000)
      .default(86_400_000),
    /** How long a settled payment's ids make a duplicate, milliseconds of block time (`duplicate-window.ts`). */
    duplicateWindow: z
      .int()
      .min(duplicateWindowDays.min * dayMs)
      .max(duplicateWindowDays.max * dayMs)
      .default(duplicateWindowDays.default * dayMs),
    /** The declared capacity, from which the banks' shares follow. Absent: the smallest shares. */
    paymentsPerDay: shareTermsSchema.shape.paymentsPerDay.optional(),
    /** Limits for every bank. Absent: each has an equal part of the capacity. */
    defaultShare: shareSchema.optional(),
    /**
     * Present if the chain continues a restored state. Institutions, accounts, zones, governance, shares and both windows
     * then come from that state.
     */
    restored: restorePointSchema.optional(),
    /** Present if the chain is a shard. It begins empty, and copies banks and accounts from its hub. */
    shard: shardSchema.optional(),
  })
  .superRefine((genesis, context) => {
    const issue = (path: (string | number)[], message: string) => context.addIssue({ code: "custom", path, message });
    const unique = (values: readonly string[], path: (index: number) => (string | number)[], message: string) => {
      for (const i of duplicates(values)) issue(path(i), message);
    };
    for (const field of ["id", "blsKey", "peerKey"] as const)
      for (const i of duplicates(genesis.members.map((member) => member[field])))
        issue(["members", i, field], "is used twice");
    const parties = genesis.institutions.flatMap(({ reachableParties = [] }, i) =>
      reachableParties.map((party, at) => ({ party, path: ["institutions", i, "reachableParties", at] })),
    );
    unique(
      [...genesis.institutions.map((institution) => institution.bic), ...parties.map(({ party }) => party)],
      (i) => parties[i - genesis.institutions.length]?.path ?? ["institutions", i, "bic"],
      "is used twice",
    );
    if (parties.length > maxReachableParties) issue(["institutions"], `reach more than ${maxReachableParties} parties`);
    const peers = [...genesis.members, ...(genesis.learners ?? [])];
    const learnerAt = (i: number) => i - genesis.members.length;
    for (const field of ["id", "peerKey"] as const)
      for (const i of duplicates(peers.map((peer) => peer[field])))
        if (learnerAt(i) >= 0) issue(["learners", learnerAt(i), field], "is used twice");
    const seats = new Set(genesis.members.map(({ id }) => id));
    for (const [i, { seat }] of (genesis.learners ?? []).entries())
      if (seat !== undefined && !seats.has(seat)) issue(["learners", i, "seat"], "is not among the members");
    unique(genesis.governance.keys, (i) => ["governance", "keys", i], "is used twice");
    unique(genesis.zones, (i) => ["zones", i], "is used twice");
    const accounts = genesis.accounts.map(
      (account) => `${account.institution} ${account.currency} ${account.name ?? ""}`,
    );
    unique(accounts, (i) => ["accounts", i], "is a second account of its institution in its currency");
    const ibans = genesis.accounts.map(({ iban }, i) => iban ?? String(i));
    unique(ibans, (i) => ["accounts", i, "iban"], "is used twice");
    const bics = new Set(genesis.institutions.map((institution) => institution.bic));
    const issued = new Map<string, number>();
    for (const [i, account] of genesis.accounts.entries()) {
      if (!bics.has(account.institution)) issue(["accounts", i, "institution"], "is not among the institutions");
      const total = (issued.get(account.currency) ?? 0) + account.openingBalance;
      issued.set(account.currency, total);
      if (total > Number.MAX_SAFE_INTEGER) {
        issue(["accounts", i, "openingBalance"], `brings the money in ${account.currency} above 2^53 − 1 minor units`);
        return;
      }
    }
    for (const [i, member] of genesis.members.entries()) {
      for (const zone of member.zones)
        if (!genesis.zones.includes(zone))
          issue(["members", i, "zones"], `names ${zone}, which is not among the zones`);
    }
    for (const [region, minPower] of Object.entries(genesis.requiredRegions ?? {})) {
      const held = genesis.members.reduce((sum, member) => (member.region === region ? sum + member.power : sum), 0);
      if (held < minPower)
        issue(["requiredRegions", region], `holds ${held} power, less than required: settlement would wait for ever`);
    }
    const { keys, threshold, sites = [] } = genesis.governance;
    for (const fault of checkSites(sites, genesis.members)) issue(["governance", "sites"], fault);
    if (keys.length > 0 && threshold > keys.length) issue(["governance", "threshold"], "is above the number of keys");
    if (keys.length === 0 && (sites.length !== 1 || !sites[0]?.operator))
      issue(["governance"], "needs a key, or a single site with an operator");
    const { restored } = genesis;
    if (restored && restored.settledHeight < restored.height)
      issue(["restored", "settledHeight"], "is below the checkpoint's height");
    if (restored && genesis.institutions.length + genesis.accounts.length > 0)
      issue(["restored"], "brings institutions and accounts of its own: the document has none");
    if (genesis.shard && genesis.institutions.length + genesis.accounts.length > 0)
      issue(["shard"], "copies institutions and accounts from its hub: the document has none");
  });

function checkSites(sites: readonly Site[], members: readonly z.output<typeof memberSchema>[]): readonly string[] {
  const ofSeats = members.map(({ id, site }) => {
    if (site !== undefined && !sites.some((each) => each.name === site)) return `${id} names the unknown site ${site}`;
    const other = site && sites.find((each) => each.name !== site && hasPrefixOf(each, id));
    return other ? `the name ${id} belongs to site ${other.name}` : "";
  });
  const ofSites = sites.map((site) =>
    checkSeatsAsGranted(
      site,
      members.filter((member) => member.site === site.name),
    ),
  );
  return [checkSitesDisjoint(sites), ...ofSeats, ...ofSites].filter((fault) => fault !== "");
}

/** A genesis document as written, with optional fields left out. */
export type GenesisDocument = z.input<typeof genesisSchema>;
/** A genesis document after checks, with defaults filled in. */
export type Genesis = z.output<typeof genesisSchema>;

export type ParsedGenesis =
  | { readonly kind: "ok"; readonly genesis: Genesis; readonly chainId: Digest; readonly rotatable: boolean }
  /** One sentence for each fault: the field's path and what it must be. */
  | { readonly kind: "refused"; readonly reasons: readonly string[] };

export function parseGenesis(document: unknown): ParsedGenesis {
  const parsed = genesisSchema.safeParse(document);
  if (!parsed.success) {
    const reasons = parsed.error.issues.map((issue) => `genesis.${issue.path.join(".")}: ${issue.message}`);
    return { kind: "refused", reasons };
  }
  const genesis = parsed.data;
  if (JSON.stringify([genesis.governance, genesis.institutions, genesis.restored]).includes(forbiddenText))
    return { kind: "refused", reasons: [`genesis: no snapshot or report could hold the subject ${forbiddenText}`] };
  const weak = checkSecondKeys(genesis);
  if (weak !== "") return { kind: "refused", reasons: [`genesis.institutions: ${weak}`] };
  const rotatable = isRotatable(genesis.members, genesis.faultModel);
  return { kind: "ok", genesis, chainId: chainId(genesis), rotatable };
}

/** Returns the bytes of `genesis.json`. Every default is filled in, so no release can read them differently. */
export const encodeGenesis = (genesis: Genesis): Uint8Array => utf8ToBytes(canonicalJson(genesis));

/** Returns the chain's id: sha256 of `genesis.json`. */
export function chainId(genesis: Genesis): Digest {
  return digest(toHex(sha256(encodeGenesis(genesis))));
}

/** Returns the indexes of values that occurred before. */
function duplicates(values: readonly string[]): readonly number[] {
  const seen = new Set<string>();
  const found: number[] = [];
  for (const [i, value] of values.entries()) {
    if (seen.has(value)) found.push(i);
    seen.add(value);
  }
  return found;
}
