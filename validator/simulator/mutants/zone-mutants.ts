/** Mutants that order a residency zone's payments without the zone, or let it delay other payments. */
import type { Mutant } from "./types.ts";

const outage = (title: string) => ({ file: "validator/driver/zone-outage.test.ts", title });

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
    name: "zone's batch accepted without a certificate",
    breaks: "a zone that cannot sign gets no batch accepted",
    edits: [
      {
        file: "validator/driver/mempool/dissemination.ts",
        search: " && orderableSince(options, entry) !== undefined",
        replace: "",
      },
    ],
    test: outage("half of the zone down"),
  },
  {
    name: "zone's wait counts as a stall",
    breaks: "a validator whose zone cannot sign takes other payments",
    edits: [
      {
        file: "validator/driver/mempool/dissemination.ts",
        search: ".map((entry) => orderableSince(options, entry))",
        replace: ".map((entry) => entry.started)",
      },
    ],
    test: outage("half of the zone down"),
  },
  {
    name: "zone takes every batch in flight",
    breaks: "lanes share no slots",
    edits: [
      {
        file: "validator/driver/mempool/batch-sealer.ts",
        search: "if (outstanding >= inFlight)",
        replace: "if (lanes.values().some((lane) => lane.outstanding >= inFlight))",
      },
    ],
    test: outage("never attests"),
  },
  {
    name: "zone fills the queue",
    breaks: "a zone's banks together leave room for others",
    edits: [{ file: "lib/async/quota.ts", search: 'if (group === "") return true;', replace: "return true;" }],
    test: outage("never attests"),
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
  {
    name: "zone's overdue batches not answered",
    breaks: "members attest a batch that others wait for",
    edits: [
      {
        file: "validator/driver/mempool/zone-certifier.ts",
        search: "!overdue || answering.has(from)",
        replace: "true",
      },
    ],
    test: outage("has expired"),
  },
  {
    name: "zone certificates not relayed",
    breaks: "every leader learns of a certificate that one correct member has",
    edits: [
      { file: "validator/driver/mempool/zone-certifier.ts", search: "relayCertificates(certifier);", replace: "" },
    ],
    test: outage("only to its creator"),
  },
  {
    name: "zone fills a gateway",
    breaks: "a gateway counts open files by zone",
    edits: [
      { file: "gateway/api/exchange.ts", search: "tryAcquire(bic, parts, zone)", replace: "tryAcquire(bic, parts)" },
    ],
    test: { file: "gateway/gateway.test.ts", title: "the banks of one residency zone" },
  },
  {
    name: "held under stale zone membership",
    breaks: "a member of a zone holds a batch only with its private payloads, also if it joined the zone later",
    edits: [
      {
        file: "validator/driver/mempool/batch-store.ts",
        search: "isStored(digest) && lacks(digest) === undefined",
        replace: "isStored(digest)",
      },
    ],
    test: outage("governance moves its zone"),
  },
  {
    name: "feeds wait for a zone",
    breaks: "a zone that is down holds up a bank's other payments",
    edits: [
      {
        file: "gateway/delivery/message-fetcher.ts",
        search: 'holders === "any" ||',
        replace: 'holders !== "none" ||',
      },
    ],
    test: { file: "gateway/delivery/delayed-messages.test.ts", title: "feeds go on" },
    failsWith: "to match object",
  },
];
