import { createServer } from "node:http2";
import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { Code } from "@connectrpc/connect";
import { pino } from "pino";
import { expect, onTestFinished, test } from "vitest";
import { listen } from "../../testkit/virtual-time/validators.ts";
import { createMetrics } from "../runtime/metrics.ts";
import { connectValidators } from "./validator-client.ts";

test("a validator's response of 160 MiB is read, and one more byte is refused", async () => {
  // The tag and the length take five bytes.
  let length = 160 * 2 ** 20 - 5;
  const server = createServer({ maxSessionMemory: 400 }, (_, response) => {
    response.writeHead(200, { "content-type": "application/proto" });
    response.write(new BinaryWriter().tag(1, WireType.LengthDelimited).uint32(length).finish());
    response.end(Buffer.alloc(length));
  });
  const served = await listen(server);
  const config = { validators: [{ seat: "a", url: served.url }], archives: [] };
  const { validators, close } = connectValidators(config, pino({ level: "silent" }), createMetrics());
  onTestFinished(served.close);
  onTestFinished(close);
  const read = async () => (await validators[0]!.client.getPrivate({})).contents[0]?.length;
  expect(await read()).toBe(length);
  length += 1;
  await expect(read()).rejects.toMatchObject({ code: Code.ResourceExhausted });
});
