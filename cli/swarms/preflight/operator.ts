/** Finds the operator that manages a namespace, and checks that it runs and has its rights. */
import { clusterPermissions, ownNamespacePermissions, swarmPermissions } from "../../../operator/cluster/rbac.ts";
import { deployments } from "../../../operator/kube/kinds.ts";
import {
  arrayAt,
  idOf,
  numberAt,
  pathOf,
  readObject,
  type StoredObject,
  textAt,
} from "../../../operator/kube/object-types-and-accessors.ts";
import type { Check } from "../../../operator/needs/check.ts";
import { podTemplateOf } from "../../../operator/needs/planned-objects.ts";
import { mainContainer } from "../../../operator/objects/containers.ts";
import { operatorApp } from "../../../operator/objects/names.ts";
import { sendRequest } from "../../cluster/api-reads.ts";
import { type RightsReview, reviewRights } from "../../cluster/rights.ts";
import type { ClusterAccess } from "../../cluster/select-api-server.ts";

export interface CheckedOperator {
  readonly checks: readonly Check[];
  /** The image of swarms that name none; undefined if it is not known. */
  readonly image: string | undefined;
  /** True also if no operator was found, because that is the default. */
  readonly issuesCertificates: boolean;
}

const subject = "operator";

/** `within`: the only namespace to search; undefined for all. */
export async function checkOperator(cluster: ClusterAccess, within: string | undefined): Promise<CheckedOperator> {
  const query = { labelSelector: `app.kubernetes.io/name=${operatorApp}` };
  const listed = await sendRequest(cluster, { method: "GET", path: pathOf(deployments, within), query });
  if (listed.kind === "failed") {
    const message = `It cannot be looked for, and so neither can its rights: ${listed.failure.message}.`;
    return notFound(
      "unknown",
      message,
      "Name its namespace with --operator-namespace, or ask an administrator to check.",
    );
  }
  const all = arrayAt(listed.body, "items").flatMap((item) => readObject(deployments, item) ?? []);
  const [found, second] = all.filter((each) => {
    const namespaces = namespacesOf(each);
    return namespaces.length === 0 || namespaces.includes(cluster.namespace);
  });
  if (!found) {
    const message = `No Deployment of it manages namespace ${cluster.namespace}.`;
    const remedy = "Install it, or add the namespace to the chart's `namespaces` (docs/operations/install.md).";
    // Without any Deployment, it may run under other labels or outside the cluster.
    return notFound(all.length > 0 ? "missing" : "unknown", message, remedy);
  }
  return {
    checks: [checkDeployment(found, second), ...(await checkRights(cluster, found))],
    image: second ? undefined : optionOf(found, "--image", "SWARM_IMAGE").at(-1),
    issuesCertificates: optionOf(found, "--validator-ca", "SWARM_VALIDATOR_CA").length === 0,
  };
}

const notFound = (result: Check["result"], message: string, remedy: string): CheckedOperator => ({
  checks: [{ subject, result, message, remedy }],
  image: undefined,
  issuesCertificates: true,
});

function checkDeployment(found: StoredObject, second: StoredObject | undefined): Check {
  const { name, namespace } = found.metadata;
  if (second) {
    const message = `${idOf(found)} and ${idOf(second)} both manage this namespace.`;
    return { subject, result: "wrong", message, remedy: "Take the namespace from one of them." };
  }
  if (numberAt(found["status"], "availableReplicas"))
    return { subject, result: "ok", message: `${idOf(found)} runs.`, remedy: "" };
  const remedy = `kubectl describe deployment ${name} -n ${namespace}`;
  return { subject, result: "wrong", message: `${idOf(found)} has no pod that is ready.`, remedy };
}

async function checkRights(cluster: ClusterAccess, operator: StoredObject): Promise<readonly Check[]> {
  const { namespace = "" } = operator.metadata;
  const account = { namespace, name: textAt(podTemplateOf(operator)?.["spec"], "serviceAccountName") || "default" };
  const isClusterWide = namespacesOf(operator).length === 0;
  const [here, atHome] = await Promise.all([
    reviewRights(cluster, [...swarmPermissions, ...(isClusterWide ? clusterPermissions : [])], account),
    reviewRights({ ...cluster, namespace }, ownNamespacePermissions, account),
  ]);
  const both = (key: keyof RightsReview) => [...here[key], ...atHome[key].map((each) => `${each} in ${namespace}`)];
  const remedy = `Grant them to the ServiceAccount ${idOf({ metadata: account })}, as \`helm upgrade\` with this release's chart does.`;
  return checksOfRights("the operator's rights", { denied: both("denied"), unanswered: both("unanswered") }, remedy);
}

/** `remedy` is for rights that are denied. */
export function checksOfRights(whose: string, { denied, unanswered }: RightsReview, remedy: string): readonly Check[] {
  const checks: Check[] = [];
  if (denied.length > 0) checks.push({ subject: whose, result: "missing", message: `${denied.join("; ")}.`, remedy });
  if (unanswered.length > 0) {
    const message = `The API server does not tell you about ${unanswered.length} of them, such as ${unanswered[0]}.`;
    checks.push({ subject: whose, result: "unknown", message, remedy: "Have an administrator run this command." });
  }
  return checks.length > 0 ? checks : [{ subject: whose, result: "ok", message: "All are granted.", remedy: "" }];
}

/** Empty for an operator of the whole cluster. */
const namespacesOf = (operator: StoredObject): readonly string[] =>
  optionOf(operator, "--namespace", "SWARM_NAMESPACES")
    .flatMap((list) => list.split(","))
    .map((name) => name.trim().replace("$(POD_NAMESPACE)", operator.metadata.namespace ?? ""));

/** Returns the values that the operator's container gets for an option, from its arguments or else from a variable. */
function optionOf(operator: StoredObject, flag: string, variable: string): readonly string[] {
  const container = mainContainer(podTemplateOf(operator) ?? {});
  const words = arrayAt(container, "args").flatMap((word) => String(word).split("="));
  const given = words.filter((_, i) => words[i - 1] === flag);
  const set = arrayAt(container, "env").filter((each) => textAt(each, "name") === variable);
  return given.length > 0 ? given : set.flatMap((each) => textAt(each, "value") || []);
}
