/** Message rejects (admi.002), the answer to messages that this gateway does not execute. */
import { escapeXml, xmlText } from "./escape.ts";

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
export function writeMessageReject({ reference, reason, description, time }: MessageReject): string {
  // The rejected message need not be valid, but this one has to be.
  const valid = reference && reference.length <= 35 ? reference : "NOTPROVIDED";
  return [
    '<?xml version="1.0" encoding="UTF-8"?>\n',
    '<Document xmlns="urn:iso:std:iso:20022:tech:xsd:admi.002.001.01"><admi.002.001.01>',
    `<RltdRef><Ref>${escapeXml(valid)}</Ref></RltdRef>`,
    `<Rsn><RjctgPtyRsn>${xmlText(reason, 35)}</RjctgPtyRsn><RjctnDtTm>${new Date(time).toISOString()}</RjctnDtTm>`,
    `<RsnDesc>${xmlText(description, 350)}</RsnDesc></Rsn></admi.002.001.01></Document>\n`,
  ].join("");
}
