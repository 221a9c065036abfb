/**
 * Limits what editors of a swarm can set. An admission policy compares their values with the installation's allowlists.
 * Existing values are exempt, so no installation or upgrade disrupts a swarm.
 */
import { kinds } from "../api/crd/definitions.ts";
import type { StructuralSchema } from "../api/crd/structural-schema.ts";
import { validatorSwarms } from "../kube/kinds.ts";
import type { ObjectMeta } from "../kube/object-types-and-accessors.ts";
import { buildManifest } from "../kube/typed-manifest-builder.ts";
import { referenceValidations, referenceVariables, statusCondition } from "./reference-admission-policy.ts";

/** `resourceRules` that match every request that creates or changes an object of this API. */
export const editorRequests = [
  {
    apiGroups: [validatorSwarms.group],
    apiVersions: ["*"],
    operations: ["CREATE", "UPDATE"],
    resources: kinds.map(({ plural }) => plural),
  },
];

const statusRequests = editorRequests.map((rule) => ({
  ...rule,
  resources: rule.resources.map((plural) => `${plural}/status`),
}));

/** The lists, as variables of the policy. An entry `*` allows everything. */
export interface Allowlists {
  readonly repositories: readonly string[];
  readonly endpoints: readonly string[];
  readonly buckets: readonly string[];
  readonly bankEndpoints: readonly string[];
  readonly monitoringEndpoints: readonly string[];
  readonly outgoingEndpoints: readonly string[];
  readonly clusterIssuers: readonly string[];
  readonly audiences: readonly string[];
  readonly podAnnotations: readonly string[];
}

interface AllowlistRule {
  readonly list: keyof Allowlists;
  /** Names the rule's variables. Default: `list`. */
  readonly name?: string;
  /** The list among the chart's values. */
  readonly value: string;
  /** CEL: the choices in `spec`, a list of texts; an empty text is none. */
  readonly chosen: string;
  /** CEL: whether the entry `one` of the list allows the choice `it`. */
  readonly allows: string;
  readonly why: string;
}

/** Returns the paths of the fields that match, such as `.a.b[].url`. They come from the schema, so none is forgotten. */
function findFields(matches: (field: StructuralSchema, name: string) => boolean): readonly string[] {
  function search(schema: StructuralSchema, ownName = ""): readonly string[] {
    if (matches(schema, ownName)) return [""];
    if (schema.items) return search(schema.items).map((rest) => `[]${rest}`);
    return Object.entries(schema.properties ?? {}).flatMap(([name, field]) =>
      search(field, name).map((rest) => `.${name}${rest}`),
    );
  }
  // Kinds that share a path share its rule.
  return [...new Set(kinds.flatMap(({ schema }) => search(schema.properties?.["spec"] ?? {})))];
}

const isUrl = ({ type, "x-kubernetes-validations": rules = [] }: StructuralSchema) =>
  type === "string" && rules.some(({ rule }) => /https?\??:/.test(rule));
const isPodTemplate = ({ properties = {} }: StructuralSchema) => "sidecars" in properties;
const isMetadata = ({ properties = {} }: StructuralSchema) => "labels" in properties && "annotations" in properties;
const isBucket = ({ properties = {} }: StructuralSchema) => "bucket" in properties;
const isStoreReference = (_: StructuralSchema, name: string) => name.endsWith("Store");

const optional = (path: string) => path.replaceAll(".", ".?");

/**
 * Each field has its own rule: a value that is exempt in one field must not be copied to another. `choiceIn` makes the
 * CEL of a choice from that of the optional field; the item of a list is `it`.
 */
function fieldRule(path: string, list: keyof Allowlists, choiceIn: (field: string) => string) {
  const [field, inItem, nested] = optional(path).split("[]");
  if (inItem === "" || nested !== undefined) throw new Error(`the editor policy cannot select spec${path}`);
  return {
    list,
    name: path.slice(1).replaceAll(/\W+/g, "_"),
    value: `editorPolicy.${list}`,
    chosen: inItem ? `spec${field}.orValue([]).map(it, ${choiceIn(`it${inItem}`)})` : `[${choiceIn(`spec${field}`)}]`,
  };
}

