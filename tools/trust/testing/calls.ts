/** Requests over TLS with any certificate. They accept every server, since a hostile spec may choose its certificate. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { Agent, request } from "node:https";
import { text } from "node:stream/consumers";
import { writeInstant } from "../../../gateway/testing/instant-fixtures.ts";
import { writeFile } from "../../../gateway/testing/pacs008-fixtures.ts";
import type { Issued } from "../../../lib/testing/certificates.ts";
import { utcDayOf } from "../../../lib/utc-day.ts";
import { messageIdHash } from "../../../protocol/codec/payment-message.ts";
import { frankfurt, stockholm } from "./resources.ts";
import type { Site } from "./site.ts";

export interface Call {
  /** Default: POST with a body, and GET without. */
  readonly method?: string;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | undefined;
}

/** Keeps a connection for each certificate, because the handshakes would take most of a trial's time. */
const agent = new Agent({ keepAlive: true, timeout: 2_000 });

/** The status is 0 if the connection fails. */
export function call(port: number, certificate: Partial<Issued>, { body, ...target }: Call) {
  const { promise, resolve } = Promise.withResolvers<{ readonly status: number; readonly body: string }>();
  const options = { host: "127.0.0.1", port, method: body ? "POST" : "GET", agent, rejectUnauthorized: false };
  const fail = ({ message }: Error) => resolve({ status: 0, body: message });
  request({ ...options, ...certificate, ...target }, (response) =>
    text(response).then((content) => resolve({ status: response.statusCode!, body: content }), fail),
  )
    .on("error", fail)
    .end(body);
  return promise;
}

export interface Order {
  readonly name: string;
  /** Default: Frankfurt. */
  readonly from?: string;
  /** Default: Stockholm. */
  readonly to?: string;
  readonly amount?: string;
  readonly isInstant?: boolean;
  /** Milliseconds since the Unix epoch. */
  readonly time?: number;
}

/** Returns a pacs.008 with one payment and new ids. `name` is the debtor's. */
export function newPayment(order: Order) {
  const { name, from = frankfurt, to = stockholm, amount = "100.00", isInstant, time = Date.now() } = order;
  const [uetr, messageId] = [randomUUID(), randomUUID().slice(4)];
  const agents = { debtorAgent: from, creditorAgent: to };
  const payments = [{ uetr, amount, debtorName: name, date: utcDayOf(time), ...agents }];
  const file = { messageId, instructingAgent: from, creationTime: new Date(time).toISOString(), payments };
  const body = isInstant ? writeInstant(file, time) : writeFile(file);
  return { name, from, uetr, messageId, path: "/iso20022", body, headers: { "x-institution": from } };
}

/** Has a bank's system pay, or a person enter a payment, and returns the payment with what an archive needs to find its names. */
export async function pay(site: Site, port: number, order: Order, role = "pay") {
  const payment = newPayment(order);
  const { path, body, from, messageId } = payment;
  const answer = await call(port, await site.bankCertificate(role, from), { path, body });
  const { services } = site.swarm.validator;
  const sender = services.directory().institutions.findIndex(({ bic }) => bic === from);
  const state = await services.message(sender, messageIdHash(messageId));
  assert(state.kind === "settled" && state.outcome, answer.body);
  return { ...payment, height: BigInt(state.height), messages: [state.outcome.messageHash] };
}

export type Paid = Awaited<ReturnType<typeof pay>>;
