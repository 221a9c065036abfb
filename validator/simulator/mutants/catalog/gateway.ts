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
    breaks: "a verdict covers all blocks that the gateway has applied",
    edits: [
      { file: "gateway/outcomes/idempotency.ts", search: "ledger.settledHeight < appliedHeight", replace: "false" },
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
    name: "gateway adopts the outcome of a file that it cannot compare",
    breaks: "an earlier file's outcome is reported only for the same payments",
    edits: [
      {
        file: "gateway/outcomes/reconciliation.ts",
        search: "height <= (part.file.receivedAfter ?? 0)",
        replace: "false",
      },
    ],
    test: { file, title: "another amount under a settled file" },
  },
  {
    name: "gateway takes a part for the whole file",
    breaks: "a file is settled only if all its payments are",
    edits: [
      {
        file: "gateway/chain/signed-message-builder.ts",
        search: "cut ? transfer.transactions.length",
        replace: "cut ? parts[0]!.length",
      },
    ],
    test: { file, title: "another gateway also lists" },
  },
  {
    name: "gateway believes one validator's duplicate",
    breaks: "one validator cannot claim that a payment has settled",
    edits: [{ file: "gateway/chain/validator-client.ts", search: 'code !== "DU03"', replace: "true" }],
    test: { file, title: "one validator cannot turn" },
  },
  {
    name: "gateway denies a received payment on stale answers",
    breaks: "a denial covers all blocks that the gateway has applied",
    edits: [{ file: "gateway/chain/payment-lookup.ts", search: "horizon.height >= minHeight", replace: "true" }],
    test: { file, title: "validators that lie or lag cannot deny" },
  },
  {
    name: "gateway reports an incoming payment as the outgoing one",
    breaks: "a received payment does not answer for a sent one",
    edits: [{ file: "gateway/api/status-query-handlers.ts", search: "isOwn || sent !== undefined", replace: "false" }],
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
    name: "one acceptance outweighs refusals",
    breaks: "an acceptance that others contradict is checked",
    edits: [
      {
        file: "gateway/chain/validator-client.ts",
        search: "isDisputed = executed !== undefined",
        replace: "isDisputed = false",
      },
    ],
    test: { file: "gateway/replicas.slow.test.ts", title: "accepts a settled file as new" },
  },
  {
    name: "second answer ignored",
    breaks: "the answer to a resubmission may reveal an outcome",
    edits: [{ file: "gateway/submission/resubmission.ts", search: "await pending.adopt(answer);", replace: "{}" }],
    test: { file: "gateway/replicas.slow.test.ts", title: "the first one asked" },
    failsWith: "expected 'ACSP' to be 'ACSC'",
  },
  {
    name: "dropped bundle not replaced",
    breaks: "a refused bundle's payments are signed by their banks",
    edits: [
      {
        file: "gateway/submission/resubmission.ts",
        search: 'answer.kind === "refused" || acceptedBy.length > 2',
        replace: "false",
      },
    ],
    test: { file: "gateway/submission/payment-bundler.slow.test.ts", title: "that one validator drops" },
    failsWith: "expected 2 to be 1",
  },
  {
    name: "resubmitted to the same validator",
    breaks: "a dropped message goes to another validator",
    edits: [
      {
        file: "gateway/submission/resubmission.ts",
        search: "!acceptedBy.includes(seat)",
        replace: "acceptedBy.includes(seat)",
      },
    ],
    test: { file: "gateway/submission/resubmission.slow.test.ts", title: "accepts and drops" },
  },
];
