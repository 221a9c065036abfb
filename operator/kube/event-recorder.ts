/**
 * Recorder of Kubernetes Events (events.k8s.io/v1), which `kubectl describe` shows. It works on a best-effort basis:
 * reporting never blocks, never fails the caller and never floods the server. Repeated reports become a series in one
 * Event.
 */
import type { EventsV1Event } from "@kubernetes/client-node";
import { createTokenBucket, type Rate, type TokenBucket } from "../../lib/async/token-bucket.ts";
import { createCache } from "../../lib/cache.ts";
import type { ApiClient, ContentType } from "./api-client.ts";
import { type Clock, sleep } from "./clock.ts";
import { events } from "./kinds.ts";
import { microTime } from "./lease.ts";
import { pathOf, type StoredObject } from "./object-types-and-accessors.ts";
import { buildManifest, type Manifest } from "./typed-manifest-builder.ts";

export interface Report {
  readonly type: "Normal" | "Warning";
  /** Reason as one CamelCase word. */
  readonly reason: string;
  /** Action taken or attempted, as one CamelCase word. */
  readonly action: string;
  /** Explanation in one sentence, cut at the server's limit of 1 KiB. */
  readonly note: string;
  /** A step that happens once. It joins no series, and has limits of its own, which other reports cannot use up. */
  readonly isMilestone?: boolean;
}

export interface EventRecorder {
  readonly report: (regarding: StoredObject, report: Report) => void;
  /** Resolves when every report so far has been sent or dropped. */
  readonly flush: () => Promise<void>;
  /** Number of reports that were not written: too many, or refused by the server. */
  readonly dropped: () => number;
}

export interface EventRecorderOptions {
  readonly api: ApiClient;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Name of the reporting controller, e.g. `validatorswarm.io/operator`. */
  readonly controller: string;
  /** Name of this process, e.g. its pod's name. */
  readonly instance: string;
  /** Returns the unique part of an Event's name: at least 32 random bits in hexadecimal. */
  readonly uniqueId: () => string;
  readonly limits?: Partial<EventLimits>;
}

export interface EventLimits {
  /** Rate limit of all requests together. */
  readonly overall: Rate;
  /** Rate limit of new Events for each object. */
  readonly perObject: Rate;
  /** The same for milestones. As many as its burst may be queued beside the other requests. */
  readonly milestones: Rate;
  /**
   * Number of series remembered and of requests queued. Above these limits, the oldest series is forgotten and the
   * newest report dropped.
   */
  readonly remembered: number;
  readonly waiting: number;
  /** Minimum time between two writes of one series. */
  readonly seriesMs: number;
  /** Quiet time after which a series has ended, so that the same report starts a new Event. */
  readonly quietMs: number;
}

const defaultLimits: EventLimits = {
  overall: { perSecond: 5, burst: 50 },
  perObject: { perSecond: 1 / 60, burst: 25 },
  // A seat takes more than a second to move or restart, so rollouts of any size stay below this.
  milestones: { perSecond: 1, burst: 256 },
  remembered: 1_024,
  waiting: 256,
  seriesMs: 60_000,
  quietMs: 360_000,
};

type EventPatch = Manifest<Pick<EventsV1Event, "series">>;

interface Series {
  readonly name: string;
  readonly namespace: string;
  readonly body: Readonly<Record<string, unknown>>;
  count: number;
  lastAt: number;
  lastWall: number;
  writtenAt: number;
  pending: boolean;
}

