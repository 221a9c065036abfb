import { z } from "zod";
import { hpkePublicKeyLength } from "../lib/keys/hpke.ts";
import type { Program } from "../lib/service/config.ts";
import { host, logging, path, port } from "../lib/service/config-fields.ts";
import { exitCodes as commonExits } from "../lib/service/exit.ts";
import { parameterTable } from "../protocol/consensus/parameters.ts";
import type { Parameters } from "../protocol/consensus/types.ts";
import { maxMembers } from "../protocol/ledger/state/membership/seat-limits.ts";
import { siteSchema } from "../protocol/ledger/state/membership/site.ts";
import { defaultPaymentsPerDay, maxPaymentsPerDay } from "../protocol/ledger/state/remembered-ids/capacity.ts";

const multiaddress = z
  .string()
  .regex(
    /^\/(ip4|ip6|dns|dns4|dns6)\/[^/]+\/tcp\/\d{1,5}(\/.*)?$/,
    "must be a TCP multiaddress such as /ip4/127.0.0.1/tcp/7100",
  );
const seatName = z
  .string()
  .regex(/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/, "must be lower-case letters, digits and dashes, at most 63");

const tls = z.strictObject({
  cert: path.meta({ description: "PEM file with this server's certificate and its chain." }),
  key: path.meta({ description: "PEM file with the certificate's private key." }),
  ca: path.meta({
    description:
      "PEM file with the authorities that issue client certificates and, optionally, their revocation lists, which count whatever their dates. Clients without a certificate are refused.",
  }),
  operators: z.array(z.string().min(1)).default([]).meta({
    description:
      "Subjects of client certificates (RFC 4514) that may call the admin service. Others may only read its status.",
  }),
  gateways: z.array(z.string().min(1)).default([]).meta({
    description:
      "Subjects of client certificates that may submit payments for every institution and read the outcome of all payments.",
  }),
  archivers: z.array(z.string().min(1)).default([]).meta({
    description:
      "Subjects of client certificates that may read blocks, private payloads of no zone and the audit trail, and report what is archived or erased. The second subject is that of an archiver with `writes: second`. The archiver of a zone has such a subject with `OU=zone-NAME` after its first part.",
  }),
  readers: z.array(z.string().min(1)).default([]).meta({
    description:
      "Subjects of client certificates that may read the amounts, balances and proofs of all institutions, without personal data. They submit nothing.",
  }),
  relayers: z.array(z.string().min(1)).default([]).meta({
    description: "Subjects of client certificates that may read links, and carry their packets between chains.",
  }),
  agents: z.array(z.string().min(1)).default([]).meta({
    description: "Subjects of client certificates that may read netting groups, and submit signed orders and cycles.",
  }),
  backups: z.array(z.string().min(1)).default([]).meta({
    description:
      "Subjects of client certificates that may read checkpoints: every balance, and the payments in later blocks.",
  }),
});

/** The gateways, archivers and operator of every site connect to every validator. */
const maxClients = 8 * maxMembers;

export const rpcLimits = z
  .strictObject({
    privateBytes: z.int().min(0).max(3_145_728).default(3_145_728).meta({
      description:
        "Largest private payload of one message, bytes. Together with its batch it must fit into one frame between members (4 MiB).",
    }),
    inFlightBytes: z.int().min(8_388_608).max(4_294_967_296).default(67_108_864).meta({
      description: "Maximum bytes of submissions in flight. Above it, callers have to retry.",
    }),
    streamsPerConnection: z
      .int()
      .min(1)
      .max(10_000)
      .default(512)
      .meta({ description: "Maximum open calls per connection." }),
    connections: z
      .int()
      .min(1)
      .max(10_000)
      .default(maxClients)
      .meta({ description: "Maximum client connections. One certificate may have a quarter of them, and at most 64." }),
    watchers: z.int().min(1).max(10_000).default(maxClients).meta({
      description:
        "Maximum open WatchSettlements and WatchStatus calls together. One certificate may have a quarter of them, and at most 128.",
    }),
  })
  .prefault({});

