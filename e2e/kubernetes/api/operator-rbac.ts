/** Compares the RBAC permissions that the manifests grant the operator with its audited requests. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { clusterPermissions, ownNamespacePermissions, swarmPermissions } from "../../../operator/cluster/rbac.ts";
import { certificates } from "../../../operator/kube/kinds.ts";
import { textAt } from "../../../operator/kube/object-types-and-accessors.ts";
import type { AuditedRequest, ControlPlane } from "../../../testkit/control-plane/control-plane.ts";
import { pollUntil, type Suite } from "../api-clients-fixture.ts";
import { startOperatorProcess, writeAccountKubeconfig } from "./operator-process.ts";

const root = join(import.meta.dirname, "../../..");
/** The operator's service account in the cluster-wide manifest. */
export const account = "validator-swarm-operator";
export const accountNamespace = "validator-swarm-system";

/** A namespace-scoped operator becomes the leader and syncs every cache, so it may read everything it watches. */
export async function testNamespacedOperator(suite: Suite<ControlPlane>): Promise<string> {
  const own = "payments";
  await suite.kubectl(["create", "namespace", own]);
  await suite.kubectl(["apply", "-f", join(root, "manifests/operator/namespace.yaml")]);
  const kubeconfig = await writeAccountKubeconfig(suite, own, account);
  const args = ["--image", "validator-swarm:e2e", "--namespace", own, "--lease-namespace", own];
  const operator = startOperatorProcess(suite.plane.directory, "operator-of-one", kubeconfig, args);
  try {
    const ms = await pollUntil("it leads", 60_000, operator.isLeader);
    const code = await operator.kill("SIGTERM");
    assert(code === 0, `exit ${code}`);
    const problems = operator.lines().filter((line) => textAt(line, "level") !== "info");
    assert(problems.length === 0, JSON.stringify(problems.slice(0, 3)));
    return `led after ${ms} ms, ended with exit code 0`;
  } finally {
    await operator.kill("SIGKILL");
  }
}

export function listOperatorRequests(suite: Suite<ControlPlane>): readonly AuditedRequest[] {
  const user = `system:serviceaccount:${accountNamespace}:${account}`;
  return suite.plane.readAuditLog().filter((each) => each.user === user);
}

/** Returns those that no request so far has needed. */
export function findUnusedPermissions(suite: Suite<ControlPlane>): readonly string[] {
  const requests = listOperatorRequests(suite);
  const used = new Set(requests.map(({ verb, group, resource }) => `${verb} ${group}/${resource}`));
  const granted = [...swarmPermissions, ...clusterPermissions, ...ownNamespacePermissions].flatMap(
    ({ kind, subresource, verbs }) =>
      verbs.map((verb) => `${verb} ${kind.group}/${kind.plural}${subresource === undefined ? "" : `/${subresource}`}`),
  );
  const isUsed = (permission: string) =>
    // An apply that creates an object is logged as a patch, but needs `create`, and `delete` if the object has an owner
    // reference.
    used.has(permission) || used.has(permission.replace(/^(create|delete) /, "patch "));
  // cert-manager is not installed here, so its permissions stay unused (operator/certificates/cert-manager.io.test.ts tests
  // them).
  const isForCertManager = (right: string) => right.includes(`${certificates.group}/`);
  // The quickstart names no such object. The production sample does, and starts only if the operator can read them.
  const isForNamed = (right: string) => /^get .*\/(configmaps|serviceaccounts|(storage|priority)classes)$/.test(right);
  return granted.filter((right) => !isUsed(right) && !isForCertManager(right) && !isForNamed(right));
}
