/** The Kubernetes Lease that elects the webhooks' one sender, and through which all gateways share its records. */

import { randomUUID } from "node:crypto";
import { hostname } from "node:os";
import type { Logger } from "pino";
import { CURSORS_ANNOTATION, MAX_ANNOTATION_LENGTH } from "../../../client/shard-room.ts";
import { anySignal } from "../../../lib/async/any-signal.ts";
import { sleep } from "../../../lib/async/sleep.ts";
import type { Lease, LeaseClient } from "../../runtime/lease-client.ts";
import type { Metrics } from "../../runtime/metrics.ts";
import { decodeRecords, encodeRecords, hasEpoch, mergeRecords, type Records } from "./records.ts";

/** A holder stops sending `renewDeadline` after its last renewal began; others take over after `duration`. In ms. */
const LEASE_TIMES = { duration: 15_000, renewDeadline: 10_000, interval: 1_000 };
/** A holder that has missed a shard for this long lets another gateway try, ms. */
const HAND_OVER_MS = 120_000;
/** Other gateways write replays, which must not cost the holder its renewal. */
const WRITE_ATTEMPTS = 4;

interface LeaseOptions {
  readonly client: LeaseClient;
  /** They are merged with those of the Lease, in place. */
  readonly records: Records;
  /** While it is false, the Lease is left to gateways that can read the feeds. */
  readonly seesChain: () => boolean;
  readonly seesAllChains: () => boolean;
  readonly metrics: Pick<Metrics, "gateway_webhook_sender">;
  readonly log: Logger;
}

export class WebhookLease {
  /** What the Lease had when it was last read or written. */
  stored: Records = new Map();
  private readonly options: LeaseOptions;
  private readonly identity = `${hostname()}_${randomUUID()}`;
  /** The last renewal, and when it was first seen. Expiry is measured on this clock alone, so skew does not matter. */
  private seen = { holder: "", renewTime: "", at: 0 };
  private term: { readonly lost: AbortController; expiry?: NodeJS.Timeout } | undefined;
  private lastError = "";

  constructor(options: LeaseOptions) {
    this.options = options;
  }

  get isHeldHere(): boolean {
    return this.term?.lost.signal.aborted === false;
  }

  /** True while some gateway is known to hold it. */
  get isHeld(): boolean {
    return this.seen.holder !== "" && performance.now() < this.seen.at + LEASE_TIMES.duration;
  }

  /** Competes for the Lease until the signal aborts, and sends while this process holds it. */
  async run(send: (until: AbortSignal) => Promise<unknown>, signal: AbortSignal, wait = sleep): Promise<void> {
    const { client, seesChain, seesAllChains, metrics, log } = this.options;
    const renew = async (until: AbortSignal) => {
      let sawAllAt = performance.now();
      for (; !until.aborted; await wait(LEASE_TIMES.interval, until)) {
        if (seesAllChains()) sawAllAt = performance.now();
        if (seesChain() && performance.now() < sawAllAt + HAND_OVER_MS) await this.exchange(this.identity);
        else this.term?.lost.abort();
      }
    };
    for (; !signal.aborted; await wait(LEASE_TIMES.interval, signal)) {
      metrics.gateway_webhook_sender.set({ lease: client.name }, 0);
      await this.exchange(seesChain() ? this.identity : "");
      if (this.term === undefined) continue;
      const { lost } = this.term;
      const until = anySignal(signal, lost.signal);
      log.info("this gateway sends the webhooks");
      metrics.gateway_webhook_sender.set({ lease: client.name }, 1);
      await Promise.all([send(until), renew(until)]).finally(() => lost.abort());
      this.term = undefined;
      await this.exchange("");
      // The others look once in each interval.
      await wait(LEASE_TIMES.interval, signal);
    }
  }

  /** Merges the records both ways. Unless another gateway holds the Lease, `holder` then does; "" releases it. */
  private async exchange(holder: string): Promise<void> {
    try {
      for (let attempt = 0; attempt < WRITE_ATTEMPTS; attempt++) if (await this.tryExchange(holder)) break;
      this.lastError = "";
    } catch (error) {
      const reason = String(error);
      if (reason !== this.lastError) this.options.log.warn({ reason }, "the webhooks' Lease cannot be used");
      this.lastError = reason;
    }
  }

  /** Returns false if the Lease has changed between reading and writing. */
  private async tryExchange(holderIdentity: string): Promise<boolean> {
    const { client, records } = this.options;
    const found = await client.read();
    this.observe(found);
    const isOthers = this.isHeld && this.seen.holder !== this.identity;
    if (isOthers) this.term?.lost.abort();
    if (isOthers && records.entries().every(([key, record]) => hasEpoch(this.stored, key, record))) return true;
    const began = performance.now();
    const annotations = {
      ...found.metadata.annotations,
      [CURSORS_ANNOTATION]: encodeRecords(records, MAX_ANNOTATION_LENGTH),
    };
    const renewTime = new Date().toISOString().replace("Z", "000Z");
    const renewal = { holderIdentity, renewTime, leaseDurationSeconds: Math.ceil(LEASE_TIMES.duration / 1000) };
    const spec = isOthers ? found.spec : renewal;
    const written = await client.write({ metadata: { ...found.metadata, annotations }, spec });
    if (written === "conflict") return false;
    this.observe(written);
    if (!isOthers && holderIdentity !== "") this.holdUntil(began + LEASE_TIMES.renewDeadline);
    return true;
  }

  private observe({ metadata, spec }: Lease): void {
    this.stored = decodeRecords(metadata.annotations?.[CURSORS_ANNOTATION]);
    mergeRecords(this.options.records, this.stored);
    const { holderIdentity: holder = "", renewTime } = spec ?? {};
    // A Lease that was deleted or emptied has not been released: its holder may still be sending.
    if (!renewTime) return;
    if (holder !== this.seen.holder || renewTime !== this.seen.renewTime)
      this.seen = { holder, renewTime, at: performance.now() };
  }

  private holdUntil(time: number): void {
    this.term ??= { lost: new AbortController() };
    const { lost, expiry } = this.term;
    clearTimeout(expiry);
    this.term.expiry = setTimeout(() => lost.abort(), Math.max(0, time - performance.now())).unref();
  }
}
