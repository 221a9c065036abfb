/** Formats a swarm for a terminal: a summary, then its regions with their seats. */
import { describePower, describeShadowing } from "../../operator/api/wording.ts";
import { countTolerableFailures } from "../../protocol/consensus/voting-power.ts";
import { bold, cyan, dim, green, red, table, yellow } from "../output/terminal-formatting.ts";
import type { PairReport, RegionReport, SeatReport, SwarmReport } from "./status-schema.ts";

/** One swarm in full, or all of a namespace with a line each. */
export function statusLines(
  swarms: readonly SwarmReport[],
  name: string | undefined,
  where: { readonly namespace: string; readonly name: string },
): readonly string[] {
  if (name !== undefined) return swarms.flatMap(swarmLines);
  return swarms.length > 0 ? swarmTable(swarms) : [`No swarms in namespace ${where.namespace} of ${where.name}.`];
}

/** Everything about one swarm. */
function swarmLines(swarm: SwarmReport): readonly string[] {
  const { name, namespace, chainId, epoch, power, replicas, conditions } = swarm;
  const chain = chainId === "" ? "no chain yet" : `chain ${chainId.slice(0, 16)}…`;
  const title = `${bold(name)}  ${dim(`namespace ${namespace}  ${chain}  epoch ${epoch}`)}`;
  return [
    swarm.deleting ? `${title}  ${red("being deleted")}` : title,
    ...(swarm.observed ? [] : [yellow("The operator has not seen the newest spec yet.")]),
    `seats   ${replicas.inForce} of ${replicas.wanted} filled${power ? `; tolerates ${describeTolerance(swarm)} validators failing` : ""}`,
    ...(power && power.total > 0 ? [`power   ${describePower(power)}`] : []),
    ...roleLines(swarm),
    ...heavySiteLines(swarm),
    ...activityLines(swarm),
    ...siteLines(swarm.sites),
    ...regionLines(swarm.regions),
    ...swarm.gateways.map(
      (pod) => `gateway ${pod.name}  ${pod.ready ? green(pod.state) : yellow(pod.state)}${restarts(pod.restarts)}`,
    ),
    ...conditionLines(conditions),
  ];
}

/** How many of the validators that have not failed yet may fail, whichever they are: `1 of 4`. */
function describeTolerance({ regions, power }: Pick<SwarmReport, "regions" | "power">): string {
  const running = regions.flatMap(({ seats }) => seats).filter((seat) => seat.power > 0 && seat.voting !== "no");
  const count = countTolerableFailures(running, power?.faultBudgetLeft ?? 0);
  return `${count === 0 ? red("0") : count} of ${running.length}`;
}

const restarts = (count: number) => (count === 0 ? "" : `  ${count} restarts`);

function activityLines(swarm: SwarmReport): readonly string[] {
  const { rollout, canary, disruptionLock: lock, membershipChange, lastCheckpoint } = swarm;
  return [
    ...(rollout ? rolloutLines(rollout) : []),
    ...(canary ? canaryLines(canary) : []),
    ...(lock ? [disruptionLine(lock)] : []),
    ...(membershipChange
      ? [
          `change  the request ${cyan(`"${membershipChange.id}"`)} to the chain moves ${membershipChange.powerMoved} voting power`,
        ]
      : []),
    ...(swarm.archive?.state === "Behind" || swarm.archive?.state === "Failing"
      ? [`archive ${swarm.archive.state}: ${swarm.archive.message}`]
      : []),
    ...(swarm.extensions ?? []).map(
      ({ kind, name, ready, reason, message }) =>
        `${kind === "SwarmExport" ? "export " : "agent  "} ${name} ${ready ? green(reason) : yellow(reason)}: ${message}`,
    ),
    ...(swarm.announcedChanges ?? []).map(
      ({ bic, control, value, dueAt, by }) =>
        `control ${yellow(`${control} of ${bic}`)} becomes ${value} at ${dueAt}, ordered by ${by === "bank" ? "the bank" : by}`,
    ),
    ...(swarm.unreachablePeers ?? []).map(({ seat, address, message }) => `peer    ${seat} at ${address}: ${message}`),
    ...(lastCheckpoint
      ? [
          `checkpoint ${lastCheckpoint.name} at height ${lastCheckpoint.height}${lastCheckpoint.verified ? ", verified" : ""}`,
        ]
      : []),
    ...(swarm.recoveryPoint ? [recoveryLine(swarm.recoveryPoint)] : []),
  ];
}

const recoveryLine = ({ basis, seconds, message }: NonNullable<SwarmReport["recoveryPoint"]>) =>
  `recovery point ${seconds === undefined ? yellow(basis) : `${seconds} s`}: ${message}`;

