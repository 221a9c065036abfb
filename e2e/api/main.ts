/**
 * `npm run e2e:api`: the operator's side of the Kubernetes API against a real server: etcd, kube-apiserver and
 * kube-controller-manager, without nodes. Ends with `N passed, N failed`.
 */
import { buildBinary } from "../control-plane/build.ts";
import { startControlPlane } from "../control-plane/control-plane.ts";
import { runAdmissionScenarios } from "./admission.ts";
import { runContractScenarios } from "./contract.ts";
import { runDevnetScenarios } from "./devnet-kubectl.ts";
import { runElectionScenarios } from "./leader-election.ts";
import { runListWatchScenarios } from "./list-watch.ts";
import { runOrderAttributionScenarios } from "./order-attribution.ts";
import { runPodLifecycleScenarios } from "./pod-lifecycle.ts";
import { runReconcileScenarios } from "./reconcile.ts";
import { createSuite, namespace } from "./suite.ts";
import { runWriteScenarios } from "./write-semantics.ts";

const binary = await buildBinary(console.log);
const started = performance.now();
const plane = await startControlPlane(binary);
console.log(`a control plane in ${((performance.now() - started) / 1_000).toFixed(1)} s`);
const suite = createSuite(plane);
// The parts that kill the API server come last, because the controllers need a minute to recover.
const parts = {
  admission: runAdmissionScenarios,
  orders: runOrderAttributionScenarios,
  embedded: () => runDevnetScenarios(suite, binary.kubectl),
  writing: runWriteScenarios,
  nodes: runPodLifecycleScenarios,
  reconcile: runReconcileScenarios,
  contract: runContractScenarios,
  watching: runListWatchScenarios,
  election: runElectionScenarios,
};
const wanted = process.argv.slice(2);
// The first part creates the namespace for all others.
try {
  if (wanted.length > 0 && !wanted.includes("admission")) await suite.kubectl(["create", "namespace", namespace]);
  for (const [name, run] of Object.entries(parts)) if (wanted.length === 0 || wanted.includes(name)) await run(suite);
} finally {
  suite.close();
  await plane.stop();
}
suite.end();
