/** The exporter's configuration: one JSON file. */

import { z } from "zod";
import type { Program } from "../lib/service/config.ts";
import { host, path, port, tlsFiles, url } from "../lib/service/config-fields.ts";
import { reloadedFields } from "../lib/service/reloaded-fields.ts";
import { shardNameSchema } from "../protocol/ledger/state/links/peer.ts";
import { maxIdentities } from "../protocol/ledger/state/membership/seat-limits.ts";
import { exportedChainOf } from "./chain.ts";
import { fabricSchema } from "./fabric/config.ts";
import { kafkaSchema } from "./kafka/config.ts";

const postgresSchema = z.strictObject({
  secretFolder: path.describe(
    "A mounted Secret with `uri`, and optionally `username`, `password`, `ca.crt`, `tls.crt` and `tls.key`.",
  ),
  schema: z
    .string()
    .regex(/^[a-z_][a-z0-9_]{0,62}$/)
    .default("swarm")
    .describe("The database schema that holds the tables."),
  tls: z
    .boolean()
    .default(true)
    .describe("True: TLS with a verified certificate and host name, whatever the URI says. False: no TLS."),
});

const source = z.strictObject({ name: z.string().min(1).max(253).describe("Name in logs and metrics."), url });

const linkSchema = z.strictObject({
  name: shardNameSchema.describe("The link's name."),
  hub: z.array(source).max(maxIdentities).describe("The hub's validators."),
});

export const exporterSchema = z
  .strictObject({
    name: z.string().min(1).max(63).describe("Name in logs and metrics."),
    genesis: z.string().default("").describe("Text of the genesis document. Only a relayer needs none."),
    anchor: z
      .string()
      .default("")
      .describe('Text of a recent anchor file, so that retired keys forge nothing; "" if there is none.'),
    restoredChainId: z.string().max(64).optional().describe("A restored chain is exported only if this is its id."),
    startFromBalances: z
      .boolean()
      .default(false)
      .describe("An empty sink begins with the present balances instead of block 1."),
    sources: z
      .array(
        source.extend({
          archive: z.boolean().default(false).describe("Whether it is an archiver."),
        }),
      )
      .max(maxIdentities + 2)
      .describe("Validators, and the main archivers with `archive: true`."),
    tls: tlsFiles.optional().describe("PEM files for calls to the sources."),
    listen: z
      .strictObject({ host, port })
      .default({ host: "127.0.0.1", port: 0 })
      .describe("Address of the probes and of `/status`."),
    intervalSeconds: z.number().positive().max(3_600).default(1).describe("Pause after the export has caught up."),
    postgres: postgresSchema.optional().describe("Exports to PostgreSQL."),
    kafka: kafkaSchema.optional().describe("Exports to Kafka."),
    fabric: fabricSchema.optional().describe("Exports to Hyperledger Fabric."),
    link: linkSchema.optional().describe("Exports nothing, but relays between a hub and the shard of `sources`."),
  })
  .refine((config) => ["postgres", "kafka", "fabric", "link"].filter((sink) => sink in config).length === 1, {
    error: "exactly one of postgres, kafka, fabric and link is required",
  });

export type ExporterConfig = z.output<typeof exporterSchema>;
export type ExporterSettings = z.input<typeof exporterSchema>;
export type LinkConfig = z.output<typeof linkSchema>;
export type PostgresConfig = z.output<typeof postgresSchema>;

export const exporterProgram: Program<ExporterConfig> = {
  name: "exporter",
  summary:
    "Writes the chain's bookings to one of PostgreSQL, Kafka and Fabric, each exactly once, or relays the packets of a link.",
  reloaded: reloadedFields.exporter satisfies readonly (keyof ExporterConfig)[],
  schema: exporterSchema,
  check(config) {
    if (!config.link) exportedChainOf(config);
    return [];
  },
};
