/** Checks the events of a tokenizer against the official schemas and turns them into a message. */

import { hash } from "node:crypto";
import { currencyOf } from "../../../protocol/ledger/state/accounts/currencies.ts";
import { hasLeiCheckDigits } from "../../../protocol/ledger/state/institutions/lei.ts";
import { firstNamedReceiver } from "../agent-routing.ts";
import { emptyGroup, emptyHeader, emptyTransaction, type Transaction, type Version } from "../document.ts";
import { escapeXml } from "../escape.ts";
import type { Part } from "../field-mapping.ts";
import { agentName, isCountry, normalizeBic } from "../field-validation.ts";
import { type Binding, createForeignElement, type ForeignElement, NOT_PORTABLE, XSI } from "../foreign-elements.ts";
import { isIban } from "../iban.ts";
import { isoNamespaceOf } from "../market-profiles.ts";
import { type MessageType, messageTypeOf } from "../message-table.ts";
import { isFinerThan } from "../money.ts";
import { concludeReading, type ParseResult } from "../parse-result.ts";
import { subjectOf, withoutPlaceholder } from "../payment-ids.ts";
import type { Finding, ReasonCode } from "../reason-codes.ts";
import { collapse } from "../schema/simple-type-validation.ts";
import { type Element, treeOf, UNKNOWN } from "../schema-element-tree.ts";
import { MAX_DETAILS, XmlBuffer } from "../xml-buffer.ts";
import { type Attribute, declaredPrefix, type Tag } from "../xml-tag.ts";
import { ChildOrderChecker } from "./element-order-checker.ts";

/** Deeper than any ISO 20022 message, supplementary data included. */
const MAX_DEPTH = 48;
const MAX_FINDINGS = 6;
/** UTF-16 units that are hashed at once. */
const HASH_BATCH_LENGTH = 8 * 1024;
/** Maximum namespaces in scope: every prefix lookup scans them. */
const MAX_BINDINGS = 64;

const NAMESPACE = /^urn:iso:std:iso:20022:tech:xsd:([a-z]{4}\.\d{3}\.\d{3}\.\d{2})$/;
/** A header may be of a later version than the tables have, or be the one that Swift's interfaces used before ISO's. */
const HEADER_NAMESPACE = /^(?:urn:iso:std:iso:20022:tech:xsd:head\.001\.001\.\d{2}|urn:swift:xsd:\$ahV10)$/;
const NO_CURRENCY = "there is no such currency";
/** Longest XML of the group that is kept, in UTF-16 units: each transaction's private payload repeats it. */
const MAX_GROUP_DETAILS = 16 * 1024;

export type { ParseResult };

export interface ParseLimits {
  readonly maxBytes: number;
  readonly maxTransactions: number;
}

/**
 * Handles the events of one document, which must end when it is no longer `open`. This is a class because every tag
 * calls back into shared state.
 */
export class Reader {
  /** UTF-16 units without a tag. The caller adds them, and each tag resets them. */
  lengthSinceTag = 0;
  /** The namespace declarations in scope, outermost first. Only the reader changes them. */
  readonly bindings: Binding[] = [];
  private readonly limits: ParseLimits;
  private readonly elements: Element[] = [];
  private readonly names: string[] = [];
  private readonly siblings = new ChildOrderChecker();
  private depth = 0;
  /** Depth of the header or document being read; 0 outside both. */
  private scope = 0;
  private namespace = "";
  private version: Version | undefined;
  /** Undefined for a message that is not in the table. */
  private type: MessageType | undefined;
  private documents = 0;
  private text = "";
  /** Depth of the newest namespace binding. */
  private boundDepth = 0;
  private foreign: ForeignElement | undefined;
  private foreignDepth = 0;
  private readonly kept = new XmlBuffer();
  private part: Part | undefined;
  /** Depth of the element whose XML is being kept; 0 when none is. */
  private partDepth = 0;
  private currency = "";
  /** Code of the clearing system of the current agent. */
  private clearingSystem = "";
  private finding: Finding | undefined;
  private readonly header = emptyHeader();
  private readonly group = emptyGroup();
  private readonly groupFindings: Finding[] = [];
  private transaction: Transaction | undefined;
  private readonly transactions: Transaction[] = [];
  /** Number of transactions before the open list. */
  private listStart = 0;
  /** The digest of earlier payments, then those still to be hashed: a call for each would cost more than hashing. */
  private identities = "";

