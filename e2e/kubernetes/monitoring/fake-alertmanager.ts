/** Receives alerts from Prometheus in place of an Alertmanager, and lets the suite wait for them. */
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { z } from "zod";
import { listenLocally } from "../../../lib/testing/free-port.ts";
import { subscribeTo, waitForCondition } from "../../../testkit/wait.ts";

export interface FakeAlertmanager {
  /** `host:port`, for `alertmanagers`. */
  readonly address: string;
  /** Every alert that has fired since the last call, with its labels. */
  readonly drainFired: () => readonly Readonly<Record<string, string>>[];
  /** Resolves as soon as exactly these alerts fire; rejects after `ms` of scaled time. */
  readonly waitForFiring: (names: readonly string[], ms: number) => Promise<number>;
  readonly close: () => Promise<void>;
}

/** Alertmanager's API v2. */
const alertsSchema = z.array(
  z.object({ labels: z.record(z.string(), z.string()), endsAt: z.iso.datetime({ offset: true }) }),
);

export async function startFakeAlertmanager(): Promise<FakeAlertmanager> {
  const active = new Map<string, Readonly<Record<string, string>>>();
  const listeners = new Set<() => void>();
  let fired: Readonly<Record<string, string>>[] = [];
  const server = createServer(async (request, response) => {
    for (const { labels, endsAt } of alertsSchema.parse(await json(request))) {
      const key = JSON.stringify(labels);
      if (Date.parse(endsAt) <= Date.now()) active.delete(key);
      else {
        if (!active.has(key)) fired.push(labels);
        active.set(key, labels);
      }
    }
    response.end();
    for (const listener of [...listeners]) listener();
  });
  const port = await listenLocally(server);
  const firing = () => [...new Set([...active.values()].map(({ alertname }) => alertname ?? ""))].toSorted();
  return {
    address: `127.0.0.1:${port}`,
    drainFired() {
      const before = fired;
      fired = [];
      return before;
    },
    async waitForFiring(names, ms) {
      const matches = () => firing().join() === names.toSorted().join();
      const describe = () => `[${names}] fire. Now: [${firing()}]`;
      return Math.round((await waitForCondition(subscribeTo(listeners), matches, ms, describe)) / 1_000);
    },
    close() {
      const closed = Promise.withResolvers<void>();
      server.close(() => closed.resolve());
      server.closeAllConnections();
      return closed.promise;
    },
  };
}
