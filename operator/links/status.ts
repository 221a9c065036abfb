/** Reports links: at a shard as its relayer sees them, and at a hub as its shards report them. */

import { type DirectionStatus, directions, relayStatusSchema, staleSeconds } from "../../client/relay-status.ts";
import { tryParseJson } from "../../lib/json.ts";
import { maxLinks } from "../../protocol/ledger/state/links/state.ts";
import type { LinkSpec, LinkStatus } from "../api/spec/links.ts";
import type { Condition, ValidatorSwarmStatus } from "../api/status.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import type { ObjectCache } from "../kube/informers.ts";
import { pods } from "../kube/kinds.ts";
import { idOf, type StoredObject } from "../kube/object-types-and-accessors.ts";
import { componentOf } from "../objects/names.ts";
import { findHub, shardsOf, statusOf } from "../observe/hub-and-shards.ts";
import { createPodMonitor } from "../observe/pod-monitor.ts";
import { conditionOf } from "../plan/checkpoints/status.ts";
import type { Report } from "../plan/observed-state-types.ts";

interface LinkInput {
  readonly objects: ObjectCache;
  readonly swarm: StoredObject;
  readonly spec: ValidatorSwarmSpec;
  readonly reports: readonly Pick<Report, "role" | "awaitsHub">[];
  /** At a hub: the shards to which its ledger has an open link. Absent while unknown. */
  readonly onChain?: readonly string[] | undefined;
  readonly before: ValidatorSwarmStatus | undefined;
  /** ms since the Unix epoch. */
  readonly now: number;
}

type Finding = Pick<Condition, "status" | "reason" | "message">;
type State = DirectionStatus["state"];

const askRelayer = createPodMonitor(
  (text) => relayStatusSchema.safeParse(tryParseJson(text)).data,
  (what) => `The relayer ${what}.`,
);

const worstFirst = ["Stale", "Unknown", "Withheld"] as const;
const worstOf = (states: readonly State[]): State => worstFirst.find((state) => states.includes(state)) ?? "Current";
const stateOf = (link: LinkStatus | undefined) => (link ? worstOf([link.toHub.state, link.fromHub.state]) : "Unknown");

function findingOf(state: State, problems: readonly string[]): Finding {
  if (state === "Current")
    return { status: "True", reason: state, message: "Messages between hub and shard arrive in both directions." };
  return { status: state === "Unknown" ? "Unknown" : "False", reason: state, message: problems.join(" ") };
}

/** Whole minutes let the status rest while packets arrive. */
const inMinutes = ({ ageSeconds, ...rest }: DirectionStatus) => ({
  ...rest,
  ...(ageSeconds !== undefined && { ageMinutes: Math.floor(ageSeconds / 60) }),
});

function withoutRelayer(finding: Finding, state: State = "Unknown") {
  const direction = { state, message: finding.message };
  return { finding, fields: { link: { toHub: direction, fromHub: direction } } };
}

function reportShard({ objects, swarm, spec, before, now }: LinkInput, wanted: LinkSpec) {
  const hub = findHub(objects, swarm, wanted);
  if (hub.kind === "obstacle") return withoutRelayer({ status: "False", reason: hub.reason, message: hub.message });
  if (spec.hibernate)
    return withoutRelayer({ status: "False", reason: "Hibernating", message: "The shard hibernates." });
  const answer = askRelayer(objects.childrenOf(pods, idOf(swarm)).filter((pod) => componentOf(pod) === "relayer"));
  if (typeof answer === "string") {
    const was = before?.conditions.find(({ type, status }) => type === "Linked" && status === "Unknown");
    const isStale = was && now >= Date.parse(was.lastTransitionTime) + 1_000 * staleSeconds;
    const finding = { status: "Unknown", reason: "RelayerUnavailable", message: answer } as const;
    return withoutRelayer(finding, isStale ? "Stale" : "Unknown");
  }
  const link = { toHub: inMinutes(answer.toHub), fromHub: inMinutes(answer.fromHub) };
  const titles = { toHub: "To the hub", fromHub: "From the hub" };
  const problems = directions.flatMap((each) => (link[each].message ? `${titles[each]}: ${link[each].message}.` : []));
  return { finding: findingOf(stateOf(link), problems), fields: { link } };
}

function reportHub({ objects, swarm, onChain, before }: LinkInput) {
  const swarms = shardsOf(objects, idOf(swarm));
  const opened = before?.shards?.filter((each) => each.opened) ?? [];
  const present = [...swarms].map(([name, shard]) => {
    const link = statusOf(shard)?.link;
    const isOpened = link?.toHub.ageMinutes !== undefined || opened.some((each) => each.name === name);
    return { name, swarm: shard.metadata.name, state: stateOf(link), ...(isOpened && { opened: true }) };
  });
  // Balances and statements wait for a shard until its link is retired.
  const deleted = (onChain ?? opened.map(({ name }) => name))
    .filter((name) => !swarms.has(name))
    .map((name) => ({
      name,
      swarm: name,
      ...before?.shards?.find((each) => each.name === name),
      state: "Stale" as const,
      opened: true,
    }));
  const shards = [...deleted, ...present].slice(0, maxLinks);
  if (shards.length === 0) return undefined;
  const problems = [
    ...deleted.map(
      ({ name, swarm }) => `${name}: its swarm ${swarm} is gone. Restore it, or retire it with swarm link retire.`,
    ),
    ...present.flatMap(({ name, state }) => (state === "Current" ? [] : `${name}: ${state}.`)),
  ];
  return { finding: findingOf(worstOf(shards.map(({ state }) => state)), problems), fields: { shards } };
}

/** The validators say this themselves, so it shows without a relayer too. Their word is not proven, so most must agree. */
function withStoppedPayments(finding: Finding, { reports, spec, swarm }: LinkInput): Finding {
  const validators = reports.filter(({ role }) => role === "validator");
  if (2 * validators.filter(({ awaitsHub }) => awaitsHub).length <= validators.length) return finding;
  const cause = finding.status === "True" ? "" : ` ${finding.message}`;
  if (!spec.links?.[0]) {
    const message = `The restored hub takes no payments until its shards have confirmed where banks pay. Run swarm link renew ${swarm.metadata.name}, and then swarm link audit.${cause}`;
    return { status: "False", reason: "AwaitsShards", message };
  }
  const message = `The shard takes no payments until it has the hub's present directory.${cause}`;
  return { status: "False", reason: "AwaitsHub", message };
}

/** Adds `link` or `shards`, and the condition Linked. A swarm without links gets nothing. */
export function withLinks(status: ValidatorSwarmStatus, input: LinkInput): ValidatorSwarmStatus {
  const { spec, before, now } = input;
  const report = spec.links?.[0] ? reportShard(input, spec.links[0]) : reportHub(input);
  if (!report) return status;
  const finding = { type: "Linked", ...withStoppedPayments(report.finding, input) } as const;
  const condition = conditionOf(before?.conditions ?? [], finding, status.observedGeneration, now);
  return { ...status, ...report.fields, conditions: [...status.conditions, condition] };
}
