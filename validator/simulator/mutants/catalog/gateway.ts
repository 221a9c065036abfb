/** Mutants of the gateway that pay twice, or misreport a settled payment. */
import type { Mutant } from "../types.ts";

const file = "gateway/outcomes/idempotency.slow.test.ts";

export const gatewayMutants: readonly Mutant[] = [
  {
    name: "gateway omits the second reference",
    breaks: "a payment uses up both its ids",
    edits: [
      {
        file: "gateway/chain/signed-message-builder.ts",
        search: "uuidToBytes(payment.reference)",
        replace: "undefined",
      },
    ],
    test: { file, title: "two gateways that get a payment at once" },
  },
  {
    name: "gateway refuses a settled payment",
    breaks: "a settled payment is rejected only as a duplicate",
    edits: [{ file: "gateway/outcomes/idempotency.ts", search: 'if (height > 0) return "settled";', replace: "" }],
    test: { file, title: "no refusal before the ledger hides" },
  },
  {
    name: "gateway denies a forgotten payment",
    breaks: "what the ledger may have forgotten is no longer known",
    edits: [{ file: "gateway/outcomes/idempotency.ts", search: "since <= ledger.forgottenUntil", replace: "false" }],
    test: { file, title: "beyond the duplicate window" },
  },
  {
    name: "gateway hears a lagging validator",
    breaks: "a verdict covers all blocks that the gateway has followed",
    edits: [
      { file: "gateway/outcomes/idempotency.ts", search: "ledger.settledHeight < knownHeight", replace: "false" },
    ],
    test: { file, title: "validators that lie, lag or fail" },
  },
  {
    name: "gateway lets a message outlive its date",
    breaks: "a message expires with its settlement date",
    edits: [
      {
        file: "gateway/chain/signed-message-builder.ts",
        search: "Math.min(first, endOfDate(firstDate))",
        replace: "first",
      },
    ],
    test: { file, title: "a payment that was refused for its date" },
  },
  {
    name: "gateway derives a UETR from its own setting",
    breaks: "a derived UETR is the same at every gateway",
    edits: [
      {
        file: "gateway/iso20022/payment-ids.ts",
        search: "uetr ?? substituteUetr(bic, payment)",
        replace: "uetr ?? deriveUetr(bic, text, debtorAgent)",
      },
    ],
    test: { file, title: "an unchanged payment without a UETR" },
  },
  {
    name: "gateway confuses agents without a BIC",
    breaks: "references count per debtor agent",
    edits: [
      {
        file: "gateway/iso20022/messages/pacs008.ts",
        search: "debtorAgentIn(transaction)",
        replace: "undefined",
      },
    ],
    test: { file, title: "debtor agents without a BIC" },
  },
  {
    name: "gateway overlooks a pending attempt",
    breaks: "a payment that may still settle is not refused",
    edits: [{ file: "gateway/outcomes/idempotency.ts", search: "scope.awaitsPending", replace: "false" }],
    test: { file, title: "a payment is neither refused nor denied" },
  },
  {
    name: "gateway adopts the outcome of another file",
    breaks: "an earlier file's outcome is reported only for the same payments",
    edits: [
      {
        file: "gateway/history/copies.ts",
        search: '!isOfSameFile(first.content.file?.fingerprint ?? "", fileFingerprint(transfer))',
        replace: "false",
      },
    ],
    test: { file, title: "the header names a message whose MsgId is NONREF" },
  },
  {
    name: "gateway takes a part for the whole file",
    breaks: "a file is settled only if all its payments are",
    edits: [
      {
        file: "gateway/chain/signed-message-builder.ts",
        search: "fileParts: parts.length",
        replace: "fileParts: 1",
      },
    ],
    test: { file, title: "another gateway also lists" },
  },
  {
    name: "gateway believes one validator's duplicate",
    breaks: "one validator cannot claim that a payment has settled",
    edits: [{ file: "gateway/chain/validator-client.ts", search: "agreed?.[0] ?? {}", replace: "refusals[0]!" }],
    test: { file, title: "one validator cannot turn" },
  },
  {
    name: "gateway denies a received payment on stale answers",
    breaks: "a denial covers all blocks that the gateway has followed",
    edits: [{ file: "gateway/chain/payment-lookup.ts", search: "horizon.height >= minHeight", replace: "true" }],
    test: { file, title: "validators that lie or lag cannot deny" },
  },
  {
    name: "gateway reports an incoming payment as the outgoing one",
    breaks: "a received payment does not answer for a sent one",
    edits: [
      {
        file: "gateway/history/payments.ts",
        search: 'isOwn ? { kind: "ambiguous", detail }',
        replace: 'false ? { kind: "ambiguous", detail }',
      },
    ],
    test: { file: "gateway/api/pacs028-handler.io.test.ts", title: "a received payment does not answer" },
  },
  {
    name: "forged outcome delivered",
    breaks: "an outcome needs reports of more than F power",
    edits: [
      { file: "client/block-quorum.ts", search: "believedReplies(trust, bySeat.values())", replace: "bySeat.values()" },
    ],
    test: { file: "gateway/delivery/outcome-delivery.slow.test.ts", title: "an outcome counts only" },
  },
  {
    name: "used id not looked up",
    breaks: "a request that no block answers looks its id up",
    edits: [{ file: "gateway/submission/pipeline.ts", search: "round > 0 || trace", replace: "trace" }],
    test: { file: "gateway/replicas.slow.test.ts", title: "accepts a settled file as new" },
  },
  {
    name: "refused bundle not replaced",
    breaks: "a refused bundle's payments are signed by their banks",
    edits: [{ file: "gateway/submission/payment-bundler.ts", search: 'result.kind === "refused" || ', replace: "" }],
    test: { file: "gateway/submission/payment-bundler.slow.test.ts", title: "a bundle that no validator accepts" },
  },
  {
    name: "dropped message not signed again",
    breaks: "a message that later blocks lack goes to another validator",
    edits: [{ file: "gateway/submission/courier.ts", search: "flight.dueAt <= includedUpTo", replace: "false" }],
    test: { file: "gateway/submission/courier.slow.test.ts", title: "every payment of a lost bundle" },
    failsWith: "to deeply equal",
  },
  {
    name: "dropping validator not avoided",
    breaks: "a validator that has dropped a message gets no more",
    edits: [{ file: "gateway/submission/courier.ts", search: "each.seat === seat", replace: "false" }],
    test: { file: "gateway/submission/courier.slow.test.ts", title: "accepts and drops" },
  },
];
