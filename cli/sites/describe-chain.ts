/** Shows a person what they agree to by joining a chain, and asks them. */
import { createInterface } from "node:readline/promises";
import { utcDayOf } from "../../lib/utc-day.ts";
import { describeLayout, faultPower, powerOf, regionPower } from "../../operator/plan/placement.ts";
import type { OfferedChain } from "../../operator/sites/join.ts";
import { defaultParameters, parameterTable } from "../../protocol/consensus/parameters.ts";
import type { Genesis } from "../../protocol/ledger/state/genesis.ts";
import { siteRoles } from "../../protocol/ledger/state/governance/action.ts";
import { summarizeAction } from "../../protocol/ledger/state/governance/proposal-summary.ts";
import { hasCallers } from "../../protocol/ledger/state/institutions/access.ts";
import { controlsOf } from "../../protocol/ledger/state/institutions/controls.ts";
import { defaultMaxSeats } from "../../protocol/ledger/state/membership/site.ts";
import { defaultPaymentsPerDay } from "../../protocol/ledger/state/remembered-ids/capacity.ts";
import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { formatChange } from "../governance/change-document.ts";
import { money } from "../output/money.ts";
import { bold, table, yellow } from "../output/terminal-formatting.ts";

const columns = (...titles: readonly string[]) => titles.map((title) => ({ title }));

export function describeChain(chain: OfferedChain): string {
  const { genesis, directory, fingerprint } = chain;
  const { restored } = genesis;
  return [
    `${bold(`Chain ${genesis.chainName}`)}  ${directory.chainId}`,
    ...(fingerprint ? [`Fingerprint ${fingerprint}, epoch ${directory.epoch}`] : []),
    "",
    ...powerLines(chain),
    "",
    ...(restored && !fingerprint ? siteKeyLines(chain) : governanceLines(chain)),
    "",
    ...(restored
      ? [
          `It continues chain ${restored.chainId} from height ${restored.height}, root ${restored.stateRoot}, with the money, institutions and governance keys of that height. Last settled height: ${restored.settledHeight}. It starts on ${utcDayOf(genesis.time)}.`,
          ...(restored.shards
            ? [`It takes no payments until it has heard from the shards ${restored.shards.join(", ")}.`]
            : []),
          ...correctionLines(chain),
        ]
      : [...moneyLines(genesis), ...controlLines(genesis)]),
    ...(fingerprint ? [] : ruleLines(genesis)),
    ...warnings(chain).map((warning) => yellow(`Warning: ${warning}`)),
  ].join("\n");
}

/** Shows every field, because a correction can hand a bank's money or the whole chain to another key. */
function correctionLines({ corrections, fingerprint }: OfferedChain): readonly string[] {
  const listed = corrections.flatMap((action, i) => [
    "",
    `${bold(`Correction ${i + 1}`)}: ${summarizeAction(action)}`,
    formatChange(action),
  ]);
  const except = corrections.length > 0 ? "Apart from these corrections" : "Without --corrections";
  const warning = `Warning: whatever was decided after the restored height is lost. ${except}, keys that were revoked since are valid again, and suspensions and lower limits are undone.`;
  return fingerprint ? listed : [...listed, "", yellow(warning)];
}

function powerLines({ genesis: { faultModel }, directory: { sites, members } }: OfferedChain): readonly string[] {
  const total = powerOf(members);
  const names = new Set([...sites.map(({ name }) => name), ...members.map(({ site }) => site)]);
  const rows = [...names].map((name) => {
    const site = sites.find((each) => each.name === name);
    const seats = members.filter((each) => each.site === name);
    return [
      name ?? "(no site)",
      `${powerOf(seats)} (${Math.round((100 * powerOf(seats)) / total)} %)`,
      String(seats.length),
      [...new Set(seats.map(({ region, zones }) => [region, ...zones].join(" ")))].join(", "),
      site?.institutions.join(" ") ?? "",
    ];
  });
  return [
    ...table(columns("site", "power", "seats", "regions and zones", "acts for"), rows),
    `A quorum is ${total - faultPower(members, faultModel)} of ${total} power. ${describeLayout(members, faultModel)}`,
  ];
}

function governanceLines({ directory: { governors, sites } }: OfferedChain): readonly string[] {
  const owned = (key: string) => sites.flatMap(({ owner, name }) => (owner === key ? name : [])).join(", ");
  return [
    `Any ${governors.threshold} of these ${governors.keys.length} keys can create money, and admit or expel sites:`,
    ...governors.keys.map((key) => `  ${key}  owner of ${owned(key) || "no site"}`),
  ];
}

/** A restore takes these from the new cards, where an old manifest or Secret may have put a revoked key. */
const siteKeyLines = ({ directory: { sites } }: OfferedChain): readonly string[] =>
  sites.flatMap((site) => siteRoles.flatMap((role) => (site[role] ? `${site[role]}  ${role} of ${site.name}` : [])));

function moneyLines({ accounts, institutions }: Genesis): readonly string[] {
  const rows = accounts.map(
    ({ institution, name, currency, openingBalance, debitCap, perPaymentLimit, perDayLimit }) => [
      name ? `${institution} ${name}` : institution,
      ...[openingBalance, debitCap, perPaymentLimit, perDayLimit].map((amount) =>
        amount === undefined ? "none" : money(amount, currency),
      ),
    ],
  );
  const routes = institutions.flatMap(({ bic, reachableParties = [] }) =>
    reachableParties.length > 0 ? `${bic} receives the payments for ${reachableParties.join(" ")}.` : [],
  );
  return [
    ...table(columns("account at genesis", "balance", "debit cap", "payment limit", "day limit"), rows),
    ...routes,
  ];
}

