/** The exporter's metrics. Each series also has the label `export`, with the export's name. */

import { directions, linkStates } from "../client/relay-status.ts";
import type { MetricDefinition } from "../lib/service/metrics.ts";

export const metricTable = {
  swarm_exporter_height: { type: "gauge", labels: {}, help: "Height up to which the sink has all bookings." },
  swarm_exporter_lag_blocks: {
    type: "gauge",
    labels: {},
    help: "Proven blocks that are not exported yet. Absent while unknown.",
  },
  swarm_exporter_lag_seconds: {
    type: "gauge",
    labels: {},
    help: "Time by which the sink is behind the chain. Absent while unknown.",
  },
  swarm_exporter_stopped: {
    type: "gauge",
    labels: {
      reason: [
        "SourcesUnavailable",
        "RangeMissing",
        "RangeRefused",
        "OtherChain",
        "RestoreNotAccepted",
        "SinkUnavailable",
        "SinkRefused",
      ],
    },
    help: "1 while the export is stopped for this reason.",
  },
  swarm_exporter_bookings_total: { type: "counter", labels: {}, help: "Bookings that this process has committed." },
  swarm_exporter_conflicts_total: { type: "counter", labels: {}, help: "Commits lost to another exporter." },
  swarm_exporter_refused_ranges_total: {
    type: "counter",
    labels: { source: "open" },
    help: "Block ranges that did not verify.",
  },
} as const satisfies Record<string, MetricDefinition>;

/** A relayer's metrics. Each series also has the label `link`, with the link's name. */
export const relayMetricTable = {
  swarm_link_age_seconds: {
    type: "gauge",
    labels: { direction: directions },
    help: "Age of the newest packet that the receiver has taken. Absent while unknown, and before the first.",
  },
  swarm_link_state: {
    type: "gauge",
    labels: { direction: directions, state: linkStates },
    help: "1 for the state of each direction. `/status` has the reason.",
  },
} as const satisfies Record<string, MetricDefinition>;