/** Parameters that a single process may set for itself, with the ranges of the parameter table. */
const parameters = z.strictObject(
  Object.fromEntries(
    parameterTable
      .filter((row) => row.scope !== "governed")
      .map((row) => [
        row.name,
        (isEnumRange(row.range) ? z.enum([...row.range]) : z.int().min(row.range[0]).max(row.range[1]))
          .optional()
          .meta({ description: row.help }),
      ]),
  ),
);

function isEnumRange(range: (typeof parameterTable)[number]["range"]): range is readonly string[] {
  return typeof range[0] === "string";
}

/** Schema of the configuration. `docs/reference/configuration.md` lists its fields. */
const configSchema = z.strictObject({
  seat: seatName.meta({ description: "Name of this seat in the validator set." }),
  chainName: siteSchema.shape.name.optional().meta({
    description:
      "Name of the chain. The peer key signs it with `site` and `seat`, as the `peerProof` that a new key needs.",
  }),
  site: siteSchema.shape.name
    .optional()
    .meta({ description: "Site of this seat. Omit it for a seat that is run by hand." }),
  region: z
    .string()
    .max(63)
    .default("")
    .meta({ description: "Region of this seat, for logs and status until the chain names it." }),
  dataDir: path.meta({
    description: "Folder on the seat's volume. The seat's keys are created here and never leave it.",
  }),
  wrappingKeyFile: path.optional().meta({
    description:
      "File outside the volume with the key that wraps the volume's keys: 64 hexadecimal digits, or a reference to a key in a device. To rotate it, keep the old one as `FILE.previous` until `volume-keys-wrapped` is logged. Default: 64 zeros, so that a copy of the volume can sign.",
  }),
  p2p: z.strictObject({
    listen: z
      .array(multiaddress)
      .min(1)
      .meta({ description: "Multiaddresses on which this validator listens for members." }),
    gossip: z
      .enum(["proposals", "all"])
      .default("proposals")
      .meta({ description: "Consensus messages that are published on gossipsub. The others use direct streams." }),
  }),
  peers: z
    .array(
      z.strictObject({
        seat: z.string().min(1).max(63).meta({ description: "Name of the member's seat." }),
        addresses: z
          .array(multiaddress)
          .min(1)
          .meta({ description: "Multiaddresses at which the member can be reached." }),
      }),
    )
    .default([])
    .meta({
      description:
        "Addresses of other members, besides those that their sites publish on the chain. A learner also lists its own seat's holder. Changes apply without a restart.",
    }),
  rpc: z.strictObject({
    host: host.meta({
      description:
        "Address on which the settlement and admin services listen. Without `tls` it must be a loopback address.",
    }),
    port: port.meta({ description: "Port of the settlement and admin services; 0: any free port." }),
    tls: tls.optional().meta({ description: "Certificates for mutual TLS." }),
    limits: rpcLimits.meta({ description: "Limits for clients." }),
  }),
  metrics: z.strictObject({ host, port }).describe("Address of the probes and of `/final-block`."),
  genesis: path.optional().meta({
    description:
      "File with the genesis document. If unset, the process waits for ProvideGenesis, and keeps the document on the volume.",
  }),
  anchor: path.optional().meta({
    description:
      "File with a recent trust anchor (`swarm proof anchor`). A validator whose own state is more than 14 days old joins from it, and no longer believes retired keys. Default: the one that came with ProvideGenesis.",
  }),
  log: logging,
  unreachableAfterMs: z
    .int()
    .min(100)
    .max(600_000)
    .default(5_000)
    .meta({ description: "Time without a message from a member after which it counts as unreachable, ms." }),
  paymentsPerDay: z.int().min(1).max(maxPaymentsPerDay).default(defaultPaymentsPerDay).meta({
    description:
      "Declared capacity, which sizes the table of remembered ids (docs/operations/sizing.md). More payments take more memory and change no result.",
  }),
  historyBytes: z.int().min(67_108_864).max(Number.MAX_SAFE_INTEGER).optional().meta({
    description:
      "Maximum bytes of settled blocks that are kept to report and prove their payments. The oldest are deleted first. Default: half of the space that the log leaves them.",
  }),
  archived: z.boolean().default(false).meta({
    description:
      "Whether to keep blocks for an archiver even before its first report. Blocks that an archiver lacks are kept, and new payments are refused before they fill the volume.",
  }),
  audit: z
    .strictObject({
      bytes: z.int().min(0).max(Number.MAX_SAFE_INTEGER).default(2_147_483_648).meta({
        description:
          "Maximum bytes of the audit trail on the volume. The oldest records are deleted first, and the trail records that. At least 16,777,216; 0: no trail is kept.",
      }),
      auditorKey: z.string().max(4_096).optional().meta({
        description:
          "The auditor's public HPKE key (base64), with which the trail's first key is encrypted. If unset, the first key is wrapped beside the trail, which is only good for trials.",
      }),
    })
    .prefault({})
    .meta({ description: "The audit trail." }),
  rehearseProtocol: z.int().min(2).max(1_000).optional().meta({
    description:
      "Protocol version to try before it is in force, in a copy of the state that is then discarded. Only a process without a vote does this. Default: none.",
  }),
  parameters: parameters
    .prefault({})
    .meta({ description: "Parameters of consensus that this validator sets for itself." }),
});