export function createEventRecorder(options: EventRecorderOptions): EventRecorder {
  const { api, clock, signal, controller, instance, uniqueId } = options;
  const limits = { ...defaultLimits, ...options.limits };
  const overall = createTokenBucket(clock, limits.overall);
  /** Series by report. */
  const known = createCache<string, Series>(limits.remembered);
  const buckets = createCache<string, TokenBucket>(limits.remembered);
  const waiting: (() => Promise<void>)[] = [];
  let sending: Promise<void> | undefined;
  let dropped = 0;
  /** Time in the last Event's name, µs since the Unix epoch. */
  let stamp = 0;

  function takeToken(key: string, rate: Rate): boolean {
    const bucket = buckets.peek(key) ?? createTokenBucket(clock, rate);
    buckets.set(key, bucket);
    return bucket.take();
  }

  function reportMilestone(regarding: StoredObject, event: Report): void {
    if (!takeToken(`milestones ${regarding.metadata.uid}`, limits.milestones)) return void dropped++;
    const single = newSeries(regarding, event, clock.monotonic());
    enqueue(() => create(single), limits.waiting + limits.milestones.burst);
  }

  function report(regarding: StoredObject, event: Report): void {
    if (signal.aborted) return void dropped++;
    if (event.isMilestone) return reportMilestone(regarding, event);
    const key = JSON.stringify([regarding.metadata.uid, event.type, event.reason, event.action, event.note]);
    const series = known.peek(key);
    const now = clock.monotonic();
    if (series && now - series.lastAt < limits.quietMs) {
      series.count++;
      series.lastAt = now;
      series.lastWall = clock.wall();
      known.set(key, series);
      return continueSeries(series);
    }
    if (!takeToken(regarding.metadata.uid, limits.perObject)) return void dropped++;
    const fresh = newSeries(regarding, event, now);
    known.set(key, fresh);
    enqueue(() => create(fresh));
  }

  function newSeries(regarding: StoredObject, event: Report, now: number): Series {
    const { name, namespace = "default", uid, resourceVersion } = regarding.metadata;
    // kubectl lists Events of this API by name, so the names begin with the time, as those of client-go do.
    stamp = Math.max(stamp + 1, Math.floor(clock.wall()) * 1_000);
    // The object's name is cut to leave room for the unique part; each part must end in a letter or digit.
    const eventName = `${name.slice(0, 200).replace(/[^a-z0-9]+$/, "")}.${stamp.toString(16)}${uniqueId()}`;
    const body = buildManifest("Event", {
      metadata: { name: eventName, namespace },
      eventTime: microTime(clock.wall()),
      reportingController: controller,
      reportingInstance: instance.slice(0, 128),
      action: event.action.slice(0, 128),
      reason: event.reason.slice(0, 128),
      type: event.type,
      note: truncateUtf8(event.note, 1_024),
      regarding: {
        apiVersion: regarding.apiVersion,
        kind: regarding.kind,
        name,
        ...(regarding.metadata.namespace === undefined ? {} : { namespace }),
        uid,
        resourceVersion,
      },
    });
    const times = { lastAt: now, lastWall: clock.wall(), writtenAt: now };
    return { name: eventName, namespace, body, count: 1, ...times, pending: false };
  }

  /** Schedules a write of the series' count: at once for the first repetition, then at most every `seriesMs`. */
  function continueSeries(series: Series): void {
    if (series.pending) return;
    series.pending = true;
    const wait = series.count === 2 ? 0 : Math.max(0, series.writtenAt + limits.seriesMs - clock.monotonic());
    const send = () => enqueue(() => patch(series));
    if (wait === 0) return send();
    const cancel = clock.after(wait, () => {
      signal.removeEventListener("abort", cancel);
      send();
    });
    signal.addEventListener("abort", cancel, { once: true });
  }

  async function create(series: Series): Promise<void> {
    const answer = await request("POST", pathOf(events, series.namespace), "application/json", series.body);
    if (answer.kind === "failed") dropped++;
  }

  async function patch(series: Series): Promise<void> {
    series.pending = false;
    series.writtenAt = clock.monotonic();
    const value: EventPatch = { series: { count: series.count, lastObservedTime: microTime(series.lastWall) } };
    const path = pathOf(events, series.namespace, series.name);
    const answer = await request("PATCH", path, "application/merge-patch+json", value);
    // Servers delete Events after an hour, so the series continues in a new Event of the same name.
    if (answer.kind === "failed" && answer.failure.status === 404)
      await create({ ...series, body: { ...series.body, ...value } });
    else if (answer.kind === "failed") dropped++;
  }

  function request(method: "POST" | "PATCH", path: string, type: ContentType, value: unknown) {
    return api.request({ method, path, body: { type, value }, signal, deadlineMs: 10_000 });
  }

  function enqueue(send: () => Promise<void>, room = limits.waiting): void {
    if (signal.aborted || waiting.length >= room) return void dropped++;
    waiting.push(send);
    sending ??= sendAll().finally(() => {
      sending = undefined;
    });
  }

  async function sendAll(): Promise<void> {
    for (let next = waiting.shift(); next; next = waiting.shift()) {
      const wait = overall.reserve();
      if (wait > 0) await sleep(clock, wait, signal);
      if (signal.aborted) dropped++;
      else await next();
    }
  }

  return {
    report,
    flush: async () => {
      while (sending) await sending;
    },
    dropped: () => dropped,
  };
}

/** Cuts a text to the given number of UTF-8 bytes without splitting a character. */
function truncateUtf8(text: string, bytes: number): string {
  if (Buffer.byteLength(text) <= bytes) return text;
  let kept = text.slice(0, bytes);
  while (Buffer.byteLength(kept) > bytes - 3) kept = kept.slice(0, -1);
  return `${kept.replace(/[\uD800-\uDBFF]$/, "")}…`;
}
