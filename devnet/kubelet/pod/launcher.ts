/**
 * Brings a pod to a running process, or reports what it waits for: a node, the exit of an earlier pod of the same name,
 * a back-off, its image, its ports, its volumes.
 */
import { backoffDelayMs } from "../../../lib/async/backoff.ts";
import type { StoredObject } from "../../../operator/kube/object-types-and-accessors.ts";
import { isPortFree } from "../../port-allocator.ts";
import type { Backoff } from "../../restart-backoff.ts";
import { systemErrorMessage } from "../../system-errors.ts";
import { issueToken } from "../service-account-tokens.ts";
import type { VolumeLocks } from "../volume-locks.ts";
import { type Command, resolveCommand } from "./container-env-and-args.ts";
import { mountVolumes, preparePod, type VolumeSources } from "./mounts.ts";
import type { Processes } from "./process-supervisor.ts";
import type { PodsOptions } from "./reconciler-dependencies.ts";
import { type PodPlan, projectionsOf, readPod, referencesOf } from "./spec.ts";
import type { PodState } from "./state.ts";
import { isTerminal } from "./status.ts";

export interface PodLauncherOptions
  extends Pick<PodsOptions, "current" | "runtime" | "images" | "layout" | "clock" | "overrides"> {
  readonly backoff: Backoff;
  readonly holders: VolumeLocks;
  readonly processes: Processes;
  readonly isClosing: () => boolean;
}

/** Intervals between retries, ms. A missing bundle may be built in the meantime. */
const imageRetryMs = 5_000;
const scheduleRetryMs = 1_000;
const heldRetryMs = 200;
const portRetryMs = 1_000;
const systemErrorRetryMs = 5_000;

/** A token lives for at least ten minutes, and is replaced after half of its life. */
const tokenRenewalMs = 60_000;

const hasToken = ({ volumes }: PodPlan) => volumes.flatMap(projectionsOf).some((each) => "serviceAccountToken" in each);

function withNodeOptions({ args, env }: Command, options: readonly string[] = []): Command {
  if (options.length === 0) return { args, env };
  return { args, env: { ...env, NODE_OPTIONS: [...options, env["NODE_OPTIONS"] ?? ""].join(" ") } };
}

