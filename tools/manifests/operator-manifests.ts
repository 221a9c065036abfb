/**
 * Generates the operator's manifests, and the page that lists its permissions and options, from the tables in the code.
 */

import { stringify } from "yaml";
import { commandOf } from "../../lib/service/node-command.ts";
import { operatorCommand } from "../../operator/cluster/command-line-options.ts";
import {
  clusterPermissions,
  ownNamespacePermissions,
  type Permission,
  swarmPermissions,
  toPolicyRules,
} from "../../operator/cluster/rbac.ts";
import { attributionPolicy } from "../../operator/cluster/record-author-admission-policy.ts";
import { editorPolicy } from "../../operator/cluster/spec-allowlist-admission-policy.ts";
import { extensionKinds, swarmCheckpoints, validatorSwarms } from "../../operator/kube/kinds.ts";
import type { Kind, ObjectMeta } from "../../operator/kube/object-types-and-accessors.ts";
import { buildManifest } from "../../operator/kube/typed-manifest-builder.ts";
import { livenessProbe } from "../../operator/objects/liveness-probe.ts";
import { defaultContainerAnnotation, operatorApp as name } from "../../operator/objects/names.ts";
import { extensionsImage, imageName, referenceOf } from "../image/config.ts";
import { chartValues, generateChartFiles, operatorResources } from "./chart.ts";

const generatedNotice = "Made by `npm run generate` from operator/cluster/.";
const ownNamespace = "validator-swarm-system";
/** Example namespace of the single-namespace manifest, for users to edit. */
const swarmNamespace = "payments";
const attributionPolicyName = `attribution.${validatorSwarms.group}`;
const labels = { "app.kubernetes.io/name": name };

export function generateOperatorFiles(): readonly { readonly path: string; readonly content: string }[] {
  return [
    { path: "manifests/operator/cluster.yaml", content: manifest(clusterScopedObjects()) },
    { path: "manifests/operator/namespace.yaml", content: manifest(namespaceScopedObjects()) },
    {
      path: "manifests/operator/attribution.yaml",
      content: manifest(attributionPolicy({ name: attributionPolicyName, labels })),
    },
    { path: "crds/view.yaml", content: manifest([viewer]) },
    { path: "crds/editors.yaml", content: manifest(extensionKinds.map(editorOf)) },
    { path: "docs/reference/operator-permissions.md", content: renderPage() },
    ...generateChartFiles(),
  ];
}

/** Aggregates into the built-in `view` role, which otherwise covers only built-in kinds. */
const viewer = buildManifest("ClusterRole", {
  metadata: {
    name: `view.${validatorSwarms.group}`,
    labels: { "rbac.authorization.k8s.io/aggregate-to-view": "true" },
    // It stays as long as the definitions.
    annotations: { "helm.sh/resource-policy": "keep" },
  },
  rules: [
    {
      apiGroups: [validatorSwarms.group],
      resources: [validatorSwarms, swarmCheckpoints, ...extensionKinds].map(({ plural }) => plural),
      verbs: ["get", "list", "watch"],
    },
  ],
});

/**
 * For RoleBindings. It is not aggregated into `edit`, because an export reads all amounts of all banks. It lacks the
 * status, where the operator records the image.
 */
const editorOf = ({ kind, group, plural }: Kind) =>
  buildManifest("ClusterRole", {
    metadata: { name: `${kind.toLowerCase()}-editor.${group}`, annotations: { "helm.sh/resource-policy": "keep" } },
    rules: [
      {
        apiGroups: [group],
        resources: [plural],
        verbs: ["get", "list", "watch", "create", "update", "patch", "delete"],
      },
    ],
  });

const manifest = (objects: readonly object[]) =>
  `# ${generatedNotice}\n${objects.map((object) => stringify(object, { lineWidth: 120, aliasDuplicateObjects: false, compat: "yaml-1.1" })).join("---\n")}`;

/** Objects of an operator for swarms in all namespaces. */
function clusterScopedObjects(): readonly object[] {
  const metadata = { name, namespace: ownNamespace, labels };
  return [
    buildManifest("Namespace", { metadata: { name: ownNamespace, labels: restricted } }),
    buildManifest("ServiceAccount", { metadata }),
    role("ClusterRole", { name, labels }, [...swarmPermissions, ...clusterPermissions]),
    binding("ClusterRole", { name, labels }, ownNamespace),
    role("Role", metadata, ownNamespacePermissions),
    binding("Role", metadata, ownNamespace),
    ...workloadObjects(ownNamespace, []),
    ...policy(ownNamespace),
  ];
}

/** Objects of an operator for the swarms of its own namespace; of the cluster it needs only the CRDs and a policy for editors. */
function namespaceScopedObjects(): readonly object[] {
  const metadata = { name, namespace: swarmNamespace, labels };
  const swarms = { ...metadata, name: `${name}-swarms` };
  return [
    buildManifest("ServiceAccount", { metadata }),
    role("Role", swarms, swarmPermissions),
    binding("Role", swarms, swarmNamespace),
    role("Role", metadata, ownNamespacePermissions),
    binding("Role", metadata, swarmNamespace),
    ...workloadObjects(swarmNamespace, ["--namespace", "$(POD_NAMESPACE)"]),
    ...policy(swarmNamespace, swarmNamespace),
  ];
}

