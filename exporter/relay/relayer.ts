/** Runs both directions of a link, through every failure of its chains. */
import { sleep } from "../../lib/async/sleep.ts";
import { relayRoundMs } from "../../protocol/ledger/state/links/timing.ts";
import type { ExporterConfig, LinkConfig } from "../config.ts";
import { connectSources } from "../connect-sources.ts";
import { messageOf } from "../status.ts";
import { createDirection } from "./direction.ts";
import type { DirectionMonitor, RelayMonitor } from "./monitor.ts";
import { askAnyOf, type Source } from "./validators.ts";

/** Relays with one configuration until the signal aborts. */
export async function runRelayer(
  config: ExporterConfig,
  link: LinkConfig,
  monitors: RelayMonitor,
  signal: AbortSignal,
) {
  async function carry(from: readonly Source[], to: readonly Source[], monitor: DirectionMonitor): Promise<void> {
    const ends = { sender: askAnyOf(from, signal), receiver: askAnyOf(to, signal) };
    const round = createDirection({ name: link.name, ...ends, monitor, now: () => performance.now() });
    while (!signal.aborted) {
      await round().catch((error) => signal.aborted || monitor.failed(messageOf(error)));
      await sleep(relayRoundMs, signal);
    }
  }

  const shard = connectSources(config);
  const hub = connectSources({ tls: config.tls, sources: link.hub.map((source) => ({ ...source, archive: false })) });
  await Promise.all([
    carry(shard.sources, hub.sources, monitors.toHub),
    carry(hub.sources, shard.sources, monitors.fromHub),
  ]);
  shard.close();
  hub.close();
}
