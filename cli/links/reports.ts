/** `swarm link status` and `swarm link audit`. */
import type { DirectionStatus } from "../../client/relay-status.ts";
import { homeOf, isMoving } from "../../protocol/ledger/state/links/homes.ts";
import { hubName } from "../../protocol/ledger/state/links/peer.ts";
import { waitsForHub } from "../../protocol/ledger/state/links/timing.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { money } from "../output/money.ts";
import { type Output, writeJson } from "../output/output.ts";
import { green, table, yellow } from "../output/terminal-formatting.ts";
import {
  describeDebt,
  directionOf,
  type Family,
  findDisagreements,
  findFlows,
  findLostAccounts,
  findLostBanks,
  linkProblems,
  ownSuspensions,
} from "./findings.ts";
import type { LinkAuditResult, LinkStatusResult } from "./json-output-schemas.ts";
import { ChainReader } from "./read-chains.ts";

const titled = (...titles: readonly string[]) => titles.map((title) => ({ title }));

export async function showLinks(cluster: ClusterAccess, name: string, output: Output): Promise<ExitCode> {
  using reader = new ChainReader(cluster);
  const family = await reader.family(name);
  if (family.kind === "failed") return output.fail(family.code, family.reason);
  const { hub, shards, unknown } = family;
  const now = Date.now();
  const links = [
    ...shards.map((each) => {
      return { name: each.name, toHub: directionOf(hub, each, now), fromHub: directionOf(each, hub, now) };
    }),
    ...unknown.map(({ name, reason }) => {
      const direction = { state: "Unknown", message: reason } as const;
      return { name, toHub: direction, fromHub: direction };
    }),
  ];
  const banks = hub.banks.map((bank) => ({ bic: bank.bic, home: homeOf(bank), moving: isMoving(bank) }));
  const problems = [
    ...shards.flatMap((each) => linkProblems(hub, each, now)),
    ...shards.flatMap(({ name, links }) =>
      waitsForHub(links, now) ? `${name} takes no payments until it has the hub's present directory.` : [],
    ),
    ...shards.flatMap((each) => ownSuspensions(each)),
    ...unknown.map((each) => each.reason),
    ...banks.flatMap(({ bic, home, moving }) =>
      moving ? `${bic} cannot pay until its move ends. Continue with: swarm link move ${name} ${bic} --to ${home}` : [],
    ),
  ];
  if (output.json) writeJson(output, { links, banks } satisfies LinkStatusResult);
  else output.line([...formatStatus({ links, banks }), ...problems].join("\n"));
  return problems.length > 0 ? exitCodes.failed : exitCodes.ok;
}

function formatStatus({ links, banks }: LinkStatusResult): readonly string[] {
  const cell = ({ state, ageSeconds }: DirectionStatus) =>
    (state === "Current" ? green : yellow)(ageSeconds === undefined ? state : `${state}, ${ageSeconds} s`);
  const banksOf = (name: string) =>
    banks.flatMap(({ bic, home, moving }) => (home === name ? `${bic}${moving ? " (arriving)" : ""}` : [])).join(" ");
  const rows = links.map(({ name, toHub, fromHub }) => [name, cell(toHub), cell(fromHub), banksOf(name)]);
  return table(titled("HOME", "TO HUB", "FROM HUB", "BANKS"), [[hubName, "", "", banksOf(hubName)], ...rows]);
}

export async function auditLinks(cluster: ClusterAccess, name: string, output: Output): Promise<ExitCode> {
  using reader = new ChainReader(cluster);
  const first = await reader.family(name);
  if (first.kind === "failed") return output.fail(first.code, first.reason);
  const later = await reader.family(name);
  if (later.kind === "failed") return output.fail(later.code, later.reason);
  const audit = buildAudit(first, later, Date.now());
  if (output.json) writeJson(output, audit);
  else output.line(formatAudit(audit).join("\n"));
  return verdictOf(audit);
}

