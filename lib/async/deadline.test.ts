import { createClient } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import { expect, test } from "vitest";
import { AdminService } from "../../protocol/proto/validator/v1/validator_pb.js";
import { patientTransport } from "../net/patient-transport.ts";
import { startServerBeside } from "../testing/late-process.ts";
import { deadline } from "./deadline.ts";

const timeoutMs = 300;

test("an answer that came while the process was late is an answer, to a call of a validator", async () => {
  const server = await startServerBeside("http2", "application/proto", "");
  const transport = createConnectTransport({ httpVersion: "2", baseUrl: server.url });
  const client = createClient(AdminService, patientTransport(transport));
  server.blockAtRequest(2 * timeoutMs);
  expect(await client.getStatus({}, { timeoutMs })).toMatchObject({ notReady: "" });
  await server.close();
});

test("and to a request with a deadline", async () => {
  const server = await startServerBeside("http", "text/plain", "here");
  server.blockAtRequest(2 * timeoutMs);
  const answer = await fetch(server.url, { signal: deadline(timeoutMs) });
  expect(await answer.text()).toBe("here");
  await server.close();
});

test("without an answer both end in time", async () => {
  const server = await startServerBeside("http2", "application/proto", "");
  const transport = createConnectTransport({ httpVersion: "2", baseUrl: server.url });
  const client = createClient(AdminService, patientTransport(transport));
  await expect(client.getStatus({}, { timeoutMs: 20 })).rejects.toThrow("deadline_exceeded");
  const silent = await startServerBeside("http", "text/plain", "");
  await expect(fetch(silent.url, { signal: deadline(20) })).rejects.toThrow("timeout");
  await Promise.all([server.close(), silent.close()]);
});
