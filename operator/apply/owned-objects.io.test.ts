/** What leaves the spec leaves the cluster. The suite `kubernetes` asks a real server the same, for random specs. */
import { expect, test } from "vitest";
import { networkPolicies } from "../kube/kinds.ts";
import { userMetadataPatch } from "../objects/metadata.ts";
import { ensureNetworkPolicy } from "./networking.ts";
import { createSwarmFixture } from "./testing/swarm-fixture.ts";

const path = { resource: "networking.k8s.io/v1/networkpolicies", namespace: "bank", name: "quickstart-validators" };

async function startWithPolicy() {
  const { fixture, context, spec, all } = await createSwarmFixture("quickstart", networkPolicies);
  await ensureNetworkPolicy(context);
  return {
    context,
    server: fixture.server,
    policy: () => all()[0]!,
    sources: () => Object(all()[0]?.["spec"]).ingress.map(({ from }: { from?: unknown }) => (from ? "some" : "any")),
    expose: () =>
      ensureNetworkPolicy({ ...context, spec: { ...spec, exposure: { ...spec.exposure, type: "LoadBalancer" } } }),
    [Symbol.asyncDispose]: () => fixture[Symbol.asyncDispose](),
  };
}

test("exposing a running swarm opens its NetworkPolicy, which is then written no more", async () => {
  await using swarm = await startWithPolicy();
  expect(swarm.sources()).toEqual(["some", "some", "any"]);
  expect(await swarm.expose()).toEqual({ kind: "ensured" });
  expect(swarm.sources()).toEqual(["any", "any", "any"]);
  const requests = swarm.server.requests.length;
  await swarm.expose();
  expect(swarm.server.requests).toHaveLength(requests);
});

test("a rule that was narrowed by hand is opened again", async () => {
  await using swarm = await startWithPolicy();
  const closed = swarm.policy()["spec"];
  await swarm.expose();
  swarm.server.objects.merge(path, { spec: Object(closed) }, "kubectl-edit");
  expect(swarm.sources()).toContain("some");
  expect(await swarm.expose()).toEqual({ kind: "ensured" });
  expect(swarm.sources()).toEqual(["any", "any", "any"]);
});

test("an inherited label goes although a patch has set it, and another program's stays", async () => {
  await using swarm = await startWithPolicy();
  const { context } = swarm;
  const inheriting = (labels: object) => ({ ...context.swarm, spec: { inheritedMetadata: { labels } } });
  const metadata = userMetadataPatch(inheriting({ team: "payments", cost: "1" }), swarm.policy())!;
  await context.writer.merge(networkPolicies, swarm.policy(), { metadata });
  swarm.server.objects.merge(path, { metadata: { labels: { theirs: "1" } } }, "another");
  await ensureNetworkPolicy({ ...context, swarm: inheriting({ team: "payments" }) });
  expect(swarm.policy().metadata.labels).toMatchObject({ team: "payments", theirs: "1" });
  expect(swarm.policy().metadata.labels).not.toHaveProperty("cost");
});
