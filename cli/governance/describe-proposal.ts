/** Shows a proposal to those who sign it: every field, and its effect on voting power and on the governance set. */

import { sanitizeText } from "../../client/sanitize-text.ts";
import type { GovernanceStatus } from "../../operator/api/status.ts";
import type { Digest } from "../../protocol/consensus/types.ts";
import { computeThresholds, countTolerableFailures } from "../../protocol/consensus/voting-power.ts";
import { waivesLiveQuorum } from "../../protocol/ledger/governance/membership/live-quorum.ts";
import { keysWithOwner, resizeGovernance } from "../../protocol/ledger/governance/sites/changes.ts";
import type { Action, ActionOf, Proposal } from "../../protocol/ledger/state/governance/action.ts";
import { summarizeAction } from "../../protocol/ledger/state/governance/proposal-summary.ts";
import { proposalId, shortId } from "../../protocol/ledger/state/governance/transaction.ts";
import { type Site, weightOf } from "../../protocol/ledger/state/membership/site.ts";
import { bold, table } from "../output/terminal-formatting.ts";
import { formatChange } from "./change-document.ts";

type Holder = Pick<NonNullable<GovernanceStatus["holders"]>[number], "name" | "owner" | "power" | "zones">;
interface Standing {
  readonly holders: readonly Holder[];
  readonly keys: readonly string[];
  readonly threshold: number;
}

const grantOf = (regions: Site["regions"]) => ({
  power: weightOf(regions),
  zones: [...new Set(regions.flatMap(({ zones }) => zones))],
});

type Seats = NonNullable<GovernanceStatus["seats"]>;

/** A holder whose seats change is granted what they hold afterwards. */
function holdersAfter(
  holders: readonly Holder[],
  seats: Seats,
  action: ActionOf<"set-members" | "set-seats">,
): readonly Holder[] {
  const changed = action.members.map((change) => {
    const { power = 0, zones = [], site = "" } = { ...seats.find(({ id }) => id === change.id), ...change };
    return { id: change.id, power, zones, site: "site" in action ? action.site : site };
  });
  const former = seats.filter(({ id }) => action.remove.includes(id) || changed.some((each) => each.id === id));
  const next = [...seats.filter((seat) => !former.includes(seat)), ...changed];
  const affected = new Set([...former, ...changed].map(({ site }) => site));
  const regranted = [...affected].map((name) => {
    const own = next.filter(({ site }) => site === name);
    return { name, ...grantOf(own.map(({ id, power, zones }) => ({ name: id, weight: power, zones }))) };
  });
  return [...holders.filter(({ name }) => !affected.has(name)), ...regranted];
}

/** Returns the standing after the action; undefined if it concerns neither power nor keys. */
function standingAfter(now: Standing, action: Action, seats: Seats = []): Standing | undefined {
  const { holders, keys } = now;
  const named = holders.find(({ name }) => "site" in action && name === action.site);
  const regranted = (regions?: Site["regions"]) =>
    holders.map((each) => (each === named && regions ? { ...each, ...grantOf(regions) } : each));
  switch (action.kind) {
    case "admit-site": {
      const { name, owner = "", regions } = action.card.content.site;
      const governors = resizeGovernance(now, keysWithOwner(keys, owner), action.threshold);
      return { ...governors, holders: [...holders, { name, owner, ...grantOf(regions) }] };
    }
    case "expel-site": {
      const rest = holders.filter((each) => each !== named);
      const kept = keys.filter((key) => key !== named?.owner || rest.some(({ owner }) => owner === key));
      return { ...resizeGovernance(now, kept, action.threshold), holders: rest };
    }
    case "change-site":
      return {
        ...now,
        holders: regranted(action.regions),
        keys: keys.map((key) => (key === named?.owner ? (action.owner ?? key) : key)),
      };
    case "set-seats":
    case "set-members":
      return { ...now, holders: holdersAfter(holders, seats, action) };
    case "set-governance":
      return { holders, keys: action.keys, threshold: action.threshold };
    default:
      return undefined;
  }
}

export const nameOfKey = (key: string, holders: readonly Holder[] = []): string =>
  holders.find(({ owner }) => owner === key)?.name ?? `${key.slice(0, 16)}…`;

