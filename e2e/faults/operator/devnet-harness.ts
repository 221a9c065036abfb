/** Lets a scenario start, kill and restart the devnet (`npm start`) at any moment. */

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { parse, stringify } from "yaml";
import { readPidFile } from "../../../devnet/pid-files.ts";
import { scaledNow } from "../../../lib/testing/cpu-speed-clock.ts";
import { type ApiClient, createApiClient } from "../../../operator/kube/api-client.ts";
import { systemClock } from "../../../operator/kube/clock.ts";
import { persistentVolumeClaims, pods, validatorSwarms } from "../../../operator/kube/kinds.ts";
import { KubeConfig } from "../../../operator/kube/kube-config.ts";
import { type ListWatch, startListWatch } from "../../../operator/kube/list-watch.ts";
import { type Kind, pathOf, type StoredObject } from "../../../operator/kube/object-types-and-accessors.ts";
import { subscribeTo, waitForCondition } from "../../../testkit/wait.ts";

export const swarm = "quickstart";
export const namespace = "default";
const root = join(import.meta.dirname, "../../..");
const startTimeoutMs = 30_000;
/** An API server that does not respond within this time is hung, however busy the host is. */
const deadlineMs = 120_000;

/** The current objects of the API server. */
export interface ObservedState {
  readonly swarm: StoredObject | undefined;
  readonly pods: readonly StoredObject[];
  /** The validators' claims. */
  readonly volumes: readonly StoredObject[];
}

/** A running `npm start` and its API server's objects. */
export interface RunningDevnet {
  readonly api: ApiClient;
  readonly observe: () => ObservedState;
  /**
   * Waits for the condition and returns the elapsed milliseconds; rejects with the current state after `ms` of scaled
   * time.
   */
  readonly waitFor: (what: string, ms: number, holds: (seen: ObservedState) => boolean) => Promise<number>;
  readonly patchSpec: (spec: Readonly<Record<string, unknown>>) => Promise<void>;
  readonly remove: () => Promise<void>;
  /** Sends SIGKILL, so that neither the process nor its children can clean up. */
  readonly kill: () => Promise<void>;
  /** Sends SIGTERM; resolves with the exit code. */
  readonly stop: () => Promise<number | null>;
}

export interface DevnetHarness {
  readonly directory: string;
  /** Starts the process without waiting for anything, so that it can be killed at any moment. */
  readonly launch: () => ChildProcess;
  readonly start: () => Promise<RunningDevnet>;
  /** Pid of a pod's process; undefined while it has none. */
  readonly pidOf: (pod: string) => number | undefined;
  readonly volumeOf: (identity: string) => string;
  /** All lines of every validator's current and previous log, by identity. */
  readonly logs: () => ReadonlyMap<string, readonly string[]>;
  readonly output: () => string;
}

/**
 * `directory` takes the place of `.swarm`. The manifest is the quickstart's, with a log level that shows every received
 * vote.
 */
export function createDevnetHarness(directory: string, portBase: number): DevnetHarness {
  const manifest = `${directory}.yaml`;
  const document = parse(readFileSync(join(root, "manifests/quickstart.yaml"), "utf8"));
  document.spec.monitoring = { ...document.spec.monitoring, logLevel: "trace" };
  writeFileSync(manifest, stringify(document));
  let output = "";

  function launch(): ChildProcess {
    const args = [join(root, "devnet/start.ts"), "--no-sample", "--port-base", String(portBase), "--file", manifest];
    const child = spawn(process.execPath, args, {
      env: { ...process.env, SWARM_DIR: directory },
      stdio: ["ignore", "pipe", "pipe"],
    });
    for (const stream of [child.stdout, child.stderr])
      stream.on("data", (piece: Buffer) => {
        output = (output + piece.toString()).slice(-20_000);
      });
    return child;
  }

  const logsAt = join(directory, swarm, "logs");
  return {
    directory,
    launch,
    output: () => output,
    pidOf: (pod) => readPidFile(join(directory, "run", `${namespace}.${pod}.pid`))?.pid,
    volumeOf: (identity) => join(directory, swarm, "volumes", identity),
    logs() {
      const files = existsSync(logsAt)
        ? readdirSync(logsAt)
            .filter((file) => /\.log(\.1)?$/.test(file))
            .sort()
            .reverse()
        : [];
      const lines = new Map<string, string[]>();
      for (const file of files) {
        const identity = file.replace(/\.log(\.1)?$/, "");
        lines.set(identity, [...(lines.get(identity) ?? []), ...readFileSync(join(logsAt, file), "utf8").split("\n")]);
      }
      return lines;
    },
    async start() {
      const kubeconfig = join(directory, "kubeconfig");
      // Every start writes a new one, so an old file must not count.
      rmSync(kubeconfig, { force: true });
      const child = launch();
      for (const until = scaledNow() + startTimeoutMs; !existsSync(kubeconfig); await delay(10)) {
        if (child.exitCode !== null) throw new Error(`it ended with ${child.exitCode}: ${output}`);
        if (scaledNow() > until) throw new Error(`it has no API server: ${output}`);
      }
      return attachToDevnet(child, kubeconfig);
    },
  };
}

