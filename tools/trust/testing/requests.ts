/** Calls each operation of a gateway, a validator and an archiver about one payment, and tells a refusal from an answer. */
import { connect } from "node:http2";
import type { DescMethod } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { frameDocuments, openFeed, openSubmission } from "../../../gateway/testing/grpc-client.ts";
import type { Issued } from "../../../lib/testing/certificates.ts";
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { messageIdHash } from "../../../protocol/codec/payment-message.ts";
import { Feed } from "../../../protocol/proto/gateway/v1/gateway_pb.js";
import { paymentMessage } from "../../../validator/rpc/testing/servers.ts";
import { call, type Paid } from "./calls.ts";

export interface Answer {
  readonly isRefused: boolean;
  /** All that the caller has learnt. */
  readonly text: string;
}

/** The ids by which a route's path can name a payment. `id`: while it waits. */
export interface Ids {
  readonly uetr: string;
  readonly messageId: string;
  readonly id: string;
}

/** What a request to a gateway is about. */
export interface Topic {
  /** The bank that it names as the caller's. */
  readonly bic: string;
  /** A payment that has settled, one that waits for an officer, and one that waits for a second person. */
  readonly payments: Readonly<Record<"settled" | "desk" | "approvals", Ids>>;
  readonly document: string;
}

async function callHttp(port: number, certificate: Partial<Issued>, route: string, topic: Topic): Promise<Answer> {
  const { bic, payments, document } = topic;
  const [method = "", template = ""] = route.split(" ");
  const ids: Ids = Object(payments)[template.split("/")[1]!] ?? payments.settled;
  const values: Readonly<Record<string, string>> = { ...ids, bic, currency: "EUR" };
  // Without these a route would refuse the request as invalid.
  const query = /entries|replay/.test(route)
    ? "?feed=feed&from=0"
    : /verdicts/.test(route)
      ? `?messageId=${ids.messageId}`
      : "";
  const path = template.replaceAll(/:(\w+)/g, (_, name) => values[name] ?? "0") + query;
  const body = route.includes("iso20022") ? document : undefined;
  const answer = await call(port, certificate, { method, path, body, headers: { "x-institution": bic } });
  return { isRefused: [0, 401, 403].includes(answer.status), text: `${answer.status} ${answer.body}` };
}

async function callGrpc(port: number, certificate: Partial<Issued>, name: string, topic: Topic): Promise<Answer> {
  const session = connect(`https://127.0.0.1:${port}`, { ...certificate, rejectUnauthorized: false });
  session.on("error", () => {});
  const headers = { "x-institution": topic.bic };
  const opened =
    name === "WatchFeed" ? openFeed(session, Feed.REPORTS, "", headers) : openSubmission(session, headers, name);
  if (name !== "WatchFeed") opened.stream.end(frameDocuments([{ xml: topic.document }]));
  const text = await opened.next().then(readable, () => undefined);
  const status = text === undefined ? await opened.status : 0;
  session.destroy();
  return { isRefused: ["cut", Code.PermissionDenied, Code.Unauthenticated].includes(status), text: text ?? "" };
}

/** Shows bytes both as text and in hexadecimal, so that a search finds names and ids alike. */
const readable = (message: unknown): string =>
  JSON.stringify(message, (_, value) => {
    const bytes = value?.type === "Buffer" ? Buffer.from(value.data) : value;
    if (bytes instanceof Uint8Array) return `${Buffer.from(bytes)} ${toHex(bytes)}`;
    return typeof value === "bigint" ? String(value) : value;
  }) ?? "";

/** `operation`: `METHOD /path` or `gRPC Method`. */
export const callGateway = (
  { port, grpcPort }: { readonly port: number; readonly grpcPort: number | undefined },
  certificate: Partial<Issued>,
  operation: string,
  topic: Topic,
): Promise<Answer> =>
  operation.startsWith("gRPC ")
    ? callGrpc(grpcPort!, certificate, operation.slice("gRPC ".length), topic)
    : callHttp(port, certificate, operation, topic);

/** One request serves all methods, since each takes the fields that it has. The payment is the first bank's. */
function requestFor({ name }: DescMethod, { uetr, messageId, height, messages }: Paid): object {
  const id = Buffer.from(uetr.replaceAll("-", ""), "hex");
  const hash = messageIdHash(messageId);
  const special: Readonly<Record<string, object>> = {
    GetPrivate: { messages, height },
    ReadPrivatePayloads: { messages: [{ height, message: messages[0] }] },
    ReportArchive: { zone: "EU" },
  };
  const ids = { uetr: id, original: id, numbers: [1], messageIdHash: hash, messageIdHashes: [hash] };
  return special[name] ?? { ...ids, message: paymentMessage(0), fromHeight: height };
}

/** Clients whose handshake has failed. It would fail again, whatever the method. */
const shutOut = new WeakSet<object>();

/** `clients`: of all services. A stream counts by its first message. */
export async function callRpc(clients: object, method: DescMethod, payment: Paid): Promise<Answer> {
  if (shutOut.has(clients)) return { isRefused: true, text: "" };
  const ended = new AbortController();
  const response = Object(clients)[method.localName](requestFor(method, payment), { signal: ended.signal });
  try {
    const text = readable(await (response instanceof Promise ? response : response[Symbol.asyncIterator]().next()));
    // Whoever may not have a payment's names is told that there are none.
    return { isRefused: method.name === "GetPrivate" && !text.includes(payment.name), text };
  } catch (error) {
    const { code, cause, message } = ConnectError.from(error);
    const codes = [Code.PermissionDenied, Code.Unimplemented, ...(method.name === "GetPrivate" ? [Code.NotFound] : [])];
    // A server that ends the connection after the handshake cancels the call. Other failures of it have a cause.
    if (code === Code.Canceled || cause !== undefined) shutOut.add(clients);
    return { isRefused: codes.includes(code) || shutOut.has(clients), text: message };
  } finally {
    ended.abort();
  }
}
