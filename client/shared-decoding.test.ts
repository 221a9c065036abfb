import { createServer } from "node:http2";
import { create, toBinary } from "@bufbuild/protobuf";
import { encodeEnvelope } from "@connectrpc/connect/protocol";
import { expect, onTestFinished, test } from "vitest";
import { SettledBlockSchema } from "../protocol/proto/validator/v1/validator_pb.js";
import { listen } from "../testkit/virtual-time/validators.ts";
import { createSharedDecoding } from "./shared-decoding.ts";
import { openValidatorPool } from "./validator-pool.ts";

/** Connects to validators that each stream one of these messages, and then keep the stream open. */
async function connect(...messages: readonly Uint8Array[]) {
  const closed = Promise.withResolvers<void>();
  const server = createServer(({ url }, response) => {
    response.once("close", closed.resolve).writeHead(200, { "content-type": "application/connect+proto" });
    response.write(encodeEnvelope(0, messages[Number(url.split("/")[1])]!));
  });
  const served = await listen(server);
  const config = { validators: messages.map((_, at) => ({ seat: `${at}`, url: `${served.url}/${at}` })) };
  const { validators, close } = openValidatorPool(config, { wrapTransport: createSharedDecoding() });
  onTestFinished(served.close);
  onTestFinished(close);
  const read = async (at: number) =>
    (await validators[at]!.client.watchSettlements({})[Symbol.asyncIterator]().next()).value;
  return { read, closed: closed.promise };
}

test("equal reports are one object, and an earlier forgery of their height does not replace them", async () => {
  const blocks = [0, 1, 1].map((settled) => create(SettledBlockSchema, { height: 7n, messages: [{ settled }] }));
  const { read } = await connect(...blocks.map((block) => toBinary(SettledBlockSchema, block)));
  const reports = [await read(0), await read(1), await read(2)];
  expect(reports).toEqual(blocks);
  expect(reports[2]).toBe(reports[1]);
});

test("a report with a malformed outcome fails, and its stream is closed", async () => {
  const { read, closed } = await connect(Uint8Array.of((SettledBlockSchema.field.messages.number << 3) | 2, 1, 0xff));
  await expect(read(0)).rejects.toThrow();
  await closed;
});
