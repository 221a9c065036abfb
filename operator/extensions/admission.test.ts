import { expect, test } from "vitest";
import { references } from "../api/references.ts";
import type { ObjectCache } from "../kube/informers.ts";
import type { StoredObject } from "../kube/object-types-and-accessors.ts";
import { authoritySecret, holders, tlsSecretOf } from "../objects/names.ts";
import { refuseReferences } from "./admission.ts";

const stored = (kind: string, name: string, spec: object): StoredObject => ({
  apiVersion: "validatorswarm.io/v1alpha1",
  kind,
  metadata: { name, namespace: "bank", uid: name, resourceVersion: "1" },
  spec,
});

/** Returns a spec that has only this field. */
const specWith = (field: string, name: string) =>
  field
    .split(".")
    .reduceRight<unknown>(
      (value, step) => (step.endsWith("[]") ? { [step.slice(0, -2)]: [value] } : { [step]: value }),
      name,
    ) as object;

const signer = "arn:aws:iam::111122223333:role/signer";
const signing = {
  gateway: { podTemplate: { serviceAccountName: "signer" } },
  outgoing: { kms: { gatewayRoleArn: signer } },
};
const other = stored("ValidatorSwarm", "other", { ...signing, objectStores: [{ credentialsSecret: "archive-store" }] });

function refusalOf(kind: string, spec: object, pods: readonly StoredObject[] = []): string | undefined {
  const resource = stored(kind, "own", spec);
  const swarms = kind === "ValidatorSwarm" ? [other, resource] : [other];
  const objects: ObjectCache = {
    get: () => undefined,
    list: () => swarms,
    childrenOf: () => pods,
    hasReached: () => true,
  };
  return refuseReferences(objects, "bank", resource)?.message;
}

const rows = Object.entries(references).flatMap(([kind, all]) => all.map((row) => ({ kind, ...row })));

test.each(rows.filter(({ target, purpose }) => target === "Secret" && purpose !== "certificates"))(
  "$kind $field names no certificate or keys of a component, and not the operator's authority",
  ({ kind, field }) => {
    const certificates = holders.map((holder) => tlsSecretOf("other", holder));
    const ofItself = kind === "ValidatorSwarm" ? ["own-gateway-tls", "own-institutions"] : ["archive-store"];
    for (const name of [...certificates, ...ofItself, "other-institutions", "other-wrapping-key", authoritySecret])
      expect(refusalOf(kind, specWith(field, name))).toContain(`spec.${field}: Secret ${name} belongs to`);
    expect(refusalOf(kind, specWith(field, "mine"))).toBeUndefined();
  },
);

test.each(rows.filter(({ target, purpose }) => ["ServiceAccount", "Role"].includes(target) && purpose !== "signing"))(
  "$kind $field does not name what signs for banks",
  ({ kind, field, target }) => {
    const refusalFor = (name: string) => {
      const spec = Object(specWith(field, name));
      const kms = { ...signing.outgoing.kms, ...spec.outgoing?.kms };
      return refusalOf(kind, kind === "ValidatorSwarm" ? { ...signing, ...spec, outgoing: { kms } } : spec);
    };
    for (const name of target === "Role"
      ? [signer, signer.replace("signer", "a/Signer")]
      : ["signer", "other-webhooks"])
      expect(refusalFor(name)).toContain(`${target} ${name} belongs to`);
    expect(refusalFor("mine")).toBeUndefined();
  },
);

test("a swarm may name its own defaults, any certificate of an authority, and a store's Secret that it shares", () => {
  const spec = {
    authority: { keySecretName: "own-governance" },
    storage: { wrappingKeySecretName: "own-wrapping-key" },
    outgoing: { trustedAuthorities: [{ secretName: "other-reader-tls" }] },
    objectStores: [{ credentialsSecret: "archive-store" }],
  };
  expect(refusalOf("ValidatorSwarm", spec)).toBeUndefined();
});

test("a new swarm stops no other by taking the name with which one of its Secrets begins", () => {
  const secretName = "other-gateway-tls";
  const pod = stored("Pod", "own-gateway-1", { volumes: [{ secret: { secretName } }] });
  expect(refusalOf("ValidatorSwarm", { gateway: { tls: { secretName } } }, [pod])).toBeUndefined();
});