/** Archives are shared, so the strongest demand of any one bank binds every site. */
function controlLines({ institutions }: Genesis): readonly string[] {
  if (institutions.length === 0) return [];
  const all = institutions.map(controlsOf);
  const strongest = (name: "lock" | "backupLock") => {
    const locks = all.flatMap((controls) => controls[name] ?? []);
    const mode = locks.some((lock) => lock.mode === "Compliance") ? "Compliance" : "Governance";
    return locks.length === 0 ? "none" : `${mode} for ${Math.max(...locks.map(({ days }) => days))} days`;
  };
  const retention = Math.max(...all.map(({ retentionDays }) => retentionDays));
  const delays = [...new Set(all.map(({ delaySeconds }) => delaySeconds))].sort((a, b) => a - b);
  const describeDelay = (seconds: number) => (seconds % 3_600 === 0 ? `${seconds / 3_600} h` : `${seconds} s`);
  const isFinal = all.some(({ lock, backupLock }) => [lock?.mode, backupLock?.mode].includes("Compliance"));
  const callers = institutions.map(
    ({ bic, access }) => `${bic} ${hasCallers(access) ? access?.principals?.length : "nobody"}`,
  );
  return [
    "",
    `Controls at genesis that bind every site: retention ${retention} days; lock ${strongest("lock")}; backupLock ${strongest("backupLock")}.`,
    `Weakening a bank's control waits ${delays.map(describeDelay).join(" or ")}.`,
    `Systems and people with access at genesis: ${callers.join(", ")}.`,
    ...(isFinal ? [yellow("Nobody can delete what is stored under a Compliance lock before its days are over.")] : []),
  ];
}

function ruleLines({
  members,
  requiredRegions,
  roles,
  parameters,
  protocolVersion,
  duplicateWindow,
  paymentsPerDay = defaultPaymentsPerDay,
  defaultShare = {},
  restored,
}: Genesis): readonly string[] {
  const required = Object.entries(requiredRegions ?? Object.fromEntries(members.map(({ region }) => [region, 1])));
  const fragile = required.flatMap(([name, least]) =>
    members.some(({ region, power }) => region === name && regionPower(members, name) - power < least) ? name : [],
  );
  const rules = [
    `Required regions: ${required.map((entry) => entry.join(" ")).join(", ") || "none"}`,
    ...(roles ? [`primary region ${roles.primary}, which leads most views`] : []),
    ...(roles?.secondary ? [`secondary region ${roles.secondary}`] : []),
    ...(restored ? [] : [`protocol version ${protocolVersion}`, `duplicate window ${duplicateWindow / dayMs} days`]),
    ...(paymentsPerDay === defaultPaymentsPerDay ? [] : [`capacity ${paymentsPerDay} payments a day`]),
    ...Object.entries(defaultShare).map(([resource, limit]) => `share of ${resource} ${limit}`),
    ...parameterTable.flatMap(({ name }) =>
      parameters[name] === defaultParameters[name] ? [] : `${name} ${parameters[name]}`,
    ),
  ];
  const pause = `Warning: settlement pauses while a seat in ${fragile.join(", ")} restarts, which needs disruption.allowSettlementPause.`;
  return ["", `${rules.join("; ")}.`, ...(fragile.length > 0 ? [yellow(pause)] : [])];
}

function warnings({ genesis, directory: { sites, members, governors }, fingerprint }: OfferedChain): readonly string[] {
  if (sites.length < 2) return [];
  const fault = faultPower(members, genesis.faultModel);
  const byOwner = [...Map.groupBy(sites, ({ owner }) => owner).values()].flatMap((owned) => {
    const names = owned.map(({ name }) => name);
    const power = powerOf(members.filter(({ site = "" }) => names.includes(site)));
    if (power <= fault) return names.length > 1 ? `${names.join(", ")} have the same owner.` : [];
    return `the owner of ${names.join(", ")} ${power >= powerOf(members) - fault ? "is a quorum" : "can stop the chain"} alone.`;
  });
  const knowsGovernors = !genesis.restored || fingerprint !== undefined;
  return [
    ...byOwner,
    ...sites.flatMap(({ name, maxSeats = 0 }) =>
      maxSeats > defaultMaxSeats ? `${name} may run ${maxSeats} seats.` : [],
    ),
    ...(knowsGovernors && governors.threshold === 1 ? ["a single key governs."] : []),
    ...(genesis.faultModel === "Crash" ? ["the fault model is Crash, so one dishonest site can fork the chain."] : []),
  ];
}

/** Returns false without a terminal. */
export async function confirm(question: string): Promise<boolean> {
  if (!process.stdin.isTTY) return false;
  using terminal = createInterface({ input: process.stdin, output: process.stderr });
  return /^y(es)?$/i.test((await terminal.question(`${question} [y/N] `).catch(() => "")).trim());
}

export const notConfirmed = "Nothing was joined. Confirm on a terminal, or pass --yes.";
