/**
 * The messages that the gateway reads. To add one, write its module in `messages/`, list it here, and run
 * `node e2e/payments/schemas/write-tables.ts`.
 */
import type { OrderType } from "./message-type.ts";
import { camt007 } from "./messages/camt007.ts";
import { camt029 } from "./messages/camt029.ts";
import { camt050 } from "./messages/camt050.ts";
import { camt056 } from "./messages/camt056.ts";
import { pacs002 } from "./messages/pacs002.ts";
import { pacs004 } from "./messages/pacs004.ts";
import { pacs008 } from "./messages/pacs008.ts";
import { pacs009 } from "./messages/pacs009.ts";
import { pacs028 } from "./messages/pacs028.ts";
import { postingStatus } from "./messages/posting-status.ts";

export const MESSAGE_TYPES = [pacs008, pacs009, pacs004, camt056, camt029, camt050, camt007, pacs002, pacs028];

export type MessageType = (typeof MESSAGE_TYPES)[number];

export const ORDER_TYPES: readonly OrderType[] = [
  ...MESSAGE_TYPES.filter((type) => "recordType" in type),
  postingStatus,
];

/** The kinds of feed entries: deliveries, reports, several messages in one document, and notices without content. */
export const ENTRY_KINDS = [
  ...ORDER_TYPES.filter((type) => type !== camt007).map(({ kind }) => kind),
  "camt.025",
  "admi.002",
  "admi.007",
  "batch",
  "request",
  "outcome",
  "notification",
  "funding-request",
  "floor",
  "ceiling",
  "erased",
];

/** Returns the type of a name such as `pacs.004.001.10` or `pacs.004`, whether or not its version is supported. */
export const messageTypeOf = (name: string): MessageType | undefined =>
  MESSAGE_TYPES.find(({ kind }) => name.startsWith(kind));

export const orderTypeOf = (name: string | undefined): OrderType | undefined =>
  ORDER_TYPES.find(({ kind }) => name?.startsWith(kind));
