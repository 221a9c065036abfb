/** Makes programs on this machine reachable for pods under a Service's name. */
import type { Suite } from "./api-clients-fixture.ts";

export interface HostService {
  readonly name: string;
  readonly namespace: string;
  /** Address by which nodes and pods reach this machine. */
  readonly host: string;
  readonly port: number;
}

/** Creates a selectorless Service that points to an address and port. */
export async function createHostService(
  { kubectl }: Suite,
  { name, namespace, host, port }: HostService,
): Promise<void> {
  const metadata = { name, namespace };
  const ports = [{ name: "out", port, protocol: "TCP" }];
  const labels = { "kubernetes.io/service-name": name };
  const items = [
    { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } },
    { apiVersion: "v1", kind: "Service", metadata, spec: { ports } },
    {
      apiVersion: "discovery.k8s.io/v1",
      kind: "EndpointSlice",
      metadata: { ...metadata, labels },
      ...{ addressType: "IPv4", endpoints: [{ addresses: [host] }], ports },
    },
  ];
  await kubectl(["apply", "-f", "-"], JSON.stringify({ apiVersion: "v1", kind: "List", items }));
}
