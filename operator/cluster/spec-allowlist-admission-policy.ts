/**
 * Limits what editors of a swarm can set. An admission policy compares their values with the installation's allowlists.
 * Existing values are exempt, so no installation or upgrade disrupts a swarm.
 */
import { validatorSwarms } from "../kube/kinds.ts";
import type { ObjectMeta } from "../kube/object-types-and-accessors.ts";
import { buildManifest } from "../kube/typed-manifest-builder.ts";

/** `resourceRules` that match every request that changes a swarm or requests a checkpoint. */
export const editorRequests = [
  {
    apiGroups: [validatorSwarms.group],
    apiVersions: ["*"],
    operations: ["CREATE", "UPDATE"],
    resources: ["validatorswarms", "swarmcheckpoints"],
  },
];

/** The lists, as variables of the policy. An entry `*` allows everything. */
export interface Allowlists {
  readonly repositories: readonly string[];
  readonly endpoints: readonly string[];
  readonly clusterIssuers: readonly string[];
  readonly podAnnotations: readonly string[];
}

interface AllowlistRule {
  readonly list: keyof Allowlists;
  /** The list among the chart's values. */
  readonly value: string;
  /** CEL: the choices in `spec`, a list of texts; an empty text is none. */
  readonly chosen: string;
  /** CEL: whether the entry `one` of the list allows the choice `it`. */
  readonly allows: string;
  readonly why: string;
}

const allowlistRules: readonly AllowlistRule[] = [
  {
    list: "repositories",
    value: "imagePolicy.repositories",
    chosen:
      "[spec.?image.orValue(''), spec.?canary.?overrides.?image.orValue('')] + spec.?podTemplate.?sidecars.orValue([]).map(it, it.image)",
    // In `name:5000/other`, the name is a registry's host.
    allows:
      "it == one || ((it.startsWith(one + ':') || it.startsWith(one + '@')) && !it.substring(size(one)).contains('/'))",
    why: "an image runs with the keys of the swarm",
  },
  {
    list: "endpoints",
    value: "editorPolicy.endpoints",
    chosen:
      "[spec.?checkpoints.?destination.?s3.?endpoint.orValue(''), spec.?destination.?s3.?endpoint.orValue(''), has(spec.monitoring) && has(spec.monitoring.tracing) && has(spec.monitoring.tracing.headersSecretName) ? spec.monitoring.tracing.?endpoint.orValue('') : '']",
    allows: "it == one || it.startsWith(one + '/')",
    why: "it would receive every balance, or the headers in a Secret",
  },
  {
    list: "clusterIssuers",
    value: "editorPolicy.clusterIssuers",
    chosen: "[spec.?tls.?issuerRef.?kind.orValue('') == 'ClusterIssuer' ? spec.tls.issuerRef.name : '']",
    allows: "it == one",
    why: "other tenants might get certificates in the name of a bank from this issuer",
  },
  {
    list: "podAnnotations",
    value: "editorPolicy.podAnnotations",
    chosen: "spec.?podTemplate.?annotations.orValue({}).map(key, key + '=' + spec.podTemplate.annotations[key])",
    allows: "it.startsWith(one + '=') || it.startsWith(one + '/')",
    why: "some annotations make other programs of a cluster mount Secrets into a pod",
  },
];

/** Variables of the policy that follow those of the lists. */
export const allowlistVariables = [
  { name: "specs", expression: "[dyn(object.spec), oldObject == null ? dyn({}) : dyn(oldObject.spec)]" },
  ...allowlistRules.flatMap(({ list, chosen, allows }) => [
    { name: `chosen_${list}`, expression: `variables.specs.map(spec, ${chosen})` },
    {
      name: `refused_${list}`,
      expression: `variables.chosen_${list}[0].filter(it, it != '' && !(it in variables.chosen_${list}[1]) && !variables.${list}.exists(one, one == '*' || ${allows}))`,
    },
  ]),
];

export const allowlistValidations = allowlistRules.map(({ list, value, why }) => ({
  expression: `size(variables.refused_${list}) == 0`,
  // The message leaves out an annotation's value.
  messageExpression: `variables.refused_${list}[0].split('=')[0] + ' is not allowed: ${why}. The administrator of the operator can add it to ${value}.'`,
}));

/** The policy and its binding, for swarms in one namespace or in all. */
export function editorPolicy(metadata: ObjectMeta, lists: Allowlists, namespace?: string): readonly object[] {
  const here = { key: "kubernetes.io/metadata.name", operator: "In", values: [namespace ?? ""] };
  return [
    buildManifest("ValidatingAdmissionPolicy", {
      metadata,
      spec: {
        failurePolicy: "Fail",
        matchConstraints: { resourceRules: editorRequests },
        variables: [
          ...Object.entries(lists).map(([list, entries]) => ({ name: list, expression: JSON.stringify(entries) })),
          ...allowlistVariables,
        ],
        validations: allowlistValidations,
      },
    }),
    buildManifest("ValidatingAdmissionPolicyBinding", {
      metadata,
      spec: {
        policyName: metadata.name,
        validationActions: ["Deny"],
        ...(namespace === undefined ? {} : { matchResources: { namespaceSelector: { matchExpressions: [here] } } }),
      },
    }),
  ];
}
