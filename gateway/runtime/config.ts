/** The gateway's configuration: one JSON file, validated before anything starts. */

import { readFile } from "node:fs/promises";
import { z } from "zod";
import { validatorListFields } from "../../client/validator-pool.ts";
import { PROFILE_NAMES } from "../iso20022/bank-profiles.ts";
import { normalizeBic } from "../iso20022/field-validation.ts";
import { SECOND_REFERENCES } from "../iso20022/payment-keys.ts";
import { SIGNATURE_FORM_NAMES } from "../iso20022/signature/forms.ts";

const MIB = 1024 * 1024;
const GIB = 1024 * MIB;
const DEFAULT_FILE_BYTES = 64 * MIB;

const port = z.int().min(0).max(65_535);
const path = z.string().min(1).max(4096);
const url = z.url({ protocol: /^https?$/ });
const zone = z.string().min(1).max(63);
const bic = z.string().transform((text, context) => {
  const normal = normalizeBic(text);
  if (normal === undefined) context.addIssue({ code: "custom", message: "not a BIC of ISO 9362" });
  return normal ?? z.NEVER;
});

const tlsFiles = {
  /** Paths of PEM files. */
  cert: path,
  key: path,
  /** PEM file with the authorities that peers' certificates are verified against. */
  ca: path,
};

const screening = z.strictObject({
  /** Requests carry names, so plain HTTP stays on this host. */
  url: url.regex(/^(https:|http:\/\/127\.0\.0\.1:\d+(\/|$))/, "must be https, or http to 127.0.0.1"),
  /** Folder with `tls.crt`, `tls.key` and, unless a public authority vouches for the service, `ca.crt`. */
  secretFolder: path.optional(),
  /** How long one request may take, ms. */
  deadlineMs: z.int().min(10).max(30_000).default(5_000),
  /** Without a valid answer, the document gets 503 or its payments wait for the desk. */
  onOutage: z.enum(["Refuse", "Hold"]).default("Refuse"),
  /** Screens SCT Inst payments too. */
  instant: z.boolean().default(false),
  /** Subjects of the desk officers' client certificates, RFC 4514. */
  desk: z.array(z.string().min(1).max(256)).max(32).default([]),
});

export type ScreeningConfig = z.output<typeof screening>;

const schema = z.strictObject({
  listen: z.strictObject({
    host: z.string().min(1).default("127.0.0.1"),
    port,
    /** Port of the gRPC service, with the same host and TLS. Without it only HTTP is served. */
    grpcPort: port.optional(),
    tls: z.strictObject({ ...tlsFiles, requireClientCertificate: z.boolean().default(true) }).optional(),
  }),
  ...validatorListFields,
  /** Validators to submit to and to watch, in order of preference. */
  validators: validatorListFields.validators.min(1),
  /** Archivers, for what validators no longer keep. One with a zone serves that zone's private payloads. */
  archives: z
    .array(z.strictObject({ url, zone: zone.optional() }))
    .max(256)
    .default([]),
  /** Residency zones that this gateway runs in. It serves no institution of any other zone. */
  zones: z.array(zone).max(256).default([]),
  /** Client certificate for connections to validators and archivers. */
  validatorTls: z.strictObject(tlsFiles).optional(),
  institutions: z
    .array(
      z.strictObject({
        bic,
        /** File with the institution's ed25519 key, or with the name of a key in a device (lib/keys/key-reference-parser.ts). */
        keyFile: path,
        /** `url` gets settled payments and reports, `requestsUrl` the held payments that the institution decides. */
        webhook: z.strictObject({ url: url.optional(), requestsUrl: url.optional(), secretFile: path }).optional(),
        /** The service that is asked about each payment before it is signed. */
        screening: screening.optional(),
        /** Residency zone that the institution's payments are kept in. */
        zone: zone.optional(),
        /** The element that identifies a payment beside its UETR. It must be the same at all its gateways. */
        secondReference: z.enum(SECOND_REFERENCES).default("TxId"),
        /** The scheme whose forms the institution's reports and deliveries have. The same at all its gateways. */
        profile: z.enum(PROFILE_NAMES).optional(),
        /** Every document must be signed in this form, with the key of one of these certificates (PEM). */
        signedHeaders: z
          .strictObject({ form: z.enum(SIGNATURE_FORM_NAMES), certificates: z.array(z.string()).min(1).max(4) })
          .optional(),
      }),
    )
    .min(1)
    .max(10_000),
  /**
   * File with the key, or the name of one in a device, that signs single payments together for the institutions that
   * named it on the chain as their delegate. Until the file exists, each institution's own key signs each payment.
   */
  delegateKeyFile: path.optional(),
  dataDir: path,
  /** Needed by every gateway of a bank in a netting group. Exactly one of them is the writer of its journals. */
  netting: z
    .strictObject({
      /** Makes this gateway the writer, which serves the others on this port with the certificate of `validatorTls`. */
      port: port.optional(),
      /** For replicas that share a file: only the one with this name in the variable `POD_NAME` is the writer. */
      writerPod: path.optional(),
      writerUrl: url.optional(),
      /** The writer skips cycles up to this time that it cannot rebuild. It then detects no duplicates of their payments. */
      reconciledUntil: z.iso.datetime({ offset: true }).optional(),
    })
    .refine((all) => all.writerUrl || (all.port !== undefined && !all.writerPod), "needs `writerUrl`, or `port` alone")
    .optional(),
  /**
   * Kubernetes Lease that elects the webhooks' sender and holds their cursors; without it this gateway sends all.
   * `kubeconfig`: a file in JSON with a token, to use instead of the pod's service account.
   */
  webhookLease: z.strictObject({ namespace: path, name: path, kubeconfig: path.optional() }).optional(),
  metrics: z.strictObject({ host: z.string().min(1).default("127.0.0.1"), port }).optional(),
  /** Local development only: the header `x-institution: BIC` names a caller that shows no client certificate. */
  allowInsecureInstitutionHeader: z.boolean().default(false),
  limits: z
    .strictObject({
      maxFileBytes: z.int().min(1024).max(GIB).default(DEFAULT_FILE_BYTES),
      maxTransactions: z.int().min(1).max(1_000_000).default(200_000),
      /** Files in flight, until their response has been read; one of up to 64 KiB counts 1/32. Further ones get 429. */
      maxConcurrentFiles: z.int().min(1).max(1024).default(32),
      /** Concurrent long polls, streams of feeds and gRPC calls. */
      maxWaiting: z.int().min(1).max(10_000).default(256),
      /** Maximum size of the store. It also takes at most half of its volume. */
      storeBytes: z.int().min(MIB).default(GIB),
    })
    .prefault({}),
  /** How long a message may wait for its block, ms; at most 90 % of the chain's expiry window. */
  messageLifetimeMs: z.int().min(1000).default(3_600_000),
  /** Timeout of one submission, ms. */
  submitTimeoutMs: z.int().min(100).default(10_000),
});

