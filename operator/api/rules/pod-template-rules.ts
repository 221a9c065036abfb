/** Rules that every component's pod template has to meet, in whichever kind it is. */
import type { Rule } from "./rule.ts";

/**
 * Returns the rules of the template at `field`, such as `archive.podTemplate`. `optionalParent` is the path of its
 * component, if that may be absent.
 */
export function podTemplateRules(field: string, optionalParent?: string): readonly Rule[] {
  const absent = optionalParent === undefined ? "" : `!has(self.${optionalParent}) || `;
  return rulesAt(field).map((rule) => ({ ...rule, field: `${field}.${rule.field}`, cel: `${absent}${rule.cel}` }));
}

function rulesAt(field: string): readonly Rule[] {
  const self = `self.${field}`;
  return [
    requestWithinLimitRule(field, "cpu"),
    requestWithinLimitRule(field, "memory"),
    ...tolerationRules("tolerations", (rule) => `${self}.tolerations.all(t, ${rule})`),
    {
      field: "volumes",
      cel: `!has(${self}.volumes) || ${self}.volumes.all(v, has(v.configMap) != has(v.emptyDir))`,
      sentence: "Each volume needs exactly one of configMap and emptyDir. Remove or add one.",
    },
    {
      field: "sidecars",
      cel: `!has(${self}.sidecars) || ${self}.sidecars.all(s, !has(s.volumeMounts) || s.volumeMounts.all(m, has(${self}.volumes) && ${self}.volumes.exists(v, v.name == m.name)))`,
      sentence:
        "A sidecar can only mount volumes that podTemplate.volumes lists. Add the volume there, or remove the mount.",
    },
    {
      field: "serviceAccountName",
      cel: `!has(${self}.serviceAccountName) || !has(${self}.sidecars) || size(${self}.sidecars) == 0`,
      sentence: "Sidecars would get the cloud permissions of this account. Remove the account or the sidecars.",
    },
  ];
}

function requestWithinLimitRule(field: string, name: "cpu" | "memory"): Rule {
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
    },
  };
}

/** Kubernetes' requirements for a toleration. `all` turns a rule about each toleration `t` into one about the subject. */
export function tolerationRules(field: string, all: (rule: string) => string): readonly Rule[] {
  return [
    {
      field,
      cel: all("has(t.operator) && t.operator == 'Exists' ? !has(t.value) : has(t.key)"),
      sentence:
        "A toleration with Exists takes no value, and one with Equal needs a key. Remove the value or add a key.",
    },
    {
      field,
      cel: all("!has(t.tolerationSeconds) || (has(t.effect) && t.effect == 'NoExecute')"),
      sentence: "tolerationSeconds needs the effect NoExecute. Set this effect, or remove tolerationSeconds.",
    },
  ];
}