  constructor(limits: ParseLimits) {
    this.limits = limits;
  }

  get open(): boolean {
    return this.finding === undefined;
  }

  /** The innermost open element; `UNKNOWN` if no schema describes it. */
  get current(): Element {
    return this.scope === 0 || this.foreign !== undefined ? UNKNOWN : this.elements[this.depth]!;
  }

  /** True where text of only white space changes nothing, and need not be reported. */
  get ignoresSpace(): boolean {
    const { current } = this;
    return current !== UNKNOWN && current.content.value === undefined;
  }

  /** Returns the local name of the open element at a depth, which is 1 for the root. */
  nameAt(depth: number): string {
    return this.names[depth]!;
  }

  /** Refuses the document; the first fault is the one reported. */
  refuse(code: ReasonCode, element: string, message: string): void {
    this.finding ??= { code, element, message };
  }

  finish(): ParseResult {
    const { version, header, group, transactions, groupFindings: findings } = this;
    if (version === undefined) {
      this.refuse("FF01", "", "there is no ISO 20022 Document in the file");
      return { kind: "refused", finding: this.finding!, version, group };
    }
    if ((header.messageDefinition ?? version) !== version)
      this.refuse(
        "FF01",
        "AppHdr/MsgDefIdr",
        "the business application header names another message than the document",
      );
    if (group.messageId === "NONREF") this.nameByHeader();
    const content = hash("sha256", this.identities);
    return concludeReading(this.type, { version, header, group, transactions, content, findings }, this.finding);
  }

  /** T2 writes `NONREF` into every group header, and identifies a message by its business application header. */
  private nameByHeader(): void {
    const name = withoutPlaceholder(this.header.messageId);
    const message = "the element must name a message whose MsgId is NONREF";
    if (name !== undefined && name.length <= 35) this.group.messageId = name;
    else this.groupFindings.push({ code: "CH21", element: "AppHdr/BizMsgIdr", message });
  }

  addText(text: string): void {
    this.text = this.text === "" ? text : this.text + text;
  }

  openTag(tag: Tag, attributes: readonly Attribute[]): void {
    if (!this.descend(tag.local)) return;
    const { depth } = this;
    if (attributes.length > 0) this.bind(attributes, depth);
    if (this.foreign !== undefined) this.foreign.open(tag, attributes);
    else if (this.scope === 0) this.openEnvelopeElement(tag, depth);
    else this.openSchemaElement(tag, attributes, depth);
  }

  /** Like `openTag`, for a child of `current` that is in its namespace, and declares none. */
  openChild(child: Element, attributes: readonly Attribute[]): void {
    if (this.descend(child.name)) this.openKnownElement(child, attributes, this.depth);
  }

  /** Begins an element that is unknown so far; false if it is too deep. */
  private descend(name: string): boolean {
    this.lengthSinceTag = 0;
    // Text between the parent's tag and this one is not the parent's value.
    if (this.depth > 0) this.betweenElements();
    const depth = ++this.depth;
    if (depth > MAX_DEPTH) this.refuse("FF01", "", `elements are nested deeper than ${MAX_DEPTH}`);
    this.names[depth] = name;
    this.elements[depth] = UNKNOWN;
    this.siblings.open(depth);
    return depth <= MAX_DEPTH;
  }

