/**
 * Streams settlements in Connect's protocol without the library, which would copy each report three times for each
 * gateway (docs/internals/detours-for-speed.md). The library handles gRPC, and everything else that the protocols allow.
 */
import { once } from "node:events";
import type { Http2ServerRequest, Http2ServerResponse, IncomingHttpHeaders } from "node:http2";
import { create, type DescMessage, fromBinary, type Message, toBinary } from "@bufbuild/protobuf";
import { BinaryWriter } from "@bufbuild/protobuf/wire";
import { Code, ConnectError, type ContextValues, type MethodImplSpec } from "@connectrpc/connect";
import { encodeEnvelope } from "@connectrpc/connect/protocol";
import { endStreamFlag, endStreamToJson } from "@connectrpc/connect/protocol-connect";
import { viewOf } from "../../protocol/codec/binary-reader-writer.ts";
import { SettlementService } from "../../protocol/proto/validator/v1/validator_pb.js";
import { callerGone, invalid } from "./errors.ts";
import { contextOf, discardRest, readAll } from "./unary-fast-path.ts";

type StreamCall = MethodImplSpec & { readonly kind: "server_streaming" };

const contentType = "application/connect+proto";
/** An envelope begins with a byte of flags and the length of its message. */
const prefixBytes = 5;

/** Returns whether the request asks for settlements, is uncompressed, is no JSON, and has no deadline. */
export const isSettlementsFastPath = (call: MethodImplSpec, headers: IncomingHttpHeaders): call is StreamCall =>
  call.method === SettlementService.method.watchSettlements &&
  headers[":method"] === "POST" &&
  headers["content-type"] === contentType &&
  headers["connect-content-encoding"] === undefined &&
  headers["connect-timeout-ms"] === undefined;

/** Resolves when the stream has ended, which `shutdown` does with its reason. `onChunk`: as for `handleUnary`. */
export async function streamSettlements(
  { method, impl }: StreamCall,
  values: ContextValues,
  request: Http2ServerRequest,
  response: Http2ServerResponse,
  onChunk: (piece: Uint8Array) => Uint8Array,
  shutdown: AbortSignal,
): Promise<void> {
  const context = contextOf(method, values, request, shutdown);
  request.once("close", () => context.abort(callerGone()));
  // The headers go out with the first report.
  response.setHeader("content-type", contentType);
  let failure: ConnectError | undefined;
  try {
    const input = fromBinary(method.input, onlyMessageOf(await readAll(request, onChunk)));
    const reports = impl(input, context)[Symbol.asyncIterator]();
    try {
      for (let report = await reports.next(); !report.done; report = await reports.next()) {
        if (!writeEnvelope(response, method.output, create(method.output, report.value)))
          await once(response, "drain", { signal: context.signal });
      }
    } catch (error) {
      // The handler frees what it holds, and counts how the call has ended.
      await reports.throw?.(error);
      throw error;
    }
  } catch (error) {
    failure = error instanceof ConnectError ? error : new ConnectError("internal error", Code.Internal);
    if (failure.code === Code.ResourceExhausted) await discardRest(request);
  }
  const end = JSON.stringify(endStreamToJson(new Headers(), failure, undefined));
  response.end(encodeEnvelope(endStreamFlag, Buffer.from(end)));
}

function onlyMessageOf(body: Uint8Array): Uint8Array {
  if (body.length < prefixBytes || body[0] !== 0 || viewOf(body).getUint32(1) !== body.length - prefixBytes)
    throw invalid("request", "must be one uncompressed message");
  return body.subarray(prefixBytes);
}

/** Fields that are encoded already, which a message holds as unknown ones, are not copied. Returns like `write`. */
function writeEnvelope(response: Http2ServerResponse, schema: DescMessage, message: Message): boolean {
  const prefix = Buffer.alloc(prefixBytes);
  const parts: Uint8Array[] = [toBinary(schema, message, { writeUnknownFields: false })];
  for (const { no, wireType, data } of message.$unknown ?? [])
    parts.push(new BinaryWriter().tag(no, wireType).finish(), data);
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  prefix.writeUInt32BE(length, 1);
  let hasRoom = true;
  response.cork();
  for (const part of [prefix, ...parts]) hasRoom = response.write(part);
  response.uncork();
  return hasRoom;
}
