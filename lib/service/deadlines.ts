/**
 * Everything that expires unless a person renews it: one table, and one metric that every program reports it in. The
 * alerts RenewalDue and ExpiryImminent read the metric, and docs/operations/upkeep.md has a section for each row.
 */
import type { MetricDefinition, Scrape } from "./metrics.ts";

const dayMs = 86_400_000;

interface Notice {
  /** How long before the expiry the warning begins, days. */
  readonly warnDays: number;
  /** How long before it the on-call engineer is paged, days. Absent: never, since no bank's payments stop at once. */
  readonly pageDays?: number;
}

const certificate = { warnDays: 30, pageDays: 7 };
/** Replacing an authority means issuing all of its certificates again. */
const authority = { warnDays: 90, pageDays: 14 };

export const deadlineKinds = {
  "gateway-certificate": certificate,
  "swarm-certificate": certificate,
  "site-authority": authority,
  "outgoing-authority": authority,
  "export-certificate": { warnDays: 30 },
  "scheme-rules": { warnDays: 60 },
  "bank-authority": authority,
  "bank-system": certificate,
  "bank-person": { warnDays: 30 },
  "header-signer": certificate,
  "screening-client": certificate,
  "screening-server": certificate,
  "webhook-server": certificate,
  // An anchor lasts 14 days and is moved daily, so the warning begins after three failures.
  "trust-anchor": { warnDays: 11, pageDays: 4 },
} as const satisfies Readonly<Record<string, Notice>>;

export type DeadlineKind = keyof typeof deadlineKinds;

/** Times are ms since the Unix epoch. */
export interface Validity {
  /** Absent if the notice is not to shrink with the lifetime. */
  readonly from?: number;
  readonly until: number;
}

/** That of something unreadable. Unknown is never healthy, so it counts as long expired. */
export const unreadable: Validity = { until: 0 };

export interface Deadline extends Validity {
  readonly kind: DeadlineKind;
  /** The bank's BIC, or the site's, export's or chain's name; "" for the swarm's own. */
  readonly party: string;
  /** Which of the party's it is. It becomes a label, so it is never a text that a stranger chooses. */
  readonly name: string;
}

const stages = ["due", "urgent", "expiry"] as const;
type Stage = (typeof stages)[number];

/** How many of the names that have reached a stage are reported for it, of each kind and party. */
const maxPastNames = 10;

export const deadlineMetric = {
  type: "gauge",
  labels: { kind: "open", party: "open", name: "open", stage: stages },
  help: `When the renewal of a certificate, authority or anchor is due, when it is urgent, and when that expires (docs/operations/upkeep.md). For each kind, party and stage, it has the next name to reach the stage, and the last ${maxPastNames} that have.`,
} as const satisfies MetricDefinition;

/**
 * Returns the time of each stage, ms since the Unix epoch. Issuers renew with a third of the lifetime left, so the
 * warning takes at most the last quarter, and the page the last sixteenth.
 */
function stagesOf({ kind, from = Number.NEGATIVE_INFINITY, until }: Deadline) {
  const { warnDays, pageDays }: Notice = deadlineKinds[kind];
  const before = (days: number, share: number) => until - Math.min(days * dayMs, Math.max(0, until - from) * share);
  const urgent = pageDays === undefined ? Number.POSITIVE_INFINITY : before(pageDays, 1 / 16);
  return { due: before(warnDays, 1 / 4), urgent, expiry: until };
}

/** Returns the times of each name. The parts of one chain share a name, which then has the earliest time of each stage. */
const timesByName = (deadlines: readonly Deadline[]) =>
  Array.from(
    Map.groupBy(deadlines, ({ name }) => name),
    ([name, parts]) => {
      const staged = parts.map(stagesOf);
      const first = (stage: Stage) => Math.min(...staged.map((part) => part[stage]));
      return { name, due: first("due"), urgent: first("urgent"), expiry: first("expiry") };
    },
  );

/**
 * Returns the series of `deadlineMetric`, in seconds. `now`: ms since the Unix epoch. Each kind and party has its own
 * bound, so no party can make them many, or hide another's. The newest to reach a stage are kept, so whatever is left to
 * expire cannot keep the next from raising its alerts.
 */
export function deadlineSamples(deadlines: readonly Deadline[], now: number) {
  const groups = Map.groupBy(deadlines, ({ kind, party }) => `${kind} ${party}`);
  return [...groups.values()].flatMap((group) => {
    const { kind, party } = group[0]!;
    const named = timesByName(group);
    const reported = stages.flatMap((stage) => {
      const inOrder = named.filter((times) => Number.isFinite(times[stage])).sort((a, b) => a[stage] - b[stage]);
      const past = inOrder.filter((times) => times[stage] <= now).length;
      return inOrder.slice(Math.max(0, past - maxPastNames), past + 1);
    });
    return [...new Set(reported)].flatMap(({ name, ...times }) =>
      stages.flatMap((stage) => {
        const value = Math.floor(times[stage] / 1_000);
        return Number.isFinite(value) ? { labels: { kind, party, name, stage }, value: Math.max(0, value) } : [];
      }),
    );
  });
}

/** Returns the metric's lines in Prometheus' text format. */
export function deadlineLines(deadlines: readonly Deadline[], now: number): string[] {
  const name = "deadline_timestamp_seconds";
  const quoted = (text: string) => `"${text.replace(/["\\]/g, "\\$&").replaceAll("\n", "\\n")}"`;
  const lines = deadlineSamples(deadlines, now).map(({ labels, value }) => {
    const pairs = Object.entries(labels).map(([label, text]) => `${label}=${quoted(text)}`);
    return `${name}{${pairs.join(",")}} ${value}`;
  });
  return [`# HELP ${name} ${deadlineMetric.help}`, `# TYPE ${name} gauge`, ...lines];
}

/** Adds the deadlines to a program's metrics. `list` is called at each scrape, and must not throw. */
export const withDeadlines =
  (scrape: Scrape, list: () => readonly Deadline[]): Scrape =>
  async () => {
    const { contentType, text } = await scrape();
    return { contentType, text: `${text}\n${deadlineLines(list(), Date.now()).join("\n")}\n` };
  };