function disruptionLine({ purpose, seats, acquiredAt }: NonNullable<SwarmReport["disruptionLock"]>): string {
  const what = {
    restart: `restarting ${seats.join(", ")}`,
    membership: seats.length === 0 ? "changing the validator set" : `changing ${seats.join(", ")}`,
    parameters: "changing the chain's settings",
  }[purpose];
  return `busy    ${cyan(what ?? purpose)} since ${acquiredAt}; other disruptions wait`;
}

function rolloutLines(rollout: NonNullable<SwarmReport["rollout"]>): readonly string[] {
  const { stage, revision, previous = "", paused, updatedSeats, updatedPower, waitingFor, message, seats } = rollout;
  if (stage === "Idle" && waitingFor === "" && message === "") return [];
  const colour = message !== "" ? red : stage === "Promoted" ? green : cyan;
  const { fromRelease: from = previous, toRelease: to = revision } = rollout;
  const revisions = from === "" ? "" : ` to ${to} from ${from}`;
  const { shadowedBlocks, shadowedPayments, excludedDefectsPerMillion } = rollout;
  const details = [
    ...(message === "" ? [] : [red(message)]),
    ...(waitingFor === "" || waitingFor === message ? [] : [waitingFor]),
    // While the rollout waits for a person, `waitingFor` already has these counts.
    ...(shadowedBlocks === undefined || stage === "AwaitingPromotion"
      ? []
      : [describeShadowing(shadowedBlocks, shadowedPayments ?? 0, excludedDefectsPerMillion ?? 1_000_000)]),
    ...rollout.analysis.map(findingLine),
    ...(seats.length === 0
      ? []
      : table([{ title: "blue (old) pod" }, { title: "green (new) pod" }], seats.map(pairCells))),
  ];
  const all = seats.length === 0 ? "" : `of ${seats.length} `;
  return [
    `rollout ${colour(stage)}${paused ? yellow(", paused") : ""}${revisions}; seats that run it: ${updatedSeats} ${all}with ${updatedPower} voting power`,
    ...details.map((line) => `        ${line}`),
  ];
}

function pairCells({ holder, ...pair }: PairReport): readonly string[] {
  const cell = (identity: string, height: number | null, holds: boolean) =>
    `${identity}  block ${height ?? "?"}${holds ? bold("  holds the seat") : ""}`;
  return [cell(pair.blue, pair.blueHeight, holder === "blue"), cell(pair.green, pair.greenHeight, holder === "green")];
}

const findingLine = ({ verdict, message }: { readonly verdict: string; readonly message: string }) =>
  `${findingColours[verdict]?.(verdict) ?? verdict}  ${message}`;

function canaryLines({ stage, seats, until, analysis, message, waitingFor }: NonNullable<SwarmReport["canary"]>) {
  const colour = { Promoted: green, Aborted: red, Inconclusive: yellow }[stage] ?? cyan;
  const due = stage === "Watching" && until !== undefined ? ` until ${until}` : "";
  const where = seats.length === 0 ? "" : ` on ${seats.join(", ")}${due}`;
  // During the trial the findings already say what it waits for.
  const findings = analysis.map((finding) => `        ${findingLine(finding)}`);
  const summary = findings.length > 0 ? "" : message || waitingFor;
  return [`canary  ${colour(stage)}${where}${summary === "" ? "" : `: ${summary}`}`, ...findings];
}

const findingColours: Readonly<Record<string, (text: string) => string>> = {
  NotWorse: green,
  Worse: red,
  Unclear: dim,
};

function roleLines({ roles }: SwarmReport): readonly string[] {
  if (!roles) return [];
  const { primary, leading, regionLoss } = roles;
  const named = (["primary", "secondary", "audit"] as const).flatMap((role) =>
    roles[role] ? `${role} ${roles[role]}` : [],
  );
  const colour = leading === primary ? green : yellow;
  const lead = primary ? `; ${colour(`${leading ?? "no region"} leads`)}` : "";
  return [`roles   ${named.join(", ")}${lead}`, `        ${regionLoss}`];
}

/** Every single cluster gets this note, so it has to say that nothing is broken. */
function heavySiteLines({ name, sites, power }: SwarmReport): readonly string[] {
  const single = power?.total ? [{ name, own: true, needsKeyApproval: false }] : [];
  const heavy = sites.length === 0 ? single : sites.filter(({ aboveFault }) => aboveFault);
  const notes = heavy.map(({ name, own, needsKeyApproval }) => {
    const keys = needsKeyApproval
      ? "its owner must approve new validator keys"
      : "whoever has its operator's key can replace its validators";
    return `note    ${own ? "this cluster" : `site ${name}`} has so much voting power that losing it stops payments; ${keys}`;
  });
  const advice = "fine for a trial; for production, see docs/operations/stolen-keys.md#require-approval-of-new-keys";
  return heavy.every(({ needsKeyApproval }) => needsKeyApproval) ? notes : [...notes, `        ${dim(advice)}`];
}

