/**
 * Runs swarms on one machine: an API server, a kubelet, links between members, and the same operator as in a cluster,
 * all in this process. Validators and gateways are processes of their own.
 */
import { mkdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { lockOf } from "../cli/client/volumes.ts";
import type { ApiClient } from "../operator/kube/api-client.ts";
import { systemClock } from "../operator/kube/clock.ts";
import { createMetrics, type Metrics } from "../operator/kube/metrics.ts";
import { operatorName } from "../operator/objects/names.ts";
import { type Addresses, createAddresses } from "./addresses.ts";
import { type ApiServer, createApiServer } from "./api-server/api-server.ts";
import { type Kubelet, startKubelet } from "./kubelet/kubelet.ts";
import { kubeletLayout } from "./kubelet/layout.ts";
import { endLeftovers } from "./leftovers.ts";
import { createLinks, type Links } from "./links/links.ts";
import { takeLock } from "./lock.ts";
import { endMovedPods } from "./moved-pods.ts";
import { type MachineOperatorOptions, startMachineOperator } from "./operator.ts";
import { describeTaken, openPortBook, type PortBook } from "./port-book.ts";

export interface EmbeddedWorldOptions {
  /** Directory of all files: `.swarm`. */
  readonly directory: string;
  /** First port; the others follow. */
  readonly portBase: number;
  /** Fixed ports, by use (`port-book.ts`). */
  readonly fixedPorts?: Readonly<Record<string, number>>;
  /** Members dial each other without the links, which then carry nothing. */
  readonly direct?: boolean;
  /** Programs that replace those of the sources, by container name. */
  readonly programs?: Readonly<Record<string, string>>;
  /** Auditor of swarms that name none: a public RSA key in PEM. */
  readonly auditorKey?: string;
  /** Called with a sentence about each problem that no object shows. */
  readonly onProblem: (message: string) => void;
  readonly onAction?: MachineOperatorOptions["onAction"];
  /** False when the operator is a process of its own. */
  readonly operated?: boolean;
}

export interface EmbeddedWorld {
  readonly directory: string;
  readonly namespace: string;
  /** Returns an in-process client; `userAgent` names the field manager of writes that name none. */
  readonly api: (userAgent: string) => ApiClient;
  /** Path of the kubeconfig with which other processes of this user reach the API server. */
  readonly kubeconfig: string;
  readonly ports: PortBook;
  readonly addresses: Addresses;
  readonly links: Links;
  /** Metrics of the operator. */
  readonly metrics: Metrics;
  /** Never resolves; rejects with a bug, or with an error after which continuing is pointless. */
  readonly failed: Promise<never>;
  /** Ends every process and releases the directory. Objects stay, and the next world continues with them. */
  readonly close: () => Promise<void>;
}

export type OpenedWorld =
  | { readonly kind: "open"; readonly world: EmbeddedWorld }
  /** A sentence that tells a person what to do. No process is left running. */
  | { readonly kind: "failed"; readonly reason: string };

/** The only namespace. */
const namespace = "default";
/** Name of the API server's port, which follows the fixed ones in the range from `portBase` on. */
const apiUse = "api server";
const sources = {
  validator: join(import.meta.dirname, "../validator/main.ts"),
  gateway: join(import.meta.dirname, "../gateway/main.ts"),
  checkpoint: join(import.meta.dirname, "../validator/checkpoint/main.ts"),
};

export async function openWorld(options: EmbeddedWorldOptions): Promise<OpenedWorld> {
  const { direct = false, onProblem, onAction, operated = true } = options;
  const programs = { ...sources, ...options.programs };
  const directory = resolve(options.directory);
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const lock = takeLock(lockOf(directory));
  if (lock.kind === "held")
    return failed(`Process ${lock.pid} runs the swarms of ${directory} already. Stop it, or set SWARM_DIR.`);

  const problem = Promise.withResolvers<never>();
  problem.promise.catch(() => {});
  const clock = systemClock;
  const random = Math.random;
  const opened = await createApiServer({
    directory: join(directory, "api"),
    clock,
    namespaces: [namespace],
    onFailure: (message) => problem.reject(new Error(message)),
  });
  if (opened.kind === "failed") {
    lock.release();
    return failed(opened.message);
  }
  const { server } = opened;
  const ports = await openPorts(directory, options, server.client("kubelet"));
  if (typeof ports === "string") {
    await server.close();
    lock.release();
    return failed(ports);
  }
  const kubeconfig = join(directory, "kubeconfig");
  const listening = await server.listen({ port: ports.port(apiUse), kubeconfig });
  if (listening.kind === "failed") {
    await server.close();
    lock.release();
    return failed(listening.message);
  }

  const addresses = createAddresses(ports);
  const links = createLinks();
  let kubelet: Kubelet;
  try {
    const api = server.client("kubelet");
    const namespaces = [namespace];
    kubelet = await startKubelet({ api, clock, random, directory, namespaces, programs, addresses, links, onProblem });
  } catch (error) {
    await server.close();
    lock.release();
    return failed(`Pods cannot be run in ${directory}: ${error instanceof Error ? error.message : error}.`);
  }
  server.setHooks(hooksOf(kubelet));
  kubelet.failed.catch(problem.reject);

  const metrics = createMetrics();
  const operator = operated
    ? await startMachineOperator({
        api: server.client(operatorName),
        namespace,
        addresses,
        direct,
        metrics,
        auditorKey: options.auditorKey,
        ...(onAction ? { onAction } : {}),
      })
    : undefined;
  operator?.done.catch(problem.reject);

  return {
    kind: "open",
    world: {
      directory,
      namespace,
      api: (userAgent) => server.client(userAgent),
      kubeconfig,
      ports,
      addresses,
      links,
      metrics,
      failed: problem.promise,
      async close() {
        await operator?.close();
        await kubelet.close();
        await links.close();
        await server.close();
        lock.release();
      },
    },
  };
}

const failed = (reason: string): OpenedWorld => ({ kind: "failed", reason });

/** Ends what an earlier start left before it looks for free ports. Returns a sentence when something is in the way. */
async function openPorts(
  directory: string,
  { portBase, fixedPorts = {}, onProblem }: EmbeddedWorldOptions,
  api: ApiClient,
): Promise<PortBook | string> {
  try {
    const ended = await endLeftovers(kubeletLayout(directory).run);
    if (ended.length > 0) onProblem(`ended what an earlier start left: ${ended.join(", ")}`);
  } catch (error) {
    return `What an earlier start left cannot be ended: ${error instanceof Error ? error.message : error}.`;
  }
  const ports = openPortBook({ file: join(directory, "ports.json"), base: portBase, fixed: fixedPorts });
  ports.port(apiUse);
  const taken = describeTaken(await ports.taken([...ports.uses().keys()]), portBase);
  if (taken !== "") return taken;
  await endMovedPods(api, namespace, ports);
  return ports;
}

function hooksOf(kubelet: Kubelet): Parameters<ApiServer["setHooks"]>[0] {
  return {
    evict: kubelet.evict,
    async log(namespace, pod, { tailLines, follow, signal }) {
      const how = { follow, signal, ...(tailLines === undefined ? {} : { tailLines }) };
      const pieces = kubelet.logs(namespace, pod, how);
      return pieces
        ? { kind: "log", pieces }
        : { kind: "refused", message: `pod ${pod} has not run on this machine yet` };
    },
  };
}
