/**
 * The operator gives a pod whatever a resource names, so the right to edit one would otherwise be the right to use
 * every Secret, volume and account of the namespace. These parts of the editors' admission policy ask the API server
 * whether the author may use each of them.
 */
import { references, type Target } from "../api/references.ts";

const inNamespace = (plural: string, group = "") =>
  `authorizer.group('${group}').resource('${plural}').namespace(request.namespace)`;

/**
 * An expression can afford two checks of the authorizer, and a request 28. So each name has a validation of its own,
 * and `max` bounds the names of one request. Kubernetes knows nothing of cloud roles: each trusts a ServiceAccount.
 */
const targets = [
  { target: "Secret", resource: inNamespace("secrets"), verbs: ["use", "get"], max: 5 },
  { target: "ServiceAccount", resource: inNamespace("serviceaccounts"), verbs: ["use"], max: 4 },
  { target: "PriorityClass", resource: inNamespace("priorityclasses", "scheduling.k8s.io"), verbs: ["use"], max: 4 },
  { target: "PersistentVolumeClaim", resource: inNamespace("persistentvolumeclaims"), verbs: ["use"], max: 1 },
] as const;

/** CEL for the list of `FIELD=NAME` of one field of `spec`. */
function entriesOf(field: string): string {
  const [outer, inItem] = `.${field}`.replaceAll(".", ".?").split("[]");
  const names = inItem ? `spec${outer}.orValue([]).map(it, it${inItem}.orValue(''))` : `[spec${outer}.orValue('')]`;
  return `${names}.filter(name, name != '').map(name, '${field}=' + name)`;
}

function fieldsNaming(wanted: Target): readonly string[] {
  const rows = Object.values(references).flat();
  return [...new Set(rows.filter(({ target }) => target === wanted).map(({ field }) => field))];
}

const mayCreatePods = `${inNamespace("pods")}.check('create').allowed()`;
const isStatus = "request.?subResource.orValue('') == 'status'";

/** The operator writes statuses all the time, and those requests skip the policy. */
export const statusCondition = { name: "not-the-operators-status", expression: `!(${isStatus} && ${mayCreatePods})` };

/** A status names the image that pods run, and no allowlist sees it. */
const statusValidation = {
  expression: `!(${isStatus}) || ${mayCreatePods}`,
  messageExpression: "'Only the operator writes a status, because it decides what pods run. Change the spec instead.'",
};

/**
 * A swarm's editor is asked only about what a field names anew, because the allowlists decide where a swarm's Secrets
 * go. For other kinds no name is exempt: another change, such as that of a database's settings, could send the Secret
 * elsewhere. Whoever may create pods can use everything anyway.
 */
export const referenceVariables = [
  {
    name: "mustAsk",
    expression: `variables.specs[0] != variables.specs[1] && !${mayCreatePods}`,
  },
  ...targets.flatMap(({ target }) => [
    {
      name: `named${target}`,
      expression: `variables.specs.map(spec, ${fieldsNaming(target).map(entriesOf).join(" + ")})`,
    },
    {
      name: `asked${target}`,
      expression: `variables.named${target}[0].filter(it, object.kind != 'ValidatorSwarm' || !(it in variables.named${target}[1]))`,
    },
  ]),
];

const useValidations = targets.flatMap(({ target, resource, verbs, max }) => {
  const asked = `variables.asked${target}`;
  const mayUse = (selected: string) => verbs.map((verb) => `${selected}.check('${verb}').allowed()`).join(" || ");
  const ofEachName = Array.from({ length: max }, (_, at) => {
    const [field, name] = [0, 1].map((part) => `${asked}[${at}].split('=')[${part}]`);
    return {
      expression: `size(${asked}) <= ${at} || !variables.mustAsk || ${mayUse(`${resource}.name(${name})`)}`,
      messageExpression: `'spec.' + ${field} + ': you may not use the ${target} ' + ${name} + '. An administrator of the namespace can grant you the verb use on it.'`,
    };
  });
  const ofTheRest = {
    expression: `size(${asked}) <= ${max} || !variables.mustAsk || ${mayUse(resource)}`,
    messageExpression: `'One change can name at most ${max} further objects of the kind ${target}, unless you may use all in the namespace. Add them in several steps.'`,
  };
  return [...ofEachName, ofTheRest];
});

export const referenceValidations = [...useValidations, statusValidation];
