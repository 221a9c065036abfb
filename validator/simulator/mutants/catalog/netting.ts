/** Mutants of the ledger's rules for netting groups. */
import type { Mutant } from "../types.ts";

const file = "protocol/ledger/netting/execution.test.ts";
const controls = "protocol/ledger/netting/controls.ts";
const controlsTest = "protocol/ledger/netting/controls.test.ts";

export const nettingMutants: readonly Mutant[] = [
  {
    name: "netting: a writer outlives its key",
    breaks: "a revoked key has no later effect",
    edits: [
      { file: controls, search: 'isStoppedBetween(before.institutions[bank]!, institution, "key")', replace: "false" },
    ],
    test: { file: controlsTest, title: "in every group" },
  },
  {
    name: "netting: a suspended bank receives",
    breaks: "a suspension reaches every route",
    edits: [{ file: controls, search: "checkControls(suspended,", replace: "checkControls(suspended && debit > 0," }],
    test: { file: controlsTest, title: "neither pays nor receives" },
  },
  {
    name: "netting: nets ignore the day limit",
    breaks: "limits apply to every route",
    edits: [{ file: controls, search: "Math.max(0, leftToday)", replace: "noLimit" }],
    test: { file: controlsTest, title: "share one day limit" },
  },
  {
    name: "netting: credits restore the day limit",
    breaks: "limits apply to every route",
    edits: [{ file: "protocol/netting/group.ts", search: "Math.max(paid, -net)", replace: "Math.max(0, -net)" }],
    test: { file: controlsTest, title: "credits do not restore" },
  },
  {
    name: "netting: a head does not fix what it pays",
    breaks: "the agent cannot use up a member's day limit",
    edits: [{ file: "protocol/netting/digests.ts", search: "    signed.paidTotal ?? null,\n", replace: "" }],
    test: { file: controlsTest, title: "neither change nor hide" },
  },
  {
    name: "netting: the previous writer's token stays valid",
    breaks: "no payment settles by both routes",
    edits: [{ file: "protocol/netting/fence.ts", search: " || time >= fence.closesAt", replace: "" }],
    test: { file, title: "however late it expires" },
  },
  {
    name: "netting: a new writer keeps the generation",
    breaks: "no payment settles by both routes",
    edits: [{ file: "protocol/ledger/netting/execution.ts", search: "? fenced(member) :", replace: "? member :" }],
    test: { file, title: "only at a limited rate" },
  },
  {
    name: "netting: nets need not add up",
    breaks: "a cycle conserves money",
    edits: [{ file: "protocol/netting/cycle-settlement.ts", search: "0n) !== 0n", replace: "0n) < 0n" }],
    test: { file, title: "exactly these nets" },
  },
  {
    name: "netting: nets are not signed",
    breaks: "the agent cannot redirect a credit",
    edits: [
      {
        file: "protocol/netting/digests.ts",
        search: "=> [bic, generation, head, net]",
        replace: "=> [bic, generation, head]",
      },
    ],
    test: { file, title: "exactly these nets" },
  },
  {
    name: "netting: only debtors co-sign",
    breaks: "a creditor checks its own net",
    edits: [
      {
        file: "protocol/netting/cycle-settlement.ts",
        search: "cycle.proof ? head === settled : isLeftOut",
        replace: "head === settled",
      },
    ],
    test: { file, title: "exactly these nets" },
  },
  {
    name: "netting: net above the prefunding",
    breaks: "a debit is covered",
    edits: [{ file: "protocol/netting/cycle-settlement.ts", search: "-net > member.balance", replace: "false" }],
    test: { file, title: "even with every signature" },
  },
  {
    name: "netting: net above the cycle limit",
    breaks: "a debit keeps its limit",
    edits: [{ file: "protocol/netting/cycle-settlement.ts", search: "-net > member.cycleLimit", replace: "false" }],
    test: { file, title: "even with every signature" },
  },
  {
    name: "netting: position of another bank",
    breaks: "bookings name the accounts that moved",
    edits: [{ file: "protocol/netting/cycle-settlement.ts", search: "bic !== member.bic", replace: "false" }],
    test: { file, title: "even with every signature" },
  },
  {
    name: "netting: any proof is valid",
    breaks: "nets follow from the signed heads",
    edits: [{ file: "protocol/netting/cycle-settlement.ts", search: ': "the proof is invalid"', replace: ': ""' }],
    test: { file, title: "a proof for other entries" },
  },
  {
    name: "netting: generations stay",
    breaks: "a rejected payment cannot settle",
    edits: [
      { file: "protocol/netting/generations.ts", search: "member.generation + 1 }", replace: "member.generation }" },
    ],
    test: { file, title: "voids the earlier signatures" },
  },
  {
    name: "netting: head outlives its generation",
    breaks: "a rejected payment cannot settle",
    edits: [{ file: "protocol/netting/digests.ts", search: "    signed.generation,\n", replace: "" }],
    test: { file, title: "voids the earlier signatures" },
  },
  {
    name: "netting: notice matures at once",
    breaks: "signed heads stay covered for the notice period",
    edits: [{ file: "protocol/netting/notices.ts", search: " && pending.maturesAt <= time", replace: "" }],
    test: { file, title: "voids the earlier signatures" },
  },
  {
    name: "netting: order replayed",
    breaks: "an order executes once",
    edits: [
      { file: "protocol/ledger/netting/execution.ts", search: "order.sequence !== member.sequence", replace: "false" },
    ],
    test: { file, title: "prefunding executes once" },
  },
  {
    name: "netting: hold outlives the notice",
    breaks: "prefunding returns",
    edits: [
      {
        file: "protocol/ledger/netting/execution.ts",
        search: "  holdPrefunding(table, before, netting);\n",
        replace: "",
      },
    ],
    test: { file, title: "voids the earlier signatures" },
  },
];