/** One process's configuration, with every default filled in. */
export type ValidatorConfig = Omit<z.infer<typeof configSchema>, "parameters"> & {
  readonly parameters: Partial<Parameters>;
};

/** Returns whether this address is reachable only from this machine. */
export function isLoopback(address: string): boolean {
  return address === "localhost" || address === "::1" || /^127(\.\d{1,3}){3}$/.test(address);
}

const minTrailBytes = 16 << 20;

function validateAcrossFields(config: ValidatorConfig): string[] {
  const problems: string[] = [];
  if (!config.rpc.tls && !isLoopback(config.rpc.host))
    problems.push(`rpc.host: ${config.rpc.host} is reachable from other machines. Set rpc.tls, or bind 127.0.0.1.`);
  const seats = config.peers.map((peer) => peer.seat);
  for (const seat of new Set(seats.filter((name, i) => seats.indexOf(name) !== i)))
    problems.push(`peers: ${seat} is listed twice. Put all its addresses in one entry.`);
  if (config.audit.bytes > 0 && config.audit.bytes < minTrailBytes)
    problems.push(
      `audit.bytes: ${config.audit.bytes} holds minutes. Use at least ${minTrailBytes}, or 0 for no trail.`,
    );
  if (
    config.audit.auditorKey !== undefined &&
    Buffer.from(config.audit.auditorKey, "base64").length !== hpkePublicKeyLength
  )
    problems.push("audit.auditorKey: it is no public HPKE key in base64. `swarm audit keys` makes one, trail.pub.");
  const { minTimeout, maxTimeout } = config.parameters;
  if (minTimeout !== undefined && maxTimeout !== undefined && minTimeout > maxTimeout)
    problems.push(`parameters.minTimeout: ${minTimeout} is above maxTimeout ${maxTimeout}. Lower it.`);
  return problems;
}

const ownExits = {
  volume: {
    code: 3,
    meaning:
      "The volume was replaced while the process ran, or restored from an old copy, or its keys are damaged or missing. This identity must never sign again.",
  },
  genesis: {
    code: 5,
    meaning:
      "The genesis document is not valid, differs from the one on the volume, or does not contain this seat's keys.",
  },
  busy: { code: 6, meaning: "Another process uses this volume. Two processes must never sign with the same keys." },
  moved: {
    code: 7,
    meaning: "The process has fetched a checkpoint of a later epoch. Start it again: it continues from there.",
  },
  locked: {
    code: 10,
    meaning:
      "The wrapping key is missing, wrong or unreachable. The volume is sound and unchanged. Start again with the key.",
  },
} as const;

/** Exit codes of the process. */
export const exitCodes = { ...commonExits, ...ownExits };

export const validatorProgram: Program<ValidatorConfig> = {
  name: "validator",
  summary: "Runs one validator. Parameters that all members must agree on are in the chain's state, not in its file.",
  schema: configSchema as z.ZodType<ValidatorConfig>,
  check: validateAcrossFields,
  environment: {
    OTEL_EXPORTER_OTLP_ENDPOINT: "Turns on traces.",
    OTEL_TRACES_SAMPLER_ARG: "Share of messages outside any trace that begin one. Default: 0.01.",
  },
  exits: Object.values(ownExits),
};
