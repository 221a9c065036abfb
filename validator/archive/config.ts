/** The archiver's configuration: one JSON file. It is read again for each round, except for stores, zone and ports. */

import { z } from "zod";
import { siteTrustSchema } from "../../lib/net/site-tls.ts";
import { maxIdentities } from "../../protocol/ledger/membership/seat-limits.ts";
import { destinationSchema } from "../checkpoint/config.ts";

const path = z.string().min(1).max(4_096);
const subjects = z.array(z.string().min(1)).default([]);
const days = z.int().min(1).max(36_500);

export const archiverSchema = z.strictObject({
  /** Text of the genesis document. */
  genesis: z.string(),
  /** Text of a recent anchor file, so that retired keys forge nothing; "" if there is none. */
  anchor: z.string().default(""),
  /** Residency zone whose private payloads are stored; "" for those of no zone. */
  zone: z.string().max(63).default(""),
  /** Zones that have archivers of their own. The main archiver makes validators wait for them. */
  zones: z.array(z.string().min(1).max(63)).max(32).default([]),
  /** Without validators the archive is only served. */
  validators: z
    .array(z.strictObject({ identity: z.string().min(1).max(253), url: z.url({ protocol: /^https?$/ }) }))
    .max(maxIdentities),
  /** Where the private payloads of this site's institutions are fetched if its own validators lack them. */
  otherSites: z
    .strictObject({
      institutions: z.array(z.string()),
      validators: z.array(
        z.strictObject({ seat: z.string(), url: z.url(), site: z.string(), zones: z.array(z.string()) }),
      ),
      sites: z.record(z.string(), siteTrustSchema),
    })
    .optional(),
  listen: z
    .strictObject({ host: z.string(), port: z.int().min(0).max(65_535) })
    .default({ host: "127.0.0.1", port: 0 }),
  /** Plain HTTP port for probes, which answers while the process serves calls. */
  healthPort: z.int().min(1).max(65_535).optional(),
  /** PEM files, used as client and as server, and the subjects with a role as at validators. */
  tls: z
    .strictObject({ cert: path, key: path, ca: path, operators: subjects, gateways: subjects, readers: subjects })
    .optional(),
  destination: destinationSchema,
  /** Store for the keys of personal data. Erasure deletes from it, so it must have no lock. */
  keys: destinationSchema,
  /** Store for the validators' audit trails; absent: they are not filed. */
  trails: destinationSchema.optional(),
  /** Size beyond which a filed trail loses its oldest records. It must exceed the validators' `audit.bytes`. */
  trailBytes: z.int().positive().optional(),
  intervalSeconds: z.number().positive().max(3_600).default(60),
  retentionDays: days.default(3_653),
  personalData: z
    .strictObject({
      retentionDays: days.default(1_827),
      erasures: z
        .array(z.strictObject({ bic: z.string().regex(/^[A-Z0-9]{11}$/), day: z.string().regex(/^\d{4}-\d\d-\d\d$/) }))
        .default([]),
    })
    .prefault({}),
});

export type ArchiverConfig = z.output<typeof archiverSchema>;
export type ArchiverSettings = z.input<typeof archiverSchema>;
