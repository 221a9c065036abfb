/**
 * The process runtime: the interface through which the operator creates, signals, observes and removes the processes of
 * a swarm, and its implementation with child processes.
 *
 * - Each process leads its own process group, so that a signal from the terminal reaches only the operator.
 * - Each holds a pipe whose other end only this process has (`lifeline.js`): it ends when the pipe closes, however this
 *   process ends.
 * - A process that ends by itself is started again after a back-off, unless its exit code says that this is pointless.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, mkdirSync, openSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { backoffDelayMs } from "../lib/async/backoff.ts";
import { createEmitter } from "../lib/emitter.ts";
import { watchLogSize } from "./log-rotation.ts";
import { watchMemory } from "./memory-limit.ts";
import { removePidFile, writePidFile } from "./pid-files.ts";
import { type Backoff, defaultBackoff } from "./restart-backoff.ts";

export interface ProcessSpec {
  /** Unique in the runtime, e.g. `quickstart-eu-west-0-g1`. */
  readonly name: string;
  /** Path of a TypeScript or JavaScript file for Node, relative to this process's directory, not to `directory`. */
  readonly program: string;
  readonly args: readonly string[];
  /** Working directory; absent: that of this process. */
  readonly directory?: string;
  /** False: the process is never started again, and its creator decides what follows. Absent: true. */
  readonly restart?: boolean;
  /** Variables added to the runtime's environment. */
  readonly env?: Readonly<Record<string, string>>;
  /** Standard output and standard error are appended here; at most 32 MiB are kept. */
  readonly logFile: string;
  /** Absent: `defaultBackoff`. */
  readonly backoff?: Backoff;
  /** Memory above which the process is killed; absent: no limit. */
  readonly memoryBytes?: number;
  /** Exit codes after which a restart is pointless. */
  readonly finalExitCodes?: readonly number[];
}

/** How a process ended: either `code` or `signal` is set. */
interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  /** True when the process was killed for exceeding its memory limit. */
  readonly outOfMemory?: boolean;
}

/** State of a process. Times are milliseconds of `Date.now`. */
export type ProcessState =
  | { readonly kind: "running"; readonly pid: number; readonly since: number; readonly restarts: number }
  /** The process ended by itself and starts again at `until`. */
  | { readonly kind: "backing-off"; readonly exit: Exit; readonly until: number; readonly restarts: number }
  /** The process ended for good: it was removed, or its exit code is final. */
  | { readonly kind: "ended"; readonly exit: Exit; readonly restarts: number };

type ProcessListener = (name: string, state: ProcessState) => void;

export interface ProcessRuntime {
  /** Starts a process. Throws when the name is taken. */
  create(spec: ProcessSpec): void;
  /** Sends a signal; false when the process does not run. The restart policy still applies. */
  signal(name: string, signal: NodeJS.Signals): boolean;
  /** Returns `undefined` for a process that was never created, or was removed. */
  observe(name: string): ProcessState | undefined;
  /** Calls the listener at every change of state, in order. The returned function unsubscribes. */
  watch(listener: ProcessListener): () => void;
  /** Ends a process (SIGTERM, then SIGKILL to its group after `graceMs`) and forgets it; resolves when it is gone. */
  remove(name: string, graceMs?: number): Promise<void>;
  /** Removes all processes. */
  close(graceMs?: number): Promise<void>;
}

interface Entry {
  readonly spec: ProcessSpec;
  state: ProcessState;
  child: ChildProcess | undefined;
  /** Number of failures in a row, each before the healthy time had passed. */
  failures: number;
  removing: boolean;
  cancelRestart: () => void;
  readonly stopLogWatch: () => void;
  readonly exited: PromiseWithResolvers<void>;
}

const lifeline = pathToFileURL(join(import.meta.dirname, "lifeline.js")).href;
const defaultGraceMs = 5_000;

/**
 * Runs processes as children of this one. `runDir` records the running ones, so that the next start can end what a
 * crash left. `environment` is given to every process; absent: that of this process.
 */
