/** Message rejects (admi.002), the answer to messages that this gateway does not execute. */
import type { Recipient } from "../bank-profiles.ts";
import { deriveMessageId, messageIdFor, type OutgoingMessage, writeMessage } from "../envelope.ts";
import { escapeXml, xmlText } from "../escape.ts";

export interface MessageReject {
  /** The rejected message's own id; undefined when none can be read. */
  readonly reference: string | undefined;
  /** A code defined by this gateway, e.g. `NOTSUPPORTED`. */
  readonly reason: string;
  readonly description: string;
  /** ms since the Unix epoch. */
  readonly time: number;
}

/** Writes a reject as XML. */
export function writeMessageReject(reject: MessageReject, to?: Recipient): string {
  const id = messageIdFor(to, deriveMessageId("A", JSON.stringify(reject)), reject.time);
  return [...writeMessage(rejectMessage(reject, id), to)].join("");
}

/** `messageId` appears only in a header. */
export function rejectMessage(
  { reference, reason, description, time }: MessageReject,
  messageId: string,
): OutgoingMessage {
  // The rejected message need not be valid, but this one has to be.
  const valid = reference && reference.length <= 35 ? reference : "NOTPROVIDED";
  const body = [
    "<admi.002.001.01>",
    `<RltdRef><Ref>${escapeXml(valid)}</Ref></RltdRef>`,
    `<Rsn><RjctgPtyRsn>${xmlText(reason, 35)}</RjctgPtyRsn><RjctnDtTm>${new Date(time).toISOString()}</RjctnDtTm>`,
    `<RsnDesc>${xmlText(description, 350)}</RsnDesc></Rsn></admi.002.001.01>`,
  ];
  return { version: "admi.002.001.01", messageId, time, body };
}