function urlRule(path: string): AllowlistRule {
  // A proxy or token service sees far more than any other host, so no other list may allow one.
  const list = path.startsWith(".outgoing.")
    ? "outgoingEndpoints"
    : path.startsWith(".monitoring.")
      ? "monitoringEndpoints"
      : "endpoints";
  return {
    ...fieldRule(path, list, (url) => `${url}.orValue('')`),
    allows: "it == one || it.startsWith(one + '/')",
    why: `spec${path} makes the swarm send data to that host`,
  };
}

/** A choice is `BIC:URL`, so that neither a listed nor an exempt URL serves another bank. */
const bankUrlRule = (path: string): AllowlistRule => ({
  ...fieldRule(path, "bankEndpoints", (url) => `${url}.hasValue() ? it.bic + ':' + ${url}.orValue('') : ''`),
  // An entry with a path allows only itself, because `/a/../b` begins with `/a/`.
  allows: "it == one || (size(one.split('/')) == 3 && it.startsWith(one + '/'))",
  why: `spec${path} receives the payments of that bank`,
});

/** CEL for the choice `[ENDPOINT/]BUCKET`, because anybody can own the same name at another store. */
const bucketChoice = (s3: string) =>
  `(${s3}.?endpoint.hasValue() ? ${s3}.?endpoint.orValue('') + '/' : '') + ${s3}.?bucket.orValue('')`;

/**
 * The choice of a reference is the bucket that it names, after `ZONE:` for a zone's archiver. So neither editing a
 * store nor referring to it from another field gets around the list. A store that nothing refers to receives nothing.
 */
function referencedBucket(path: string, reference: string): string {
  const zone = path.startsWith(".archive.zones[]") ? "it.name + ':' + " : "";
  const named = `spec.?objectStores.orValue([]).filter(store, store.name == ${reference}.orValue(''))`;
  return `${named}.map(store, ${zone}${bucketChoice("store")}).join('')`;
}

const bucketRule = (path: string, choiceIn: (field: string) => string): AllowlistRule => ({
  ...fieldRule(path, "buckets", choiceIn),
  allows: "it == one",
  why: `spec${path} entrusts the records of the swarm to that bucket`,
});

/** In `name:5000/other`, the name is a registry's host. */
const allowsImage =
  "it == one || ((it.startsWith(one + ':') || it.startsWith(one + '@')) && !it.substring(size(one)).contains('/'))";

/** As `fieldRule`, for a field that holds a list of choices. Inside a list, each line of a choice counts as one. */
function listRule(path: string, list: keyof Allowlists, choicesIn: (field: string) => string) {
  if (!path.includes("[]")) return { ...fieldRule(path, list, choicesIn), chosen: choicesIn(`spec${optional(path)}`) };
  const rule = fieldRule(path, list, (field) => `${choicesIn(field)}.join('\\n')`);
  return { ...rule, chosen: `${rule.chosen}.join('\\n').split('\\n')` };
}

const sidecarRule = (template: string): AllowlistRule => ({
  ...listRule(`${template}.sidecars`, "repositories", (all) => `${all}.orValue([]).map(each, each.image)`),
  value: "imagePolicy.repositories",
  allows: allowsImage,
  why: "a sidecar runs in the network of the swarm",
});

/** A choice is `KEY=VALUE`, so that an exempt annotation gets no other value. */
function annotationRule(metadata: string): AllowlistRule {
  const choicesIn = (all: string) => `${all}.orValue({}).map(key, key + '=' + ${all}.orValue({})[key])`;
  return {
    ...listRule(`${metadata}.annotations`, "podAnnotations", choicesIn),
    allows: "it.startsWith(one + '=') || it.startsWith(one + '/')",
    why: "some annotations make other programs of a cluster mount or copy Secrets",
  };
}

