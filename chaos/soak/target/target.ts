/** Reaches the soak's swarm through its API server, in the same way on the devnet and in a cluster. */
import { Agent } from "node:https";
import { dirname, join } from "node:path";
import type { ConnectionOptions } from "node:tls";
import { createClusterInjector } from "../../../cli/chaos/cluster/injector.ts";
import { openRunningSwarm, type TargetSwarm } from "../../../cli/chaos/target-swarm.ts";
import { openPodDialer } from "../../../cli/cluster/pod-dialer.ts";
import { isReady, podsOf } from "../../../cli/cluster/pods.ts";
import { type ClusterAccess, openAccess } from "../../../cli/cluster/select-api-server.ts";
import type { Desk } from "../../../cli/desk/actions/perform.ts";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { Bank } from "../../../testkit/bank/bank.ts";
import { connect } from "../../../testkit/bank/connection.ts";
import { issueToBank } from "../../../testkit/swarm/bank-access.ts";
import { frankfurt } from "../../../testkit/swarm/manifests.ts";
import { type Objects, objectsOf } from "../../../testkit/swarm/objects.ts";
import { banks } from "../../../testkit/swarm/three-banks.ts";
import { createDevnetInjector } from "../../devnet/injector.ts";
import { swarmName } from "./manifest.ts";

export interface Access {
  readonly kubeconfig?: string;
  readonly context?: string;
  readonly namespace?: string;
}

export interface Target extends TargetSwarm {
  readonly cluster: ClusterAccess;
  readonly objects: Objects;
  readonly bank: (bic: string) => Bank;
  /** Returns URLs that together lead to every gateway, and which only its banks and desks can use. */
  readonly gateways: () => readonly string[];
  /** Returns the desk of a bank's own system at a gateway, or that of one of Frankfurt's people. */
  readonly desk: (bicOrPerson: string, gateway: string) => Desk;
  /** Runs `swarm ARGS` against the swarm's cluster. */
  readonly cli: (...args: readonly string[]) => ReturnType<typeof runProcess>;
}

const cliProgram = join(import.meta.dirname, "../../../cli/main.ts");
const people = ["anna", "ben", "carla"];

/** Rejects with a message for the user. `resources` closes it. */
export async function openTarget(access: Access, resources: AsyncDisposableStack): Promise<Target> {
  const found = openAccess(access, true);
  if (found.kind === "none") throw new Error(found.reason);
  const { cluster } = found;
  const { api, namespace } = cluster;
  resources.defer(() => api.close());
  const opened = await openRunningSwarm(cluster, swarmName, (swarm) =>
    cluster.isDevnet
      ? createDevnetInjector({ api, namespace, swarm, directory: dirname(access.kubeconfig ?? "") })
      : createClusterInjector(cluster),
  );
  if (opened.kind === "failed") throw new Error(opened.reason);
  const { subject } = opened;
  resources.defer(async () => void (await subject.close(false)));

  const { gateways, open, ca } = await dialGateways(cluster, subject);
  const agents = new Map<string, Agent>();
  const openBanks = new Map<string, Bank>();
  for (const name of [...banks, ...people]) {
    const tls = { ...(await issueToBank(`CN=${name}`)), ca };
    const agent = resources.adopt(new Agent({ keepAlive: true, timeout: 10_000, ...tls }), (each) => each.destroy());
    agents.set(name, Object.assign(agent, { createConnection: open }));
    if (banks.includes(name))
      openBanks.set(name, resources.use(new Bank({ bic: name, tls, gateways }, connect(name, tls, open))));
  }
  const flags = Object.entries(access).flatMap(([name, value]) => (value ? [`--${name}`, value] : []));
  return {
    ...subject,
    cluster,
    gateways,
    objects: objectsOf({ api: () => api, namespace }),
    bank: (bic) => openBanks.get(bic)!,
    desk: (name, url) => ({ bic: banks.includes(name) ? name : frankfurt, gateway: { url, agent: agents.get(name)! } }),
    cli: (...args) => runProcess(process.execPath, [cliProgram, ...args, ...flags]),
  };
}

/** Pods come and go, and have no address outside a cluster. So the port of a URL only says which gateway is meant. */
async function dialGateways(cluster: ClusterAccess, { swarm, pods }: TargetSwarm) {
  const all = () => podsOf(swarm, pods(), "gateway");
  const dialer = await openPodDialer(cluster, { swarm, pods: all(), port: "clients", holder: "reader" });
  if (dialer.kind === "failed") throw new Error(dialer.reason);
  const endpoints = () =>
    all()
      .filter(isReady)
      .flatMap((pod) => dialer.dial(pod, "clients")?.tls ?? []);
  const ca = all()
    .map((pod) => dialer.dial(pod, "clients")?.tls?.pems.ca)
    .find(Boolean);
  if (ca === undefined) throw new Error(`No gateway of swarm ${swarm} is running.`);
  const open: Agent["createConnection"] = (options, fail) => {
    const now = endpoints();
    const endpoint = now[Number(options.port) % now.length];
    if (endpoint) return endpoint.connect(options as ConnectionOptions);
    fail?.(new Error("no gateway is ready"), undefined as never);
    return undefined;
  };
  return { ca, open, gateways: () => ["https://localhost:1", "https://localhost:2", "https://localhost:3"] };
}
