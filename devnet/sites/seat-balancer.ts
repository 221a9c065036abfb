/** Stands in for seats' load balancers: fixed loopback ports that lead to the pod that a seat's Service selects. */

import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { pipeline } from "node:stream";
import { anySignal } from "../../lib/async/any-signal.ts";
import { systemClock } from "../../operator/kube/clock.ts";
import { startInformers } from "../../operator/kube/informers.ts";
import { pods, services } from "../../operator/kube/kinds.ts";
import { arrayAt, isRecord, objectId, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import { portAddress } from "../../operator/objects/pod.ts";
import type { EmbeddedCluster } from "../embedded-cluster.ts";

const portNames = ["p2p", "rpc"] as const;
export type SeatPorts = Readonly<Record<(typeof portNames)[number], number>>;

export const seatPorts = ({ addresses }: EmbeddedCluster, seat: string): SeatPorts => ({
  p2p: addresses.other(seat, "service-p2p"),
  rpc: addresses.other(seat, "service-rpc"),
});

/** Listens until the signal aborts; rejects if a port is taken. Like kube-proxy, it works on without an API server. */
export async function startSeatBalancer(cluster: EmbeddedCluster, seats: readonly string[], signal: AbortSignal) {
  const { namespace } = cluster;
  const { objects } = startInformers({
    api: cluster.api("load-balancer"),
    clock: systemClock,
    random: Math.random,
    scope: { kind: "namespaces", namespaces: [namespace] },
    kinds: [services, pods].map((kind) => ({ kind, ids: () => [] })),
    signal,
    onObservation() {},
    onId() {},
  });

  function forward(client: Socket, seat: string, port: keyof SeatPorts): void {
    const spec = objects.get(services, objectId(namespace, seat))?.["spec"];
    const selector = Object.entries((isRecord(spec) && spec["selector"]) || {});
    const pod = objects
      .list(pods)
      .find(({ metadata }) => selector.every(([key, value]) => metadata.labels?.[key] === value));
    const isServed = arrayAt(spec, "ports").some((each) => textAt(each, "targetPort") === port);
    const address = isServed && pod && portAddress(pod, port);
    if (!address) return void client.destroy();
    pipeline(
      client,
      connect({ host: "127.0.0.1", port: Number(address.split(":")[1]), noDelay: true }),
      client,
      () => {},
    );
  }

  for (const seat of seats)
    for (const name of portNames) {
      const server = createServer({ noDelay: true }, (client) => forward(client, seat, name));
      const port = seatPorts(cluster, seat)[name];
      await once(server.listen({ host: "127.0.0.1", port, signal: anySignal(signal) }), "listening");
    }
}
