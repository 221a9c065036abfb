/** A swarm on one machine for programs that measure, disturb or observe it. `npm start` is the version for people. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { applyManifest } from "../cli/client/apply-manifest.ts";
import type { ValidatorSwarm } from "../operator/api/validator-swarm.ts";
import type { ApiClient } from "../operator/kube/api-client.ts";
import { secrets, validatorSwarms } from "../operator/kube/kinds.ts";
import { pathOf, textAt } from "../operator/kube/objects.ts";
import { institutionKeys, operatorKeySecret } from "../operator/objects/names.ts";
import { bundleInto } from "../tools/image/bundle.ts";
import { awaitReady } from "./bring-up.ts";
import { holdDown } from "./hold-down.ts";
import { kubeletLayout } from "./kubelet/layout.ts";
import { identityFile, readIdentity } from "./leftovers.ts";
import { isAlive } from "./process-identity.ts";
import { openSwarmView, type SwarmView } from "./swarm-view.ts";
import { type EmbeddedWorld, openWorld } from "./world.ts";

export interface Fleet {
  readonly world: EmbeddedWorld;
  readonly view: SwarmView;
  /** Returns the swarm's status, with every condition. */
  readonly status: ReturnType<typeof openSwarmView>["status"];
  /** Calls the listener after every change in the API. */
  readonly watch: ReturnType<typeof openSwarmView>["watch"];
  /** Returns the pid of a pod's process; undefined while it has none. */
  readonly pidOf: (pod: string) => number | undefined;
  /** Kills the processes of these pods, and suspends their successors until the returned function is called. */
  readonly hold: (pods: readonly string[]) => () => void;
  /** Changes the spec by a merge patch. */
  readonly change: (spec: Readonly<Record<string, unknown>>) => Promise<void>;
  /** Returns the ed25519 seeds, hexadecimal, of institutions that bring no key, by BIC; "" is the operator's. */
  readonly seeds: () => Promise<ReadonlyMap<string, string>>;
  readonly close: () => Promise<void>;
}

export type FleetResult =
  | { readonly kind: "running"; readonly fleet: Fleet }
  /** Why the start failed, and where the logs are. No process is left running. */
  | { readonly kind: "failed"; readonly reason: string; readonly logs: string };

export interface FleetOptions {
  readonly portBase: number;
  readonly directory: string;
  /** Members dial each other without the links, so that measurements are of the members alone. */
  readonly direct?: boolean;
  /** Programs that replace those of the sources, by container name. */
  readonly programs?: Readonly<Record<string, string>>;
  /** False when the operator is a process of its own, which `prepare` may start. */
  readonly operated?: boolean;
  /** Creates what the swarm needs, such as Secrets, before it is applied. */
  readonly prepare?: (world: EmbeddedWorld) => Promise<void>;
  readonly signal: AbortSignal;
}

const deadlineMs = 10_000;

/** Resolves when every seat votes and the gateway, if there is one, accepts files. */
export async function startFleet(swarm: ValidatorSwarm, options: FleetOptions): Promise<FleetResult> {
  const { portBase, directory, direct = false, operated = true, signal } = options;
  const { name } = swarm.metadata;
  const problems: string[] = [];
  const onProblem = (message: string) => void problems.push(message);
  const programs = { ...(await bundled(join(directory, "programs"))), ...options.programs };
  const opened = await openWorld({ directory, portBase, direct, programs, operated, onProblem });
  if (opened.kind === "failed") return { kind: "failed", reason: opened.reason, logs: directory };
  const { world } = opened;
  const { namespace } = world;
  const api = world.api("fleet");
  const seen = openSwarmView({ api, namespace, swarm, directory, console: "http://127.0.0.1:0" });
  const close = async () => {
    await seen.close();
    await world.close();
  };
  const failed = async (reason: string): Promise<FleetResult> => {
    const { logs } = seen.view.layout;
    await close();
    return { kind: "failed", reason: [reason, ...problems].join(" "), logs };
  };
  const { apiVersion, kind, metadata, spec } = swarm;
  const document = JSON.stringify({ apiVersion, kind, metadata, spec });
  await options.prepare?.(world);
  const applied = await applyManifest(api, namespace, name, document, signal);
  if (applied.kind === "refused") return failed(applied.problems.join(" "));
  const ready = await Promise.race([awaitReady(seen, () => {}, signal), world.failed]);
  if (ready.kind === "failed") return failed(ready.reason);

  const { run } = kubeletLayout(directory);
  const fileOf = (pod: string) => identityFile(run, `${namespace}.${pod}`);
  const path = pathOf(validatorSwarms, namespace, name);
  return {
    kind: "running",
    fleet: {
      world,
      view: seen.view,
      status: seen.status,
      watch: seen.watch,
      pidOf: (pod) => {
        const identity = readIdentity(fileOf(pod));
        return identity && isAlive(identity) ? identity.pid : undefined;
      },
      hold: (pods) => holdDown(run, pods.map(fileOf)),
      async change(patch) {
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
async function bundled(directory: string): Promise<Readonly<Record<string, string>>> {
  const names = ["validator", "gateway", "checkpoint"];
  mkdirSync(directory, { recursive: true });
  await bundleInto(directory, names);
  return Object.fromEntries(names.map((name) => [name, join(directory, `${name}.mjs`)]));
}

/** Returns the ed25519 seeds, hexadecimal, of institutions whose gateway runs here, by BIC; "" is the operator's. */
export async function readSeeds(
  api: ApiClient,
  namespace: string,
  swarm: string,
): Promise<ReadonlyMap<string, string>> {
  const [institutions, own] = await Promise.all(
    [institutionKeys(swarm), operatorKeySecret(swarm)].map((secret) => readSecret(api, namespace, secret)),
  );
  const bics = Object.entries(institutions ?? {}).map(([file, seed]) => [file.replace(/\.hex$/, ""), seed] as const);
  return new Map([...bics, ["", own?.["key"] ?? ""]]);
}

async function readSecret(api: ApiClient, namespace: string, name: string): Promise<Readonly<Record<string, string>>> {
  const { signal } = new AbortController();
  const answer = await api.request({ method: "GET", path: pathOf(secrets, namespace, name), signal, deadlineMs });
  if (answer.kind === "failed") return {};
  const { data } = answer.body;
  const keys = typeof data === "object" && data !== null ? Object.keys(data) : [];
  return Object.fromEntries(keys.map((key) => [key, Buffer.from(textAt(data, key), "base64").toString("utf8").trim()]));
}