const bucketFields = findFields(isBucket);
const urlFields = findFields(isUrl).filter((path) => !bucketFields.some((bucket) => path === `${bucket}.endpoint`));

const allowlistRules: readonly AllowlistRule[] = [
  {
    list: "repositories",
    value: "imagePolicy.repositories",
    chosen: "[spec.?image.orValue(''), spec.?canary.?overrides.?image.orValue('')]",
    allows: allowsImage,
    why: "an image runs with the keys of the swarm",
  },
  ...findFields(isPodTemplate).map(sidecarRule),
  ...findFields(isStoreReference).map((path) => bucketRule(path, (reference) => referencedBucket(path, reference))),
  ...bucketFields.filter((path) => path !== ".objectStores[]").map((path) => bucketRule(path, bucketChoice)),
  ...urlFields.map((path) => (path.startsWith(".gateway.institutions[]") ? bankUrlRule(path) : urlRule(path))),
  {
    ...urlRule(".monitoring.tracing.endpoint"),
    list: "endpoints",
    value: "editorPolicy.endpoints",
    name: "secretHeaders",
    chosen:
      "[spec.?monitoring.?tracing.?headersSecretName.hasValue() ? spec.monitoring.tracing.?endpoint.orValue('') : '']",
    why: "it would receive the headers in a Secret",
  },
  { ...urlRule(".fabric.peers"), chosen: "spec.?fabric.?peers.orValue([])", allows: "it == one" },
  {
    ...urlRule(".kafka.brokers"),
    chosen: "spec.?kafka.?brokers.orValue([])",
    allows: "it == one",
  },
  {
    list: "clusterIssuers",
    value: "editorPolicy.clusterIssuers",
    chosen: "[spec.?tls.?issuerRef.?kind.orValue('') == 'ClusterIssuer' ? spec.tls.issuerRef.name : '']",
    allows: "it == one",
    why: "other tenants might get certificates in the name of a bank from this issuer",
  },
  {
    list: "audiences",
    value: "editorPolicy.audiences",
    chosen: "[spec.?outgoing.?workloadIdentity.?audience.orValue('')]",
    allows: "it == one",
    why: "pods would get tokens that this audience accepts, which may be the API server",
  },
  ...findFields(isMetadata).map(annotationRule),
];

/** Variables of the policy that follow those of the lists. */
export const allowlistVariables = [
  { name: "specs", expression: "[dyn(object.spec), oldObject == null ? dyn({}) : dyn(oldObject.spec)]" },
  ...allowlistRules.flatMap(({ list, name = list, chosen, allows }) => [
    { name: `chosen_${name}`, expression: `variables.specs.map(spec, ${chosen})` },
    {
      name: `refused_${name}`,
      expression: `variables.chosen_${name}[0].filter(it, it != '' && !(it in variables.chosen_${name}[1]) && !variables.${list}.exists(one, one == '*' || ${allows}))`,
    },
  ]),
];

export const allowlistValidations = allowlistRules.map(({ list, name = list, value, why }) => ({
  expression: `size(variables.refused_${name}) == 0`,
  // The message leaves out an annotation's value.
  messageExpression: `variables.refused_${name}[0].split('=')[0] + ' is not allowed: ${why}. The administrator of the operator can add it to ${value}.'`,
}));

/** The policy and its binding, for swarms in one namespace or in all. */
export function editorPolicy(metadata: ObjectMeta, lists: Allowlists, namespace?: string): readonly object[] {
  const here = { key: "kubernetes.io/metadata.name", operator: "In", values: [namespace ?? ""] };
  return [
    buildManifest("ValidatingAdmissionPolicy", {
      metadata,
      spec: {
        failurePolicy: "Fail",
        matchConstraints: { resourceRules: [...editorRequests, ...statusRequests] },
        matchConditions: [statusCondition],
        variables: [
          ...Object.entries(lists).map(([list, entries]) => ({ name: list, expression: JSON.stringify(entries) })),
          ...allowlistVariables,
          ...referenceVariables,
        ],
        validations: [...allowlistValidations, ...referenceValidations],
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
