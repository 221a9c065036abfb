/** Puts a message's root element into its document and, where the recipient's profile has one, under a header. */
import { hash } from "node:crypto";
import { memoize } from "../../lib/memoize.ts";
import type { Recipient } from "./bank-profiles.ts";
import { namespaceOf, type Version } from "./document.ts";
import { elementXml, escapeXml, optionalXml, xmlText } from "./escape.ts";
import { formatTime } from "./field-validation.ts";

export interface OutgoingMessage {
  readonly version: Version;
  /** At most 35 characters, in the form of the recipient's profile. */
  readonly messageId: string;
  /** ms since the Unix epoch. */
  readonly time: number;
  /** XML of the root element: an array if it is short, else generated as it is read. */
  readonly body: Iterable<string>;
}

const DECLARATION = '<?xml version="1.0" encoding="UTF-8"?>\n';

/** Feeds encode each piece on its own, so pieces should not be short. In UTF-16 units. */
const MIN_PIECE_LENGTH = 4_096;

/** Returns the body of a message with any number of transactions. Several are written only as they are read. */
export function bodyOf<Item>(
  start: string,
  items: readonly Item[],
  write: (item: Item, at: number) => string,
  end: string,
): Iterable<string> {
  if (items.length > 1) return enclose(start, items.values().map(write), end);
  return [start + (items.length === 0 ? "" : write(items[0]!, 0)) + end];
}

/** Writes the XML document of one message. That of a short one is an array of one string. */
export function writeMessage(message: OutgoingMessage, to: Recipient | undefined): Iterable<string> {
  return messageXml(DECLARATION, message, to, "\n");
}

/** Writes one XML document whose root `Batch` holds any number of messages. */
export function* writeBatch(messages: Iterable<OutgoingMessage>, to: Recipient | undefined): Generator<string> {
  yield `${DECLARATION}<Batch>`;
  for (const message of messages) yield* messageXml("", message, to, "");
  yield "</Batch>\n";
}

function messageXml(
  before: string,
  message: OutgoingMessage,
  to: Recipient | undefined,
  after: string,
): Iterable<string> {
  const { version, body } = message;
  const header = to ? headerXml(message, to) : "";
  const start = before + (header && `<Envelope>${header}`) + documentTagOf(version);
  const end = (header ? "</Document></Envelope>" : "</Document>") + after;
  return Array.isArray(body) ? [start + body.join("") + end] : enclose(start, body, end);
}

const documentTagOf = memoize((version: Version) => `<Document xmlns="${namespaceOf(version)}">`);

function* enclose(start: string, pieces: Iterable<string>, end: string): Generator<string> {
  let text = start;
  for (const piece of pieces) {
    text += piece;
    if (text.length < MIN_PIECE_LENGTH) continue;
    yield text;
    text = "";
  }
  yield text + end;
}

function headerXml({ version, messageId, time }: OutgoingMessage, { profile: { header }, agent }: Recipient): string {
  if (header === undefined) return "";
  // The Federal Reserve's headers give a number without its clearing system.
  const party = (name: string) => agentXml("FIId", name.replace(/^\w+\//, "/"));
  return `<AppHdr xmlns="${namespaceOf(header.version)}"><Fr>${party(header.operator)}</Fr><To>${party(agent)}</To><BizMsgIdr>${escapeXml(messageId)}</BizMsgIdr><MsgDefIdr>${version}</MsgDefIdr>${header.service}<CreDt>${formatTime(time)}</CreDt></AppHdr>`;
}

/** Returns a MsgId, or its start. Banks discard a document whose id they have seen, so `seed` has all that may differ. */
export const deriveMessageId = (letter: string, seed: string, length = 35): string =>
  letter + hash("sha256", seed).slice(0, length - 1);

/** Returns an identifier in the form of the recipient's profile. That of a decision request names a hold, and stays. */
export const messageIdFor = (to: Recipient | undefined, id: string, time: number): string =>
  to?.profile.messageId === undefined || /^\d{8}RQ/.test(id) ? id : to.profile.messageId(id, time);

/** Returns the text of `MsgId`. */
export const messageIdXml = (id: string, profile: Recipient["profile"] | undefined): string =>
  profile?.hasNoReference && !/^\d{8}RQ/.test(id) ? "NONREF" : xmlText(id, 35);

/** Writes an agent that is named by its BIC, or by a clearing system's code, `/` and its number there. */
export function agentXml(name: string, agent: string, bicElement = "BICFI"): string {
  const slash = agent.indexOf("/");
  const system = slash > 0 ? `<ClrSysId><Cd>${escapeXml(agent.slice(0, slash))}</Cd></ClrSysId>` : "";
  const id =
    slash < 0
      ? optionalXml(bicElement, agent)
      : `<ClrSysMmbId>${system}<MmbId>${xmlText(agent.slice(slash + 1), 35)}</MmbId></ClrSysMmbId>`;
  return elementXml(name, `<FinInstnId>${id}</FinInstnId>`);
}

export const assignmentXml = (id: string, time: number, assigner: string, assignee: string): string =>
  `<Assgnmt><Id>${xmlText(id, 35)}</Id><Assgnr>${agentXml("Agt", assigner)}</Assgnr><Assgne>${agentXml("Agt", assignee)}</Assgne><CreDtTm>${formatTime(time)}</CreDtTm></Assgnmt>`;
