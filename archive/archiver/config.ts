/** The archiver's configuration: one JSON file. */

import { z } from "zod";
import { siteTrustSchema } from "../../lib/net/site-tls.ts";
import type { Program } from "../../lib/service/config.ts";
import { host, logging, port, tlsFiles, url } from "../../lib/service/config-fields.ts";
import { reloadedFields } from "../../lib/service/reloaded-fields.ts";
import { followedChainOf } from "../../protocol/crypto/followed-chain.ts";
import { maxIdentities } from "../../protocol/ledger/state/membership/seat-limits.ts";
import { destinationSchema } from "../stores/destination.ts";

const subjects = z.array(z.string().min(1)).default([]).describe("Subjects of client certificates with this role.");

export const archiverSchema = z.strictObject({
  genesis: z.string().describe("Text of the genesis document."),
  anchor: z
    .string()
    .default("")
    .describe('Text of a recent anchor file, so that retired keys forge nothing; "" if there is none.'),
  zone: z
    .string()
    .max(63)
    .default("")
    .describe('Residency zone whose private payloads are stored; "" for those of no zone.'),
  zones: z
    .array(z.string().min(1).max(63))
    .max(32)
    .default([])
    .describe("Zones that have archivers of their own. The main archiver makes validators wait for them."),
  validators: z
    .array(z.strictObject({ identity: z.string().min(1).max(253).describe("The validator's name."), url }))
    .max(maxIdentities)
    .describe("Validators to read from. Without any, the archive is only served."),
  mainArchivers: z
    .array(url)
    .max(2)
    .default([])
    .describe("For a zone's archiver: where it fetches the blocks that a restore has replayed and its archive lacks."),
  otherSites: z
    .strictObject({
      institutions: z.array(z.string()).describe("BICs of this site's institutions."),
      validators: z
        .array(
          z.strictObject({
            seat: z.string().describe("Name of its seat."),
            url: z.url().describe("Its address."),
            site: z.string().describe("Its site, a key of `sites`."),
            zones: z.array(z.string()).describe("Its residency zones."),
          }),
        )
        .describe("The other sites' validators."),
      sites: z.record(z.string(), siteTrustSchema).describe("The certificates under which they count, by site."),
    })
    .optional()
    .describe("Where the private payloads of this site's institutions are fetched if its own validators lack them."),
  listen: z.strictObject({ host, port }).default({ host: "127.0.0.1", port: 0 }),
  log: logging,
  healthPort: port.optional().describe("Plain HTTP port for probes, which answers while the process serves calls."),
  tls: tlsFiles
    .extend({ operators: subjects, gateways: subjects, readers: subjects, archivers: subjects })
    .optional()
    .describe("PEM files, used as client and as server, and the subjects with a role as at validators."),
  destination: destinationSchema.describe("Store for blocks and private payloads."),
  keys: destinationSchema.describe(
    "Store for the keys of personal data, and the key that signs heads. Erasure deletes from it, so it must have no lock.",
  ),
  wrappingKeyFile: z
    .string()
    .min(1)
    .optional()
    .describe("Like a validator's: it wraps `keys` in a directory. Without it, a copy reveals customer data."),
  second: z
    .strictObject({
      destination: destinationSchema.describe("Like `destination`, and in the same residency zone."),
      keys: destinationSchema.describe("Like `keys`."),
      trails: destinationSchema.optional().describe("Like `trails`, for a second copy."),
    })
    .optional()
    .describe(
      "A second complete archive. Either one lets validators delete blocks, and fills the other after an outage.",
    ),
  writes: z
    .enum(["both", "first", "second"])
    .default("both")
    .describe(
      "With `second`: the destinations that this archiver writes, and files trails for. Two archivers take one each, and only read the other.",
    ),
  trails: destinationSchema.optional().describe("Store for the validators' audit trails; absent: they are not filed."),
  trailBytes: z
    .int()
    .positive()
    .optional()
    .describe(
      "Size beyond which a filed trail loses its oldest records, as far as the chain's control `trailGigabytes` permits. It must exceed the validators' `audit.bytes`.",
    ),
  intervalSeconds: z.number().positive().max(3_600).default(45).describe("Pause between rounds."),
});

export type ArchiverConfig = z.output<typeof archiverSchema>;
export type ArchiverSettings = z.input<typeof archiverSchema>;

/** Returns whether this archiver writes a destination. `index`: 0 for the first, 1 for the second. */
export const isWritten = ({ writes }: Pick<ArchiverConfig, "writes">, index: number): boolean =>
  writes === "both" || (writes === "second") === (index === 1);

export const archiverProgram: Program<ArchiverConfig> = {
  name: "archiver",
  summary: "Writes settled blocks, private payloads and audit trails to an object store, and serves them.",
  reloaded: reloadedFields.archiver satisfies readonly (keyof ArchiverConfig)[],
  commands: {
    "": "Archive and serve.",
    reindex:
      "Discard the index and the banks' lists of the destinations that it writes, and exit. The running archiver builds them again from the blocks.",
    adopt:
      "After the signing key was lost: sign the newest head, whoever wrote it, discard its index and lists, and exit.",
  },
  schema: archiverSchema,
  check(config) {
    followedChainOf(config);
    return [];
  },
};
