/** What an attacker's process, and the honest bank, know of the swarm. */

import type { Issued } from "../../../lib/testing/certificates.ts";
import { frankfurt, newYork, stockholm } from "../../../testkit/swarm/manifests.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";

export const banks = { payer: frankfurt, payee: stockholm, attacker: newYork };

/** Plain data, with ports of the loopback address and certificates as PEM. */
export interface Target {
  readonly validators: readonly { readonly p2p: number; readonly rpc: number; readonly metrics: number }[];
  readonly gateway: { readonly clients: number; readonly grpc: number; readonly metrics: number };
  readonly ca: string;
  readonly certificates: Readonly<Record<"payer" | "attacker" | "stranger", Issued & { readonly servername: string }>>;
}

export async function targetOf(swarm: Swarm): Promise<Target> {
  const gateway = swarm.gateway(0);
  const issue = async (name: string) => ({ ...(await swarm.issue(`CN=${name}`)), servername: "localhost" });
  return {
    validators: swarm
      .validators()
      .map((pod) => ({ p2p: pod.port("p2p"), rpc: pod.port("rpc"), metrics: pod.port("metrics") })),
    gateway: { clients: gateway.port("clients"), grpc: gateway.port("grpc"), metrics: gateway.port("metrics") },
    ca: swarm.tls.ca,
    certificates: {
      payer: await issue(banks.payer),
      attacker: await issue(banks.attacker),
      stranger: await issue("stranger"),
    },
  };
}
