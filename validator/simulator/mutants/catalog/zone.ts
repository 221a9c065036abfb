/** Mutants that order a residency zone's payments without the zone, or let it delay other payments. */
import type { Mutant } from "../types.ts";

const outage = (title: string) => ({ file: "validator/driver/zone-outage.slow.test.ts", title });

export const zoneMutants: readonly Mutant[] = [
  {
    name: "zone certificate not checked",
    breaks: "a block needs the zone's certificate for each of its batches",
    edits: [
      {
        file: "protocol/crypto/proposal-verification.ts",
        search: "!verifyZoneCertificate(config, batch)",
        replace: "false",
      },
    ],
    test: { file: "validator/simulator/strategies/zone-blocking.test.ts", title: "a leader gets no batch ordered" },
  },
  {
    name: "zone's signatures not counted",
    breaks: "a certificate has more than two thirds of the zone's power",
    edits: [
      {
        file: "protocol/crypto/zone-certificate.ts",
        search: " || !coversZone(config, zone, certificate.signers)",
        replace: "",
      },
    ],
    test: { file: "protocol/crypto/zone-certificate.test.ts", title: "exactly two thirds" },
  },
  {
    name: "zone's batch attested without private payloads",
    breaks: "an attestation says that all of the batch is on the disk",
    edits: [
      {
        file: "validator/driver/mempool/zone-certifier.ts",
        search: "self === undefined || !batches.isComplete(digest)",
        replace: "self === undefined",
      },
    ],
    test: outage("governance moves its zone"),
  },
];
