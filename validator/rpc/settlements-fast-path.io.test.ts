import { once } from "node:events";
import { connect } from "node:http2";
import { buffer } from "node:stream/consumers";
import { Code } from "@connectrpc/connect";
import { endStreamFromJson } from "@connectrpc/connect/protocol-connect";
import { expect, onTestFinished, test } from "vitest";
import { allInstitutions } from "./services/settlement.ts";
import { createClients, scriptedHost, scriptedServices, settledBlock, startTestServer } from "./testing/servers.ts";

async function start() {
  const script = scriptedServices();
  const server = await startTestServer(scriptedHost(script.services));
  onTestFinished(() => server.rpc.close());
  return { ...server, script };
}

function post(url: string, body: Uint8Array, initialWindowSize = 65_535) {
  const session = connect(url, { settings: { initialWindowSize } });
  onTestFinished(() => session.destroy());
  const path = "/validator.v1.SettlementService/WatchSettlements";
  return session.request({ ":method": "POST", ":path": path, "content-type": "application/connect+proto" }).end(body);
}

const largeBlock = (at: number) => ({ ...settledBlock(at), messages: Array(2_000).fill(settledBlock(at).messages[0]) });

test("reports are those that the library sends, and end with UNAVAILABLE when the validator stops", async () => {
  const { url, rpc, script } = await start();
  script.blocks.push(largeBlock(2), { ...settledBlock(3), messages: [] });
  const watch = (protocol: "connect" | "grpc") =>
    createClients(url, {}, protocol)
      .settlement.watchSettlements({ fromHeight: 1n, institution: allInstitutions })
      [Symbol.asyncIterator]();
  const [ours, libraries] = [watch("connect"), watch("grpc")];
  for (const length of [1, 2_000, 0]) {
    const { value } = await ours.next();
    expect(value.messages).toHaveLength(length);
    expect(value).toEqual((await libraries.next()).value);
  }
  await Promise.all([expect(ours.next()).rejects.toMatchObject({ code: Code.Unavailable }), rpc.close()]);
});

test.each([
  ["no message", []],
  ["a cut message", [0, 0, 0, 0, 2, 8]],
  ["two messages", [0, 0, 0, 0, 0, 0, 0, 0, 0, 0]],
  ["a compressed message", [1, 0, 0, 0, 0]],
])("a request with %s is INVALID_ARGUMENT", async (_, body) => {
  const answer = await buffer(post((await start()).url, Uint8Array.from(body)));
  expect(endStreamFromJson(answer.subarray(5)).error?.code).toBe(Code.InvalidArgument);
});

test("no further block is read for a caller that does not read, and its call is counted when it leaves", async () => {
  const { url, script, metrics } = await start();
  let read = 0;
  script.services.settlements = async function* () {
    while (read < 10) yield largeBlock(++read);
  };
  const stream = post(url, new Uint8Array(5), 0);
  await once(stream, "response");
  stream.session!.destroy();
  await expect.poll(async () => (await metrics.scrape()).text).toMatch(/WatchSettlements.*canceled/);
  expect(read).toBe(1);
});
