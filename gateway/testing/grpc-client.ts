/** A client of the gRPC service on bare HTTP/2, so that tests can also break the protocol. */
import { once } from "node:events";
import type { ClientHttp2Session, IncomingHttpHeaders, OutgoingHttpHeaders } from "node:http2";
import { create, type DescMessage, fromBinary, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import { encodeEnvelope, transformSplitEnvelope } from "@connectrpc/connect/protocol";
import { type DocumentResult, DocumentService, type Feed } from "../../protocol/proto/gateway/v1/gateway_pb.js";

const { submitDocuments, withdrawDocuments, watchFeed } = DocumentService.method;

interface TextDocument {
  readonly id?: string;
  readonly xml: string;
  readonly dryRun?: boolean;
  readonly atomic?: boolean;
  readonly traceparent?: string;
}

const frame = <Schema extends DescMessage>(schema: Schema, message: MessageInitShape<Schema>) =>
  encodeEnvelope(0, toBinary(schema, create(schema, message)));

export const frameDocuments = (documents: readonly TextDocument[]) =>
  frame(submitDocuments.input, { documents: documents.map((one) => ({ ...one, xml: Buffer.from(one.xml) })) });

function openCall<Output extends DescMessage>(
  session: ClientHttp2Session,
  { name, output }: { name: string; output: Output },
  headers: OutgoingHttpHeaders,
) {
  const path = `/${DocumentService.typeName}/${name}`;
  const stream = session.request({ ":method": "POST", ":path": path, "content-type": "application/grpc", ...headers });
  const status = new Promise<number | "cut">((resolve) => {
    const read = ({ "grpc-status": code }: IncomingHttpHeaders) => code !== undefined && resolve(Number(code));
    stream
      .on("response", read)
      .on("trailers", read)
      .on("error", () => {});
    stream.on("close", () => resolve("cut"));
  });
  const envelopes = transformSplitEnvelope(2 ** 30)(stream.iterator({ destroyOnReturn: false }))[
    Symbol.asyncIterator
  ]();
  return {
    stream,
    /** The gRPC status code; "cut" if the stream closes without one. */
    status,
    /** Resolves when the response's headers arrive. */
    opened: once(stream, "response").catch(() => {}),
    /** Reads a message; throws if the stream has ended. */
    async next() {
      const { done, value } = await envelopes.next();
      if (done) throw new Error(`the call ended with status ${await status}`);
      return fromBinary(output, value.data);
    },
  };
}

export function openSubmission(
  session: ClientHttp2Session,
  headers: OutgoingHttpHeaders = {},
  name = submitDocuments.name,
) {
  const call = openCall(session, { name, output: submitDocuments.output }, headers);
  const send = (documents: readonly TextDocument[]) => call.stream.write(frameDocuments(documents));
  async function read(count: number): Promise<DocumentResult[]> {
    const results = [];
    while (results.length < count) results.push(...(await call.next()).results);
    return results;
  }
  async function ask(document: TextDocument) {
    send([document]);
    const [result] = await read(1);
    return { ...result!, xml: Buffer.from(result!.xml).toString() };
  }
  return { ...call, send, read, ask };
}

export const openWithdrawal = (session: ClientHttp2Session, headers: OutgoingHttpHeaders = {}) =>
  openSubmission(session, headers, withdrawDocuments.name);

export function openFeed(session: ClientHttp2Session, feed: Feed, cursor = "", headers: OutgoingHttpHeaders = {}) {
  const call = openCall(session, watchFeed, headers);
  call.stream.end(frame(watchFeed.input, { feed, cursor }));
  return call;
}
