/** `SwarmExport`: a system that receives every booking of a swarm exactly once (docs/integration/exports.md). */

import { z } from "zod";
import { type ExtensionApi, extensionFields, extensionStatusFields, swarmIsImmutable } from "./extension.ts";
import { podTemplateRules } from "./rules/pod-template-rules.ts";
import { podTemplate } from "./spec/pod-template.ts";
import { objectName, setOf, text } from "./spec/schema-field-builders.ts";

const address = () => text(/^([A-Za-z0-9.-]+|\[[0-9a-f:]+\]):[0-9]{1,5}$/, 259, "must be HOST:PORT");
const tls = () =>
  z.boolean().default(true).meta({ description: "Whether to use TLS, with a verified certificate and host name." });

const postgres = z.strictObject({
  schema: text(/^[a-z_][a-z0-9_]*$/, 63, "must be lower-case letters, digits and underscores")
    .default("swarm")
    .meta({ description: "Schema for the tables and views. It is created if it does not exist." }),
  tls: tls(),
});

const kafka = z.strictObject({
  brokers: setOf(address(), 8).min(1).meta({ description: "Bootstrap brokers, `HOST:PORT`." }),
  topic: text(/^[A-Za-z0-9._-]+$/, 200, "must be letters, digits, dots, dashes and underscores").meta({
    description: "Topic of the bookings. It is also the transactional id, and the prefix of the exporter's own topics.",
  }),
  sasl: z
    .enum(["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"])
    .optional()
    .meta({ description: "SASL mechanism. Default: none." }),
  tls: tls(),
});

const fabric = z.strictObject({
  peers: setOf(address(), 8).min(1).meta({
    description:
      "The organization's peers that serve Fabric's gateway service, `HOST:PORT`. One is used until it fails.",
  }),
  channel: text(/^[a-z][a-z0-9.-]*$/, 249, "must be the name of a channel").meta({ description: "The channel." }),
  chaincode: text(/^[A-Za-z0-9][A-Za-z0-9_-]*$/, 128, "must be the name of a chaincode")
    .default("validator-swarm")
    .meta({ description: "Name under which the channel's members approved the chaincode." }),
  mspId: text(/^[A-Za-z0-9.-]+$/, 128, "must be the id of an MSP").meta({
    description: "Membership service provider of the exporter's identity.",
  }),
  serverName: objectName()
    .optional()
    .meta({ description: "Host name in the certificates of all peers. Default: each peer's host." }),
  tls: tls(),
});

const spec = z.strictObject({
  ...extensionFields,
  postgres: postgres.optional().meta({ description: "Writes to the PostgreSQL database of the Secret's `uri`." }),
  kafka: kafka.optional().meta({ description: "Writes to a Kafka topic." }),
  fabric: fabric.optional().meta({ description: "Submits block ranges to chaincode on a Hyperledger Fabric channel." }),
  credentialsSecret: objectName().optional().meta({
    description:
      "Secret with the sink's credentials. PostgreSQL: `uri`. Kafka with SASL: `username` and `password`. Fabric: `identity.crt` and `identity.key`. Mutual TLS: `tls.crt` and `tls.key`. Secrets of CloudNativePG and Strimzi fit.",
  }),
  caSecret: objectName().optional().meta({
    description:
      "Secret with the authority of the sink's certificate under `ca.crt`. Default: that key of `credentialsSecret`, otherwise the swarm's `outgoing.trustedAuthorities` and the public authorities.",
  }),
  startFromBalances: z.boolean().optional().meta({
    description:
      "If true, an empty sink begins with the present balances instead of block 1, and never gets the earlier bookings. It has no effect on other sinks.",
  }),
  restoredChainId: text(/^[0-9a-f]{64}$/, 64, "must be a chain id")
    .optional()
    .meta({
      description:
        "A restored swarm exports only if this is its chain id. Bookings above the restored height are then reversed, and the sink refuses the earlier chain. Never set it in a rehearsal that names a live sink.",
    }),
  podTemplate: podTemplate("exporter").meta({ description: "Pod of the exporter." }),
});

export const exportStates = ["Current", "Behind", "Stopped", "Hibernating", "Unknown"] as const;

const status = z.strictObject({
  ...extensionStatusFields("The exporter runs, and the sink is less than 15 minutes behind."),
  state: z.enum(exportStates).optional().meta({
    description: "Behind: by more than 15 minutes. Stopped: the exporter cannot go on, and retries.",
  }),
  height: z.int().min(1).optional().meta({ description: "Last block in the sink of a stopped export, if known." }),
});

export type SwarmExportSpec = z.infer<typeof spec>;
export type SwarmExportStatus = z.infer<typeof status>;

export const swarmExportApi: ExtensionApi<SwarmExportSpec, SwarmExportStatus> = {
  kind: "SwarmExport",
  plural: "swarmexports",
  shortName: "swex",
  description: "Writes every booking of a swarm to PostgreSQL, Kafka or Hyperledger Fabric, exactly once.",
  guide: "[Export the books](../integration/exports.md)",
  columns: [],
  maxPerSwarm: 4,
  spec,
  status,
  specRules: [
    {
      field: "",
      cel: "[has(self.postgres), has(self.kafka), has(self.fabric)].exists_one(set, set)",
      sentence: "Set exactly one of postgres, kafka and fabric.",
    },
    {
      field: "credentialsSecret",
      cel: "has(self.credentialsSecret) || (has(self.kafka) && !has(self.kafka.sasl))",
      sentence: "Name the Secret with the sink's credentials. Only Kafka without SASL needs none.",
    },
    ...podTemplateRules("podTemplate"),
  ],
  changes: [swarmIsImmutable],
};
