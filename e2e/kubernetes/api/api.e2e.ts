/** The operator's side of the Kubernetes API against a real etcd, kube-apiserver and kube-controller-manager. */

import { beforeAll, describe } from "vitest";
import { describeContract } from "../../../operator/contract/api-server-contract-suite.ts";
import { startRealControlPlane } from "../../../testkit/control-plane/devnet-node.ts";
import { scenario, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { createSuite, kubernetesUnderTest, namespace } from "../api-clients-fixture.ts";
import { defineAdmissionScenarios } from "./admission.ts";
import { defineDevnetScenarios } from "./devnet-kubectl.ts";
import { defineElectionScenarios } from "./leader-election.ts";
import { defineListWatchScenarios } from "./list-watch.ts";
import { testNamespacedOperator } from "./operator-rbac.ts";
import { defineLifecycleScenarios } from "./swarm-lifecycle-scenarios.ts";
import { defineOrderAttributionScenarios } from "./user-attribution-policy.ts";
import { testWebhookLease } from "./webhook-lease.ts";
import { defineWriteScenarios } from "./write-semantics.ts";

const directory = useLogDirectory("kubernetes-api-");
const defer = useCleanup();
const plane = await startRealControlPlane(kubernetesUnderTest());
defer(plane.stop);
const suite = createSuite(plane);
defer(suite.close);
beforeAll(() => createNamespace(namespace));

async function createNamespace(name: string): Promise<void> {
  await suite.kubectl(["create", "namespace", name]);
  // The server admits no pod before this account exists.
  await suite.kubectl(["wait", "-n", name, "--for=create", "serviceaccount/default", "--timeout=60s"]);
}

// This precedes the operator's policy, which admits no image of the samples' registry. It leaves no swarm.
describe("admission", () => defineAdmissionScenarios(suite));
// This comes next, because its operators would also reconcile the swarms that other parts leave.
describe("lifecycle", () => defineLifecycleScenarios(suite, directory));
scenario("a namespace-scoped operator needs no permissions in other namespaces", () => testNamespacedOperator(suite));
scenario("gateways may create their deleted Lease, and no other", () => testWebhookLease(suite));
describe("orders", () => defineOrderAttributionScenarios(suite));
describe("embedded", () => defineDevnetScenarios(suite));
describe("writing", () => defineWriteScenarios(suite));
describeContract("contract", async () => {
  await createNamespace("contract");
  return { api: suite.client("contract"), namespace: "contract", compact: undefined, async close() {} };
});
// These kill the API server and come last, because the controllers need a minute to recover.
describe("watching", () => defineListWatchScenarios(suite));
describe("election", () => defineElectionScenarios(suite));
