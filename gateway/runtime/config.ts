/** The gateway's configuration: one JSON file, validated before anything starts. */

import { z } from "zod";
import { checkRoomForShards } from "../../client/shard-room.ts";
import { validatorListFields } from "../../client/validator-pool.ts";
import { type Program, parseConfig } from "../../lib/service/config.ts";
import { host, logging, path, port, tlsFiles, url } from "../../lib/service/config-fields.ts";
import { reloadedFields } from "../../lib/service/reloaded-fields.ts";
import { bankSettings } from "../../protocol/bank-settings.ts";
import { shardNameSchema } from "../../protocol/ledger/state/links/peer.ts";
import { maxLinks } from "../../protocol/ledger/state/links/state.ts";
import { schemeReleases } from "../../protocol/schemes/releases.ts";
import { normalizeBic } from "../iso20022/field-validation.ts";

const MIB = 1024 * 1024;
const GIB = 1024 * MIB;
const DEFAULT_FILE_BYTES = 64 * MIB;

const zone = z.string().min(1).max(63);
const bic = z.string().transform((text, context) => {
  const normal = normalizeBic(text);
  if (normal === undefined) context.addIssue({ code: "custom", message: "not a BIC of ISO 9362" });
  return normal ?? z.NEVER;
});

const screening = z.strictObject({
  url: url
    .regex(/^(https:|http:\/\/127\.0\.0\.1:\d+(\/|$))/, "must be https, or http to 127.0.0.1")
    .describe("The service's address. Requests carry names, so plain HTTP stays on this host."),
  secretName: z
    .string()
    .max(253)
    .optional()
    .describe("Name of the Secret in `secretFolder`. The chain's control `screening.secretNames` must list it."),
  secretFolder: path
    .optional()
    .describe(
      "Folder with the client certificate (`tls.crt`, `tls.key`), the authority of the service (`ca.crt`), or both.",
    ),
  deadlineMs: z.int().min(10).max(30_000).default(5_000).describe("How long one request may take, ms."),
  onOutage: z
    .enum(["Refuse", "Hold"])
    .default("Refuse")
    .describe("Without a valid answer, the document gets 503 or its payments wait for the desk."),
  instant: z.boolean().default(false).describe("Screens SCT Inst payments too."),
});

export type ScreeningConfig = z.output<typeof screening>;

/** How to reach one chain. */
const chainFields = {
  ...validatorListFields,
  validators: validatorListFields.validators
    .min(1)
    .describe("Validators to submit to and to watch, in order of preference."),
  archives: z
    .array(
      z.strictObject({
        url,
        secondUrl: url.optional().describe("The archiver of the second destination, which is asked if this one fails."),
        zone: zone.optional().describe("The archiver's residency zone."),
      }),
    )
    .max(256)
    .default([])
    .describe("Archivers, for what validators no longer keep. One with a zone serves that zone's private payloads."),
};

