/** Mutants that pay twice, or say of a settled payment that it is unpaid. */
import type { Mutant } from "../types.ts";

export const duplicateMutants: readonly Mutant[] = [
  {
    name: "second reference ignored",
    breaks: "either id makes a duplicate",
    edits: [
      {
        file: "protocol/ledger/state/remembered-ids/payment-ids.ts",
        search: "references.find(i) !== undefined",
        replace: "false",
      },
    ],
    test: { file: "protocol/ledger/state/remembered-ids/duplicate-window.test.ts", title: "either id makes" },
  },
  {
    name: "funds before duplicates",
    breaks: "a settled payment is never reported as unfunded",
    edits: [
      {
        file: "protocol/ledger/payments/transfers.ts",
        search: ": findDuplicate(context, payments, institution, i) ||",
        replace:
          ": validatePayment(rules, institution, record, at, false) || findDuplicate(context, payments, institution, i) ||",
      },
    ],
    test: { file: "protocol/ledger/state/remembered-ids/duplicate-window.test.ts", title: "a duplicate before funds" },
  },
  {
    name: "rejected entry leaves its id free",
    breaks: "every judged entry uses up its id",
    edits: [
      {
        file: "protocol/ledger/payments/bundle-execution.ts",
        search: "known.messageIds.insert(",
        replace: "if (isReceived(code)) known.messageIds.insert(",
      },
    ],
    test: { file: "protocol/ledger/payments/final-answers.test.ts", title: "no copy of a rejected" },
    failsWith: "Property failed",
  },
  {
    name: "keep flag ignored",
    breaks: "an id is kept for all dates of its file",
    edits: [
      { file: "protocol/ledger/payments/id-lifetime.ts", search: "(flags & recordFlag.keep) !== 0", replace: "false" },
    ],
    test: { file: "gateway/submission/final-answers.slow.test.ts", title: "a truncated file" },
  },
  {
    name: "gateway refuses alone",
    breaks: "only the ledger rejects",
    edits: [
      {
        file: "gateway/submission/pipeline.ts",
        search: "if (file.isDryRun) return yield* wait(predictFile(attempt, judged));",
        replace: "if (file.isDryRun || hasRefusals(judged)) return yield* wait(predictFile(attempt, judged));",
      },
    ],
    test: { file: "gateway/submission/final-answers.slow.test.ts", title: "that one gateway has refused" },
  },
  {
    name: "parts sent together",
    breaks: "later parts wait for the first",
    edits: [
      {
        file: "gateway/submission/ledger-route.ts",
        search: "const first = before",
        replace:
          "for (const later of messages.slice(1)) yield* wait(dispatchAlone(attempt, later));\nconst first = before",
      },
    ],
    test: { file: "gateway/submission/final-answers.slow.test.ts", title: "split at the same places" },
  },
  {
    name: "another cut accepted",
    breaks: "the first part fixes where a file is split",
    edits: [
      {
        file: "gateway/submission/ledger-route.ts",
        search: "before.first.content.file?.fingerprint !== messages[0]!.fingerprint",
        replace: "false",
      },
    ],
    test: { file: "gateway/submission/final-answers.slow.test.ts", title: "split at the same places" },
  },
  {
    name: "admission before duplicates",
    breaks: "a settled payment is never refused as late",
    edits: [
      {
        file: "validator/driver/mempool/submission/handler.ts",
        search: "return cause && ",
        replace: "return cause;\n",
      },
    ],
    test: { file: "validator/driver/mempool/submission/refusal.test.ts", title: "never refused as late" },
  },
  {
    name: "forgotten dates accepted",
    breaks: "no date is accepted whose ids may be forgotten",
    edits: [{ file: "protocol/ledger/payments/rules.ts", search: "if (date < dates.first)", replace: "if (false)" }],
    test: { file: "validator/simulator/features/days.slow.test.ts", title: "days pass" },
    failsWith: "paid once",
  },
  {
    name: "future dates accepted",
    breaks: "no payment settles before its date opens",
    edits: [{ file: "protocol/ledger/payments/rules.ts", search: "if (isForToday && time", replace: "if (time" }],
    test: { file: "protocol/ledger/state/remembered-ids/duplicate-window.test.ts", title: "before its date" },
  },
  {
    name: "ids kept for the expiry window",
    breaks: "ids are kept for the duplicate window",
    edits: [
      {
        file: "protocol/ledger/state/remembered-ids/duplicate-window.ts",
        search: "Math.max(windows.duplicateWindow, windows.expiryWindow)",
        replace: "windows.expiryWindow",
      },
    ],
    test: { file: "protocol/ledger/state/remembered-ids/duplicate-window.test.ts", title: "for five days" },
  },
  {
    name: "raised window reopens dates",
    breaks: "a longer window does not bring ids back",
    edits: [
      {
        file: "protocol/ledger/state/remembered-ids/duplicate-window.ts",
        search: "Math.max(time - window, forgottenUntil)",
        replace: "time - window",
      },
    ],
    test: { file: "protocol/ledger/state/remembered-ids/duplicate-window.test.ts", title: "for five days" },
  },
  {
    name: "heights of 32 bits",
    breaks: "an id has its full height",
    edits: [
      {
        file: "protocol/ledger/state/remembered-ids/layout.ts",
        search: "newest - ((newest - low) >>> 0)",
        replace: "low",
      },
    ],
    test: { file: "validator/storage/large-heights.test.ts", title: "settles once around" },
  },
];
