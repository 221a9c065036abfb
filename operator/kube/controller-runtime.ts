/**
 * Controller runtime: watches resources, queues the ids of changed objects and, while this process leads, runs
 * `reconcile` for each id. When its signal is aborted, running work may finish within `graceMs`; then the lease is
 * released.
 */
import { sleep, waitForAbort } from "./clock.ts";
import { createEventRecorder, type EventRecorder } from "./event-recorder.ts";
import { type InformerOptions, type Informers, type ObjectCache, startInformers } from "./informers.ts";
import { type ElectionEvent, type ElectionTimes, type Leadership, runElection } from "./leader-election.ts";
import type { Observation } from "./list-watch.ts";
import type { Metrics } from "./metrics.ts";
import type { Kind, ObjectId } from "./object-types-and-accessors.ts";
import { createWorkQueue, type QueueLimits, type RunResult, type WorkQueue } from "./work-queue.ts";
import { createWriter, type Writer } from "./writer.ts";

/** Input and tools of one run of `reconcile`. All writes go through `writer`, which stops when the leadership ends. */
export interface Run {
  readonly id: ObjectId;
  readonly objects: ObjectCache;
  readonly writer: Writer;
  readonly events: EventRecorder;
  /** Aborted when the process stops leading: the run must end soon and start nothing new. */
  readonly signal: AbortSignal;
}

export interface ControllerOptions extends Omit<InformerOptions, "onId" | "onObservation"> {
  /**
   * Reconciles the object of an id, whatever has changed (level-triggered). An exception is a bug and ends the
   * controller.
   */
  readonly reconcile: (run: Run) => Promise<RunResult>;
  readonly metrics: Metrics;
  /** Name used as field manager and as reporting controller, e.g. `validatorswarm.io/operator`. */
  readonly name: string;
  /** Unique name of this process as holder of the lease, never used before. */
  readonly identity: string;
  readonly lease: { readonly namespace: string; readonly name: string; readonly times?: Partial<ElectionTimes> };
  readonly uniqueId: () => string;
  /** Number of ids worked on at the same time; 4 by default. */
  readonly concurrency?: number;
  /**
   * Time in ms that running work gets after the signal, 20 s by default. It must be below the pod's termination grace
   * period.
   */
  readonly graceMs?: number;
  readonly limits?: Partial<QueueLimits>;
  readonly onObservation?: (observation: ControllerObservation) => void;
  /** The leader's last writes at shutdown, after all runs have ended. */
  readonly onShutdown?: (tools: Pick<Run, "objects" | "writer">) => Promise<unknown>;
  /** Called before each scrape, for metrics that are read from the objects. */
  readonly onScrape?: (objects: ObjectCache, leads: boolean) => void;
}

export type ControllerObservation =
  | { readonly about: "election"; readonly event: ElectionEvent }
  | { readonly about: "collection"; readonly kind: Kind; readonly observation: Observation };

/** `stuck`: work continued after the leadership had ended, so the process must exit. */
export type ControllerEnd = { readonly kind: "stopped" } | { readonly kind: "stuck" };

export interface Controller {
  readonly done: Promise<ControllerEnd>;
  /** Queues an id because something outside the watched objects has changed. */
  readonly enqueue: (id: ObjectId) => void;
  /** Returns why the process should be restarted, or "". */
  readonly alive: () => string;
  /** Returns why the process cannot work everywhere yet, or "". */
  readonly ready: () => string;
}

/**
 * Age in ms above which a run counts as hanging. Every request has a deadline of at most a minute, so such a run is a
 * bug that only a restart ends.
 */
const maxRunMs = 600_000;

