/** Where webhooks' cursors are kept: in a Kubernetes Lease, whose holder is the one sender, or on the own volume. */
import { randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import { hostname } from "node:os";
import type { Logger } from "pino";
import { sleep } from "../../lib/async/sleep.ts";
import { replaceFile } from "../../lib/fs/durable-files.ts";
import type { Lease, LeaseClient } from "../runtime/lease-client.ts";
import type { Metrics } from "../runtime/metrics.ts";

/** Cursors by name. Senders change them in place, and they are saved periodically. */
export type Cursors = Map<string, string>;

/** Sends from the cursors until the signal aborts. */
type Send = (cursors: Cursors, signal: AbortSignal) => Promise<unknown>;

const decode = (text = "{}"): Cursors => new Map(Object.entries(JSON.parse(text)));
const encode = (cursors: Cursors): string => JSON.stringify(Object.fromEntries(cursors));

/** A holder stops sending `renewDeadline` after its last renewal began; others take over after `duration`. In ms. */
const LEASE_TIMES = { duration: 15_000, renewDeadline: 10_000, interval: 1_000 };
const ANNOTATION = "validatorswarm.io/webhook-cursors";

/** The cursors have a file of their own, because they stay valid when the chain is restored and its store replaced. */
export async function sendWithLocalCursors(file: string, send: Send, signal: AbortSignal): Promise<void> {
  // Without its cursor a webhook would skip its backlog.
  const unlessAbsent = (error: NodeJS.ErrnoException) => (error.code === "ENOENT" ? undefined : Promise.reject(error));
  const cursors = decode(await readFile(file, "utf8").catch(unlessAbsent));
  let saved = encode(cursors);
  async function save(): Promise<void> {
    const text = encode(cursors);
    try {
      if (text !== saved) await replaceFile(file, text);
      saved = text;
    } catch {
      // An unsaved cursor only repeats entries.
    }
  }
  async function saveRepeatedly(): Promise<void> {
    for (; !signal.aborted; await sleep(LEASE_TIMES.interval, signal)) await save();
  }
  await Promise.all([send(cursors, signal), saveRepeatedly()]);
  await save();
}

interface ElectionOptions {
  readonly client: LeaseClient;
  readonly metrics: Pick<Metrics, "gateway_webhook_sender">;
  readonly log: Logger;
  readonly signal: AbortSignal;
  readonly times?: typeof LEASE_TIMES;
}

/** Competes for the Lease until the signal aborts, and sends while this process holds it. */
export async function sendWhileLeader(options: ElectionOptions, send: Send): Promise<void> {
  const { client, metrics, log, signal, times = LEASE_TIMES } = options;
  const identity = `${hostname()}_${randomUUID()}`;
  let seen = { version: "", at: 0 };
  let lastError = "";
  for (; !signal.aborted; await sleep(times.interval, signal)) {
    metrics.gateway_webhook_sender.set({ lease: client.name }, 0);
    try {
      const lease = await client.read();
      const version = lease.metadata.resourceVersion ?? "";
      // Expiry is measured on this clock alone, so clock skew does not matter.
      if (version !== seen.version) seen = { version, at: performance.now() };
      const isFree = (lease.spec?.holderIdentity || identity) === identity;
      if (isFree || performance.now() > seen.at + times.duration) await lead(options, identity, lease, send);
      lastError = "";
    } catch (error) {
      if (String(error) !== lastError) log.warn({ reason: String(error) }, "the webhooks' Lease cannot be used");
      lastError = String(error);
    }
  }
}

/** Every write is conditional on the Lease's version, so a former holder cannot move a cursor. */
async function lead(options: ElectionOptions, identity: string, found: Lease, send: Send): Promise<void> {
  const { client, metrics, log, times = LEASE_TIMES } = options;
  const cursors = decode(found.metadata.annotations?.[ANNOTATION]);
  const lost = new AbortController();
  const signal = AbortSignal.any([options.signal, lost.signal]);
  let lease = found;
  let expiry: NodeJS.Timeout | undefined;
  async function write(holderIdentity: string): Promise<void> {
    const began = performance.now();
    const annotations = { ...lease.metadata.annotations, [ANNOTATION]: encode(cursors) };
    const renewTime = new Date().toISOString().replace("Z", "000Z");
    const spec = { holderIdentity, renewTime, leaseDurationSeconds: Math.ceil(times.duration / 1000) };
    const written = await client.write({ metadata: { ...lease.metadata, annotations }, spec });
    if (written === "conflict") return lost.abort();
    lease = written;
    clearTimeout(expiry);
    expiry = setTimeout(() => lost.abort(), Math.max(0, began + times.renewDeadline - performance.now())).unref();
  }
  async function renew(): Promise<void> {
    for (; !signal.aborted; await sleep(times.interval, signal)) await write(identity).catch(() => {});
  }

  await write(identity);
  if (lost.signal.aborted) return;
  log.info("this gateway sends the webhooks");
  metrics.gateway_webhook_sender.set({ lease: client.name }, 1);
  await Promise.all([send(cursors, signal), renew()]).finally(() => lost.abort());
  await write("");
}
