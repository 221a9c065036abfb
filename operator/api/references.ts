/**
 * Every field by which a resource names something that the operator then uses on its author's behalf. The admission
 * policy (`operator/cluster/reference-admission-policy.ts`) and the operator (`operator/extensions/admission.ts`) both
 * come from this table, and `references.test.ts` fails for a field of that kind without a row.
 */

/** `Role` is one at a cloud provider. The others are Kubernetes objects. */
export type Target = "Secret" | "ServiceAccount" | "PriorityClass" | "PersistentVolumeClaim" | "Role";

export interface Reference {
  /** Path in the spec, with `[]` for the items of a list. */
  readonly field: string;
  readonly target: Target;
  /**
   * `certificates`: pods get only the Secret's public certificates. `signing`: the gateways sign for banks with it.
   * `operator-key` and `wrapping-key`: the field may name the Secret that is its default.
   */
  readonly purpose?: "certificates" | "signing" | "operator-key" | "wrapping-key";
}

/** An account may have cloud permissions, and a pod of a high class can preempt a validator. */
const ofPods = (template: string, purpose?: "signing"): readonly Reference[] => [
  { field: `${template}.serviceAccountName`, target: "ServiceAccount", ...(purpose && { purpose }) },
  { field: `${template}.priorityClassName`, target: "PriorityClass" },
];

/** By the kind of the resource. */
export const references: Readonly<Record<string, readonly Reference[]>> = {
  ValidatorSwarm: [
    { field: "authority.keySecretName", target: "Secret", purpose: "operator-key" },
    { field: "storage.wrappingKeySecretName", target: "Secret", purpose: "wrapping-key" },
    { field: "imagePullSecrets[].name", target: "Secret" },
    { field: "monitoring.tracing.headersSecretName", target: "Secret" },
    { field: "gateway.tls.secretName", target: "Secret" },
    { field: "gateway.groups[].tls.secretName", target: "Secret" },
    { field: "gateway.institutions[].screening.secretName", target: "Secret" },
    { field: "outgoing.trustedAuthorities[].secretName", target: "Secret", purpose: "certificates" },
    { field: "outgoing.proxy.credentialsSecret", target: "Secret" },
    { field: "outgoing.kms.gatewayRoleArn", target: "Role", purpose: "signing" },
    { field: "outgoing.kms.validatorRoleArn", target: "Role" },
    { field: "outgoing.kms.archiverRoleArn", target: "Role" },
    { field: "archive.zones[].serviceAccountName", target: "ServiceAccount" },
    { field: "objectStores[].credentialsSecret", target: "Secret" },
    { field: "objectStores[].roleArn", target: "Role" },
    ...ofPods("podTemplate"),
    ...ofPods("gateway.podTemplate", "signing"),
    ...ofPods("archive.podTemplate"),
    ...ofPods("checkpoints.podTemplate"),
  ],
  SwarmCheckpoint: [{ field: "destination.s3.credentialsSecret", target: "Secret" }],
  SwarmExport: [
    { field: "credentialsSecret", target: "Secret" },
    { field: "caSecret", target: "Secret", purpose: "certificates" },
    ...ofPods("podTemplate"),
  ],
  NettingAgent: [
    { field: "keySecret", target: "Secret" },
    { field: "provingKeysClaim", target: "PersistentVolumeClaim" },
    ...ofPods("podTemplate"),
  ],
};

export interface Named extends Reference {
  readonly name: string;
}

/** Returns what a spec names. It may come straight from the API server, and be invalid. */
export const namedBy = (kind: string, spec: unknown): readonly Named[] =>
  (references[kind] ?? []).flatMap((row) => textsAt(spec, row.field).map((name) => ({ ...row, name })));

function textsAt(spec: unknown, field: string): readonly string[] {
  const steps = field.replaceAll("[]", "").split(".");
  const values = steps.reduce((found, step) => found.flatMap((each) => Object(each)[step] ?? []), [spec]);
  return values.filter((value) => typeof value === "string");
}
