/** The exporter's configuration: one JSON file. Changes apply without a restart, except to `name` and `listen`. */

import { z } from "zod";
import { maxIdentities } from "../protocol/ledger/membership/seat-limits.ts";
import { fabricSchema } from "./fabric/config.ts";
import { kafkaSchema } from "./kafka/config.ts";

const path = z.string().min(1).max(4_096);

const postgresSchema = z.strictObject({
  /** A mounted Secret with `uri`, and optionally `username`, `password`, `ca.crt`, `tls.crt` and `tls.key`. */
  secretFolder: path,
  schema: z
    .string()
    .regex(/^[a-z_][a-z0-9_]{0,62}$/)
    .default("swarm"),
  /** True: TLS with a verified certificate and host name, whatever the URI says. False: no TLS. */
  tls: z.boolean().default(true),
});

export const exporterSchema = z
  .strictObject({
    name: z.string().min(1).max(63),
    /** Text of the genesis document. */
    genesis: z.string(),
    /** Text of a recent anchor file, so that retired keys forge nothing; "" if there is none. */
    anchor: z.string().default(""),
    /** A restored chain is exported only if this is its id. */
    restoredChainId: z.string().max(64).optional(),
    /** An empty sink begins with the present balances instead of block 1. */
    startFromBalances: z.boolean().default(false),
    /** Validators, and the main archiver with `archive: true`. */
    sources: z
      .array(
        z.strictObject({
          name: z.string().min(1).max(253),
          url: z.url({ protocol: /^https?$/ }),
          archive: z.boolean().default(false),
        }),
      )
      .max(maxIdentities + 1),
    /** PEM files for calls to the sources. */
    tls: z.strictObject({ cert: path, key: path, ca: path }).optional(),
    /** Plain HTTP: `/metrics`, `/status`, `/healthz` and `/readyz`. */
    listen: z
      .strictObject({ host: z.string(), port: z.int().min(0).max(65_535) })
      .default({ host: "127.0.0.1", port: 0 }),
    /** Pause after the export has caught up. */
    intervalSeconds: z.number().positive().max(3_600).default(1),
    postgres: postgresSchema.optional(),
    kafka: kafkaSchema.optional(),
    fabric: fabricSchema.optional(),
  })
  .refine((config) => ["postgres", "kafka", "fabric"].filter((sink) => sink in config).length === 1, {
    error: "exactly one of postgres, kafka and fabric is required",
  });

export type ExporterConfig = z.output<typeof exporterSchema>;
export type ExporterSettings = z.input<typeof exporterSchema>;
export type PostgresConfig = z.output<typeof postgresSchema>;
