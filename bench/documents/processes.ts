/** What the banks need to know of running swarms, as plain data that can pass between processes. */
import { createSecureContext } from "node:tls";
import type { TlsPems } from "../../lib/service/tls-files.ts";
import type { Swarm } from "../../testkit/swarm/swarm.ts";
import type { BankState } from "./banks.ts";

/** The pods whose CPU time is counted. */
const components = ["gateway", "validator", "archiver", "exporter"] as const;

export interface PodProcess {
  readonly name: string;
  readonly component: (typeof components)[number];
  readonly pid: number;
}

export interface BankDescription extends Pick<BankState, "bic" | "currency" | "ports"> {
  readonly tls: TlsPems;
}

export interface SwarmDescription {
  readonly pods: readonly PodProcess[];
  readonly banks: readonly BankDescription[];
}

/** Resolves when every pod is ready. */
export async function describeSwarms(swarms: readonly Swarm[]): Promise<SwarmDescription> {
  return { pods: (await Promise.all(swarms.map(processesOf))).flat(), banks: swarms.flatMap(banksOf) };
}

/** Returns a bank at the start of its feeds. */
export const stateOf = ({ tls, ...bank }: BankDescription): BankState => ({
  ...bank,
  secureContext: createSecureContext(tls),
  servername: "localhost",
  cursors: { deliveries: "", reports: "" },
});

async function processesOf(swarm: Swarm): Promise<PodProcess[]> {
  // A swarm is ready without its archiver.
  await swarm.waitForStatus("there is an archiver", () => swarm.pods("archiver").length > 0);
  await Promise.all(swarm.pods().map((pod) => pod.ready()));
  return components.flatMap((component) =>
    swarm.pods(component).map((pod) => ({ name: pod.name, component, pid: pod.pid()! })),
  );
}

export const portsOf = (gateway: ReturnType<Swarm["gateway"]>) => ({
  clients: gateway.port("clients"),
  grpc: gateway.port("grpc"),
});

/** Spreads the banks over the gateways. Each pays in the currency of its first account. */
export function banksOf(swarm: Swarm): BankDescription[] {
  const { institutions, accounts } = swarm.view.swarm.spec.genesis;
  const gateways = swarm.gateways();
  return institutions.map(({ bic }, at) => {
    const gateway = gateways[at % gateways.length]!;
    return {
      bic,
      // A site's accounts are in the terms of its chain.
      currency: accounts.find(({ institution }) => institution === bic)?.currency ?? "EUR",
      tls: swarm.site.gateway(at).tls,
      ports: portsOf(gateway),
    };
  });
}
