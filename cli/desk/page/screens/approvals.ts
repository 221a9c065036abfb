/** The entries that wait for a second person. */
import { readDetails } from "../../../client/entry-details.ts";
import type { Session } from "../../actions/session.ts";
import {
  describeCode,
  describeFlow,
  describeOtherSide,
  priorityNames,
  reasons,
  referenceOf,
} from "../../actions/vocabulary.ts";
import { type Entry, readEntries } from "../api.ts";
import { type OrderForm, openForm } from "../dialog.ts";
import { rejectForm } from "../forms/waiting.ts";
import { panel, type Visit } from "../panel.ts";
import { button, dateAndTime, empty, type Facts, group, link, money, pager, table, twoLines } from "../parts.ts";
import { kindOf } from "./labels.ts";

const codes = new Map([
  ["RtrRsnInf/Rsn/Cd", reasons.return],
  ["SttlmPrty", priorityNames],
]);

const labels = new Map([
  ["EndToEndId", "Reference"],
  ["SttlmPrty", "Priority"],
  ["Dbtr/Nm", "Payer"],
  ["DbtrAcct/Id/IBAN", "Payer's IBAN"],
  ["DbtrAgt/FinInstnId/BICFI", "Payer's bank"],
  ["Cdtr/Nm", "Payee"],
  ["CdtrAcct/Id/IBAN", "Payee's IBAN"],
  ["CdtrAgt/FinInstnId/BICFI", "Payee's bank"],
  ["RmtInf/Ustrd", "Remittance"],
  ["RtrRsnInf/Rsn/Cd", "Reason"],
]);

/** Ids and routing, which a person does not judge an entry by. */
const technical = /^(MsgId|TxId|InstrId|ChrgBr|Orgnl|(Instg|Instd)Agt\/)/;

/** An approver must see all of an entry, so an element without a label is shown under its path. */
function detailsOf({ details = "", originalDetails = "" }: Entry) {
  const [own, original] = [readDetails(details), readDetails(originalDetails)];
  const isShown = ([path]: readonly [string, string]) => !technical.test(path);
  const isParty = ([path]: readonly [string, string]) => /^(Dbtr|Cdtr)(Acct)?\//.test(path);
  const named = (rows: typeof own, prefix = ""): Facts =>
    rows.map(([path, value]) => [prefix + (labels.get(path) ?? path), describeCode(codes.get(path) ?? {}, value)]);
  return {
    shown: [...named(own.filter(isShown)), ...named(original.filter(isParty), "Original: ")],
    folded: [
      ...named(own.filter((row) => !isShown(row))),
      ...named(
        original.filter((row) => !isParty(row)),
        "Original: ",
      ),
    ],
  };
}

const accountOf = (name: string | undefined) => (name === "" ? "main account" : name);

const approveForm = (entry: Entry): OrderForm => ({
  title: "Approve an entry",
  intro: "This is the entry as the chain has it. Once you approve it, it is executed.",
  facts: [
    [kindOf(entry), `${money(entry.amount, entry.currency)} ${describeFlow(entry)}`],
    ["Entered by", entry.entry && `${entry.entry.by} at ${dateAndTime(entry.entry.time)}`],
    ["Settlement date", entry.settlementDate],
    ["From account", accountOf(entry.fromAccount)],
    ["To account", accountOf(entry.toAccount)],
    ["Details", entry.details === undefined && "cannot be read now"],
    ...detailsOf(entry).shown,
  ],
  foldedFacts: detailsOf(entry).folded,
  verb: "Approve",
  complete: () => ({
    order: { kind: "approve", pendingId: entry.pendingId },
    summary: `Approve ${money(entry.amount, entry.currency)} ${describeFlow(entry)}`,
  }),
});

function actionsOf(session: Session, entry: Entry) {
  const subject = referenceOf(entry);
  const mayApprove = entry.entry?.by !== session.name && entry.awaits?.includes("approval") !== false;
  return group(
    mayApprove && button("Review", () => openForm(session, approveForm(entry)), { subject }),
    button("Reject", () => openForm(session, rejectForm(entry)), { subject }),
  );
}

/** That of a return is its original's, which says more than the return's own id. */
function referenceIn({ details = "" }: Entry) {
  const [, endToEndId] = readDetails(details).find(([path]) => path === "EndToEndId") ?? [];
  return endToEndId ? { endToEndId } : {};
}

function waitsFor({ name }: Session, { entry, awaits }: Entry): string {
  if (entry?.by === name) return "another person";
  return awaits?.includes("approval") === false ? "compliance" : "your approval";
}

function render(session: Session, { holds, next }: Awaited<ReturnType<typeof readEntries>>) {
  if (holds.length === 0) return empty(next ? "No entry was found so far." : "No entry waits for approval.");
  return table<Entry>(
    "Entries that wait for approval",
    [
      {
        title: "Entry",
        kind: "text",
        cell: (one) => twoLines(kindOf(one), referenceOf({ ...one, ...referenceIn(one) })),
      },
      { title: "Entered by", cell: ({ entry }) => twoLines(entry?.by ?? "unknown", entry && dateAndTime(entry.time)) },
      { title: "Other bank", cell: (one) => describeOtherSide(one, session.bic) },
      { title: "Amount", kind: "number", cell: ({ amount, currency }) => money(amount, currency) },
      {
        title: "Waits for",
        cell: (one) => twoLines(waitsFor(session, one), one.deadline && `until ${dateAndTime(one.deadline)}`),
      },
      { title: "Actions", kind: "buttons", cell: (one) => actionsOf(session, one) },
    ],
    holds,
  );
}

export const approvalsPreview = (visit: Visit) =>
  panel(visit, {
    title: "Approvals",
    aside: link("approvals", {}, "All approvals"),
    load: () => readEntries({ limit: 5 }),
    render: (page) => [render(visit.session, page), page.next && empty("There may be more.")],
  });

export const approvalsScreen = (visit: Visit) => [
  panel(visit, {
    title: "Approvals",
    load: () => readEntries({ limit: 25, after: visit.query.get("after") }),
    render: (page) => [render(visit.session, page), pager("approvals", visit.query, page.next)],
  }),
];
