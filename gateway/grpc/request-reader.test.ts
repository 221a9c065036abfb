import type { ServerHttp2Stream } from "node:http2";
import { PassThrough } from "node:stream";
import { create, toBinary } from "@bufbuild/protobuf";
import { encodeEnvelope } from "@connectrpc/connect/protocol";
import { expect, test, vi } from "vitest";
import { SubmitDocumentsRequestSchema as schema } from "../../protocol/proto/gateway/v1/gateway_pb.js";
import { type Call, createPacer } from "./call.ts";
import { readRequests } from "./request-reader.ts";

const requestWith = (id: string) => encodeEnvelope(0, toBinary(schema, create(schema, { documents: [{ id }] })));

test("a request after a silence waits for the pause, and those behind it wait for no other", async () => {
  const stream = new PassThrough();
  const call = { exchange: { releaseMessage() {} }, pacer: createPacer(), intake: new AbortController() } as Call;
  const firstPause = Promise.withResolvers<void>();
  const pause = vi.fn(() => new Promise<void>(() => {})).mockReturnValueOnce(firstPause.promise);
  const taken: string[] = [];
  const take = ({ documents }: { documents: { id: string }[] }) => void taken.push(documents[0]!.id);
  void readRequests(stream as unknown as ServerHttp2Stream, schema, call, take, pause);

  stream.write(requestWith("one"));
  await vi.waitFor(() => expect(pause).toHaveBeenCalled());
  for (const id of ["two", "three"]) stream.write(requestWith(id));
  expect(taken).toEqual([]);

  firstPause.resolve();
  await vi.waitFor(() => expect(taken).toEqual(["one", "two", "three"]));
});
