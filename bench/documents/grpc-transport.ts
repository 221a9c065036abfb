/** `gateway.v1.DocumentService` on one HTTP/2 connection: a stream for documents, and one for each feed. */
import { type ClientHttp2Session, connect } from "node:http2";
import type { Connection, Listener, Transport } from "./transport.ts";

const documentsPerMessage = 64;
const windowBytes = 4 << 20;
const [outcomeAccepted, outcomeReported, outcomeBusy] = [1, 3, 7];
const requestsFeed = 3;

export const grpcTransport: Transport = ({ ports, secureContext, servername }, cursors, listener) => {
  const settings = { initialWindowSize: windowBytes };
  const session = connect(`https://127.0.0.1:${ports.grpc}`, { secureContext, servername, settings });
  session.on("connect", () => session.setLocalWindowSize(windowBytes));
  session.on("error", ({ message }) => listener.failed(message));
  for (const [at, feed] of (["deliveries", "reports"] as const).entries())
    call(session, "WatchFeed", listener, ([, cursor, uetrs = [], xml]) =>
      listener.entry(feed, String(cursor?.[0]), uetrs.map(String), String(xml?.[0])),
    ).end(frame(varint(1 << 3) + varint(at + 1) + field(2, cursors[feed])));
  const { request } = listener;
  if (request)
    call(session, "WatchFeed", listener, (entry) => request(String(entry[6]?.[0]), String(entry[2]?.[0]))).end(
      frame(varint(1 << 3) + varint(requestsFeed)),
    );
  // Answers have a stream of their own, so that they do not queue behind new payments.
  const [submit, answer] = [openSubmissions(session, listener), request && openSubmissions(session, listener)];
  return { submit, answer, close: () => session.destroy() };
};

function openSubmissions(session: ClientHttp2Session, listener: Listener): Connection["submit"] {
  const documents = call(session, "SubmitDocuments", listener, (result) => {
    if (result[2]?.[0] === outcomeAccepted) listener.accepted(String(result[1]?.[0]));
    else if (result[2]?.[0] === outcomeBusy) listener.throttled(String(result[1]?.[0]));
    else if (result[2]?.[0] !== outcomeReported)
      listener.failed(`a document was not accepted: ${JSON.stringify(result)}`);
  });
  const waiting: string[] = [];
  function flush(): void {
    while (waiting.length > 0) documents.write(frame(waiting.splice(0, documentsPerMessage).join("")));
  }
  return (id, xml) => {
    if (waiting.push(field(1, field(1, id) + field(2, xml))) === 1) setImmediate(flush);
  };
}

/** Values of a protobuf message by field number. Bytes are held as Latin-1 text throughout. */
type Fields = ((string | number)[] | undefined)[];

/** Opens a stream, and passes on each element of its responses' repeated field 1. */
function call(session: ClientHttp2Session, method: string, listener: Listener, onItem: (item: Fields) => void) {
  const path = `/gateway.v1.DocumentService/${method}`;
  const stream = session.request({
    ":method": "POST",
    ":path": path,
    "content-type": "application/grpc",
    te: "trailers",
  });
  for (const event of ["response", "trailers"])
    stream.on(event, (headers) => "grpc-status" in headers && listener.failed(`${method}: ${JSON.stringify(headers)}`));
  stream.on("error", ({ message }) => listener.failed(`${method}: ${message}`));
  let rest = "";
  let end: number | undefined;
  return stream.on("data", (chunk: Buffer) => {
    rest += chunk.toString("latin1");
    while (rest.length >= 5) {
      end ??= 5 + Buffer.from(rest.slice(1, 5), "latin1").readUInt32BE();
      if (rest.length < end) return;
      for (const item of decode(rest.slice(5, end))[1] ?? []) onItem(decode(String(item)));
      rest = rest.slice(end);
      end = undefined;
    }
  });
}

const varint = (value: number): string =>
  value < 128 ? String.fromCharCode(value) : String.fromCharCode((value & 127) | 128) + varint(value >>> 7);

const field = (number: number, bytes: string) => varint((number << 3) | 2) + varint(bytes.length) + bytes;

function frame(message: string): Buffer {
  const bytes = Buffer.from(`\0\0\0\0\0${message}`, "latin1");
  bytes.writeUInt32BE(message.length, 1);
  return bytes;
}

/** Reads varints and length-delimited fields; the service has no others. */
function decode(message: string): Fields {
  const fields: Fields = [];
  let at = 0;
  function readVarint(): number {
    const byte = message.charCodeAt(at++);
    return byte >= 128 ? byte - 128 + 128 * readVarint() : byte;
  }
  while (at < message.length) {
    const tag = readVarint();
    const value = readVarint();
    const isBytes = (tag & 7) === 2;
    fields[tag >> 3] ??= [];
    fields[tag >> 3]?.push(isBytes ? message.slice(at, at + value) : value);
    if (isBytes) at += value;
  }
  return fields;
}