export function createProcessRuntime(
  runDir: string,
  environment: Readonly<Record<string, string | undefined>> = process.env,
): ProcessRuntime {
  const entries = new Map<string, Entry>();
  const changes = createEmitter<Parameters<ProcessListener>>();
  mkdirSync(runDir, { recursive: true });

  const setState = (entry: Entry, state: ProcessState) => {
    entry.state = state;
    changes.emit(entry.spec.name, state);
  };

  const start = (entry: Entry, restarts: number) => {
    const { spec } = entry;
    const log = openSync(spec.logFile, "a", 0o600);
    // A pod's own options must not displace a module that a test preloads into every process.
    const NODE_OPTIONS = [environment, spec.env].flatMap((env) => env?.["NODE_OPTIONS"] ?? []).join(" ") || undefined;
    const child = spawn(process.execPath, ["--import", lifeline, resolve(spec.program), ...spec.args], {
      detached: true,
      stdio: ["ignore", log, log, "pipe"],
      env: { ...environment, ...spec.env, NODE_OPTIONS, SWARM_LIFELINE: "3" },
      ...(spec.directory === undefined ? {} : { cwd: spec.directory }),
    });
    closeSync(log);
    entry.child = child;
    const since = Date.now();
    // "error" replaces "spawn" when the program cannot be run. Either way `onExit` acts exactly once.
    let hasExited = false;
    let outOfMemory = false;
    let stopMemoryWatch = () => {};
    const onExit = (exit: Exit) => {
      if (hasExited) return;
      hasExited = true;
      entry.child = undefined;
      stopMemoryWatch();
      removePidFile(runDir, spec.name);
      handleExit(entry, exit, Date.now() - since, restarts);
    };
    child.on("error", () => onExit({ code: 127, signal: null }));
    child.on("exit", (code, signal) => onExit({ code, signal, ...(outOfMemory ? { outOfMemory } : {}) }));
    if (child.pid === undefined) return;
    writePidFile(runDir, spec.name, child.pid);
    if (spec.memoryBytes !== undefined)
      stopMemoryWatch = watchMemory(child.pid, spec.memoryBytes, () => {
        outOfMemory = true;
        child.kill("SIGKILL");
      });
    setState(entry, { kind: "running", pid: child.pid, since, restarts });
  };

  const handleExit = (entry: Entry, exit: Exit, uptimeMs: number, restarts: number) => {
    const { spec } = entry;
    const isFinalCode = exit.code !== null && spec.finalExitCodes?.includes(exit.code);
    if (entry.removing || spec.restart === false || isFinalCode) {
      entry.stopLogWatch();
      setState(entry, { kind: "ended", exit, restarts });
      entry.exited.resolve();
      return;
    }
    const backoff = spec.backoff ?? defaultBackoff;
    entry.failures = uptimeMs >= backoff.healthyMs ? 0 : entry.failures + 1;
    const delay = backoffDelayMs(backoff, entry.failures);
    const timer = setTimeout(() => start(entry, restarts + 1), delay);
    entry.cancelRestart = () => clearTimeout(timer);
    setState(entry, { kind: "backing-off", exit, until: Date.now() + delay, restarts });
  };

  const remove = async (name: string, graceMs = defaultGraceMs) => {
    const entry = entries.get(name);
    if (entry === undefined) return;
    if (!entry.removing) {
      entry.removing = true;
      entry.cancelRestart();
      if (entry.state.kind === "backing-off") handleExit(entry, entry.state.exit, 0, entry.state.restarts);
      else terminateProcess(entry, graceMs);
    }
    await entry.exited.promise;
    entries.delete(name);
  };

  return {
    create(spec) {
      if (entries.has(spec.name)) throw new Error(`a process named ${spec.name} exists`);
      mkdirSync(dirname(spec.logFile), { recursive: true });
      const entry: Entry = {
        spec,
        state: { kind: "backing-off", exit: { code: null, signal: null }, until: 0, restarts: 0 },
        child: undefined,
        failures: 0,
        removing: false,
        cancelRestart: () => {},
        stopLogWatch: watchLogSize(spec.logFile, 16 * 1024 * 1024),
        exited: Promise.withResolvers(),
      };
      entries.set(spec.name, entry);
      start(entry, 0);
    },
    signal: (name, signal) => entries.get(name)?.child?.kill(signal) ?? false,
    observe: (name) => entries.get(name)?.state,
    watch: changes.subscribe,
    remove,
    async close(graceMs) {
      await Promise.all([...entries.keys()].map((name) => remove(name, graceMs)));
    },
  };
}

/** Sends SIGTERM now, and SIGKILL to the whole group after the grace period. */
function terminateProcess(entry: Entry, graceMs: number) {
  const { child } = entry;
  if (child?.pid === undefined) return;
  const group = -child.pid;
  child.kill("SIGTERM");
  // SIGTERM stays pending in a stopped process until it continues.
  child.kill("SIGCONT");
  const timer = setTimeout(() => killGroup(group), graceMs);
  void entry.exited.promise.then(() => clearTimeout(timer));
}

function killGroup(group: number) {
  try {
    process.kill(group, "SIGKILL");
  } catch (error) {
    // macOS answers EPERM for a group that has only zombies left.
    const { code } = error as NodeJS.ErrnoException;
    if (code !== "ESRCH" && code !== "EPERM") throw error;
  }
}
