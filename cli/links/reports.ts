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
  describeRecovery,
  directionOf,
  type Family,
  findDisagreements,
  findFlows,
  findLostAccounts,
  findLostBanks,
  linkProblems,
  ownSuspensions,
} from "./findings.ts";
import type { Debt, LinkAuditResult, LinkStatusResult } from "./json-output-schemas.ts";
import { ChainReader, callOptions } from "./read-chains.ts";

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
    ...describeRecovery(hub),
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
  const { debts, unknown } = await readDebts(reader, later);
  const audit = buildAudit(first, { ...later, unknown: [...later.unknown, ...unknown] }, Date.now(), debts);
  if (output.json) writeJson(output, audit);
  else output.line(formatAudit(audit).join("\n"));
  return verdictOf(audit);
}

/** Asks each bank's home for its accounts. Without a restore, only a lowered cap leaves a debt, so nothing is asked. */
async function readDebts(reader: ChainReader, { hub, shards }: Family) {
  const chains = [hub, ...shards];
  const debts: Debt[] = [];
  const unknown: Family["unknown"][number][] = [];
  for (const { name, swarm, banks } of chains.some(({ restores }) => restores.length > 0) ? chains : []) {
    const read = await reader.ask(swarm, async (settlement) => {
      const found: Debt[] = [];
      for (const [institution, { bic }] of [...banks.entries()].filter(([, bank]) => homeOf(bank) === name)) {
        const { accounts } = await settlement.getAccounts({ institution }, callOptions);
        for (const { currency, balance, debitCap } of accounts)
          if (balance < -debitCap) found.push({ bic, currency, amount: Number(-balance - debitCap) });
      }
      return found;
    });
    if (read.kind === "failed") unknown.push({ name, reason: read.reason });
    else debts.push(...read.answer);
  }
  return { debts, unknown };
}

/** Takes two readings, one after the other. `now`: ms. */
export function buildAudit(first: Family, later: Family, now: number, debts: readonly Debt[] = []): LinkAuditResult {
  return {
    flows: findFlows(first, later),
    debts,
    recovery: describeRecovery(later.hub),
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

export function verdictOf(audit: LinkAuditResult): ExitCode {
  const { flows, debts, recovery, homes, lostBanks, lostAccounts, unknown } = audit;
  const stuck = flows.filter(({ state }) => state !== "in-transit");
  if ([stuck, debts, recovery, homes, lostBanks, lostAccounts].some(({ length }) => length > 0))
    return exitCodes.failed;
  return unknown.length > 0 ? exitCodes.unreachable : exitCodes.ok;
}

const advice = {
  restores:
    "Their payments and funding are undone on every chain. Propose the funding again, and have banks resend every file since the checkpoint. This command cannot list them: each bank finds them among the feed entries that it has read, and an export that had them lists them with `reversal` true (docs/operations/checkpoints.md).",
  owed: "The next packet on a current link debits the bank. If it does not, the hub doubts the shard: repeat a lost move first. If the debt is right, raise the bank's debit cap by it until it is booked, or fund a bank that is moving. If it is wrong, restore the shard.",
  debts:
    "These banks have spent money that a restore undid, or their cap was lowered. They cannot pay until resent payments, other receipts or funding cover this.",
  recovery:
    "Run swarm link renew. Restore a shard that is lost or reports a move that never was. If it is gone for good, renew it with --assume-nothing-lost.",
  withheld:
    "The hub credits a shard no more than it was given. Repeat lost funding, or raise `credit` with set-link if the claim is right.",
  homes:
    "If that lasts on a current link, the hub has lost a move. Repeat it with swarm link move, to the newest home.",
  banks: "Add them again at the hub, in this order and with these homes. Until then it adds no other bank.",
  accounts:
    "Open them again at the hub, in this order and with their limits. Until then it opens no other account, and no money crosses for them.",
  problems: "After a restore or an expiry, run swarm link renew.",
};

function formatAudit(audit: LinkAuditResult): readonly string[] {
  const { flows, debts, recovery, homes, lostBanks, lostAccounts, restores, problems, unknown } = audit;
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
    // The other remedies need these rows.
    ...section("Banks that the hub has lost", missing, advice.banks),
    ...section("Accounts that the hub has lost", lost, advice.accounts),
    ...section("In transit", flowing("in-transit")),
    ...section("Withheld", flowing("withheld"), advice.withheld),
    ...section("Owed, and not yet debited", flowing("owed"), advice.owed),
    ...section(
      "Debts beyond the debit cap",
      debts.map(({ bic, amount, currency }) => `${money(amount, currency)} of ${bic}`),
      advice.debts,
    ),
    ...section("What the hub waits for", recovery, advice.recovery),
    ...section("Homes on which chains disagree", disputed, advice.homes),
    ...section("Links that are not current", problems, advice.problems),
    ...section("Unknown, so more may be lost or owed", unread),
    ...(verdictOf(audit) === exitCodes.ok ? ["Nothing is owed or withheld, and the chains agree on every home."] : []),
  ];
}
