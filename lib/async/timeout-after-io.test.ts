import { createClient } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import { expect, test } from "vitest";
import { AdminService } from "../../protocol/proto/validator/v1/validator_pb.js";
import { withReadDeadline } from "../net/timeout-after-io-transport.ts";
import { startWorkerServer } from "../testing/worker-server.ts";
import { deadline } from "./timeout-after-io.ts";

const timeoutMs = 300;

test("a validator's response that arrived while the process was stalled does not time out", async () => {
  const server = await startWorkerServer("http2", "application/proto", "");
  const transport = createConnectTransport({ httpVersion: "2", baseUrl: server.url });
  const client = createClient(AdminService, withReadDeadline(transport));
  server.blockAtRequest(2 * timeoutMs);
  expect(await client.getStatus({}, { timeoutMs })).toMatchObject({ notReady: "" });
  await server.close();
});

test("nor does the response to a request with a deadline", async () => {
  const server = await startWorkerServer("http", "text/plain", "here");
  server.blockAtRequest(2 * timeoutMs);
  const answer = await fetch(server.url, { signal: deadline(timeoutMs) });
  expect(await answer.text()).toBe("here");
  await server.close();
});

test("without a response both time out", async () => {
  const server = await startWorkerServer("http2", "application/proto", "");
  const transport = createConnectTransport({ httpVersion: "2", baseUrl: server.url });
  const client = createClient(AdminService, withReadDeadline(transport));
  await expect(client.getStatus({}, { timeoutMs: 20 })).rejects.toThrow("deadline_exceeded");
  const silent = await startWorkerServer("http", "text/plain", "");
  await expect(fetch(silent.url, { signal: deadline(20) })).rejects.toThrow("timeout");
  await Promise.all([server.close(), silent.close()]);
});
