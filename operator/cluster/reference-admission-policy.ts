/**
 * The operator gives a pod whatever an extension names, so the right to edit one would otherwise be the
 * right to use every Secret, volume and account of the namespace. These parts of the editors' admission policy ask the
 * API server whether the author may use each of them.
 */
import { extensionKinds } from "../kube/kinds.ts";

interface Reference {
  /** Path in the spec. */
  readonly field: string;
  readonly kind: "Secret" | "PersistentVolumeClaim" | "ServiceAccount" | "PriorityClass";
}

export const references: readonly Reference[] = [
  { field: "credentialsSecret", kind: "Secret" },
  { field: "caSecret", kind: "Secret" },
  { field: "keySecret", kind: "Secret" },
  { field: "provingKeysClaim", kind: "PersistentVolumeClaim" },
  // It may have cloud permissions, such as those of the archive.
  { field: "podTemplate.serviceAccountName", kind: "ServiceAccount" },
  // A pod of a high class can preempt a validator.
  { field: "podTemplate.priorityClassName", kind: "PriorityClass" },
];

const inNamespace = (plural: string) => `authorizer.group('').resource('${plural}').namespace(request.namespace)`;

const resources = {
  Secret: inNamespace("secrets"),
  PersistentVolumeClaim: inNamespace("persistentvolumeclaims"),
  ServiceAccount: inNamespace("serviceaccounts"),
  PriorityClass: "authorizer.group('scheduling.k8s.io').resource('priorityclasses').namespace(request.namespace)",
};

/**
 * No name is exempt because the object has it already: another change, such as that of a broker, could send the Secret
 * elsewhere. Whoever may create pods can use all of them anyway.
 */
export const referenceVariables = [
  {
    name: "mustAsk",
    expression: `request.resource.resource in ${JSON.stringify(extensionKinds.map(({ plural }) => plural))} && variables.specs[0] != variables.specs[1] && !${inNamespace("pods")}.check('create').allowed()`,
  },
];

/** An expression can afford two checks of the authorizer, so each field has its own. */
export const referenceValidations = references.map(({ field, kind }) => {
  const name = `variables.specs[0].?${field.replaceAll(".", ".?")}.orValue('')`;
  const verbs = kind === "Secret" ? ["use", "get"] : ["use"];
  const allowed = verbs.map((verb) => `${resources[kind]}.name(${name}).check('${verb}').allowed()`);
  return {
    expression: `!variables.mustAsk || ${name} == '' || ${allowed.join(" || ")}`,
    messageExpression: `'spec.${field}: you may not use the ${kind} ' + ${name} + '. An administrator of the namespace can grant you the verb use on it.'`,
  };
});
