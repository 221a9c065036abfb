/**
 * Has the API server record in each swarm and checkpoint which user made each change, so that audit trails can name the
 * user. A mutating admission policy does this for every client, and overwrites names that a client sets itself.
 */

import type { ObjectMeta } from "../kube/object-types-and-accessors.ts";
import { buildManifest } from "../kube/typed-manifest-builder.ts";
import { orderedByAnnotation } from "../objects/names.ts";
import { commandAnnotations } from "../objects/user-commands.ts";
import { editorRequests } from "./spec-allowlist-admission-policy.ts";

const annotationsOf = (object: string) =>
  `${object} != null && has(${object}.metadata.annotations) ? ${object}.metadata.annotations : {}`;
const valueIn = (annotations: string, name: string) =>
  `('${name}' in variables.${annotations} ? variables.${annotations}['${name}'] : '')`;
/** CEL: the existing line for this kind of change. */
const previousLine = (command: string) => `variables.before.filter(it, it.startsWith('${command} ')).join('')`;

/** Variables of the policy. The last is the annotation: one line per kind of change, ending with the user's name. */
export const attributionVariables = [
  { name: "user", expression: "request.userInfo.username.replace('\\n', ' ')" },
  { name: "now", expression: annotationsOf("object") },
  { name: "was", expression: annotationsOf("oldObject") },
  { name: "before", expression: `${valueIn("was", orderedByAnnotation)}.split('\\n')` },
  {
    name: "spec",
    // The generation reveals spec changes that bypassed the policy through the scale subresource.
    expression: `oldObject == null ? 'spec 1 ' + variables.user : object.spec != oldObject.spec ? 'spec ' + string(oldObject.metadata.generation + 1) + ' ' + variables.user : ${previousLine("spec")}`,
  },
  ...Object.entries(commandAnnotations).map(([command, annotation]) => ({
    name: command,
    expression: `${valueIn("now", annotation)} != ${valueIn("was", annotation)} ? '${command} ' + variables.user : ${previousLine(command)}`,
  })),
  {
    name: "stamp",
    expression: `[${["spec", ...Object.keys(commandAnnotations)].map((command) => `variables.${command}`).join(", ")}].filter(it, it != '').join('\\n')`,
  },
];

const pointer = `/metadata/annotations/${orderedByAnnotation.replace("/", "~1")}`;
const patch = [
  `variables.stamp == ${valueIn("now", orderedByAnnotation)} ? [] :`,
  "(has(object.metadata.annotations) ? [] : [JSONPatch{op: 'add', path: '/metadata/annotations', value: {}}]) +",
  `[JSONPatch{op: 'add', path: '${pointer}', value: variables.stamp}]`,
].join(" ");

/** `spec` of the policy. */
export const attributionPolicySpec = {
  // A request that slipped through could contain another's name.
  failurePolicy: "Fail",
  reinvocationPolicy: "IfNeeded",
  matchConstraints: { resourceRules: editorRequests },
  variables: attributionVariables,
  mutations: [{ patchType: "JSONPatch", jsonPatch: { expression: patch } }],
};

/** The policy and its binding, for swarms in all namespaces. Kubernetes has such policies from version 1.36 on. */
export function attributionPolicy(metadata: ObjectMeta): readonly object[] {
  return [
    buildManifest("MutatingAdmissionPolicy", { metadata, spec: attributionPolicySpec }),
    buildManifest("MutatingAdmissionPolicyBinding", { metadata, spec: { policyName: metadata.name } }),
  ];
}