/** The policy with the chart's defaults. */
function policy(namespace: string, swarms?: string): readonly object[] {
  const { image, editorPolicy: lists } = chartValues.parse({});
  const policyName = `${name}.${namespace}.${validatorSwarms.group}`;
  const repositories = [image.repository, extensionsImage.name];
  return editorPolicy({ name: policyName, labels }, { repositories, ...lists }, swarms);
}

const restricted = { "pod-security.kubernetes.io/enforce": "restricted" };

function role(kind: "Role" | "ClusterRole", metadata: ObjectMeta, wanted: readonly Permission[]): object {
  return buildManifest(kind, { metadata, rules: toPolicyRules(wanted) });
}

function binding(of: "Role" | "ClusterRole", metadata: ObjectMeta, namespace: string): object {
  return buildManifest(`${of}Binding` as const, {
    metadata,
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: of, name: metadata.name },
    subjects: [{ kind: "ServiceAccount", name, namespace }],
  });
}

/** The operator's workload. Two replicas run, so that the second takes over within seconds. */
function workloadObjects(namespace: string, args: readonly string[]): readonly object[] {
  const field = (variable: string, fieldPath: string) => ({ name: variable, valueFrom: { fieldRef: { fieldPath } } });
  const metadata = { name, namespace, labels };
  return [
    buildManifest("PodDisruptionBudget", { metadata, spec: { minAvailable: 1, selector: { matchLabels: labels } } }),
    buildManifest("NetworkPolicy", {
      metadata,
      spec: {
        podSelector: { matchLabels: labels },
        policyTypes: ["Ingress"],
        ingress: [{ ports: [{ port: "health" }] }],
      },
    }),
    buildManifest("Deployment", {
      metadata,
      spec: {
        replicas: 2,
        selector: { matchLabels: labels },
        template: {
          metadata: { labels, annotations: { [defaultContainerAnnotation]: "operator" } },
          spec: {
            serviceAccountName: name,
            // Running reconciles may take 20 s to finish before the lease is released.
            terminationGracePeriodSeconds: 30,
            // The image or the cluster chooses the user.
            securityContext: { runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } },
            containers: [
              {
                name: "operator",
                image: imageName,
                command: commandOf("operator"),
                args,
                env: [
                  field("POD_NAME", "metadata.name"),
                  field("POD_NAMESPACE", "metadata.namespace"),
                  { name: "SWARM_IMAGE", value: imageName },
                  { name: "SWARM_EXTENSIONS_IMAGE", value: referenceOf(extensionsImage) },
                  { name: "SWARM_LEASE_NAME", value: name },
                  { name: "SWARM_LOG_LEVEL", value: "info" },
                ],
                ports: [{ name: "health", containerPort: 8081 }],
                readinessProbe: { httpGet: { path: "/readyz", port: "health" }, periodSeconds: 5, timeoutSeconds: 2 },
                livenessProbe: livenessProbe("health"),
                resources: operatorResources,
                securityContext: {
                  allowPrivilegeEscalation: false,
                  readOnlyRootFilesystem: true,
                  capabilities: { drop: ["ALL"] },
                },
              },
            ],
          },
        },
      },
    }),
  ];
}

function renderPage(): string {
  const row = ({ kind, subresource, verbs, why }: Permission) => {
    const resource = subresource === undefined ? kind.plural : `${kind.plural}/${subresource}`;
    return `| \`${resource}\` | ${kind.group === "" ? "core" : kind.group} | ${verbs.join(", ")} | ${why} |`;
  };
  const table = (wanted: readonly Permission[]) =>
    `| resource | group | verbs | purpose |\n|---|---|---|---|\n${wanted.map(row).join("\n")}`;
  const options = operatorCommand().options.map(
    ({ flags, envVar, description, defaultValue, defaultValueDescription }) => {
      const fallback = defaultValueDescription ?? (defaultValue === undefined ? "" : String(defaultValue));
      return `| \`${flags}\` | \`${envVar}\` | ${fallback} | ${description} |`;
    },
  );
  return `<!-- ${generatedNotice} -->
# Options and rights of the operator

## Options
\`node operator/main.ts\`; an option wins over its variable.

| option | variable | default | meaning |
|---|---|---|---|
${options.join("\n")}

## Rights
In the whole cluster (\`manifests/operator/cluster.yaml\`), or in each namespace that the operator watches (\`manifests/operator/namespace.yaml\`):

${table(swarmPermissions)}

OpenShift lets an account create an object with an owner only if the account may also delete the object. So \`delete\` is granted for all objects of a swarm, though the operator leaves most of them to Kubernetes' garbage collector.

In addition, if the operator watches the whole cluster:

${table(clusterPermissions)}

In the operator's own namespace:

${table(ownNamespacePermissions)}

Nothing else: no \`exec\`, no eviction, no roles, no webhooks. The suite \`kubernetes\` runs the operator with exactly these rights and compares them with the server's audit log: nothing is refused, nothing is granted in vain.
`;
}