export type GatewayConfig = z.output<typeof schema>;

export const isNettingWriter = ({ netting }: GatewayConfig, pod = process.env["POD_NAME"]): boolean =>
  netting?.port !== undefined && (netting.writerPod ?? pod) === pod;

/** Returns why the gateway must not see the private data of this zone's institutions; undefined if it may. */
export function outsideZoneError({ zones }: GatewayConfig, wanted: string | undefined): string | undefined {
  if (wanted === undefined || zones.includes(wanted)) return undefined;
  return `this gateway is outside the residency zone ${wanted}: use one inside it`;
}

/** A configuration, or its validation errors, one per line. */
export type ConfigResult =
  | { readonly kind: "ok"; readonly config: GatewayConfig }
  | { readonly kind: "invalid"; readonly message: string };

export function parseConfig(value: unknown): ConfigResult {
  const parsed = schema.safeParse(value);
  if (!parsed.success) return { kind: "invalid", message: z.prettifyError(parsed.error) };
  const bics = parsed.data.institutions.map((institution) => institution.bic);
  const duplicate = bics.find((one, at) => bics.indexOf(one) !== at);
  if (duplicate !== undefined) return { kind: "invalid", message: `institution ${duplicate} is configured twice` };
  const weighted = parsed.data.validators.filter(({ power }) => power !== undefined);
  if (weighted.length > 0 && weighted.length < parsed.data.validators.length)
    return { kind: "invalid", message: "validators: either all have a power or none" };
  return { kind: "ok", config: parsed.data };
}

/**
 * Replaces the configured ports by `PORT_CLIENTS`, `PORT_GRPC` and `PORT_METRICS`, where set. Replicas on one host, as
 * in the devnet, share a configuration file but cannot share ports.
 */
export function overridePorts(config: GatewayConfig, env: NodeJS.ProcessEnv): ConfigResult {
  const variable = z.string().regex(/^\d+$/, "not a port").transform(Number).pipe(port).optional();
  const parsed = z
    .object({ PORT_CLIENTS: variable, PORT_GRPC: variable, PORT_METRICS: variable })
    .safeParse({ ...env });
  if (!parsed.success) return { kind: "invalid", message: z.prettifyError(parsed.error) };
  const listen = {
    ...config.listen,
    port: parsed.data.PORT_CLIENTS ?? config.listen.port,
    grpcPort: parsed.data.PORT_GRPC ?? config.listen.grpcPort,
  };
  const metrics = config.metrics && { ...config.metrics, port: parsed.data.PORT_METRICS ?? config.metrics.port };
  return { kind: "ok", config: { ...config, listen, metrics } };
}

export async function readConfig(file: string): Promise<ConfigResult> {
  let value: unknown;
  try {
    value = JSON.parse(await readFile(file, "utf8"));
  } catch (error) {
    return { kind: "invalid", message: `${file}: ${error instanceof Error ? error.message : String(error)}` };
  }
  return parseConfig(value);
}
