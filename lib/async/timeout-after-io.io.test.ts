import { expect, test } from "vitest";
import { startWorkerServer } from "../testing/worker-server.ts";
import { deadline } from "./timeout-after-io.ts";

const timeoutMs = 300;

test("a response that arrived while the process was stalled does not time out", async () => {
  const server = await startWorkerServer("http", "text/plain", "here");
  server.blockAtRequest(2 * timeoutMs);
  const answer = await fetch(server.url, { signal: deadline(timeoutMs) });
  expect(await answer.text()).toBe("here");
  await server.close();
});

test("without a response the request times out", async () => {
  const silent = await startWorkerServer("http", "text/plain", "");
  await expect(fetch(silent.url, { signal: deadline(20) })).rejects.toThrow("timeout");
  await silent.close();
});
