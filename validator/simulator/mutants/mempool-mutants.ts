/** Mutants that trust another member's batches or old blocks, or wait for them. */
import type { Mutant } from "./types.ts";

export const mempoolMutants: readonly Mutant[] = [
  {
    name: "late batches are free",
    breaks: "an announcer pays for a batch that it delivers late",
    edits: [
      {
        file: "validator/driver/mempool/batch-fetcher.ts",
        search: "(wanted.get(digest) ?? entries.get(digest))?.payer",
        replace: "wanted.get(digest)?.payer",
      },
    ],
    test: { file: "validator/driver/mempool/batch-fetcher.test.ts", title: "the announcer of a batch" },
  },
  {
    name: "silent members keep request slots",
    breaks: "a late request frees its slot",
    edits: [{ file: "validator/driver/mempool/batch-fetcher.ts", search: "request.isLate = !isPrompt;", replace: "" }],
    test: { file: "validator/driver/mempool/batch-fetcher.test.ts", title: "however many members are silent" },
  },
  {
    name: "faulty votes lift a leader's quota",
    breaks: "only votes of more than F power lift it",
    edits: [
      { file: "validator/driver/mempool/batch-fetcher.ts", search: "voters) > totals.fault", replace: "voters) > 0" },
    ],
    test: { file: "validator/driver/mempool/batch-fetcher.test.ts", title: "a leader that is over its quota" },
  },
  {
    name: "silent holder awaited",
    breaks: "a peer has a second to answer a fetch",
    edits: [
      { file: "validator/driver/mempool/batch-fetcher.ts", search: "awaitUnlessSlow(clock, reply)", replace: "reply" },
    ],
    test: { file: "validator/driver/mempool/batch-fetcher.test.ts", title: "a silent peer delays" },
  },
  {
    name: "useless peers asked first",
    breaks: "a peer that did not help is asked last",
    edits: [{ file: "validator/driver/peer-ranking.ts", search: "timesOf(a) - timesOf(b)", replace: "0" }],
    test: { file: "validator/driver/mempool/batch-fetcher.test.ts", title: "a slow or unhelpful member" },
  },
  {
    name: "a false copy refuses the true one",
    breaks: "only a copy that is held answers for another",
    edits: [
      { file: "validator/driver/mempool/batch-receiver.ts", search: ' && (await first).kind === "held"', replace: "" },
    ],
    test: { file: "validator/driver/mempool/batch-receiver.test.ts", title: "a copy with wrong private payloads" },
  },
  {
    name: "repeated payloads stored",
    breaks: "a batch brings each private payload once",
    edits: [
      {
        file: "validator/driver/mempool/batch-receiver.ts",
        search: "[name, message] of messages)",
        replace: "[name, message] of batch.messages.map((each, i) => [toHex(batch.hashes[i]), each]))",
      },
    ],
    test: { file: "validator/driver/mempool/batch-receiver.test.ts", title: "into a batch many times" },
  },
  {
    name: "private bytes understated",
    breaks: "a batch brings no more than it is charged for",
    edits: [
      {
        file: "validator/driver/mempool/batch-receiver.ts",
        search: "lengthOf(payloads) > admitted.batch.privateBytes",
        replace: "false",
      },
    ],
    test: { file: "validator/driver/mempool/batch-receiver.test.ts", title: "no more private bytes" },
  },
  {
    name: "signatures delay needed batches",
    breaks: "signature checks have a time share of their own",
    edits: [{ file: "validator/driver/mempool/batch-receiver.ts", search: "`signatures of ", replace: "`member " }],
    test: { file: "validator/driver/mempool/batch-receiver.test.ts", title: "does not wait for signatures in others" },
  },
  {
    name: "pushes wait for signatures",
    breaks: "a push is answered before its signatures are checked",
    edits: [
      {
        file: "validator/driver/mempool/batch-receiver.ts",
        search: "void runCooperatively(",
        replace: "await runCooperatively(",
      },
    ],
    test: { file: "validator/driver/mempool/batch-receiver.test.ts", title: "whatever one member pushes" },
  },
  {
    name: "any private payload stored",
    breaks: "a private payload must match its commitment",
    edits: [
      {
        file: "validator/driver/mempool/batch-receiver.ts",
        search: "!(yield* matchesMessage(message, items.value, sha256))",
        replace: "false",
      },
    ],
    test: { file: "validator/driver/residency.slow.test.ts", title: "does not match its commitment" },
  },
  {
    name: "batch held without its payloads",
    breaks: "a member of a zone acknowledges a batch only with its private payloads",
    edits: [
      {
        file: "validator/driver/mempool/batch-receiver.ts",
        search: "found.missing && admitted.payer !== undefined",
        replace: "false",
      },
      { file: "validator/driver/mempool/batch-store.ts", search: "if (isComplete)", replace: "if (true)" },
    ],
    test: { file: "validator/driver/residency.slow.test.ts", title: "withholds private payloads" },
  },
  {
    name: "a bare copy blocks its message",
    breaks: "a copy without its private payload does not stand for the message",
    edits: [
      {
        file: "validator/driver/mempool/batch-receiver.ts",
        search: "found.missing && admitted.payer !== undefined",
        replace: "false",
      },
      {
        file: "validator/driver/mempool/submit-handler.ts",
        search: " && options.batches.lacks(held.batch) === undefined",
        replace: "",
      },
      {
        file: "validator/driver/mempool/batch-store.ts",
        search: "if (lacks(digest) === undefined) held(",
        replace: "held(",
      },
    ],
    test: { file: "validator/driver/mempool/submit-handler.test.ts", title: "shows the others without" },
  },
  {
    name: "holders taken on the author's word",
    breaks: "another member's batch is accepted only in a final block",
    edits: [
      {
        file: "validator/driver/mempool/submit-handler.ts",
        search: "options.state().finalBatches.has(batch)",
        replace: "true",
      },
    ],
    test: { file: "validator/driver/mempool/submit-handler.test.ts", title: "whatever that member says" },
  },
  {
    name: "private bytes are free",
    breaks: "private bytes count outside their zone too",
    edits: [
      {
        file: "validator/driver/mempool/batch-receiver.ts",
        search: "batch.bytes.length + batch.privateBytes",
        replace: "batch.bytes.length",
      },
    ],
    test: { file: "validator/driver/mempool/batch-storage-quotas.test.ts", title: "outside the zone too" },
  },
  {
    name: "new keys bring a new quota",
    breaks: "a quota belongs to the seat",
    edits: [{ file: "validator/driver/mempool/batch-storage-quotas.ts", search: "peer === member", replace: "false" }],
    test: { file: "validator/driver/mempool/batch-storage-quotas.test.ts", title: "new keys do not reset" },
  },
  {
    name: "no quota for leaders",
    breaks: "batches of failed proposals are bounded",
    edits: [
      {
        file: "validator/driver/mempool/batch-storage-quotas.ts",
        search: " && bytes < limits.pendingBytesPerPeer * membership().seats.length",
        replace: "",
      },
    ],
    test: { file: "validator/driver/mempool/batch-storage-quotas.test.ts", title: "a leader's proposals are bounded" },
  },
  {
    name: "one queue for all banks",
    breaks: "banks take turns in a batch",
    edits: [
      { file: "validator/driver/mempool/batch-sealer.ts", search: "bySender.add(sender,", replace: 'bySender.add("",' },
    ],
    test: { file: "validator/driver/mempool/batch-sealer.test.ts", title: "have piled up" },
  },
  {
    name: "verified before admission",
    breaks: "a message without room costs no signature check",
    edits: [
      {
        file: "validator/driver/mempool/submit-handler.ts",
        search: "if (!free) return admission.refuse(size);",
        replace: "",
      },
    ],
    test: { file: "validator/driver/overload.test.ts", title: "only if the queue could take it" },
  },
  {
    name: "replies of any size",
    breaks: "a reply has no more private bytes than its batch states",
    edits: [{ file: "validator/driver/queries/peer-requests.ts", search: "remainingBytes < 0", replace: "false" }],
    test: { file: "validator/driver/queries/peer-requests.test.ts", title: "whatever a batch contains" },
  },
  {
    name: "impossible institution throws",
    breaks: "any institution of an unverified batch can be looked up",
    edits: [
      {
        file: "validator/storage/executed-keys/executed-keys.ts",
        search: "institution)) return undefined;",
        replace: "institution)) throw new RangeError(impossibleKey);",
      },
    ],
    test: { file: "validator/driver/driver.test.ts", title: "an impossible institution" },
    failsWith: "institutions up to 65,535",
  },
  {
    name: "refused batch proposed for ever",
    breaks: "a leader leaves out a batch that others keep refusing",
    edits: [{ file: "protocol/consensus/batch-index.ts", search: " && !isBackedOff(state, entry)", replace: "" }],
    test: { file: "validator/driver/rejoin.test.ts", title: "that forgot it in a restart" },
  },
  {
    name: "one member fills the index",
    breaks: "a full index evicts from the member with the most batches",
    edits: [
      { file: "protocol/consensus/batch-index.ts", search: "fullest === maker && !isNeeded", replace: "!isNeeded" },
    ],
    test: { file: "protocol/consensus/batch-index.test.ts", title: "a full index evicts" },
  },
  {
    name: "dead block's batches kept",
    breaks: "batches that only a failed proposal names are forgotten",
    edits: [{ file: "protocol/consensus/batch-index.ts", search: "stopFetching(state, forgotten);", replace: "" }],
    test: { file: "protocol/consensus/batch-index.test.ts", title: "only a dead block names" },
  },
  {
    name: "payload lost on one peer's word",
    breaks: "an old private payload is given up only if a quorum lacks it",
    edits: [
      { file: "validator/driver/catch-up/backfill.ts", search: "parts.missing && requiresPayloads", replace: "false" },
    ],
    test: { file: "validator/driver/catch-up/backfill.slow.test.ts", title: "only one peer fails to serve" },
  },
  {
    name: "malformed views go unpunished",
    breaks: "a malformed reply costs its sender a penalty",
    edits: [
      {
        file: "validator/driver/catch-up/view-sync.ts",
        search: "penalizePeer(peer, decoded.error.reason);",
        replace: "",
      },
    ],
    test: { file: "validator/driver/catch-up/view-sync.test.ts", title: "the sender of a malformed reply" },
  },
  {
    name: "slow holder preferred to a checkpoint",
    breaks: "one member's old blocks do not keep a validator from a checkpoint",
    edits: [
      {
        file: "validator/driver/catch-up/block-sync.ts",
        search: "isPruned = claims.lowest > needed",
        replace: "isPruned = !holder && claims.lowest > needed",
      },
    ],
    test: { file: "validator/driver/rejoin.test.ts", title: "alone retains old blocks" },
  },
];
