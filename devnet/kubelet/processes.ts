/**
 * Starts and ends the processes of pods. It updates a pod's run when its process or probes change, and then reports the
 * pod's key as due.
 */
import { millionths } from "../../operator/api/rules/quantities.ts";
import type { Backoff } from "../backoff.ts";
import { logTail } from "../log-tail.ts";
import type { Command } from "./environment.ts";
import { terminated, unknownEnd } from "./exit.ts";
import { watchHealth } from "./health.ts";
import type { Holders } from "./holders.ts";
import { lastMessage, rewritePath } from "./mounts.ts";
import type { PodPlan } from "./pod-spec.ts";
import type { PodsOptions } from "./pods.ts";
import type { Run } from "./run.ts";

export interface ProcessesOptions extends Pick<PodsOptions, "runtime" | "clock" | "onDue" | "logBytes"> {
  readonly backoff: Backoff;
  readonly holders: Pick<Holders, "release">;
}

export type Processes = ReturnType<typeof createProcesses>;

/** Log lines that explain why a process failed. */
const lastWords = 4;

export function createProcesses(options: ProcessesOptions) {
  const { runtime, clock, backoff, holders, onDue } = options;
  /** By the pod's uid. */
  const runs = new Map<string, Run>();

  const stopWatching = runtime.watch((process, state) => {
    if (state.kind !== "ended") return;
    for (const run of runs.values())
      if (run.process === process && run.state.kind === "running") {
        const now = clock.wall();
        const ranFor = now - run.state.since;
        const said = run.messageFile === undefined ? "" : lastMessage(run.messageFile);
        run.lastEnd = terminated(state.exit, run.state.since, now, said, () => logTail(run.log, lastWords));
        run.failures = ranFor >= backoff.healthyMs ? 0 : run.failures + 1;
        run.state = { kind: "terminated", end: run.lastEnd };
        run.crashedAt = now;
        stopProbes(run);
        onDue(run.key);
      }
  });

  /** Ends the pod's process for good; the key is due once it has ended. */
  function end(run: Run, graceMs: number): void {
    if (run.ending?.over || (run.ending && run.ending.graceMs <= graceMs)) return;
    const hurried = run.ending !== undefined;
    run.ending = { graceMs, over: false };
    stopProbes(run);
    if (hurried) return hurry(run, graceMs);
    const over = () => {
      if (run.state.kind !== "terminated")
        run.state = { kind: "terminated", end: run.lastEnd ?? unknownEnd("it never ran") };
      run.ending = { graceMs, over: true };
      run.final = true;
      holders.release(run.uid);
      onDue(run.key);
    };
    if (runtime.observe(run.process) === undefined) over();
    else void runtime.remove(run.process, graceMs).then(over);
  }

  /** Shortens the grace period of a process that is ending already. */
  function hurry(run: Run, graceMs: number): void {
    clock.after(graceMs, () => {
      if (run.ending?.over === false) runtime.signal(run.process, "SIGKILL");
    });
  }

  function start(run: Run, { container }: PodPlan, program: string, directory: string, command: Command): void {
    if (run.crashedAt !== undefined) run.restarts++;
    run.crashedAt = undefined;
    run.state = { kind: "running", pid: 0, since: clock.wall() };
    const said = container.terminationMessagePath;
    const memory = millionths(container.resources?.limits?.memory ?? "");
    run.messageFile = said === undefined ? undefined : rewritePath(said, container, directory);
    runtime.create({
      name: run.process,
      program,
      ...command,
      directory,
      logFile: run.log,
      restart: false,
      ...(memory === undefined ? {} : { memoryBytes: Number(memory / 1_000_000n) }),
      ...(options.logBytes === undefined ? {} : { logBytes: options.logBytes }),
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
        onDue(run.key);
      },
      onDead: () => kill(run),
    });
  }

  /** Kills the process; the restart policy still applies. */
  function kill(run: Run): void {
    if (run.state.kind === "running") runtime.signal(run.process, "SIGKILL");
  }

  function stopProbes(run: Run): void {
    for (const { stop } of run.probes) stop();
    run.probes = [];
    run.ready = false;
    run.unreadyWhy = "";
  }

  return {
    runs,
    start,
    kill,
    end,
    async close(graceMs?: number) {
      stopWatching();
      for (const run of runs.values()) stopProbes(run);
      await runtime.close(graceMs);
    },
  };
}