  /** Handles an element of the envelope, the header's root, or the document's root. */
  private openEnvelopeElement(tag: Tag, depth: number): void {
    if (tag.local === "AppHdr") return this.openHeader(tag, depth);
    if (tag.local !== "Document") return;
    const namespace = isoNamespaceOf(tag.uri);
    const name = NAMESPACE.exec(namespace)?.[1];
    if (++this.documents > 1) return this.refuse("FF01", "Document", "there is more than one document in the file");
    if (name === undefined) return this.refuse("FF01", "Document", "the namespace is not that of an ISO 20022 message");
    this.version = name;
    this.type = messageTypeOf(name);
    if (this.type !== undefined && treeOf(namespace) === undefined)
      return this.refuse(
        "FF01",
        "Document",
        `${this.type.kind}.001 is read in versions ${this.type.versions.join(", ")}`,
      );
    this.enterScope(tag, depth);
  }

  private openHeader(tag: Tag, depth: number): void {
    const namespace = isoNamespaceOf(tag.uri);
    if (!HEADER_NAMESPACE.test(namespace))
      this.refuse("FF01", "AppHdr", "the namespace is not that of a business application header");
    else if (treeOf(namespace) !== undefined) this.enterScope(tag, depth);
  }

  private enterScope({ uri: namespace, local }: Tag, depth: number): void {
    const tree = treeOf(isoNamespaceOf(namespace));
    this.scope = depth;
    this.namespace = namespace;
    // A document in a header's namespace must not be read as that header.
    this.elements[depth] = tree?.name === local ? tree : UNKNOWN;
  }

  private openSchemaElement(tag: Tag, attributes: readonly Attribute[], depth: number): void {
    const parent = this.elements[depth - 1]!;
    if (parent === UNKNOWN) return;
    if (parent.content.isOpen) return this.enterForeign(tag, attributes, depth);
    const known = tag.uri === this.namespace ? parent.content.children.get(tag.local) : undefined;
    if (known === undefined) this.addFinding("CH17", depth, "the element is not admitted here");
    else this.openKnownElement(known, attributes, depth);
  }

  private openKnownElement(known: Element, attributes: readonly Attribute[], depth: number): void {
    const misplaced = this.siblings.checkChild(this.elements[depth - 1]!, known, depth - 1);
    if (misplaced !== undefined) this.addFinding("CH17", depth - 1, misplaced.message, `/${misplaced.name}`);
    this.elements[depth] = known;
    if (known.use.role !== "other") this.enter(known.use.role);
    if (known.use.part !== undefined && this.transaction !== undefined) {
      if (this.part !== known.use.part) this.flushPart();
      this.part = known.use.part;
      this.partDepth = depth;
      this.transaction.present |= known.use.present;
    }
    const currency = attributes.length > 0 ? this.readAttributes(attributes, known, depth) : undefined;
    if (known.content.currency !== undefined) this.storeCurrency(currency, known, depth);
    else if (this.partDepth > 0) this.kept.push(known.start);
  }

  private enter(role: Element["use"]["role"]): void {
    if (role === "group-payment-type" || role === "group-details" || role === "list-details")
      this.partDepth = this.depth;
    else if (role === "list") this.listStart = this.transactions.length;
    else if (role === "unsupported") this.addFinding("AG03", this.depth, "the element is not supported here");
    else if (role === "single" && this.siblings.isRepeated(this.depth - 1))
      this.addFinding("AG03", this.depth, "only one such element is supported here");
    else if (role === "transaction") {
      const max = Math.min(this.limits.maxTransactions, this.type?.maxTransactions ?? Number.POSITIVE_INFINITY);
      if (this.transactions.length >= max)
        return this.refuse("AM18", this.names[this.depth]!, `the file has more transactions than ${max}`);
      this.transaction = emptyTransaction();
      this.transactions.push(this.transaction);
      this.kept.begin();
    }
  }

  /** Returns the value of `Ccy`. No other attributes are allowed, except those that XML Schema allows anywhere. */
  private readAttributes(attributes: readonly Attribute[], { content }: Element, depth: number): string | undefined {
    let currency: string | undefined;
    for (const attribute of attributes) {
      const { name, local, uri, value } = attribute;
      if (declaredPrefix(attribute) !== undefined || (uri === XSI && local !== "nil")) continue;
      if (name === "Ccy" && content.currency !== undefined) currency = value;
      else this.addFinding("CH17", depth, "the attribute is not admitted here", `/@${local.slice(0, 35)}`);
    }
    return currency;
  }