/** Takes two readings, one after the other. `now`: ms. */
export function buildAudit(first: Family, later: Family, now: number): LinkAuditResult {
  return {
    flows: findFlows(first, later),
    homes: findDisagreements(later),
    // The hub is read first, so an account that was opened since is not lost.
    lostBanks: findLostBanks({ ...first, hub: later.hub }),
    lostAccounts: findLostAccounts({ ...first, hub: later.hub }),
    restores: [later.hub, ...later.shards].flatMap(({ name, restores }) =>
      restores.map(({ chainId, height, settledHeight }) => ({ name, chainId, height, settledHeight })),
    ),
    problems: later.shards.flatMap((shard) => linkProblems(later.hub, shard, now)),
    unknown: [...new Map([...first.unknown, ...later.unknown].map((each) => [each.name, each])).values()],
  };
}

export function verdictOf({ flows, homes, lostBanks, lostAccounts, unknown }: LinkAuditResult): ExitCode {
  if (flows.some(({ state }) => state !== "in-transit") || homes.length + lostBanks.length + lostAccounts.length > 0)
    return exitCodes.failed;
  return unknown.length > 0 ? exitCodes.unreachable : exitCodes.ok;
}

const advice = {
  restores:
    "Their payments are undone, and banks resend every file since the checkpoint. This command cannot list them: each bank finds them among the feed entries that it has read, and an export that had them lists them with `reversal` true (docs/operations/checkpoints.md).",
  owed: "Have the undone payments resent, and propose lost funding again: that pays this off, and credits nobody twice. Otherwise the bank's next receipts on that link do. Until then it cannot move.",
  withheld:
    "The hub credits a shard no more than it was given. Repeat lost funding, or raise `credit` with set-link if the claim is right.",
  homes: "If that lasts, the hub has lost a move. Repeat it with swarm link move.",
  banks: "Add them again at the hub, in this order and with these homes. Until then it adds no other bank.",
  accounts:
    "Open them again at the hub, in this order and with their limits. Until then it opens no other account, and no money crosses for them.",
  problems: "After a restore or an expiry, run swarm link renew.",
};

function formatAudit(audit: LinkAuditResult): readonly string[] {
  const { flows, homes, lostBanks, lostAccounts, restores, problems, unknown } = audit;
  const section = (title: string, lines: readonly string[], remedy?: string) =>
    lines.length === 0 ? [] : [`${title}:`, ...[...lines, ...(remedy ? [remedy] : [])].map((line) => `  ${line}`)];
  const flowing = (wanted: string) =>
    flows.flatMap(({ state, from, to, bic, amount, currency }) =>
      state === wanted ? `${money(amount, currency)} for ${bic}, from ${from} to ${to}` : [],
    );
  const lostBlocks = restores.map(
    ({ name, chainId, height, settledHeight }) =>
      `${name}: all above height ${height} of chain ${chainId.slice(0, 16)}, known to have settled up to ${settledHeight}`,
  );
  const disputed = homes.map((each) => `${each.bic}: ${each.atShard} at ${each.shard}, ${each.atHub} at the hub`);
  const lost = lostAccounts.map(
    ({ index, bic, currency, name, shard }) =>
      `${index}: ${bic} ${currency}, ${name ? `named ${name}` : "without a name"}, in ${shard}`,
  );
  const missing = lostBanks.map(({ index, bic, home, shard }) => `${index}: ${bic} with the home ${home}, in ${shard}`);
  const unread = unknown.map(({ name, reason }) => `${name}: ${reason}`);
  return [
    ...section("Blocks that restores lost", lostBlocks, advice.restores),
    ...section("In transit", flowing("in-transit")),
    ...section("Withheld", flowing("withheld"), advice.withheld),
    ...section("Owed", flows.filter(({ state }) => state === "owed").map(describeDebt), advice.owed),
    ...section("Homes on which chains disagree", disputed, advice.homes),
    ...section("Banks that the hub has lost", missing, advice.banks),
    ...section("Accounts that the hub has lost", lost, advice.accounts),
    ...section("Links that are not current", problems, advice.problems),
    ...section("Unknown, so more may be lost or owed", unread),
    ...(verdictOf(audit) === exitCodes.ok ? ["Nothing is owed or withheld, and the chains agree on every home."] : []),
  ];
}
