/** A relayer's status and metrics. */
import type { Logger } from "pino";
import {
  type Direction,
  type DirectionStatus,
  directions,
  maxMessageLength,
  staleSeconds,
} from "../../client/relay-status.ts";
import { createTableMetrics } from "../../lib/service/metrics.ts";
import type { Link } from "../../protocol/ledger/state/links/state.ts";
import { relayMetricTable } from "../metrics-table.ts";

/** A validator's answer counts for this long, ms. */
const answerLifeMs = 20_000;

function watchDirection(direction: Direction, log: Pick<Logger, "warn">) {
  const answers = new Map<string, { readonly at: number; readonly time: number; readonly withheld: boolean }>();
  let problem = "";
  let loggedAt = -Infinity;
  return {
    /** `link`: undefined if the validator knows none. */
    read(validator: string, link: Pick<Link, "time" | "withheld"> | undefined): void {
      for (const [name, { at }] of answers) if (at < Date.now() - answerLifeMs) answers.delete(name);
      answers.set(validator, { at: Date.now(), time: link?.time ?? 0, withheld: link?.withheld === true });
    },
    accepted(): void {
      problem = "";
    },
    failed(message: string): void {
      problem = message.slice(0, maxMessageLength);
      if (Date.now() < loggedAt + answerLifeMs) return;
      loggedAt = Date.now();
      log.warn({ direction, error: problem }, "relay-failed");
    },
    /** Answers are not proven, so most of them count. */
    status(): DirectionStatus {
      const recent = [...answers.values()].filter(({ at }) => at >= Date.now() - answerLifeMs);
      const median = recent.sort((a, b) => a.time - b.time)[(recent.length - 1) >> 1];
      if (!median) return { state: "Unknown", message: problem || "no validator has answered yet" };
      if (median.time === 0) return { state: "Stale", message: problem || "no packet has arrived yet" };
      const ageSeconds = Math.max(0, Math.floor((Date.now() - median.time) / 1_000));
      if (ageSeconds >= staleSeconds)
        return { state: "Stale", message: problem || "one of the chains settles no blocks", ageSeconds };
      if (2 * recent.filter(({ withheld }) => withheld).length >= recent.length)
        return { state: "Withheld", message: "the receiver has not credited all that was sent", ageSeconds };
      return { state: "Current", message: "", ageSeconds };
    },
  };
}

export type DirectionMonitor = ReturnType<typeof watchDirection>;

export function createRelayMonitor(link: string, log: Pick<Logger, "warn">) {
  const metrics = createTableMetrics(relayMetricTable, { link });
  const watched = { toHub: watchDirection("toHub", log), fromHub: watchDirection("fromHub", log) };
  metrics.beforeScrape(() => {
    metrics.clear("swarm_link_age_seconds");
    for (const direction of directions) {
      const { state: present, ageSeconds } = watched[direction].status();
      if (ageSeconds !== undefined) metrics.set("swarm_link_age_seconds", { direction }, ageSeconds);
      for (const state of relayMetricTable.swarm_link_state.labels.state)
        metrics.set("swarm_link_state", { direction, state }, Number(state === present));
    }
  });
  const status = () => ({ toHub: watched.toHub.status(), fromHub: watched.fromHub.status() });
  return { ...watched, status, scrape: metrics.scrape };
}

export type RelayMonitor = ReturnType<typeof createRelayMonitor>;