  private storeCurrency(currency: string | undefined, { name, use }: Element, depth: number): void {
    if (currency === undefined) this.addFinding("CH21", depth, "the currency is missing", "/@Ccy");
    else if (currencyOf(currency) === undefined) this.addFinding("AM03", depth, NO_CURRENCY, "/@Ccy");
    else {
      this.currency = currency;
      if (use.groupCurrency !== undefined) this.group[use.groupCurrency] = currency;
      else if (use.transactionCurrency !== undefined && this.transaction !== undefined)
        this.transaction[use.transactionCurrency] = currency;
      if (this.partDepth > 0) this.kept.push(`<${name} Ccy="${currency}">`);
    }
  }

  closeTag(): void {
    this.lengthSinceTag = 0;
    const depth = this.depth--;
    if (this.foreign !== undefined) return this.closeForeign(this.foreign, depth);
    if (depth <= this.boundDepth) this.unbind(depth);
    const element = this.elements[depth]!;
    if (element === UNKNOWN) this.storeReference(this.names[depth]!, depth);
    else if (element.content.value !== undefined) this.storeValue(element, depth);
    else this.checkComplete(element, depth);
    if (this.partDepth > 0) this.kept.push(element.end);
    if (depth === this.partDepth) this.endPart(element, depth);
    if (element.use.role === "transaction") this.endTransaction(depth);
    else if (element.use.role === "list") this.endList(depth);
    if (depth === this.scope) this.scope = 0;
    this.text = "";
  }

  /** Stores the value of an element. Values that the schema does not allow are never stored, and so never quoted. */
  private storeValue(element: Element, depth: number): void {
    const { content, use, code } = element;
    const value = content.value!;
    const { text } = this;
    if (!value.admits(text)) return this.addFinding(code, depth, value.fault);
    if (code !== "CH16") this.checkStandard(code, text, depth);
    if (content.currency !== undefined && isFinerThan(text, this.currency))
      this.addFinding("CH20", depth, `the amount is finer than the minor unit of ${this.currency}`);
    if (this.partDepth > 0) this.kept.push(escapeXml(text));
    const read = value.kind === "text" ? text : collapse(text);
    if (use.role !== "other") this.storeClearingMember(use, read);
    else if (use.transactionField !== undefined && this.transaction !== undefined)
      this.transaction[use.transactionField] = read;
    else if (use.groupField !== undefined) this.group[use.groupField] = read;
    else if (use.headerField !== undefined) this.header[use.headerField] = read;
  }

  /** Checks what an identifier's own standard demands beyond the schema. */
  private checkStandard(code: ReasonCode, text: string, depth: number): void {
    if (code === "AC01" && !isIban(text)) this.addFinding(code, depth, "the IBAN is wrong");
    if (code === "RC01" && normalizeBic(text) === undefined) this.addFinding(code, depth, "the BIC is wrong");
    if (code === "AM03" && currencyOf(text) === undefined) this.addFinding(code, depth, NO_CURRENCY);
    if (code === "BE09" && !isCountry(text)) this.addFinding(code, depth, "the country is wrong");
    if (code === "BE15" && !hasLeiCheckDigits(text)) this.addFinding(code, depth, "the LEI is wrong");
  }

  /** Names an agent by its number in a clearing system, e.g. `USABA/021000021`, unless it gave a BIC before. */
  private storeClearingMember({ role, transactionField, groupField, headerField }: Element["use"], read: string): void {
    const member = `${this.clearingSystem}/${read}`;
    this.clearingSystem = role === "clearing-system" ? read : "";
    if (role !== "clearing-member") return;
    if (transactionField !== undefined && this.transaction !== undefined) this.transaction[transactionField] ??= member;
    else if (groupField !== undefined) this.group[groupField] ??= member;
    else if (headerField !== undefined) this.header[headerField] ??= member;
  }

