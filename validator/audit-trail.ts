/** Keeps the audit trail of one process from its start, before there is a chain, to its end (docs/operations/audit.md). */

import { type AuditAction, createActionRecord } from "../protocol/audit/trail/record.ts";
import { privateAccessAct } from "../protocol/audit/zone-holders.ts";
import type { Chain } from "./driver/chain/open-ledger.ts";
import type { Observer } from "./driver/service-interfaces.ts";
import type { RecordAction } from "./rpc/access/call-audit.ts";
import type { ReadTrail } from "./rpc/host-process-interface.ts";
import type { Log } from "./rpc/monitoring/logging.ts";
import type { Metrics } from "./rpc/monitoring/metrics.ts";
import type { StoreOptions } from "./storage/store.ts";
import type { Store } from "./storage/types.ts";

export interface ProcessTrail {
  /** Returns the store's options for the trail. */
  readonly optionsFor: (chain: Chain) => StoreOptions["trail"];
  /** Starts publishing the trail, including earlier records. Returns a function that stops publishing. */
  readonly begin: (store: Pick<Store, "trail">) => () => void;
  readonly note: RecordAction;
  /** Undefined if no trail is kept. */
  readonly read: ReadTrail;
  /** Records what the validator does on its own, without a request. */
  readonly observe: Observer;
}

export interface ProcessTrailOptions {
  readonly seat: string;
  readonly release: string;
  /** Size from the configuration; 0 for no trail. */
  readonly bytes: number;

  /** PEM. */
  readonly auditorKey: string | undefined;
  readonly signer: NonNullable<StoreOptions["trail"]>["signer"];
  readonly metrics: Metrics;
  readonly log: Log;
}

/** Interval at which the trail is signed and made durable in its own files, ms. */
const publishIntervalMs = 5_000;
/** Maximum actions recorded per party and minute. Further ones are only counted. */
const maxActionsPerMinute = 60;

function setGauges(metrics: Metrics, trail: NonNullable<Store["trail"]>): void {
  const { bytes, unarchived, archiveSeen, dropped } = trail.status;
  metrics.set("audit_trail_bytes", {}, bytes);
  metrics.set("audit_trail_limit_bytes", {}, trail.status.limit);
  metrics.set("audit_trail_records", {}, trail.head?.size ?? 0);
  metrics.set("audit_trail_dropped_records", {}, dropped);
  metrics.set("audit_trail_unarchived_bytes", {}, unarchived);
  metrics.set("audit_trail_archive_seen", {}, Number(archiveSeen));
}

export function createProcessTrail(options: ProcessTrailOptions): ProcessTrail {
  const { seat, metrics, log } = options;
  let trail: Store["trail"];
  /** Actions recorded before there is a chain. */
  let early: ReturnType<typeof createActionRecord>[] = [];
  let minute = 0;
  /** Number of bytes already reported to the metrics. */
  let counted = 0;
  const actionCounts = new Map<string, number>();

  function add(party: string, act: AuditAction): void {
    const record = createActionRecord(Date.now(), party, act);
    if (trail) trail.logRecord(record);
    else if (early.length < maxActionsPerMinute) early.push(record);
  }

  const note: RecordAction = (party, act) => {
    // These have their own bound. Otherwise a client could hide one behind other calls.
    if (act.act === privateAccessAct) return add(party, act);
    const now = Math.floor(Date.now() / 60_000);
    if (now !== minute) {
      for (const [who, count] of actionCounts)
        if (count > maxActionsPerMinute) add(who, { act: "more", count: count - maxActionsPerMinute });
      actionCounts.clear();
      minute = now;
    }
    const count = (actionCounts.get(party) ?? 0) + 1;
    actionCounts.set(party, count);
    if (count <= maxActionsPerMinute) add(party, act);
  };

  async function publish(): Promise<void> {
    try {
      await trail?.publish();
    } catch (error) {
      metrics.count("audit_trail_faults_total", {});
      log("audit-trail-fault", { error: error instanceof Error ? error.message : String(error) });
    }
    if (!trail) return;
    setGauges(metrics, trail);
    const { written } = trail.status;
    metrics.count("audit_trail_written_bytes_total", {}, written - counted);
    counted = written;
  }

  return {
    optionsFor: ({ chainId }) =>
      options.bytes === 0
        ? undefined
        : {
            origin: `validator-swarm/${chainId}/${seat}`,
            signer: options.signer,
            auditorKey: options.auditorKey,
            bytes: options.bytes,
            now: Date.now,
          },
    begin(store) {
      trail = store.trail;
      trail?.logRecord(createActionRecord(Date.now(), "", { act: "started", release: options.release }));
      for (const record of early) trail?.logRecord(record);
      early = [];
      const publishing = setInterval(() => void publish(), publishIntervalMs);
      return () => clearInterval(publishing);
    },
    note,
    read(known, signedUntil, by) {
      if (signedUntil > 0) metrics.set("audit_signed_until_timestamp_seconds", {}, signedUntil / 1_000);
      return trail?.read(known, by);
    },
    observe(event) {
      switch (event.kind) {
        case "epoch":
          return add("", { act: "epoch", epoch: event.epoch, members: event.powers.length });
        case "equivocation":
          return add("", { act: "equivocation", member: event.offender, evidence: event.evidence });
        case "voting":
          return add("", { act: event.allowed ? "voting-resumed" : "voting-stopped", reason: event.reason });
      }
    },
  };
}
