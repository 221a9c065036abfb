/** Rules that every component's pod template has to meet, in whichever kind it is. */
import type { PodTemplate } from "../spec/pod-template.ts";
import { compareQuantities } from "./quantities.ts";
import type { Rule } from "./rule.ts";

/**
 * Returns the rules of the template at `field`, such as `archive.podTemplate`. `of` gives undefined if its component is
 * absent; `optionalParent` is then the path of that component.
 */
export function podTemplateRules<Subject>(
  field: string,
  of: (subject: Subject) => PodTemplate | undefined,
  optionalParent?: string,
): readonly Rule<Subject>[] {
  const absent = optionalParent === undefined ? "" : `!has(self.${optionalParent}) || `;
  return rulesAt(field).map(({ sentence, ...rule }) => ({
    field: `${field}.${rule.field}`,
    cel: `${absent}${rule.cel}`,
    sentence: typeof sentence === "string" ? sentence : { ...sentence, of: (subject) => sentence.of(of(subject)!) },
    holds: (subject) => {
      const template = of(subject);
      return template === undefined || rule.holds(template);
    },
  }));
}

function rulesAt(field: string): readonly Rule<PodTemplate>[] {
  const self = `self.${field}`;
  return [
    requestWithinLimitRule(field, "cpu"),
    requestWithinLimitRule(field, "memory"),
    ...tolerationRules<PodTemplate>(
      "tolerations",
      (rule) => `${self}.tolerations.all(t, ${rule})`,
      ({ tolerations }) => tolerations,
    ),
    {
      field: "volumes",
      cel: `!has(${self}.volumes) || ${self}.volumes.all(v, has(v.configMap) != has(v.emptyDir))`,
      sentence: "Each volume needs exactly one of configMap and emptyDir. Remove or add one.",
      holds: ({ volumes = [] }) =>
        volumes.every(({ configMap, emptyDir }) => (configMap === undefined) !== (emptyDir === undefined)),
    },
    {
      field: "sidecars",
      cel: `!has(${self}.sidecars) || ${self}.sidecars.all(s, !has(s.volumeMounts) || s.volumeMounts.all(m, has(${self}.volumes) && ${self}.volumes.exists(v, v.name == m.name)))`,
      sentence:
        "A sidecar can only mount volumes that podTemplate.volumes lists. Add the volume there, or remove the mount.",
      holds: ({ sidecars = [], volumes = [] }) =>
        sidecars.every(({ volumeMounts }) =>
          volumeMounts.every((mount) => volumes.some(({ name }) => name === mount.name)),
        ),
    },
    {
      field: "serviceAccountName",
      cel: `!has(${self}.serviceAccountName) || !has(${self}.sidecars) || size(${self}.sidecars) == 0`,
      sentence: "Sidecars would get the cloud permissions of this account. Remove the account or the sidecars.",
      holds: ({ serviceAccountName, sidecars = [] }) => serviceAccountName === undefined || sidecars.length === 0,
    },
  ];
}

function requestWithinLimitRule(field: string, name: "cpu" | "memory"): Rule<PodTemplate> {
  const request = `self.${field}.resources.requests.${name}`;
  const limit = `self.${field}.resources.limits.${name}`;
  const advice = `Lower it, or raise ${field}.resources.limits.${name}.`;
  return {
    field: `resources.requests.${name}`,
    // An invalid quantity is reported at its own field, and must not cause an error here.
    cel: `!has(${request}) || !has(${limit}) || !isQuantity(string(${request})) || !isQuantity(string(${limit})) || quantity(string(${request})).compareTo(quantity(string(${limit}))) <= 0`,
    sentence: {
      plain: `The request is above the limit. ${advice}`,
      cel: `'A request of %s is above the limit of %s. ${advice}'.format([string(${request}), string(${limit})])`,
      of: ({ resources: { requests, limits } }) =>
        `A request of ${requests[name]} is above the limit of ${limits[name]}. ${advice}`,
    },
    holds: ({ resources: { requests, limits } }) =>
      compareQuantities(requests[name] ?? 0, limits[name] ?? Number.MAX_SAFE_INTEGER) <= 0,
  };
}

/** Kubernetes' requirements for a toleration. `all` turns a rule about each toleration `t` into one about the subject. */
export function tolerationRules<Subject>(
  field: string,
  all: (rule: string) => string,
  of: (subject: Subject) => PodTemplate["tolerations"],
): readonly Rule<Subject>[] {
  return [
    {
      field,
      cel: all("has(t.operator) && t.operator == 'Exists' ? !has(t.value) : has(t.key)"),
      sentence:
        "A toleration with Exists takes no value, and one with Equal needs a key. Remove the value or add a key.",
      holds: (subject) =>
        of(subject).every(({ operator, key, value }) =>
          operator === "Exists" ? value === undefined : key !== undefined,
        ),
    },
    {
      field,
      cel: all("!has(t.tolerationSeconds) || (has(t.effect) && t.effect == 'NoExecute')"),
      sentence: "tolerationSeconds needs the effect NoExecute. Set this effect, or remove tolerationSeconds.",
      holds: (subject) =>
        of(subject).every(({ effect, tolerationSeconds }) => tolerationSeconds === undefined || effect === "NoExecute"),
    },
  ];
}