function describeEffect(
  { holders = [], faultModel = "Byzantine", seats, ...governors }: GovernanceStatus,
  action: Action,
): readonly string[] {
  const before: Standing = { ...governors, holders };
  // Sites that have not taken their weight yet can do so without another proposal.
  const after = standingAfter(
    { ...before, holders: holders.map((each) => ({ ...each, power: each.weight })) },
    action,
    seats,
  );
  if (!after) return [];
  if (!seats) return [unknownEffectWarning];
  const everyone = [...before.holders, ...after.holders];
  const limits = (of: Standing) => computeThresholds(of.holders, faultModel);
  const spare = (of: Standing) => countTolerableFailures(of.holders, limits(of).fault);
  const row = (title: string, cell: (of: Standing) => number | string) => [title, `${cell(before)}`, `${cell(after)}`];
  const rows = [
    ...[...new Set(everyone.map(({ name }) => name))].map((name) =>
      row(
        `power of ${name || "seats without a site"}`,
        (of) => of.holders.find((each) => each.name === name)?.power ?? "-",
      ),
    ),
    row("total power", (of) => limits(of).total),
    row("voting power it can lose", (of) => Math.max(0, limits(of).fault)),
    row("sites that may fail", spare),
    row("approvals needed", ({ threshold, keys }) => `${threshold} of ${keys.length}`),
  ];
  const onlyIn = (a: Standing, b: Standing) =>
    a.keys.filter((key) => !b.keys.includes(key)).map((key) => nameOfKey(key, everyone));
  const zonesOf = (of: Standing) => new Set(of.holders.flatMap(({ zones, power }) => (power > 0 ? zones : [])));
  const vital = after.holders.filter(
    ({ power }) => everyone.some(({ name }) => name !== everyone[0]?.name) && power > limits(after).fault,
  );
  const notes = {
    "Joins the governance set": onlyIn(after, before),
    "Leaves the governance set": onlyIn(before, after),
    "Warning: the governance set is full, so no key joins with":
      action.kind === "admit-site" && !after.keys.includes(action.card.content.site.owner ?? "")
        ? [action.card.content.site.name]
        : [],
    "Warning: no governance key leaves with":
      action.kind === "expel-site" && after.keys.length === before.keys.length ? [action.site] : [],
    "Warning: afterwards payments stop if any one of these fails": vital.map(
      ({ name }) => name || "seats without a site",
    ),
    "Warning: payments stop in zones without a seat": [...zonesOf(before)].filter((zone) => !zonesOf(after).has(zone)),
  };
  return [
    "",
    ...table([{ title: "" }, { title: "now" }, { title: "after" }], rows),
    ...Object.entries(notes).flatMap(([note, names]) => (names.length > 0 ? `${note}: ${names.join(", ")}.` : [])),
  ];
}

/** Says which proposal a cancellation or withdrawal names. The chain accepts an unknown ID, and so a mistyped one. */
export function describeTarget(id: string, { proposals = [] }: GovernanceStatus): string {
  const open = proposals.find((each) => shortId(each.id) === shortId(id));
  return open
    ? `Proposal ${shortId(id)} is listed as: ${sanitizeText(open.summary)}`
    : `Warning: proposal ${shortId(id)} is not known to be open. Check its ID.`;
}

const waiverWarning = "Warning: if the new or silent seats do not vote afterwards, the chain stops until they do.";
const unknownEffectWarning =
  "Warning: what this does to voting power and governance is not shown, because the ConfigMap SWARM-state could not be read.";
const silentShardsWarning =
  "Warning: a shard that has not heard of this can be renewed or restored only with the former keys.";
const nothingLostWarning =
  "Warning: if this shard has banks, accounts or moves that the hub has lost, its link stops until it is restored from before those, which undoes its later payments.";

/** The ID is computed from the fields that are shown. `brief`: without the fields, for a list. */
export function describeProposal(
  chainId: Digest,
  proposal: Proposal,
  governance: GovernanceStatus,
  brief = false,
): string {
  const { action, expiresAt } = proposal;
  return [
    `${bold(`Proposal ${shortId(proposalId(chainId, proposal))}`)}: ${summarizeAction(action)}`,
    `On chain ${chainId.slice(0, 16)}, until ${new Date(expiresAt).toISOString()}`,
    ...(brief ? [] : [formatChange(action)]),
    ...describeEffect(governance, action),
    ...(action.kind === "cancel-proposal" ? [describeTarget(action.proposal, governance)] : []),
    ...(waivesLiveQuorum(action) ? [waiverWarning] : []),
    ...("withSilentShards" in action && action.withSilentShards ? [silentShardsWarning] : []),
    ...("assumeNothingLost" in action && action.assumeNothingLost ? [nothingLostWarning] : []),
  ].join("\n");
}