  /** Checks at its end that an element has everything it must have. */
  private checkComplete(element: Element, depth: number): void {
    // The element is closed, but text after its last child is still its own.
    if (!isSpace(this.text)) this.addFinding("CH17", depth, "text is not admitted between elements");
    const missing = this.siblings.missing(element, depth);
    if (missing === undefined || element.use.role === "signature") return;
    if (!element.content.isChoice) return this.addFinding("CH21", depth, "the element is missing", `/${missing}`);
    const names = element.content.inOrder.map(({ name }) => name).join(", ");
    this.addFinding("CH21", depth, `one of ${names} is missing`);
  }

  /** Reads fields of headers without a known schema, and the id of a message that is not in the table. */
  private storeReference(name: string, depth: number): void {
    if (this.names[depth - 1] === "AppHdr" && this.scope === 0) {
      if (name === "BizMsgIdr") this.header.messageId = this.text;
      if (name === "MsgDefIdr") this.header.messageDefinition = collapse(this.text);
      if (name === "CpyDplct") this.header.copy = collapse(this.text);
      if (name === "PssblDplct") this.header.possibleDuplicate = collapse(this.text);
    } else if (name === "BICFI" && this.names[depth - 3] === "Fr" && this.names[depth - 4] === "AppHdr") {
      this.header.sender = collapse(this.text);
    } else if (name === "MsgId" && this.scope > 0 && this.version !== undefined && this.type === undefined)
      this.group.messageId ??= this.text;
  }

  /** Checks that text between elements is only white space. */
  private betweenElements(): void {
    const { text } = this;
    if (text === "") return;
    this.text = "";
    if (this.foreign !== undefined) this.foreign.text(text);
    else if (this.scope > 0 && this.elements[this.depth] !== UNKNOWN && !isSpace(text))
      this.addFinding("CH17", this.depth, "text is not admitted between elements");
  }

  private endTransaction(depth: number): void {
    this.flushPart();
    if (this.kept.isTooLong)
      this.addFinding("CH16", depth, `the payment's details are longer than ${MAX_DETAILS} characters`);
    if (this.transaction !== undefined) {
      this.transaction.instructingAgent ??= this.group.instructingAgent;
      this.transaction.instructedAgent ??= this.group.instructedAgent;
      this.type?.complete?.(this.transaction, this.group, this.header);
      this.identities += identityOf(this.transaction);
      if (this.type?.kind !== "pacs.008") this.identities += `${this.type?.kind}\0${subjectOf(this.transaction)}`;
      // It says which attempt is to be cancelled.
      if (this.type?.kind === "camt.056") this.identities += `${this.transaction.originalMessageId}\0`;
    }
    if (this.identities.length > HASH_BATCH_LENGTH) this.identities = hash("sha256", this.identities);
    this.transaction = undefined;
  }

  /** Its transactions have taken what they share, which must not apply to the next list's. */
  private endList(depth: number): void {
    if (this.transactions.length === this.listStart)
      this.addFinding("AG03", depth, "a whole group is not supported here: list its transactions");
    const { group } = this;
    group.listDetails = group.originalMessageId = group.originalVersion = undefined;
    group.originalCreationTime = group.reasonCode = undefined;
  }

  private bind(attributes: readonly Attribute[], depth: number): void {
    for (const attribute of attributes) {
      const prefix = declaredPrefix(attribute);
      if (prefix === undefined) continue;
      // saxes trims a namespace, whereas XML compares it as it is written, and so would the bank's own parser.
      if (attribute.value !== attribute.value.trim())
        this.refuse("FF01", "", "a namespace begins or ends with white space");
      this.bindings.push({ depth, prefix, uri: attribute.value });
      this.boundDepth = depth;
    }
    if (this.bindings.length > MAX_BINDINGS)
      this.refuse("FF01", "", `more than ${MAX_BINDINGS} namespaces are declared at one place`);
  }