function attachToDevnet(child: ChildProcess, kubeconfig: string): RunningDevnet {
  const config = new KubeConfig();
  config.loadFromFile(kubeconfig);
  const api = createApiClient({ config, clock: systemClock, userAgent: "e2e" });
  const controller = new AbortController();
  const { signal } = controller;
  const checks = new Set<() => void>();
  const watch = (kind: Kind): ListWatch =>
    startListWatch({
      api,
      selection: { kind, namespace },
      clock: systemClock,
      random: Math.random,
      signal,
      onChange: () => {
        for (const check of [...checks]) check();
      },
    });
  const [swarms, podList, volumes] = [watch(validatorSwarms), watch(pods), watch(persistentVolumeClaims)];
  const observe = (): ObservedState => ({
    swarm: swarms.store.get(`${namespace}/${swarm}`),
    pods: podList.store.list(),
    volumes: volumes.store.list().filter(isOfValidator),
  });
  const path = pathOf(validatorSwarms, namespace, swarm);

  async function terminate(how: "SIGKILL" | "SIGTERM"): Promise<number | null> {
    controller.abort();
    api.close();
    if (child.exitCode !== null || child.signalCode !== null)
      throw new Error(`it had ended by itself: ${child.exitCode}`);
    const ended = once(child, "exit");
    child.kill(how);
    await ended;
    return child.exitCode;
  }

  async function send(request: Parameters<ApiClient["request"]>[0]): Promise<void> {
    const answer = await api.request(request);
    if (answer.kind === "failed") throw new Error(`${request.method} ${request.path}: ${answer.failure.message}`);
  }

  return {
    api,
    observe,
    async waitFor(what, ms, holds) {
      const describe = () => `${what}. ${describeState(observe())}`;
      return waitForCondition(subscribeTo(checks), () => holds(observe()), ms, describe);
    },
    patchSpec: (spec) =>
      send({
        method: "PATCH",
        path,
        body: { type: "application/merge-patch+json", value: { spec } },
        signal,
        deadlineMs,
      }),
    remove: () => send({ method: "DELETE", path, signal, deadlineMs }),
    kill: async () => void (await terminate("SIGKILL")),
    stop: () => terminate("SIGTERM"),
  };
}

/** The swarm's problems, for the message of a scenario that ran out of time. */
function describeState({ swarm: object, pods: all }: ObservedState): string {
  const { status } = readSwarm(object);
  const conditions = status.conditions.map(
    ({ type, status: is, reason, message }) => `${type} ${is} ${reason}: ${message}`,
  );
  const seats = status.seats.map(({ identity, power, voting }) => `${identity} ${power} ${voting}`);
  return [...conditions, ...seats, ...all.map(({ metadata }) => metadata.name)].join("\n        ");
}

export interface SwarmView {
  readonly generation: number;
  readonly replicas: number;
  readonly status: {
    readonly observedGeneration: number;
    readonly chainId: string;
    readonly epoch: number;
    readonly conditions: readonly {
      readonly type: string;
      readonly status: string;
      readonly reason: string;
      readonly message: string;
    }[];
    readonly seats: readonly {
      readonly name: string;
      readonly identity: string;
      readonly generation: number;
      readonly power: number;
      readonly role: string;
      readonly voting: string;
    }[];
  };
}

/** Reads the swarm's object for scenarios; empty when there is none. */
export function readSwarm(object: StoredObject | undefined): SwarmView {
  const { metadata, spec, status } = (object ?? {}) as {
    metadata?: { generation?: number };
    spec?: { replicas?: number };
    status?: SwarmView["status"];
  };
  return {
    generation: metadata?.generation ?? 0,
    replicas: spec?.replicas ?? 0,
    status: { ...{ observedGeneration: 0, chainId: "", epoch: 0, conditions: [], seats: [] }, ...status },
  };
}

const isOfValidator = ({ metadata }: StoredObject) => metadata.labels?.["app.kubernetes.io/component"] === "validator";

/** Whether the swarm is as the spec asks, every seat votes, and nothing is under way. */
export function isReconciled({ swarm: object, pods: all, volumes }: ObservedState): boolean {
  const { generation, replicas, status } = readSwarm(object);
  const is = (type: string, value: string) =>
    status.conditions.some((each) => each.type === type && each.status === value);
  const validators = all.filter(isOfValidator);
  return (
    status.observedGeneration === generation &&
    is("Ready", "True") &&
    is("Progressing", "False") &&
    [status.seats, validators, volumes].every(({ length }) => length === replicas)
  );
}