/** Starts the controller at once. `done` rejects with what `reconcile` threw. */
export function runController(options: ControllerOptions): Controller {
  const { api, clock, random, metrics, signal, concurrency = 4, graceMs = 20_000 } = options;
  const { onObservation = () => {}, onScrape = () => {} } = options;
  const lease = `${options.lease.namespace}/${options.lease.name}`;
  metrics.set("operator_leader", { lease }, 0);
  /** Ends the watches and the election: at shutdown after the runs have ended, after an exception at once. */
  const halt = new AbortController();
  let fault = "";
  let term: Term | undefined;

  const events = createEventRecorder({
    api,
    clock,
    signal: halt.signal,
    controller: options.name,
    instance: options.identity,
    uniqueId: options.uniqueId,
  });
  const queue = createWorkQueue({
    clock,
    concurrency,
    work: async (id, runSignal) => {
      // The queue runs only during a term, so this is just a safeguard.
      if (!term) return { kind: "retry" };
      if (!term.isFresh(id)) return { kind: "done" };
      return options.reconcile({ id, objects: watched.objects, writer: term.writer, events, signal: runSignal });
    },
    ...(options.limits ? { limits: options.limits } : {}),
    onStarted: (_, waitedMs) => metrics.record("operator_queue_wait_seconds", {}, waitedMs / 1_000),
    onEnded: (_, outcome, tookMs) => {
      metrics.record("operator_reconcile_duration_seconds", { outcome: outcome.kind }, tookMs / 1_000);
      if (outcome.kind === "retry") metrics.count("operator_retries_total", {});
    },
  });
  const watched = startInformers({
    ...options,
    signal: halt.signal,
    // A term starts with all ids, so a follower does not need to queue any.
    onId: (id) => term && queue.add(id),
    onObservation: (kind, observation) => {
      observeCollection(metrics, kind, observation);
      onObservation({ about: "collection", kind, observation });
    },
  });
  readBeforeScrape(metrics, queue, events, () => {
    for (const { kind } of options.kinds)
      metrics.set("operator_objects", { kind: kind.kind }, watched.objects.list(kind).length);
    onScrape(watched.objects, term !== undefined);
  });

  async function lead(leadership: Leadership): Promise<void> {
    const { signal: termSignal } = leadership;
    const writer = createWriter({ api, fieldManager: options.name, signal: termSignal, mayAct: leadership.mayAct });
    term = beginTerm(watched, writer, termSignal, queue);
    queue.start();
    await waitForAbort(termSignal);
    const halted = queue.halt();
    term = undefined;
    await halted;
  }

  async function elect(): Promise<ControllerEnd> {
    if ((await watched.usable) === "stopped") return { kind: "stopped" };
    return runElection({
      api,
      clock,
      random,
      ...options.lease,
      identity: options.identity,
      signal: halt.signal,
      lead,
      onEvent: (event) => {
        observeElection(metrics, lease, event);
        onObservation({ about: "election", event });
      },
    });
  }

  /** Waits for the signal, lets running work finish within the grace period, then stops everything. */
  async function shutDown(): Promise<void> {
    await waitForAbort(signal);
    const graceTimer = new AbortController();
    const finish = () => term && options.onShutdown?.({ objects: watched.objects, writer: term.writer });
    await Promise.race([queue.drain().then(finish).then(events.flush), sleep(clock, graceMs, graceTimer.signal)]);
    graceTimer.abort();
    halt.abort();
  }

  async function run(): Promise<ControllerEnd> {
    const ending = shutDown();
    const election = elect();
    // At shutdown the watches end first, but the election's end counts: only then is the lease released.
    const watching = watched.done.then(() => Promise.withResolvers<never>().promise);
    try {
      return await Promise.race([election, queue.failed, watching]);
    } catch (error) {
      fault = error instanceof Error ? error.message : String(error);
      throw error;
    } finally {
      halt.abort();
      await Promise.allSettled([election, watched.done, ...(signal.aborted ? [ending] : [])]);
      metrics.set("operator_leader", { lease }, 0);
    }
  }

  return {
    done: run(),
    enqueue: queue.add,
    alive: () => fault || (queue.longestMs() > maxRunMs ? `a run has not ended for ${maxRunMs / 1_000} s` : ""),
    ready: () => (watched.isSynced() ? "" : "the stores are being filled"),
  };
}

interface Term {
  readonly writer: Writer;
  /** Returns whether the id may be worked on; if not, it is queued again once it may. */
  readonly isFresh: (id: ObjectId) => boolean;
}

/**
 * Starts reconciling each namespace once it has been relisted: its caches may lack the previous leader's last writes.
 */
function beginTerm(watched: Informers, writer: Writer, termSignal: AbortSignal, queue: WorkQueue): Term {
  const fresh = new Set<string | undefined>();
  watched.refresh((namespace, ids) => {
    if (termSignal.aborted) return;
    fresh.add(namespace);
    for (const id of ids) queue.add(id);
  });
  return { writer, isFresh: (id) => fresh.has(undefined) || fresh.has(id.split("/")[0]) };
}

function readBeforeScrape(metrics: Metrics, queue: WorkQueue, events: EventRecorder, countObjects: () => void): void {
  let dropped = 0;
  metrics.beforeScrape(() => {
    metrics.set("operator_queue_depth", {}, queue.depth());
    metrics.set("operator_queue_running", {}, queue.running());
    metrics.set("operator_queue_delayed", {}, queue.delayed());
    metrics.set("operator_reconcile_longest_running_seconds", {}, queue.longestMs() / 1_000);
    metrics.count("operator_events_dropped_total", {}, events.dropped() - dropped);
    dropped = events.dropped();
    countObjects();
  });
}

function observeCollection(metrics: Metrics, { kind }: Kind, observation: Observation): void {
  switch (observation.kind) {
    case "listed":
      return metrics.count("operator_lists_total", { kind });
    case "watching":
      return;
    case "watch-ended":
      return metrics.count("operator_watch_restarts_total", { kind, why: "ended" });
    case "expired":
      return metrics.count("operator_watch_restarts_total", { kind, why: "expired" });
    case "failed":
      if (observation.during === "watch") metrics.count("operator_watch_restarts_total", { kind, why: "failed" });
      return metrics.count("operator_api_errors_total", {
        during: observation.during,
        error: observation.failure.kind,
      });
  }
}

function observeElection(metrics: Metrics, lease: string, event: ElectionEvent): void {
  switch (event.kind) {
    case "leading":
      metrics.set("operator_leader", { lease }, 1);
      return metrics.count("operator_leader_terms_total", {});
    case "stopped":
      metrics.set("operator_leader", { lease }, 0);
      return metrics.count("operator_leader_lost_total", { why: event.why });
    case "following":
      return;
    case "failed":
      return metrics.count("operator_api_errors_total", { during: "election", error: event.failure.kind });
  }
}
