/** Programmatic devnet for benchmarks, chaos experiments and e2e suites. `npm start` is the interactive entry point. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { applyManifest } from "../cli/client/apply-manifest.ts";
import type { ValidatorSwarm } from "../operator/api/validator-swarm.ts";
import { validatorSwarms } from "../operator/kube/kinds.ts";
import { pathOf } from "../operator/kube/object-types-and-accessors.ts";
import { bundleInto } from "../tools/image/bundle.ts";
import { readSeeds } from "./development-keys.ts";
import { type EmbeddedCluster, openEmbeddedCluster } from "./embedded-cluster.ts";
import { killAndHold } from "./kill-and-hold.ts";
import { kubeletLayout } from "./kubelet/directory-layout.ts";
import { openSwarmView, type SwarmObserver } from "./live-swarm-state.ts";
import { pidFilePath, readLivePid } from "./pid-files.ts";
import { waitUntilReady } from "./wait-for-swarm-ready.ts";

export interface Devnet extends Pick<SwarmObserver, "view" | "status" | "watch"> {
  readonly cluster: EmbeddedCluster;
  /** Returns the pid of a pod's process; undefined while it has none. */
  readonly pidOf: (pod: string) => number | undefined;
  /** Kills the processes of these pods, and suspends their successors until the returned function is called. */
  readonly killAndHold: (pods: readonly string[]) => () => void;
  /** Changes the spec by a merge patch. */
  readonly patchSpec: (spec: Readonly<Record<string, unknown>>) => Promise<void>;
  /** Returns the ed25519 seeds, hexadecimal, of institutions that bring no key, by BIC; "" is the operator's. */
  readonly seeds: () => Promise<ReadonlyMap<string, string>>;
  readonly close: () => Promise<void>;
}

export type DevnetResult =
  | { readonly kind: "running"; readonly devnet: Devnet }
  /** Why the start failed, and where the logs are. No process is left running. */
  | { readonly kind: "failed"; readonly reason: string; readonly logs: string };

export interface DevnetOptions {
  readonly portBase: number;
  readonly directory: string;
  /** Members dial each other directly, so that measurements exclude the link proxies. */
  readonly direct?: boolean;
  /** Programs that replace those of the sources, by container name. */
  readonly programs?: Readonly<Record<string, string>>;
  /** False when the operator is a process of its own, which `prepare` may start. */
  readonly operated?: boolean;
  /** Creates what the swarm needs, such as Secrets, before it is applied. */
  readonly prepare?: (cluster: EmbeddedCluster) => Promise<void>;
  readonly signal: AbortSignal;
}

const deadlineMs = 10_000;

/** Resolves when every seat votes and the gateway, if there is one, accepts files. */
export async function startDevnet(swarm: ValidatorSwarm, options: DevnetOptions): Promise<DevnetResult> {
  const { portBase, directory, direct = false, operated = true, signal } = options;
  const { name } = swarm.metadata;
  const problems: string[] = [];
  const onProblem = (message: string) => void problems.push(message);
  const programs = { ...(await bundlePrograms(join(directory, "programs"))), ...options.programs };
  const opened = await openEmbeddedCluster({ directory, portBase, direct, programs, operated, onProblem });
  if (opened.kind === "failed") return { kind: "failed", reason: opened.reason, logs: directory };
  const { cluster } = opened;
  const { namespace } = cluster;
  const api = cluster.api("fleet");
  const observer = openSwarmView({ api, namespace, swarm, directory, console: "http://127.0.0.1:0" });
  const close = async () => {
    await observer.close();
    await cluster.close();
  };
  const failed = async (reason: string): Promise<DevnetResult> => {
    const { logs } = observer.view.layout;
    await close();
    return { kind: "failed", reason: [reason, ...problems].join(" "), logs };
  };
  const { apiVersion, kind, metadata, spec } = swarm;
  const document = JSON.stringify({ apiVersion, kind, metadata, spec });
  await options.prepare?.(cluster);
  const applied = await applyManifest(api, namespace, name, document, signal);
  if (applied.kind === "refused") return failed(applied.problems.join(" "));
  const ready = await Promise.race([waitUntilReady(observer, () => {}, signal), cluster.failed]);
  if (ready.kind === "failed") return failed(ready.reason);

  const { run } = kubeletLayout(directory);
  const fileOf = (pod: string) => pidFilePath(run, `${namespace}.${pod}`);
  const path = pathOf(validatorSwarms, namespace, name);
  return {
    kind: "running",
    devnet: {
      cluster,
      view: observer.view,
      status: observer.status,
      watch: observer.watch,
      pidOf: (pod) => readLivePid(fileOf(pod)),
      killAndHold: (pods) => killAndHold(run, pods.map(fileOf)),
      async patchSpec(patch) {
        const body = { type: "application/merge-patch+json", value: { spec: patch } } as const;
        const answer = await api.request({ method: "PATCH", path, body, signal, deadlineMs });
        if (answer.kind === "failed") throw new Error(answer.failure.message);
      },
      seeds: () => readSeeds(api, namespace, name),
      close,
    },
  };
}

/** Bundles each program into one file, by container name: the many processes here start in a third of the time. */
export async function bundlePrograms(directory: string): Promise<Readonly<Record<string, string>>> {
  const names = ["validator", "gateway", "checkpoint", "archiver"];
  mkdirSync(directory, { recursive: true });
  await bundleInto(directory, names);
  return Object.fromEntries(names.map((name) => [name, join(directory, `${name}.mjs`)]));
}
