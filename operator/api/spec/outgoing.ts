/** `spec.outgoing`: how every component reaches servers outside the swarm (docs/operations/outgoing.md). */
import { z } from "zod";
import { objectName, text, withFieldRules } from "./schema-field-builders.ts";

// Entries of lists have patterns, since a CEL rule for each would strain the API server's cost budget.
const nameInList = () =>
  z
    .string()
    .max(253)
    .regex(/^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/, "must be the name of an object");

/** A role at AWS, or at another token service with the same API. */
export const roleArn = () =>
  z
    .string()
    .max(512)
    .regex(/^arn:[A-Za-z0-9:/_+=,.@-]+$/, "must be the ARN of a role, such as arn:aws:iam::111122223333:role/archive");

/** Tokens and signatures go there, so plain HTTP is allowed only on the loopback address. */
const serviceUrl = () =>
  text(
    /^(https:\/\/[A-Za-z0-9.:[\]-]+|http:\/\/(127\.0\.0\.1|localhost)(:[0-9]{1,5})?)(\/[A-Za-z0-9._~/-]*)?$/,
    512,
    "must be an https URL without credentials, or http on the loopback address",
  );

const authority = withFieldRules(
  z.strictObject({
    secretName: nameInList().optional().meta({ description: "Secret with the certificates." }),
    configMapName: nameInList().optional().meta({ description: "ConfigMap with the certificates." }),
    key: z
      .string()
      .max(253)
      .regex(/^[A-Za-z0-9_-][A-Za-z0-9._-]*$/, "must be the key of a Secret or ConfigMap")
      .default("ca.crt")
      .meta({ description: "Key that holds one or more certificates in PEM. That of a Secret must end in `.crt`." }),
  }),
  [
    {
      field: "",
      cel: "has(self.secretName) != has(self.configMapName)",
      message: "Set exactly one of secretName and configMapName.",
    },
    {
      // An editor of the swarm must not get a Secret's private keys into a pod.
      field: "key",
      cel: "!has(self.secretName) || !has(self.key) || self.key.endsWith('.crt')",
      message: "The key of a Secret must end in .crt. Rename it, or use a ConfigMap.",
    },
  ],
);

const proxy = z.strictObject({
  url: text(
    /^https?:\/\/([A-Za-z0-9.-]+|\[[0-9A-Fa-f:]+\])(:[0-9]{1,5})?\/?$/,
    512,
    "must be an http or https URL without credentials or path",
  ).meta({ description: "URL of a proxy that takes CONNECT. The operator's administrator must allow it." }),
  noProxy: z
    .array(
      z
        .string()
        .max(253)
        .regex(/^[A-Za-z0-9*.:/[\]_-]+$/, "must be one domain, address or range, such as .bank.example or 10.0.0.0/8"),
    )
    .max(64)
    .optional()
    .meta({
      description:
        "Servers that are reached directly, as in NO_PROXY: domains, addresses and ranges. Loopback, names without a dot, `.svc` and `.cluster.local` always are.",
    }),
  credentialsSecret: objectName().optional().meta({
    description: "Secret with `username` and `password` for the proxy. Default: none are sent.",
  }),
});

/** The audience that AWS expects. */
export const defaultAudience = "sts.amazonaws.com";

const workloadIdentity = z.strictObject({
  audience: text(/^[!-~]+$/, 256, "must be an audience without spaces")
    .optional()
    .meta({
      description: `Audience of the pods' tokens. The operator's administrator must allow it. Default: \`${defaultAudience}\`.`,
    }),
  tokenService: serviceUrl().optional().meta({
    description:
      "URL of the service that answers AssumeRoleWithWebIdentity. The operator's administrator must allow it. Default: AWS STS in the region of the bucket or key.",
  }),
});

const kmsRole = (purpose: string) =>
  roleArn()
    .optional()
    .meta({ description: `Role of ${purpose}. Default: the identity that the platform gives their ServiceAccount.` });

const kms = z.strictObject({
  endpoint: serviceUrl().optional().meta({
    description: "URL of KMS. The operator's administrator must allow it. Default: that of the key's region at AWS.",
  }),
  gatewayRoleArn: kmsRole("the gateways, which sign with the banks' keys"),
  validatorRoleArn: kmsRole("the validators, for the wrapping key"),
  archiverRoleArn: kmsRole("the archivers that keep keys on a volume, for the wrapping key"),
});

/** `spec.outgoing`. */
export const outgoing = z.strictObject({
  trustedAuthorities: z.array(authority).max(8).optional().meta({
    description:
      "Certificate authorities that outgoing connections trust beside the public ones. They admit no client, and vouch for no screening service. New contents apply without a restart.",
  }),
  proxy: proxy.optional().meta({
    description:
      "Proxy for buckets, the token service, KMS, webhooks, screening services and monitoring. Traffic between validators, also those of other sites, never uses it. Default: none.",
  }),
  workloadIdentity: workloadIdentity.optional().meta({
    description: "How a pod exchanges a token of its ServiceAccount for the roles in `objectStores` and `kms`.",
  }),
  kms: kms.optional().meta({ description: "Access to keys in AWS KMS (docs/operations/hardware-keys.md)." }),
});
export type Outgoing = z.infer<typeof outgoing>;

/** An object that `spec.outgoing` names. */
export interface OutgoingReference {
  readonly kind: "Secret" | "ConfigMap";
  readonly name: string;
  /** Keys that it must have. */
  readonly keys: readonly string[];
  /** Path of the field that names it. */
  readonly field: string;
}

/** Returns the authorities in their order, and then the proxy's credentials. */
export function outgoingReferences({ trustedAuthorities = [], proxy }: Outgoing = {}): readonly OutgoingReference[] {
  const references = trustedAuthorities.map(
    ({ secretName, configMapName = "", key }, index): OutgoingReference => ({
      kind: secretName === undefined ? "ConfigMap" : "Secret",
      name: secretName ?? configMapName,
      keys: [key],
      field: `spec.outgoing.trustedAuthorities[${index}]`,
    }),
  );
  const name = proxy?.credentialsSecret;
  if (name === undefined) return references;
  const field = "spec.outgoing.proxy.credentialsSecret";
  return [...references, { kind: "Secret", name, keys: ["username", "password"], field }];
}
