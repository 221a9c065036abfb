/** All rules about several fields of a ValidatorSwarm, grouped by where they are checked. */

import { flagSettings, mapAmounts, mapLimits } from "../../../protocol/ledger/state/accounts/settings.ts";
import { isSumRepresentable } from "../spec/amounts.ts";
import { accountId } from "../spec/genesis.ts";
import type { ValidatorSwarmSpec } from "../spec/spec.ts";
import type { Problem } from "../validation-errors.ts";
import { gatewayGroupRules } from "./gateway-group-rules.ts";
import { linkRules } from "./link-rules.ts";
import { objectStoreRules } from "./object-store-rules.ts";
import { placementRules } from "./placement-rules.ts";
import { roleRules } from "./role-rules.ts";
import type { ChangeRule, Rule } from "./rule.ts";
import { isSeatName, seatPrefix } from "./seat-name-format.ts";
import { settingRules, unknownInstitutionMessage } from "./setting-rules.ts";

type Spec = ValidatorSwarmSpec;

/** Rules about the spec, checked at admission. */
export const specRules: readonly Rule[] = [
  ...placementRules,
  ...roleRules,
  ...settingRules,
  ...objectStoreRules,
  ...linkRules,
  ...gatewayGroupRules,
];

interface NamedSwarm {
  readonly metadata: { readonly name: string };
  readonly spec: Spec;
}

/**
 * Maximum combined length of a swarm's and a region's name: an identity, `<swarm>-<region>-<n>-g<generation>`, is a
 * host name of at most 63 characters.
 */
const maxCombinedNameLength = 50;
const celTooLong = `self.spec.regions.filter(r, size(self.metadata.name) + size(r.name) > ${maxCombinedNameLength})`;

export const nameRule: Rule = {
  field: "",
  cel: "self.metadata.name.matches('^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$')",
  sentence:
    "metadata.name must be lower-case letters, digits and dashes, start with a letter, and be at most 40 characters.",
};

/** Rules about the whole object, checked at admission. */
export const objectRules: readonly Rule[] = [
  nameRule,
  {
    field: "spec.regions",
    cel: `size(${celTooLong}) == 0`,
    sentence: {
      plain: `The names of a swarm and its region may have at most ${maxCombinedNameLength} characters together. Shorten one of them.`,
      cel: `'The names %s and %s have more than ${maxCombinedNameLength} characters together. Shorten one of them.'.format([self.metadata.name, ${celTooLong}[0].name])`,
    },
  },
];

/** The parts of a swarm that the rules read once its chain may have started. */
export interface SwarmVersion {
  readonly spec: Spec;
  readonly status?:
    | {
        readonly chainId?: string | undefined;
        readonly conditions?: readonly { readonly type: string; readonly status: string }[];
      }
    | undefined;
}

/**
 * Whether the fields of the genesis are fixed: the chain has started, and the spec agrees with it. Before the start
 * nothing is signed yet. If a former swarm of the same name has left another chain, the spec may still be corrected to
 * match it.
 */
const celStarted =
  "has(oldSelf.status) && has(oldSelf.status.chainId) && oldSelf.status.chainId != '' && !(has(oldSelf.status.conditions) && oldSelf.status.conditions.exists(c, c.type == 'GenesisMatches' && c.status == 'False'))";

/** CEL that compares two versions of an optional field. */
const celSame = (now: string, before: string) =>
  `has(${now}) == has(${before}) && (!has(${now}) || ${now} == ${before})`;

/**
 * CEL for the lists of a genesis with their entries' defaults filled in, so that spelling one out is no change.
 */