/** A single cluster has nothing to compare. */
function siteLines(sites: SwarmReport["sites"]): readonly string[] {
  if (sites.every(({ own }) => own)) return [];
  const states: Readonly<Record<string, string>> = {
    yes: green("voting"),
    partly: yellow("partly absent"),
    no: red("absent"),
  };
  return table(
    ["site", "voting power", "seats", "protocol", "state"].map((title) => ({ title })),
    sites.map(({ name, own, power, weight, seats, protocolVersion, voting }) => [
      own ? `${bold(name)} (here)` : name,
      power === weight ? String(power) : `${power}, granted ${weight}`,
      String(seats),
      String(protocolVersion),
      seats === 0 ? cyan("joining") : (states[voting] ?? yellow("unknown")),
    ]),
  );
}

/** Regions with their seats beneath them; columns are aligned across all regions. */
function regionLines(regions: readonly RegionReport[]): readonly string[] {
  const rows = regions.flatMap(({ seats }) => seats).map(seatCells);
  const cells = table(
    Array.from({ length: Math.max(0, ...rows.map((row) => row.length)) }, () => ({ title: "" })),
    rows,
  ).slice(1);
  let next = 0;
  return regions.flatMap(({ name, power, required, degraded, seats }, i) => {
    const last = i === regions.length - 1;
    const mode = degraded
      ? yellow("degraded: payments settle without this region for now")
      : describeRequirement(required);
    return [
      `${last ? "└" : "├"}─ ${bold(name)}  voting power ${power}; ${mode}`,
      ...seats.map((_, n) => `${last ? " " : "│"}  ${n === seats.length - 1 ? "└" : "├"}─ ${cells[next++] ?? ""}`),
    ];
  });
}

const describeRequirement = (required: number) =>
  required > 0
    ? `each payment is stored here before it settles${required > 1 ? `, by ${required} voting power` : ""}`
    : "payments may settle before they are stored here";

const seatCells = (seat: SeatReport): readonly string[] => [
  seat.name,
  `power ${seat.power}`,
  healthText(seat),
  `block ${seat.height ?? "?"}${seat.lag ? `, ${seat.lag} behind` : ""}`,
  seat.managed ? podText(seat.pod) : dim("run elsewhere"),
  [seat.problem && yellow(seat.problem), demotionText(seat)].filter(Boolean).join("; "),
];

const demotionText = ({ demotion }: SeatReport): string =>
  demotion
    ? yellow(
        `demoted as leader: proposes fewer blocks, because its own were ${demotion.reason === "slow" ? "late" : "missing"} (score ${demotion.score})`,
      )
    : "";

function podText(pod: SeatReport["pod"]): string {
  if (pod === null) return "";
  return `pod ${pod.name} ${pod.state}${pod.node === "" ? "" : dim(` on ${pod.node}`)}${restarts(pod.restarts)}`;
}

const healthWords: Readonly<Record<SeatReport["health"], string>> = {
  healthy: green("voting"),
  joining: cyan("joining"),
  silent: red("not voting"),
  missed: red("down"),
  unseen: yellow("vote not seen"),
  absent: yellow("no validator"),
};

function healthText({ health, replacedAt }: SeatReport): string {
  const left = replacedAt === null ? 0 : Math.ceil((Date.parse(replacedAt) - Date.now()) / 1_000);
  return left > 0 && left < 3_600 ? `${healthWords[health]}, replaced in ${left} s` : healthWords[health];
}

/** All conditions with their sentences; the colour marks the bad ones. */
function conditionLines(conditions: SwarmReport["conditions"]): readonly string[] {
  const isHealthy = ({ type, status }: SwarmReport["conditions"][number]) =>
    type === "Stalled" || type === "Reconciling" ? status === "False" : status === "True";
  return table(
    [{ title: "condition" }, { title: "status" }, { title: "reason" }],
    conditions.map((each) => [
      each.type,
      isHealthy(each) ? green(each.status) : each.status === "Unknown" ? dim(each.status) : yellow(each.status),
      `${each.reason}: ${each.message}`,
    ]),
  );
}

/** All swarms, one line each. */
function swarmTable(swarms: readonly SwarmReport[]): readonly string[] {
  return table(
    [
      { title: "name" },
      { title: "ready" },
      { title: "seats", right: true },
      { title: "voting power", right: true },
      { title: "needed", right: true },
      { title: "tolerates", right: true },
      { title: "epoch", right: true },
      { title: "progress" },
    ],
    swarms.map(({ name, ready, deleting, replicas, regions, power, epoch, conditions }) => [
      bold(name),
      deleting ? red("deleting") : ready ? green("yes") : yellow("no"),
      `${replicas.inForce}/${replicas.wanted}`,
      power ? `${power.available}/${power.total}` : "-",
      power ? String(power.total - power.fault) : "-",
      power ? describeTolerance({ regions, power }) : "-",
      String(epoch),
      conditions.find(({ type }) => type === "Reconciling")?.message ?? "",
    ]),
  );
}
