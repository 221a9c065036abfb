/**
 * Writes what a statement's entry repeats of its payment: amounts, parties, accounts, agents and remittance
 * (docs/integration/statements.md). Version 08 of a statement has the same types for these as that of the payments.
 */
import { memoize } from "../../../lib/memoize.ts";
import { namespaceOf } from "../document.ts";
import { elementXml } from "../escape.ts";
import type { PrivateFields } from "../private-fields.ts";
import { elementAt, treeOf } from "../schema-element-tree.ts";
import { childOf, conform, readFragment, type Written } from "./conform.ts";

/** Each is XML for its place in `TxDtls`, or "". */
export interface EntryDetails {
  /** Content of `AmtDtls` before `TxAmt`. */
  readonly instructedAmount: string;
  readonly charges: string;
  /** Content of `RltdPties`. */
  readonly parties: string;
  /** Content of `RltdAgts` after `InstdAgt`. */
  readonly agents: string;
  /** `Purp`, `RltdRmtInf` and `RmtInf`. */
  readonly remittance: string;
  /** Parts of `RtrInf`. */
  readonly returned: { readonly originator: string; readonly reason: string; readonly lines: string };
}

/** Writes an element around XML, or nothing if that is empty. */
export const element = (name: string, content: string | undefined): string =>
  content ? elementXml(name, content) : "";

/** Returns a function that looks up the schema's elements by their paths below `base`. */
const elementsBelow = (version: string, base: string) =>
  memoize((path: string) => elementAt(treeOf(namespaceOf(version))!, `${base}/${path}`.split("/")));
const ofTransfer = elementsBelow("pacs.008.001.08", "FIToFICstmrCdtTrf/CdtTrfTxInf");
const ofReturn = elementsBelow("pacs.004.001.09", "PmtRtr/TxInf/RtrRsnInf");

const childrenOf = (parent: Written | undefined, name: string) =>
  parent?.children.filter((child) => child.name === name) ?? [];

/** Returns the element with which the payment names a role, such as `Dbtr` or `CdtrAcct`. */
type Roles = (role: string) => Written | undefined;

const opposite = (role: string) => role.replace(/Dbtr|Cdtr/, (side) => (side === "Dbtr" ? "Cdtr" : "Dbtr"));

/** The debtor is always who pays in this entry, so a return that quotes only its original has the roles reversed. */
export function rolesOf(payment: Written): Roles {
  const chain = childOf(payment, "RtrChain");
  const original = childOf(payment, "OrgnlTxRef");
  const covered = childOf(payment, "UndrlygCstmrCdtTrf");
  const customerFor = (role: string) => (role.startsWith("Ultmt") ? childOf(covered, role.slice(5)) : undefined);
  return (role) =>
    childOf(payment, role) ??
    childOf(chain, role) ??
    (original && childOf(original, opposite(role))) ??
    customerFor(role);
}

/** A message has a party's content, a bank's, or a choice of the two. A statement has the choice. */
function partyXml(role: string, written: Written | undefined): string {
  const party = childOf(written, "Pty") ?? childOf(written, "Agt") ?? written;
  const isBank = childOf(party, "FinInstnId") !== undefined;
  return element(
    role,
    isBank ? conform(party, ofTransfer("DbtrAgt"), "Agt") : conform(party, ofTransfer("Dbtr"), "Pty"),
  );
}

const PARTIES = ["InitgPty", "Dbtr", "DbtrAcct", "UltmtDbtr", "Cdtr", "CdtrAcct", "UltmtCdtr"];
const AGENTS = ["DbtrAgt", "CdtrAgt", "IntrmyAgt1", "IntrmyAgt2", "IntrmyAgt3"];

function instructedAmountXml(payment: Written, currency: string): string {
  const instructed = childOf(payment, "InstdAmt") ?? childOf(payment, "RtrdInstdAmt");
  const amount = conform(instructed, ofTransfer("InstdAmt"), "Amt");
  if (amount === "") return "";
  const rate = conform(childOf(payment, "XchgRate"), ofTransfer("XchgRate"));
  const exchange = rate && element("SrcCcy", instructed!.currency) + element("TrgtCcy", currency) + rate;
  return element("InstdAmt", amount + element("CcyXchg", exchange));
}

function chargesXml(payment: Written): string {
  const bearer = conform(childOf(payment, "ChrgBr"), ofTransfer("ChrgBr"), "Br");
  const records = childrenOf(payment, "ChrgsInf").map((charge) => {
    const amount = conform(childOf(charge, "Amt"), ofTransfer("ChrgsInf/Amt"));
    const agent = conform(childOf(charge, "Agt") ?? childOf(charge, "Pty"), ofTransfer("ChrgsInf/Agt"));
    return element("Rcrd", amount && amount + bearer + agent);
  });
  return element("Chrgs", records.join(""));
}

/** A return or a cover without remittance of its own has that of the payment which it quotes. */
export const ownOrQuoted = (payment: Written, name: string): Written | undefined =>
  childOf(payment, name) ?? childOf(childOf(payment, "OrgnlTxRef") ?? childOf(payment, "UndrlygCstmrCdtTrf"), name);

function remittanceXml(payment: Written): string {
  const copy = (name: string) => conform(ownOrQuoted(payment, name), ofTransfer(name));
  const related = ofTransfer("RltdRmtInf");
  const locations = childrenOf(payment, related.name).slice(0, related.maxOccurs);
  return copy("Purp") + locations.map((each) => conform(each, related)).join("") + copy("RmtInf");
}

function returnedOf(payment: Written): EntryDetails["returned"] {
  const reasons = childrenOf(payment, "RtrRsnInf");
  const lines = reasons.flatMap((reason) => childrenOf(reason, "AddtlInf"));
  return {
    originator: conform(childOf(reasons[0], "Orgtr"), ofReturn("Orgtr")),
    reason: conform(childOf(reasons[0], "Rsn"), ofReturn("Rsn")),
    lines: lines.map((line) => conform(line, ofReturn("AddtlInf"))).join(""),
  };
}

/** `currency`: the alphabetic code of the settled amount. Without `fields`, all parts are empty. */
export function entryDetailsOf(fields: PrivateFields | undefined, currency: string): EntryDetails {
  const payment = readFragment((fields?.terms ?? "") + (fields?.parties ?? ""));
  const find = rolesOf(payment);
  const partyOrAccount = (role: string) =>
    role.endsWith("Acct") ? conform(find(role), ofTransfer(role)) : partyXml(role, find(role));
  return {
    instructedAmount: instructedAmountXml(payment, currency),
    charges: chargesXml(payment),
    parties: PARTIES.map(partyOrAccount).join(""),
    agents: AGENTS.map((role) => conform(find(role), ofTransfer(role))).join(""),
    remittance: remittanceXml(payment),
    returned: returnedOf(payment),
  };
}