function celEntries(genesis: string): readonly string[] {
  const entry = (of: string, ...optional: readonly (readonly [field: string, absent: string])[]) =>
    optional.map(([field, absent]) => `has(${of}.${field}) ? ${of}.${field} : '${absent}'`).join(", ");
  const flag = (field: string) => `has(a.${field}) && a.${field} ? 'on' : ''`;
  const controls = ["approveEntries", "approveReleases"].map(
    (field) => `has(i.${field}) ? (i.${field} ? 'on' : 'off') : ''`,
  );
  const money = Object.entries({ balance: "0", ...mapAmounts(() => "0"), ...mapLimits(() => "") });
  return [
    `${genesis}.institutions.map(i, [i.bic, ${entry("i", ["name", ""], ["zone", ""], ["key", ""], ["lei", ""], ["home", ""], ["secondReference", ""], ["latePayments", ""])}, has(i.access) ? 'own' : '', ${controls.join(", ")}, has(i.reachableParties) ? i.reachableParties.join(' ') : ''])`,
    `${genesis}.institutions.filter(i, has(i.access)).map(i, i.access)`,
    `${genesis}.accounts.map(a, [a.institution, a.currency, ${entry("a", ...money, ["name", ""], ["iban", ""])}, ${flagSettings.map(flag).join(", ")}])`,
  ];
}

function celSameGenesis(now: string, before: string): string {
  const former = celEntries(before);
  const parts = [
    ...["governance", "expiryWindowSeconds", "duplicateWindowDays"].map(
      (field) => `${now}.${field} == ${before}.${field}`,
    ),
    celSame(`${now}.controls`, `${before}.controls`),
    celSame(`${now}.delegate`, `${before}.delegate`),
    celSame(`${now}.keyApproval`, `${before}.keyApproval`),
    ...celEntries(now).map((entries, i) => `${entries} == ${former[i]}`),
  ];
  return `${now} == ${before} || (${parts.join(" && ")})`;
}

/**
 * A rule for a field of the spec that never changes once the chain has started. `celOf` gives the CEL that compares two
 * versions of it.
 */
function immutableAfterGenesis(
  field: keyof Spec & string,
  celOf: (now: string, before: string) => string,
  why: string,
): ChangeRule {
  return {
    field: `spec.${field}`,
    cel: `!(${celStarted}) || (${celOf(`self.spec.${field}`, `oldSelf.spec.${field}`)})`,
    sentence: `This cannot change: ${why}`,
  };
}

/** Rules about a change of the whole object, checked at admission. */
export const objectChangeRules: readonly ChangeRule[] = [
  immutableAfterGenesis(
    "faultModel",
    (now, before) => `${now} == ${before}`,
    "the quorum of every signed block depends on it. Set it back, or start a new swarm.",
  ),
  immutableAfterGenesis(
    "genesis",
    celSameGenesis,
    "the chain has started from it. Set it back and change institutions, accounts or governance keys by a governance transaction.",
  ),
  {
    // The chain identifies the checkpoint by its root, so its location may be corrected.
    field: "spec.restoreFrom",
    cel: `!(${celStarted}) || has(self.spec.restoreFrom) == has(oldSelf.spec.restoreFrom)`,
    sentence: "This cannot be added or removed: the chain has started. Set it back, or start a new swarm with it.",
  },
];

/** A rule for a field that never changes once the swarm exists. */
function immutableRule(field: string, cel: string, why: string): ChangeRule {
  return { field, cel, sentence: `This cannot change: ${why}` };
}

const celWrappingKeySecret = (spec: string) =>
  `(has(${spec}.storage) && has(${spec}.storage.wrappingKeySecretName) ? ${spec}.storage.wrappingKeySecretName : '')`;