const schema = z.strictObject({
  listen: z.strictObject({
    host: host.default("127.0.0.1"),
    port,
    grpcPort: port
      .optional()
      .describe("Port of the gRPC service, with the same host and TLS. Without it only HTTP is served."),
    tls: tlsFiles
      .omit({ ca: true })
      .optional()
      .describe(
        "The gateway's own certificate. The chain says which clients' certificates count. Without it banks are served over plain HTTP.",
      ),
  }),
  ...chainFields,
  shards: z
    .array(z.strictObject({ name: shardNameSchema.describe("The link's name."), ...chainFields }))
    .max(maxLinks)
    .default([])
    .describe("If `validators` belong to a hub: its shards."),
  zones: z
    .array(zone)
    .max(256)
    .default([])
    .describe("Residency zones that this gateway runs in. It serves no institution of any other zone."),
  validatorTls: tlsFiles.optional().describe("Client certificate for connections to validators and archivers."),
  institutions: z
    .array(
      z.strictObject({
        bic: bic.describe("The institution's BIC."),
        keyFile: path.describe("File with the institution's ed25519 key, or with the name of a key in a device."),
        webhook: z
          .strictObject({
            url: url.optional(),
            requestsUrl: url.optional(),
            maxOpenRequests: z
              .int()
              .min(2)
              .max(4_096)
              .default(256)
              .describe("Most decision requests that wait for a response. One sender gets at most half."),
            secretFile: path.describe("File with the secret that signs the webhook's requests."),
          })
          .optional()
          .describe(
            "`url` gets settled payments and reports, `requestsUrl` the held payments that the institution decides.",
          ),
        screening: screening.optional().describe("The service that is asked about each payment before it is signed."),
        zone: zone.optional().describe("Residency zone that the institution's payments are kept in."),
        ...bankSettings.shape,
      }),
    )
    .min(1)
    .max(10_000)
    .describe("The banks that this gateway serves."),
  elsewhere: z
    .record(z.string(), z.string().max(253))
    .default({})
    .describe(
      "By BIC: the name of the gateways that serve a bank instead of these. Its callers get 403 with that name.",
    ),
  bankEndpoints: z
    .array(z.string())
    .default([])
    .describe(
      "Where the gateway may fetch the revocation lists that banks name on the chain: `BIC:ORIGIN`, `BIC:URL`, or `*` for anywhere.",
    ),
  revocationListRefreshMs: z
    .int()
    .min(10)
    .max(3_600_000)
    .default(60_000)
    .describe("How often each revocation list is fetched, ms."),
  schemeReleases: schemeReleases
    .optional()
    .describe("Releases of schemes' rules, which override the built-in ones. The same at all gateways of a bank."),
  delegateKeyFile: path
    .optional()
    .describe(
      "File with the key, or the name of one in a device, that signs single payments together for the institutions that named it on the chain as their delegate. Until the file exists, each institution's own key signs each payment.",
    ),
  dataDir: path
    .optional()
    .describe(
      "Folder for a netting writer's journals and, without `webhookLease`, for webhooks' cursors. Other gateways need none.",
    ),
  netting: z
    .strictObject({
      port: port
        .optional()
        .describe(
          "Makes this gateway the writer, which serves the others on this port with the certificate of `validatorTls`.",
        ),
      writerUrl: url.optional().describe("Address of the writer."),
      reconciledUntil: z.iso
        .datetime({ offset: true })
        .optional()
        .describe(
          "The writer skips cycles up to this time that it cannot rebuild. A bank that may have paid in such a cycle gets 410 for every new pacs.008 until the duplicate window after that cycle has passed.",
        ),
    })
    .refine((all) => (all.writerUrl === undefined) !== (all.port === undefined), "needs either `writerUrl` or `port`")
    .optional()
    .describe(
      "Needed by every gateway of a bank in a netting group. Exactly one of them is the writer of its journals.",
    ),
  readyWithAllChains: z
    .boolean()
    .default(false)
    .describe("`/readyz` needs the hub and every shard, not just one of them. For proving a release."),
  webhookLease: z
    .strictObject({
      namespace: path.describe("The Lease's namespace."),
      name: path.describe("The Lease's name."),
      kubeconfig: path.optional().describe("File in JSON with a token, to use instead of the pod's service account."),
    })
    .optional()
    .describe(
      "Kubernetes Lease that elects the webhooks' sender and holds their cursors; without it this gateway sends all.",
    ),
  log: logging,
  metrics: z
    .strictObject({ host: host.default("127.0.0.1"), port })
    .optional()
    .describe("A second address for the probes, which needs no certificate."),
  allowInsecureInstitutionHeader: z
    .boolean()
    .default(false)
    .describe(
      "Local development only: the header `x-institution: BIC` names a caller that shows no client certificate, and `x-principal` may name one of that bank's systems and people.",
    ),
  limits: z
    .strictObject({
      maxFileBytes: z.int().min(1024).max(GIB).default(DEFAULT_FILE_BYTES).describe("Largest document."),
      maxTransactions: z.int().min(1).max(1_000_000).default(200_000).describe("Most payments in one document."),
      maxConcurrentFiles: z
        .int()
        .min(1)
        .max(1024)
        .default(32)
        .describe("Files that are being received and judged; one of up to 64 KiB counts 1/32. Further ones get 429."),
      maxWaiting: z
        .int()
        .min(1)
        .max(10_000)
        .default(256)
        .describe("Concurrent long polls, streams of feeds and gRPC calls."),
      maxWaitingFiles: z
        .int()
        .min(16)
        .max(200_000)
        .default(20_000)
        .describe(
          "Files that wait for their outcome; each 4 KiB or four transactions count as one, and a file above 64 KiB as 16. Further ones get 429.",
        ),
    })
    .prefault({}),
  messageLifetimeMs: z
    .int()
    .min(1000)
    .default(3_600_000)
    .describe("How long a message may wait for its block, ms; at most 90 % of the chain's expiry window."),
  submitTimeoutMs: z
    .int()
    .min(100)
    .default(10_000)
    .describe("How long a submission may go without progress before it gets 503, ms."),
});