export function createPodLauncher(options: PodLauncherOptions) {
  const { current, runtime, images, layout, clock, backoff, holders, processes, isClosing, overrides } = options;

  /** Advances a pod. After a system error (no disk space, no file handles) it waits, and its status says why. */
  async function tryAdvance(pod: StoredObject, run: PodState, alone: boolean): Promise<number> {
    try {
      return await advance(pod, run, alone);
    } catch (error) {
      const systemError = systemErrorMessage(error);
      if (systemError === undefined) throw error;
      if (run.state.kind === "running" && run.state.pid === 0)
        run.state = { kind: "waiting", reason: "RunContainerError", message: systemError };
      return setWaiting(run, "RunContainerError", systemError, systemErrorRetryMs);
    }
  }

  /** Advances a pod; returns when to try again, ms, or 0. `alone` says that no earlier pod of this name is left. */
  async function advance(pod: StoredObject, run: PodState, alone: boolean): Promise<number> {
    const reading = readPod(pod);
    if (reading.kind === "invalid") return setWaiting(run, "CreateContainerConfigError", reading.message);
    const { plan } = reading;
    const { namespace = "", name, uid } = pod.metadata;
    const files = layout.podOf(namespace, name);
    const sources = sourcesOf(pod, plan);
    if (run.state.kind === "running") {
      const mounted = mountVolumes(plan, files, sources);
      if (mounted.kind === "missing" && mounted.lost) processes.kill(run);
      return hasToken(plan) ? tokenRenewalMs : 0;
    }

    const placed = await current.schedulePod(pod, plan);
    run.unscheduled = placed.kind === "placed" ? "" : placed.kind === "asked" ? "being placed" : placed.message;
    const retryMs = placed.kind === "unavailable" ? scheduleRetryMs : 0;
    if (placed.kind !== "placed") return setWaiting(run, "ContainerCreating", "it has no node yet", retryMs);
    if (!alone) return setWaiting(run, "ContainerCreating", "an earlier pod of this name is still ending");
    if (run.crashedAt !== undefined) {
      const total = backoffDelayMs(backoff, run.failures);
      const remainingMs = run.crashedAt + total - clock.wall();
      if (remainingMs > 0)
        return setWaiting(run, "CrashLoopBackOff", `back-off ${total} ms after its last end`, remainingMs);
    }

    const image = images.find(plan.container.image, plan.container.name);
    if (image.kind === "absent") return setWaiting(run, image.reason, image.message, imageRetryMs);
    run.imageId = image.id;
    // The old process is forgotten only now, since its entry reserved the name until here.
    await runtime.remove(run.process);
    const occupied = await findOccupiedPort(plan);
    if (occupied !== undefined)
      return setWaiting(run, "RunContainerError", `port ${occupied} is taken by another program`, portRetryMs);

    // The state may have changed while waiting. Nothing is awaited from here to the start, so these checks hold.
    const now = current.pod(run.id);
    if (isClosing() || run.termination || now?.metadata.uid !== uid || now.metadata.deletionTimestamp !== undefined)
      return 0;
    if (overrides?.isHeld(name)) return setWaiting(run, "ContainerCreating", "a test holds it", heldRetryMs);
    preparePod(files, uid);
    const mounted = mountVolumes(plan, files, sources);
    if (mounted.kind === "missing") return setWaiting(run, "ContainerCreating", mounted.message);
    const command = resolveCommand(pod, plan, files.root, sources);
    if (command.kind === "missing") return setWaiting(run, "CreateContainerConfigError", command.message);
    const lockedClaim = holders.tryAcquire(uid, referencesOf(pod).claims);
    if (lockedClaim !== undefined)
      return setWaiting(run, "ContainerCreating", `another pod is on the volume ${lockedClaim}`);
    processes.start(
      run,
      plan,
      image.program,
      files.root,
      withNodeOptions(command.command, overrides?.nodeOptions(pod)),
    );
    return hasToken(plan) ? tokenRenewalMs : 0;
  }

  /** Sets the pod to waiting. It keeps its volumes during a back-off, but not while it waits for anything else. */
  function setWaiting(run: PodState, reason: string, message: string, afterMs = 0): number {
    if (run.state.kind === "running") return 0;
    run.state = { kind: "waiting", reason, message };
    if (reason !== "CrashLoopBackOff") holders.release(run.uid);
    return afterMs;
  }

  /** True when the pod has ended for good by its restart policy. */
  function isFinal(run: PodState): boolean {
    if (run.state.kind !== "terminated") return false;
    const pod = current.pod(run.id);
    const reading = pod && readPod(pod);
    const policy = reading?.kind === "pod" ? reading.plan.restartPolicy : "Never";
    const final =
      isTerminal(pod?.["status"]) || policy === "Never" || (policy === "OnFailure" && run.state.end.exitCode === 0);
    if (final) holders.release(run.uid);
    run.final ||= final;
    return final;
  }

  function sourcesOf(pod: StoredObject, { serviceAccountName: account }: PodPlan): VolumeSources {
    const { namespace = "" } = pod.metadata;
    return {
      configMap(name) {
        const map = current.configMap(namespace, name);
        return map && overrides ? overrides.configMap(pod, map) : map;
      },
      secret: (name) => current.secret(namespace, name),
      token: (audience, expirationSeconds) =>
        issueToken(layout.root, { namespace, account, audience, expirationSeconds }, clock.wall()),
      claim: (name) => current.claim(namespace, name),
    };
  }

  return { advance: tryAdvance, isFinal };
}

/** Returns a port that another program has, so that the process need not start and crash to report it. */
async function findOccupiedPort({ container }: PodPlan): Promise<string | undefined> {
  // One port may have two names.
  const numbers = [...new Set(container.ports.map(({ containerPort }) => containerPort))];
  const free = await Promise.all(numbers.map(isPortFree));
  const taken = container.ports.find(({ containerPort }) => free[numbers.indexOf(containerPort)] === false);
  return taken && `${taken.containerPort}${taken.name === undefined ? "" : ` (${taken.name})`}`;
}
