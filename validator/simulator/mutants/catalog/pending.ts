/** Mutants of the rules for held, queued and scheduled payments. */
import type { Mutant } from "../types.ts";

const file = "protocol/ledger/payments/pending/execution.slow.test.ts";

export const pendingMutants: readonly Mutant[] = [
  {
    name: "held money spent again",
    breaks: "held money is not available",
    failsWith: "below its cap",
    edits: [
      { file: "protocol/ledger/payments/rules.ts", search: " - (columns.held[debtor] as number);", replace: ";" },
    ],
    test: { file, title: "twenty business days" },
  },
  {
    name: "customers pay after the cut-off",
    breaks: "no customer transfer settles after its day's cut-off",
    edits: [
      { file: "protocol/ledger/payments/rules.ts", search: " && time < days.customerCutOff[currency]!", replace: "" },
    ],
    test: { file: "protocol/ledger/payments/settlement-day.test.ts", title: "late from the cut-off on" },
  },
  {
    name: "late accept settles",
    breaks: "no hold settles at or after its deadline",
    edits: [
      {
        file: "protocol/ledger/payments/pending/execution.ts",
        search: "!isCancel && entry.deadline <= time",
        replace: "false",
      },
    ],
    test: { file, title: "checks the deadline itself" },
  },
  {
    name: "any bank decides",
    breaks: "only the creditor's bank accepts",
    edits: [
      {
        file: "protocol/ledger/payments/pending/execution.ts",
        search: "institution !== decider",
        replace: "false",
      },
    ],
    test: { file, title: "twenty business days" },
  },
  {
    name: "hold cancelled",
    breaks: "the debtor's bank cannot take a hold back",
    edits: [
      {
        file: "protocol/ledger/payments/pending/execution.ts",
        search: "isCancel === awaitsAnswer",
        replace: "!isCancel && entry.reason !== held && !isReview",
      },
    ],
    test: { file, title: "twenty business days" },
  },
  {
    name: "pending ids are free",
    breaks: "a copy of a pending payment is not paid",
    edits: [
      {
        file: "protocol/ledger/payments/transfers.ts",
        search: "if (!entry) return 0;",
        replace: "if (!entry || table.has(entry)) return 0;",
      },
    ],
    test: { file, title: "a copy of a pending payment" },
  },
  {
    name: "limits not given back",
    breaks: "a rejected payment counts against no limit",
    edits: [
      {
        file: "protocol/ledger/payments/pending/execution.ts",
        search: "  restoreLimits(context, payment);\n",
        replace: "",
      },
    ],
    test: { file, title: "gets its limit back" },
  },
  {
    name: "any delegate decides",
    breaks: "a delegate needs a right to decide",
    edits: [
      {
        file: "protocol/ledger/payments/bundle-execution.ts",
        search: "delegation.decides ? applied : delegateLimit",
        replace: "applied",
      },
    ],
    test: { file, title: "needs a right to decide" },
  },
  {
    name: "urgent payment overtaken",
    breaks: "nothing that can wait passes an urgent payment",
    edits: [
      {
        file: "protocol/ledger/payments/rules.ts",
        search: " || isBehindAnother(table, debtor, priorityAt(record, at))",
        replace: "",
      },
    ],
    test: { file, title: "twenty business days" },
  },
  {
    name: "reorders are free",
    breaks: "endless reordering costs only its own bank's share",
    edits: [{ file: "protocol/ledger/payments/shares/demand.ts", search: " || isReorderAt(words, at)", replace: "" }],
    test: { file: "protocol/ledger/payments/pending/reordering.test.ts", title: "each reorder uses an id" },
  },
  {
    name: "a changed priority is lost",
    breaks: "a scheduled payment is judged with the priority that its bank has given it",
    edits: [
      {
        file: "protocol/ledger/payments/pending/execution.ts",
        search: "writePriority(viewOf(record), 0, entry.priority);",
        replace: "",
      },
    ],
    test: { file: "protocol/ledger/payments/pending/reordering.test.ts", title: "priority was lowered" },
  },
  {
    name: "queue window stands still",
    breaks: "every queued payment gets its turn",
    edits: [{ file: "protocol/ledger/block-execution.ts", search: "queueRounds++", replace: "queueRounds" }],
    test: { file, title: "deep in a queue" },
  },
  {
    name: "thief's payments stay scheduled",
    breaks: "a revocation ends the key's pending payments",
    edits: [
      {
        file: "protocol/ledger/payments/pending/execution.ts",
        search: 'if (isKeyRevoked || isStoppedBetween(was, institution, "delegate"))',
        replace: "if (false)",
      },
    ],
    test: { file, title: "revoking a key" },
  },
  {
    name: "pending payments outside the root",
    breaks: "the state root covers pending payments",
    edits: [
      { file: "protocol/ledger/trees/state-root.ts", search: "[accountsRoot, pendingRoot,", replace: "[accountsRoot," },
    ],
    test: { file, title: "every byte of a pending payment" },
  },
  {
    name: "proof of a hold",
    breaks: "a hold's proof never reads as settled",
    edits: [
      {
        file: "protocol/ledger/proofs/settlement-proof.ts",
        search: "proof.codes[index % 32] !== 0",
        replace: "![0, 21].includes(proof.codes[index % 32])",
      },
    ],
    test: { file, title: "never reads as settled" },
  },
  {
    name: "approvals booked",
    breaks: "only an executed proposal moves money",
    edits: [
      {
        file: "protocol/ledger/bookings.ts",
        search: 'if (parsed.value.authority !== "approval") ',
        replace: "",
      },
    ],
    test: { file, title: "not for each approval" },
  },
];
