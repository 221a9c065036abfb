/** Mutants of the gateway that pay twice, or misreport a settled payment. */
import type { Mutant } from "./types.ts";

const file = "gateway/submission/idempotency.test.ts";

export const gatewayMutants: readonly Mutant[] = [
  {
    name: "gateway omits the second reference",
    breaks: "a payment uses up both its keys",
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
    edits: [{ file: "gateway/submission/idempotency.ts", search: 'if (height > 0) return "settled";', replace: "" }],
    test: { file, title: "no refusal before the ledger hides" },
  },
  {
    name: "gateway denies a forgotten payment",
    breaks: "what the ledger may have forgotten is no longer known",
    edits: [{ file: "gateway/submission/idempotency.ts", search: "since <= ledger.forgottenUntil", replace: "false" }],
    test: { file, title: "beyond the duplicate window" },
  },
  {
    name: "gateway hears a lagging validator",
    breaks: "a verdict covers all blocks that the gateway has applied",
    edits: [
      { file: "gateway/submission/idempotency.ts", search: "ledger.settledHeight < appliedHeight", replace: "false" },
    ],
    test: { file, title: "validators that lie, lag or fail" },
  },
  {
    name: "gateway lets a message outlive its date",
    breaks: "a message expires with its settlement date",
    edits: [
      {
        file: "gateway/chain/signed-message-builder.ts",
        search: "Math.min(options.expiry, endOfDate(firstDate))",
        replace: "options.expiry",
      },
    ],
    test: { file, title: "a payment that was refused for its date" },
  },
];
