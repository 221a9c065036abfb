/**
 * `npm run e2e:api`: the operator's side of the Kubernetes API against a real server: etcd, kube-apiserver and
 * kube-controller-manager, without nodes.
 */
import { afterAll, beforeAll, describe } from "vitest";
import { startControlPlane } from "../../../testkit/control-plane/control-plane.ts";
import { install } from "../../../testkit/programs.ts";
import { defineAdmissionScenarios } from "./admission.ts";
import { createSuite, namespace } from "./api-clients-fixture.ts";
import { defineContractScenarios } from "./contract.ts";
import { defineDevnetScenarios } from "./devnet-kubectl.ts";
import { definePodLifecycleScenarios } from "./fake-kubelet-scenarios.ts";
import { defineElectionScenarios } from "./leader-election.ts";
import { defineListWatchScenarios } from "./list-watch.ts";
import { defineReconcileScenarios } from "./swarm-lifecycle-scenarios.ts";
import { defineOrderAttributionScenarios } from "./user-attribution-policy.ts";
import { defineWriteScenarios } from "./write-semantics.ts";

const started = performance.now();
const plane = await startControlPlane();
console.log(`a control plane in ${((performance.now() - started) / 1_000).toFixed(1)} s`);
const suite = createSuite(plane);
beforeAll(async () => {
  await suite.kubectl(["create", "namespace", namespace]);
});
afterAll(async () => {
  suite.close();
  await plane.stop();
});

// The parts that kill the API server come last, because the controllers need a minute to recover.
const parts = {
  admission: defineAdmissionScenarios,
  orders: defineOrderAttributionScenarios,
  embedded: () => defineDevnetScenarios(suite, install("kubectl")),
  writing: defineWriteScenarios,
  nodes: definePodLifecycleScenarios,
  reconcile: defineReconcileScenarios,
  contract: defineContractScenarios,
  watching: defineListWatchScenarios,
  election: defineElectionScenarios,
};
for (const [name, define] of Object.entries(parts)) describe(name, () => define(suite));
