/**
 * Takes a pod to a running process, or says what it waits for: a node, the end of an earlier pod of the name, a
 * back-off, the program, its ports, its volumes.
 */
import type { StoredObject } from "../../operator/kube/objects.ts";
import { type Backoff, backoffDelay } from "../backoff.ts";
import { isPortFree } from "../port-book.ts";
import { commandOf } from "./environment.ts";
import type { Holders } from "./holders.ts";
import { mount, preparePod, type Sources } from "./mounts.ts";
import { type PodPlan, readPod, referencesOf } from "./pod-spec.ts";
import { isOver } from "./pod-status.ts";
import type { PodsOptions } from "./pods.ts";
import type { Processes } from "./processes.ts";
import type { Run } from "./run.ts";
import { troubleOf } from "./trouble.ts";

export interface StartingOptions extends Pick<PodsOptions, "current" | "runtime" | "images" | "layout" | "clock"> {
  readonly backoff: Backoff;
  readonly holders: Holders;
  readonly processes: Processes;
  readonly isClosing: () => boolean;
}

/** Intervals between retries, ms. A missing bundle may be built in the meantime. */
const imageRetryMs = 5_000;
const placeRetryMs = 1_000;
const portRetryMs = 1_000;
const troubleRetryMs = 5_000;

export function createStarting(options: StartingOptions) {
  const { current, runtime, images, layout, clock, backoff, holders, processes, isClosing } = options;

  /** Advances a pod; if the machine refuses (no disk space, no file handles), the pod waits and its status says why. */
  async function tryAdvance(pod: StoredObject, run: Run, alone: boolean): Promise<number> {
    try {
      return await advance(pod, run, alone);
    } catch (error) {
      const trouble = troubleOf(error);
      if (trouble === undefined) throw error;
      if (run.state.kind === "running" && run.state.pid === 0)
        run.state = { kind: "waiting", reason: "RunContainerError", message: trouble };
      return wait(run, "RunContainerError", trouble, troubleRetryMs);
    }
  }

  /** Advances a pod; returns when to try again, ms, or 0. `alone` says that no earlier pod of this name is left. */
  async function advance(pod: StoredObject, run: Run, alone: boolean): Promise<number> {
    const reading = readPod(pod);
    if (reading.kind === "invalid") return wait(run, "CreateContainerConfigError", reading.message);
    const { plan } = reading;
    const { namespace = "", name, uid } = pod.metadata;
    const files = layout.podOf(namespace, name);
    const sources = sourcesOf(namespace);
    if (run.state.kind === "running") {
      const mounted = mount(plan, files, sources);
      if (mounted.kind === "missing" && mounted.lost) processes.kill(run);
      return 0;
    }

    const placed = await current.place(pod, plan);
    run.unscheduled = placed.kind === "placed" ? "" : placed.kind === "asked" ? "being placed" : placed.message;
    if (placed.kind !== "placed")
      return wait(run, "ContainerCreating", "it has no node yet", placed.kind === "unavailable" ? placeRetryMs : 0);
    if (!alone) return wait(run, "ContainerCreating", "an earlier pod of this name is still ending");
    if (run.crashedAt !== undefined) {
      const total = backoffDelay(backoff, run.failures);
      const patience = run.crashedAt + total - clock.wall();
      if (patience > 0) return wait(run, "CrashLoopBackOff", `back-off ${total} ms after its last end`, patience);
    }

    const image = images.find(plan.container.image, plan.container.name);
    if (image.kind === "absent") return wait(run, image.reason, image.message, imageRetryMs);
    run.imageId = image.id;
    // The old process is forgotten only now, since its entry reserved the name until here.
    await runtime.remove(run.process);
    const occupied = await occupiedPort(plan);
    if (occupied !== undefined)
      return wait(run, "RunContainerError", `port ${occupied} is taken by another program`, portRetryMs);

    // The state may have changed while waiting. Nothing is awaited from here to the start, so these checks hold.
    const now = current.pod(run.key);
    if (isClosing() || run.ending || now?.metadata.uid !== uid || now.metadata.deletionTimestamp !== undefined)
      return 0;
    preparePod(files, uid);
    const mounted = mount(plan, files, sources);
    if (mounted.kind === "missing") return wait(run, "ContainerCreating", mounted.message);
    const command = commandOf(pod, plan, files.root, sources);
    if (command.kind === "missing") return wait(run, "CreateContainerConfigError", command.message);
    const taken = holders.take(uid, referencesOf(pod).claims);
    if (taken !== undefined) return wait(run, "ContainerCreating", `another pod is on the volume ${taken}`);
    processes.start(run, plan, image.program, files.root, command.command);
    return 0;
  }

  /** Sets the pod to waiting. It keeps its volumes during a back-off, but not while it waits for anything else. */
  function wait(run: Run, reason: string, message: string, afterMs = 0): number {
    if (run.state.kind === "running") return 0;
    run.state = { kind: "waiting", reason, message };
    if (reason !== "CrashLoopBackOff") holders.release(run.uid);
    return afterMs;
  }

  /** True when the pod has ended for good by its restart policy. */
  function isFinal(run: Run): boolean {
    if (run.state.kind !== "terminated") return false;
    const pod = current.pod(run.key);
    const reading = pod && readPod(pod);
    const policy = reading?.kind === "pod" ? reading.plan.restartPolicy : "Never";
    const final =
      isOver(pod?.["status"]) || policy === "Never" || (policy === "OnFailure" && run.state.end.exitCode === 0);
    if (final) holders.release(run.uid);
    run.final ||= final;
    return final;
  }

  function sourcesOf(namespace: string): Sources {
    return {
      configMap: (name) => current.configMap(namespace, name),
      secret: (name) => current.secret(namespace, name),
      claim: (name) => current.claim(namespace, name),
    };
  }

  return { advance: tryAdvance, isFinal };
}

/** Returns a port that another program has, so that the process need not start and crash to report it. */
async function occupiedPort({ container }: PodPlan): Promise<string | undefined> {
  // One port may have two names.
  const numbers = [...new Set(container.ports.map(({ containerPort }) => containerPort))];
  const free = await Promise.all(numbers.map(isPortFree));
  const taken = container.ports.find(({ containerPort }) => free[numbers.indexOf(containerPort)] === false);
  return taken && `${taken.containerPort}${taken.name === undefined ? "" : ` (${taken.name})`}`;
}
