/** For every message, version and text element of the schemas: what can reach another bank has reached the service. */
import { expect, test } from "vitest";
import { readDirectory } from "../chain/participant-directory.ts";
import { toSettledPayment } from "../delivery/feed-entry-builder.ts";
import { namespaceOf, versionOf } from "../iso20022/document.ts";
import { MESSAGE_TYPES } from "../iso20022/message-table.ts";
import { writeDelivery } from "../iso20022/output.ts";
import { documentFieldsOf, readPrivateFields, writePrivateFields } from "../iso20022/private-fields.ts";
import { parseCreditTransfer } from "../iso20022/reader/parser.ts";
import { type Element, treeOf } from "../iso20022/schema-element-tree.ts";
import { testDirectory } from "../testing/directory-fixture.ts";
import { SAMPLE_UETR } from "../testing/sample-documents.ts";
import { paymentSubject } from "./payment-subject.ts";

const directory = readDirectory(testDirectory());
const zeros = new Uint8Array(16);
const record = { uetr: zeros, commitment: zeros, debtor: 0, creditor: 2, amount: 1, currency: 978, valueDate: 0 };
const terms = { uetr: SAMPLE_UETR, amount: 1n, currency: 978, debtorAccount: 0, creditorAccount: 2 };

/** The shortest free text of the schemas has three characters, and no other text of a document has these. */
const markerOf = (number: number) => `§${String.fromCharCode(0x4e00 + (number >> 12), 0x4e00 + (number & 0xfff))}`;
const markersIn = (text: string) => text.match(/§../g) ?? [];
/** The first that fits stands in an element that admits no free text. */
const SAMPLES = ["12", "EUR", "DE", "QSWADEFFXXX", "DE89370400440532013000", "2026-12-21T10:00:00Z", "2026-12-21"];

/** Returns whether text that a person chooses can stand in the element or below it. */
const hasText = ({ content }: Element): boolean =>
  content.isOpen || (content.value?.admits(markerOf(0)) ?? content.inOrder.some(hasText));

/** Writes documents that together have a marker in every text element, and the path of each marker. */
function writeMarked(root: Element) {
  const paths = new Map<string, string>();
  const mark = (path: string) => {
    const marker = markerOf(paths.size);
    paths.set(marker, path);
    return marker;
  };
  /** Returns as many forms of the element as its choices need, and as keep each of them below the size limits. */
  function formsOf({ name, content, start, end }: Element, above: string): readonly string[] {
    const path = `${above}/${name}`;
    if (content.isOpen)
      return [`${start}<o:Own xmlns:o="urn:own" a="${mark(`${path}/@`)}">${mark(path)}</o:Own>${end}`];
    if (content.value) {
      const text = content.value.admits(markerOf(0)) ? mark(path) : SAMPLES.find(content.value.admits);
      return [`<${name}${content.currency ? ' Ccy="EUR"' : ""}>${text ?? "1"}${end}`];
    }
    const wanted = content.inOrder.filter((one, at) => hasText(one) || content.required[at] === at);
    const children = wanted.map((child) => formsOf(child, path));
    if (content.isChoice) return children.flat().map((inner) => start + inner + end);
    const length = Math.max(1, ...children.map((forms) => forms.length));
    return Array.from({ length }, (_, at) => start + children.map((forms) => forms[at % forms.length]).join("") + end);
  }
  return { documents: formsOf(root, ""), paths };
}

const orders = MESSAGE_TYPES.flatMap((type) =>
  "recordType" in type ? type.versions.map((number) => versionOf(type.kind, number)) : [],
);

test.each(orders)("every text of a %s that is kept or delivered is screened", (version) => {
  const { documents, paths } = writeMarked(treeOf(namespaceOf(version))!.content.inOrder[0]!);
  const delivered = new Set<string>();
  const missed = new Set<string>();
  for (const body of documents) {
    // Findings, for which a gateway would refuse the document, are ignored: that only lets more of it through.
    const parsed = parseCreditTransfer(Buffer.from(`<Document xmlns="${namespaceOf(version)}">${body}</Document>`));
    if (parsed.kind !== "parsed") expect.fail(JSON.stringify(parsed));
    const { transfer } = parsed;
    const transaction = transfer.transactions[0]!;
    // What is too long is not kept, and the test would learn nothing of it.
    expect(JSON.stringify([transfer.findings, transaction.findings])).not.toContain("longer than");
    const subject = paymentSubject(directory, terms, documentFieldsOf(transfer, transaction));
    const content = Buffer.from(writePrivateFields(transfer, transaction, true));
    expect(paymentSubject(directory, terms, readPrivateFields(content)!)).toEqual(subject);

    const item = { salt: zeros, content };
    const payment = toSettledPayment({ ...record, type: transfer.type.recordType }, item, 0, 0, directory);
    const delivery = [...writeDelivery({ messageId: "D", time: 0, payments: [payment] }).xml].join("");
    for (const marker of markersIn(delivery)) delivered.add(paths.get(marker)!);
    // Statements and searches show other fields than a delivery does, so the whole private item counts.
    const screened = new Set(markersIn(JSON.stringify(subject)));
    for (const marker of markersIn(delivery + content)) if (!screened.has(marker)) missed.add(paths.get(marker)!);
  }
  expect([...missed]).toEqual([]);
  // A change of priority stays within its bank.
  if (version.startsWith("camt.007")) expect([...delivered]).toEqual([]);
  else expect([...delivered]).toContainEqual(expect.stringMatching(/EndToEndId$/));
});

test("a service that remembers verdicts by id is asked anew when any text changes", () => {
  const fields = { version: "pacs.008.001.08", messageId: "M", paymentType: "", terms: "", parties: "" };
  const changes = ["messageId", "instructionId", "transactionId", "clearingSystemReference", "paymentType"];
  const ids = changes.map((name) => paymentSubject(directory, terms, { ...fields, [name]: "other" }).id);
  expect(new Set([paymentSubject(directory, terms, fields).id, ...ids]).size).toBe(changes.length + 1);
});
