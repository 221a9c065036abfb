import { createServer, type ServerResponse } from "node:http";
import { connect, type Socket } from "node:net";
import { afterEach, expect, test } from "vitest";
import { listenLocally } from "../testing/free-port.ts";
import { limitPipelining } from "./http-pipelining-limit.ts";

const closers: (() => void)[] = [];
afterEach(() => {
  for (const close of closers.splice(0)) close();
});

/** Sends that many requests at once to a server that answers by hand. */
async function send(count: number): Promise<{ client: Socket; urls: (string | undefined)[]; open: ServerResponse[] }> {
  const urls: (string | undefined)[] = [];
  const open: ServerResponse[] = [];
  const server = createServer(
    limitPipelining(({ url }, response) => {
      urls.push(url);
      open.push(response);
    }),
  );
  const serverPort = await listenLocally(server);
  const client = connect(serverPort, "127.0.0.1").on("error", () => {});
  closers.push(
    () => client.destroy(),
    () => server.close(),
  );
  client.write(Array.from({ length: count }, (_, i) => `GET /${i} HTTP/1.1\r\nHost: here\r\n\r\n`).join(""));
  return { client, urls, open };
}

test("pipelined requests are served sequentially", async () => {
  const { client, urls, open } = await send(3);
  client.resume();
  for (const served of [["/0"], ["/0", "/1"], ["/0", "/1", "/2"]]) {
    await expect.poll(() => urls).toEqual(served);
    open.at(-1)?.end("done");
  }
});

test("a thousand requests in one packet cost no more than one, and close the connection", async () => {
  const { client, urls, open } = await send(1_000);
  const closed = new Promise((resolve) => client.resume().once("close", resolve));
  await expect.poll(() => urls).not.toEqual([]);
  expect(open[0]?.req.socket.destroyed).toBe(true);
  await closed;
  expect(urls).toEqual(["/0"]);
});
