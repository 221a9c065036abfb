import { once } from "node:events";
import { createServer, type ServerHttp2Stream } from "node:http2";
import { expect, test } from "vitest";
import { listenLocally } from "../../lib/testing/free-port.ts";
import { createValidatorSource } from "./validator-checkpoint-reader.ts";

test("a validator may send megabytes of a checkpoint in each round trip", async () => {
  const server = createServer();
  const port = await listenLocally(server);
  const source = createValidatorSource("far", `http://127.0.0.1:${port}`, undefined);
  const parts = Array.fromAsync(source.read({ height: 0, replay: 0 }, new AbortController().signal));
  const [stream] = (await once(server, "stream")) as [ServerHttp2Stream];
  await once(stream.resume(), "end");
  const { remoteSettings, state } = stream.session!;
  stream.respond({ ":status": 503 }, { endStream: true });
  stream.session!.close();
  server.close();
  await Promise.all([parts, once(server, "close")]);
  expect([remoteSettings.initialWindowSize, state.remoteWindowSize]).toEqual([8 << 20, 8 << 20]);
});