/** Rules about a change of the spec, checked at admission. */
export const changeRules: readonly ChangeRule[] = [
  {
    field: "archive",
    cel: "has(self.archive) || !has(oldSelf.archive)",
    sentence: "This cannot be removed: validators keep their blocks until they are archived. Name another destination.",
  },
  {
    field: "archive.zones",
    cel: "!has(self.archive) || !has(oldSelf.archive) || oldSelf.archive.zones.all(o, self.archive.zones.exists(z, z.name == o.name) || !self.regions.exists(r, has(r.zones) && o.name in r.zones))",
    sentence:
      "A zone cannot be removed while a region is in it: validators would delete its payments unarchived. Name another destination.",
  },
  {
    field: "audit.gigabytes",
    cel: "!has(self.audit) || self.audit.gigabytes > 0 || (has(oldSelf.audit) && oldSelf.audit.gigabytes == 0)",
    sentence: "The audit trail cannot be turned off. Keep at least 1 GB of it.",
  },
  {
    // The hub may change, because a restored one has another name. Only set-link moves the trust.
    field: "links",
    cel: "has(self.links) == has(oldSelf.links) && (!has(self.links) || self.links[0].name == oldSelf.links[0].name)",
    sentence: "A chain is a shard of one name from its start, or never. Set it back, or start a new swarm.",
  },
  immutableRule(
    "exposure.port",
    "self.exposure.port == oldSelf.exposure.port",
    "members connect to each other on this port, and could not while it changes. Set it back, or start a new swarm.",
  ),
  immutableRule(
    "storage.wrappingKeySecretName",
    `${celWrappingKeySecret("self")} == ${celWrappingKeySecret("oldSelf")}`,
    "the volumes need the key in this Secret. Set it back, and rotate the key inside the Secret.",
  ),
  {
    field: "protocolVersion",
    cel: "self.protocolVersion >= oldSelf.protocolVersion",
    sentence: "The protocol version can only grow. Set it to the old value or a higher one.",
  },
];

/** Maximum number of residency zones of a chain. */
const maxZones = 32;

/** A rule that the API server cannot evaluate at admission; the planner reports it as a condition. */
type PlannerRule = (swarm: NamedSwarm) => readonly Problem[];

/**
 * Rules that only the planner checks, because they cost too much at admission or concern names that the operator makes.
 */
export const plannerRules: readonly PlannerRule[] = [
  function accountsHaveInstitutions({ spec: { genesis } }) {
    const known = new Set(genesis.institutions.map(({ bic }) => bic));
    return genesis.accounts.flatMap(({ institution }, i) => {
      if (known.has(institution)) return [];
      return [{ field: `spec.genesis.accounts.${i}.institution`, message: unknownInstitutionMessage(institution) }];
    });
  },
  function accountsAreDistinct({ spec: { genesis } }) {
    const names = [...genesis.accounts.map(accountId), ...genesis.accounts.flatMap(({ iban }) => iban ?? [])];
    return [...Map.groupBy(names, (name) => name)]
      .filter(([, same]) => same.length > 1)
      .map(([twice]) => ({
        field: "spec.genesis.accounts",
        message: `"${twice}" is listed twice. Remove one of the two.`,
      }));
  },
  function balancesAreRepresentable({ spec: { genesis } }) {
    return [...Map.groupBy(genesis.accounts, ({ currency }) => currency)].flatMap(([currency, accounts]) => {
      const balances = accounts.map(({ balance }) => balance);
      const message = `The balances in ${currency} add up to more than a chain can count: 9007199254740991 of the smallest unit. Lower them.`;
      return isSumRepresentable(currency, balances) ? [] : [{ field: "spec.genesis.accounts", message }];
    });
  },
  function zonesAreWithinLimit({ spec: { regions } }) {
    const zones = new Set(regions.flatMap((each) => each.zones));
    const message = `Regions name ${zones.size} residency zones, but a chain can have at most ${maxZones}. Remove some.`;
    return zones.size <= maxZones ? [] : [{ field: "spec.regions", message }];
  },
  function announcementsNameSeats({ metadata, spec }) {
    return spec.exposure.announce.flatMap(({ seat }, i) => {
      if (isSeatName(metadata.name, spec.regions, seat)) return [];
      const message = `No seat can be named ${seat}. Seats are ${seatPrefix(metadata.name)}<region>-<n>, such as ${seatPrefix(metadata.name)}${spec.regions[0]?.name}-0.`;
      return [{ field: `spec.exposure.announce.${i}.seat`, message }];
    });
  },
];
