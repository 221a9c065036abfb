/** Reads the state of audit trails from the validators' metrics, which Grafana shows too. */

import { fetchText } from "../../../operator/observe/samples/metrics-source-interface.ts";
import { parseExposition } from "../../../operator/observe/samples/prometheus-text-parser.ts";
import type { LiveSwarm } from "../../live/observer.ts";
import type { ConsoleAudit, ConsoleTrail } from "../data-source.ts";

const recordsMetric = "audit_trail_records";
const unarchivedMetric = "audit_trail_unarchived_bytes";
const archiveSeenMetric = "audit_trail_archive_seen";
const signedUntilMetric = "audit_signed_until_timestamp_seconds";
const wanted = new Set([recordsMetric, unarchivedMetric, archiveSeenMetric, signedUntilMetric]);

/** Half of the interval at which trails are signed. */
const pollIntervalMs = 2_500;

export interface AuditFeed {
  readonly audit: () => ConsoleAudit;
  readonly close: () => void;
}

/** Returns the text of a validator's metrics; "" if it does not answer. */
export type ReadMetrics = (seat: LiveSwarm["endpoints"]["seats"][number], signal: AbortSignal) => Promise<string>;

const fetchMetrics: ReadMetrics = async ({ metrics }, signal) => {
  const answer = await fetchText(`${metrics}/metrics`, {}, signal);
  return answer.kind === "body" ? answer.text : "";
};

/** Polls the validators while a console is open, and calls `changed` after each round. */
export function followAudit(
  view: Pick<LiveSwarm, "endpoints">,
  isWatched: () => boolean,
  changed: () => void,
  readMetrics = fetchMetrics,
): AuditFeed {
  const closing = new AbortController();
  let audit: ConsoleAudit = { trails: [], signedUntil: null };
  let polling = false;

  const poll = async () => {
    if (polling || !isWatched()) return;
    polling = true;
    const answers = await Promise.all(
      view.endpoints.seats.map(async (each) => ({ seat: each.seat, text: await readMetrics(each, closing.signal) })),
    );
    polling = false;
    audit = describeAudit(answers, audit, Date.now());
    if (!closing.signal.aborted) changed();
  };

  void poll();
  const timer = setInterval(poll, pollIntervalMs);
  timer.unref();
  return {
    audit: () => audit,
    close() {
      clearInterval(timer);
      closing.abort();
    },
  };
}

/** `answers` are metrics by seat; a seat without any keeps its last state. `now` is in ms since the Unix epoch. */
export function describeAudit(
  answers: readonly { readonly seat: string; readonly text: string }[],
  before: ConsoleAudit,
  now: number,
): ConsoleAudit {
  let until = before.signedUntil ?? 0;
  const trails = answers.flatMap(({ seat, text }): readonly ConsoleTrail[] => {
    const known = before.trails.find((trail) => trail.seat === seat);
    const parsed = parseExposition(text, wanted);
    const values = new Map(parsed.kind === "samples" ? parsed.samples.map(({ name, value }) => [name, value]) : []);
    const size = values.get(recordsMetric);
    if (size === undefined) return known ? [known] : [];
    until = Math.max(until, 1_000 * (values.get(signedUntilMetric) ?? 0));
    const signedAt = known?.records === size ? known.signedAt : now;
    const unarchivedBytes = values.get(archiveSeenMetric) === 1 ? (values.get(unarchivedMetric) ?? null) : null;
    return [{ seat, records: size, signedAt, unarchivedBytes }];
  });
  return { trails, signedUntil: until === 0 ? null : until };
}