  private unbind(depth: number): void {
    while (this.bindings.at(-1)?.depth === depth) this.bindings.pop();
    this.boundDepth = this.bindings.at(-1)?.depth ?? 0;
  }

  private enterForeign(tag: Tag, attributes: readonly Attribute[], depth: number): void {
    const isOnly = this.siblings.checkForeignChild(depth - 1);
    if (!isOnly) this.addFinding("CH17", depth, "there is more than one element");
    // Only elements inside a payment are delivered, and no payment with findings is.
    const kept = isOnly && this.partDepth > 0 ? this.kept : new XmlBuffer(0);
    this.foreign = createForeignElement(kept, this.bindings, depth, isoNamespaceOf(this.namespace));
    this.foreignDepth = depth;
    this.foreign.open(tag, attributes);
  }

  private closeForeign(foreign: ForeignElement, depth: number): void {
    if (this.text !== "") foreign.text(this.text);
    this.text = "";
    foreign.close();
    if (depth <= this.boundDepth) this.unbind(depth);
    if (depth !== this.foreignDepth) return;
    if (!foreign.end()) this.addFinding("CH16", depth - 1, NOT_PORTABLE);
    this.foreign = undefined;
  }

  private endPart({ use }: Element, depth: number): void {
    this.partDepth = 0;
    if (this.transaction !== undefined) return;
    const field =
      use.role === "group-details" ? "details" : use.role === "list-details" ? "listDetails" : "paymentType";
    const xml = (this.group[field] ?? "") + this.kept.drain();
    if (xml.length <= MAX_GROUP_DETAILS) this.group[field] = xml;
    else this.addFinding("CH16", depth, `the element is longer than ${MAX_GROUP_DETAILS} characters`);
  }

  /** Joins what was kept of a part. Called when another part begins or the payment ends. */
  private flushPart(): void {
    const { part, transaction } = this;
    if (part === undefined || transaction === undefined) return;
    transaction[part] += this.kept.drain();
    this.part = undefined;
  }

  /** Adds a finding to the current payment, or to the file outside of any payment. */
  private addFinding(code: ReasonCode, depth: number, message: string, below = ""): void {
    const findings = this.transaction?.findings ?? this.groupFindings;
    if (findings.length >= MAX_FINDINGS) return;
    findings.push({ code, element: `${this.path(depth)}${below}`.replace(/^\//, ""), message });
  }

  /** Returns an element's path for error messages: below the message's root, or from `AppHdr` for headers. */
  private path(depth: number): string {
    const steps: string[] = [];
    const first = this.elements[this.scope]?.name === "AppHdr" ? this.scope : this.scope + 2;
    for (let at = first; at <= depth && at <= first + 12; at++) {
      const name = (this.names[at] ?? "").slice(0, 35);
      steps.push(this.elements[at]?.use.role === "transaction" ? `${name}[${this.transactions.length}]` : name);
    }
    return steps.join("/");
  }
}

/** Returns a payment's parties, amount and references, equal in every version and envelope, separated by NUL. */
function identityOf(transaction: Transaction): string {
  const { instructionId, endToEndId, transactionId, uetr, amount, currency, findings } = transaction;
  const { debtorIban, creditorAgent, creditorIban, creditorNumber, creditorProxy, creditorName } = transaction;
  const account = creditorIban ?? creditorNumber ?? creditorProxy;
  const first = agentName(firstNamedReceiver(transaction) ?? "");
  const payee = transaction.intermediary1 === undefined ? first : `${first} ${intermediariesOf(transaction)}`;
  // biome-ignore format: one list of fields.
  return [instructionId, endToEndId, transactionId, uetr, amount, currency, debtorIban,
    payee, creditorAgent, account, creditorName ?? transaction.creditorBank, findings[0]?.element, ""].join("\0");
}

/** Any of them may be the one that is credited. */
const intermediariesOf = ({ intermediary1 = "", intermediary2 = "", intermediary3 = "" }: Transaction): string =>
  [intermediary1, intermediary2, intermediary3].map(agentName).join(" ");

const isSpace = (text: string): boolean => collapse(text) === "";
