/**
 * Starts and terminates the processes of pods. When a process or its probes change, it updates the pod's state and
 * requeues its key.
 */
import { toMillionths } from "../../../operator/api/cel/quantities.ts";
import { readLogTail } from "../../log-tail.ts";
import { compileCacheOf } from "../../program-cache/compiled-code.ts";
import type { Backoff } from "../../restart-backoff.ts";
import { toTerminatedState, unknownTerminatedState } from "../terminated-state.ts";
import type { VolumeLocks } from "../volume-locks.ts";
import type { Command } from "./container-env-and-args.ts";
import { watchHealth } from "./container-health-monitor.ts";
import { readTerminationMessage, rewritePath } from "./mounts.ts";
import type { PodsOptions } from "./reconciler-dependencies.ts";
import type { PodPlan } from "./spec.ts";
import type { PodState } from "./state.ts";

export interface ProcessesOptions extends Pick<PodsOptions, "runtime" | "clock" | "onDue"> {
  readonly backoff: Backoff;
  readonly holders: Pick<VolumeLocks, "release">;
}

export type Processes = ReturnType<typeof createProcesses>;

/** Log lines that explain why a process failed. */
const logTailLines = 4;

function stopProbes(run: PodState): void {
  for (const { stop } of run.probes) stop();
  run.probes = [];
  run.ready = false;
  run.unreadyWhy = "";
}

export function createProcesses(options: ProcessesOptions) {
  const { runtime, clock, backoff, holders, onDue } = options;
  /** By the pod's uid. */
  const runs = new Map<string, PodState>();

  const stopWatching = runtime.watch((process, state) => {
    if (state.kind !== "ended") return;
    for (const run of runs.values())
      if (run.process === process && run.state.kind === "running") {
        const now = clock.wall();
        const uptimeMs = now - run.state.since;
        const terminationMessage = run.messageFile === undefined ? "" : readTerminationMessage(run.messageFile);
        run.lastEnd = toTerminatedState(state.exit, run.state.since, now, terminationMessage, () =>
          readLogTail(run.log, logTailLines),
        );
        run.failures = uptimeMs >= backoff.healthyMs ? 0 : run.failures + 1;
        run.state = { kind: "terminated", end: run.lastEnd };
        run.crashedAt = now;
        stopProbes(run);
        onDue(run.id);
      }
  });

  /** Terminates the pod's process permanently, and requeues the key once it has exited. */
  function terminate(run: PodState, graceMs: number): void {
    if (run.termination?.complete || (run.termination && run.termination.graceMs <= graceMs)) return;
    const wasTerminating = run.termination !== undefined;
    run.termination = { graceMs, complete: false };
    stopProbes(run);
    if (wasTerminating) return shortenGracePeriod(run, graceMs);
    const onTerminated = () => {
      if (run.state.kind !== "terminated")
        run.state = { kind: "terminated", end: run.lastEnd ?? unknownTerminatedState("it never ran") };
      run.termination = { graceMs, complete: true };
      run.final = true;
      holders.release(run.uid);
      onDue(run.id);
    };
    if (runtime.observe(run.process) === undefined) onTerminated();
    else void runtime.remove(run.process, graceMs).then(onTerminated);
  }

  /** Shortens the grace period of a process that is ending already. */
  function shortenGracePeriod(run: PodState, graceMs: number): void {
    clock.after(graceMs, () => {
      if (run.termination?.complete === false) runtime.signal(run.process, "SIGKILL");
    });
  }

  function start(run: PodState, { container }: PodPlan, program: string, directory: string, command: Command): void {
    if (run.crashedAt !== undefined) run.restarts++;
    run.crashedAt = undefined;
    run.state = { kind: "running", pid: 0, since: clock.wall() };
    const messagePath = container.terminationMessagePath;
    const memory = toMillionths(container.resources?.limits?.memory ?? "");
    run.messageFile = messagePath === undefined ? undefined : rewritePath(messagePath, container, directory);
    runtime.create({
      name: run.process,
      program,
      args: command.args,
      env: { ...command.env, ...(program.endsWith(".mjs") && { NODE_COMPILE_CACHE: compileCacheOf(program) }) },
      directory,
      logFile: run.log,
      restart: false,
      ...(memory === undefined ? {} : { memoryBytes: Number(memory / 1_000_000n) }),
    });
    const process = runtime.observe(run.process);
    // Without a pid the process could not be started; its end is reported by the runtime.
    if (process?.kind !== "running") return;
    run.state = { kind: "running", pid: process.pid, since: process.since };
    run.ready = container.readinessProbe === undefined;
    run.unreadyWhy = "";
    run.probes = watchHealth(container, clock, {
      onReady: (ready, why) => {
        run.ready = ready;
        run.unreadyWhy = ready ? "" : why;
        onDue(run.id);
      },
      onDead: () => kill(run),
    });
  }

  /** Kills the process; the restart policy still applies. */
  function kill(run: PodState): void {
    if (run.state.kind === "running") runtime.signal(run.process, "SIGKILL");
  }

  return {
    runs,
    start,
    kill,
    terminate,
    async close(graceMs?: number) {
      stopWatching();
      for (const run of runs.values()) stopProbes(run);
      await runtime.close(graceMs);
    },
  };
}
