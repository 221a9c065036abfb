import { once } from "node:events";
import { Agent, createServer, type IncomingMessage, request } from "node:http";
import { expect, test } from "vitest";
import { listenLocally } from "../../lib/testing/free-port.ts";
import { createDrain } from "./drain.ts";

async function serve(path: (url: string, answer: (text: string) => void) => void) {
  const server = createServer((received, response) => path(received.url ?? "", (text) => void response.end(text)));
  const drain = createDrain(server);
  const port = await listenLocally(server);
  const agent = new Agent({ keepAlive: true });
  const fetchPath = async (url: string): Promise<IncomingMessage> => {
    const [response] = await once(request({ host: "127.0.0.1", port, path: url, agent }).end(), "response");
    return response.resume();
  };
  return { drain, fetchPath };
}

test("an in-flight request gets its response, with connection: close", async () => {
  let answer = (_: string) => {};
  const received = Promise.withResolvers<void>();
  const { drain, fetchPath } = await serve((url, respond) => {
    if (url === "/quick") return respond("done");
    answer = respond;
    received.resolve();
  });
  const slow = fetchPath("/slow");
  await received.promise;
  // The connection is idle afterwards and does not delay the shutdown.
  expect((await fetchPath("/quick")).headers.connection).toBe("keep-alive");
  const reported = Promise.withResolvers<void>();
  const ended = drain.end(new AbortController().signal, reported.promise);
  await expect(fetchPath("/quick")).rejects.toThrow();
  expect(drain.stopping.aborted).toBe(false);
  reported.resolve();
  await once(drain.stopping, "abort");
  answer("late");
  expect((await slow).headers.connection).toBe("close");
  await ended;
});

test("a stream whose entries do not arrive in time is ended cleanly, not cut off", async () => {
  const received = Promise.withResolvers<void>();
  let leave = () => {};
  const { drain, fetchPath } = await serve((_, respond) => {
    leave = () => respond("what there is");
    received.resolve();
  });
  drain.stopping.addEventListener("abort", () => leave());
  const reader = fetchPath("/");
  await received.promise;
  const reported = Promise.withResolvers<void>();
  const ended = drain.end(AbortSignal.timeout(10), reported.promise);
  expect((await reader).statusCode).toBe(200);
  reported.resolve();
  await ended;
});

test("a request that exceeds the grace period is cut off", async () => {
  const received = Promise.withResolvers<void>();
  const { drain, fetchPath } = await serve(() => received.resolve());
  const never = fetchPath("/");
  const cut = expect(never).rejects.toThrow();
  await received.promise;
  await drain.end(AbortSignal.timeout(10));
  await cut;
});