export type GatewayConfig = z.output<typeof schema>;

export const isNettingWriter = ({ netting }: GatewayConfig): boolean => netting?.port !== undefined;

/** Returns why the gateway must not see the private data of this zone's institutions; undefined if it may. */
export function outsideZoneError({ zones }: GatewayConfig, wanted: string | undefined): string | undefined {
  if (wanted === undefined || zones.includes(wanted)) return undefined;
  return `this gateway is outside the residency zone ${wanted}: use one inside it`;
}

function validateAcrossFields(config: GatewayConfig): string[] {
  const { institutions, validators, shards, webhookLease } = config;
  const names = shards.map(({ name }) => name);
  const noRoom = checkRoomForShards(names, webhookLease ? institutions : []);
  if (noRoom) return [noRoom];
  const keepsCursors = !webhookLease && institutions.some(({ webhook }) => webhook?.url);
  if (config.dataDir === undefined && (keepsCursors || isNettingWriter(config)))
    return [`dataDir: needed for ${keepsCursors ? "webhooks without `webhookLease`" : "a netting writer"}.`];
  const bics = institutions.map((institution) => institution.bic);
  const duplicate = bics.find((one, at) => bics.indexOf(one) !== at);
  if (duplicate !== undefined) return [`institutions: ${duplicate} is configured twice.`];
  const weighted = validators.filter(({ power }) => power !== undefined).length;
  return weighted > 0 && weighted < validators.length ? ["validators: either all have a power or none."] : [];
}

export const gatewayProgram: Program<GatewayConfig> = {
  name: "gateway",
  summary: "Takes banks' ISO 20022 documents to the validators, and reports their outcomes.",
  reloaded: reloadedFields.gateway satisfies readonly (keyof GatewayConfig)[],
  schema,
  check: validateAcrossFields,
  environment: {
    PORT_CLIENTS: "Replaces `listen.port`.",
    PORT_GRPC: "Replaces `listen.grpcPort`.",
    PORT_METRICS: "Replaces `metrics.port`.",
    POD_NAME: "This replica's name, for spans.",
    OTEL_EXPORTER_OTLP_ENDPOINT: "Turns on traces.",
    OTEL_TRACES_SAMPLER_ARG: "Share of files without a `traceparent` that are traced. Default: 0.01.",
  },
};

/**
 * Replaces the configured ports by `PORT_CLIENTS`, `PORT_GRPC` and `PORT_METRICS`, where set. Replicas on one host, as
 * in the devnet, share a configuration file but cannot share ports. Throws a `UsageError` for a value that is no port.
 */
export function overridePorts(config: GatewayConfig, env: NodeJS.ProcessEnv): GatewayConfig {
  const variable = z.string().regex(/^\d+$/, "not a port").transform(Number).pipe(port).optional();
  const variables = z.object({ PORT_CLIENTS: variable, PORT_GRPC: variable, PORT_METRICS: variable });
  const ports = parseConfig({ schema: variables }, { ...env });
  const listen = {
    ...config.listen,
    port: ports.PORT_CLIENTS ?? config.listen.port,
    grpcPort: ports.PORT_GRPC ?? config.listen.grpcPort,
  };
  const metrics = config.metrics && { ...config.metrics, port: ports.PORT_METRICS ?? config.metrics.port };
  return { ...config, listen, metrics };
}
