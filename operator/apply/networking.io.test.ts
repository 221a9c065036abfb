/** Services of exposed seats over a real HTTP API: one per seat, which follows the seat from identity to identity. */
import { afterAll, expect, test } from "vitest";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { services } from "../kube/kinds.ts";
import { generationLabel, seatLabel } from "../objects/names.ts";
import { serviceObject } from "../objects/service.ts";
import { ensureNetworkPolicy, ensureSeatServices } from "./networking.ts";
import { createSwarmFixture } from "./testing/swarm-fixture.ts";

const namespace = "bank";
const { fixture, swarm, spec, writer, all, context } = await createSwarmFixture("quickstart", services);
afterAll(() => fixture[Symbol.asyncDispose]());

/** Exposes seats by name, each with the generation of its holder; 0 for none. */
function expose(exposure: Partial<ValidatorSwarmSpec["exposure"]>, holders: Readonly<Record<string, number>>) {
  const seats = Object.entries(holders).map(([name, generation]) => ({
    name,
    region: "frankfurt",
    power: 1,
    role: "validator" as const,
    voting: "yes" as const,
    identity: generation === 0 ? "" : `${name}-g${generation}`,
    generation,
  }));
  const exposed = { ...spec, exposure: { ...spec.exposure, announce: [], ...exposure } };
  return ensureSeatServices({ ...context, spec: exposed, seats });
}
const named = (name: string) => all().find(({ metadata }) => metadata.name === name);
const [first, second] = ["quickstart-frankfurt-0", "quickstart-frankfurt-1"];

test("each seat has a Service of the requested type on the peer port, even before it is ready", async () => {
  await writer.apply(services, serviceObject(swarm, spec, "quickstart-peers", "peers"));
  expect(await expose({ type: "NodePort", port: 7200 }, { [first]: 1, [second]: 3 })).toEqual({ kind: "ensured" });
  expect(all().map(({ metadata }) => metadata.name)).toEqual(["quickstart-peers", first, second].sort());
  expect(named(second)).toMatchObject({
    metadata: { ownerReferences: [{ uid: swarm.metadata.uid }] },
    spec: {
      type: "NodePort",
      publishNotReadyAddresses: true,
      selector: { "app.kubernetes.io/instance": "quickstart", [seatLabel]: second, [generationLabel]: "3" },
      ports: [
        { name: "p2p", port: 7200, targetPort: "p2p" },
        { name: "rpc", port: 7101, targetPort: "rpc" },
      ],
    },
  });
});

test("a seat's Service is updated in place for a new identity or type", async () => {
  const before = named(first);
  const path = { resource: "/v1/services", namespace, name: first };
  fixture.server.objects.merge(path, { metadata: { annotations: { "cloud.example/id": "lb-1" } } }, "cloud");
  const internal = { type: "LoadBalancer", annotations: { "cloud.example/scheme": "internal" } } as const;
  await expose(internal, { [first]: 0, [second]: 3 });
  expect(named(first)?.["spec"]).toEqual(before?.["spec"]);
  await expose(internal, { [first]: 2, [second]: 3 });
  expect(named(first)).toMatchObject({
    metadata: { uid: before?.metadata.uid, annotations: { "cloud.example/scheme": "internal" } },
    spec: { type: "LoadBalancer", selector: { [generationLabel]: "2" } },
  });
  await expose({ type: "LoadBalancer" }, { [first]: 2, [second]: 3 });
  const { annotations = {} } = named(first)?.metadata ?? {};
  expect(Object.keys(annotations)).not.toContain("cloud.example/scheme");
  expect(annotations["cloud.example/id"]).toBe("lb-1");
  const { resourceVersion } = named(first)?.metadata ?? {};
  await expose({ type: "LoadBalancer" }, { [first]: 2, [second]: 3 });
  expect(named(first)?.metadata.resourceVersion).toBe(resourceVersion);
});

test("a seat's Service is deleted with the seat or with the exposure; other Services stay", async () => {
  await expose({ type: "LoadBalancer" }, { [first]: 2 });
  expect(all().map(({ metadata }) => metadata.name)).toEqual([first, "quickstart-peers"]);
  await expose({ type: "ClusterIP" }, { [first]: 2 });
  expect(all().map(({ metadata }) => metadata.name)).toEqual(["quickstart-peers"]);
});

test("only gateways and the operator may call validators, unless the seats are exposed or the policy is disabled", async () => {
  const resource = "networking.k8s.io/v1/networkpolicies";
  const policy = () => Object(fixture.server.objects.list(resource, namespace)[0]?.["spec"]);
  await ensureNetworkPolicy({ ...context, spec: { ...spec, exposure: { ...spec.exposure, type: "LoadBalancer" } } });
  expect(JSON.stringify(policy().ingress)).not.toContain("from");
  await ensureNetworkPolicy({
    ...context,
    spec: { ...spec, exposure: { ...spec.exposure, type: "ClusterIP", announce: [] } },
  });
  const callers = policy().ingress.map(({ ports, from }: Record<string, readonly object[]>) => [
    Object(ports?.[0]).port,
    from?.map((each) => {
      const { podSelector, namespaceSelector } = Object(each);
      return Object.values({ ...podSelector.matchLabels, ...namespaceSelector?.matchLabels }).at(-1);
    }),
  ]);
  // Pods of other namespaces are selected by that namespace's label or name.
  expect(callers).toEqual([
    ["p2p", ["validator"]],
    [
      "rpc",
      [
        "gateway",
        "true",
        "green-gateway",
        "netting-writer",
        "relayer",
        "archiver",
        "exporter",
        "netting-agent",
        "checkpoint",
        "operators",
      ],
    ],
    ["metrics", undefined],
  ]);
  const open = { ...spec, security: { ...spec.security, networkPolicy: false } };
  await ensureNetworkPolicy({ ...context, spec: open });
  expect(policy().ingress).toEqual([{}]);
});
