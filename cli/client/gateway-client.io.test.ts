import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { expect, test, vi } from "vitest";
import { sampleFiles } from "../../devnet/view/send-sample-payments.ts";
import { writeFile } from "../../gateway/testing/pacs008-fixtures.ts";
import { listenLocally } from "../../lib/testing/free-port.ts";
import { groupThousands } from "../output/terminal-formatting.ts";
import { isFinal, readCreditTransfer, submitDocument, submitFile, withTodaysDate } from "./gateway-client.ts";
import { paymentTable } from "./payment-table.ts";

test("every sample file is read with its parties", () => {
  for (const file of sampleFiles()) {
    const read = readCreditTransfer(readFileSync(file));
    if (read.kind === "unreadable") throw new Error(`${file}: ${read.reason}`);
    expect(read.institution).toBe("QSWADEFFXXX");
    for (const { from, to, amount } of read.payments) {
      expect([from, to].every((bic) => bic.length === 11)).toBe(true);
      expect(Number(amount)).toBeGreaterThan(0);
    }
  }
});

test("a payment that states no UETR is given none", () => {
  const sample = sampleFiles().find((file) => file.endsWith(".001.02.xml")) ?? "";
  const read = readCreditTransfer(readFileSync(sample));
  expect(read.kind === "file" && new Set(read.payments.map(({ uetr }) => uetr))).toEqual(new Set([undefined]));
});

test("a file that is not a pacs.008 is unreadable, with a reason", () => {
  expect(readCreditTransfer(Buffer.from("hello"))).toMatchObject({
    kind: "unreadable",
    reason: expect.stringMatching(/^FF01 /),
  });
});

test("a stored file gets today's date, with any namespace prefix, and keeps every other byte", () => {
  const dated = withTodaysDate(Buffer.from("<p:Nm>Müller</p:Nm><p:IntrBkSttlmDt>2020-01-31</p:IntrBkSttlmDt>"));
  const today = /^<p:Nm>Müller<\/p:Nm><p:IntrBkSttlmDt>(?!2020)\d{4}-\d\d-\d\d<\/p:IntrBkSttlmDt>$/;
  expect(Buffer.from(dated).toString()).toMatch(today);
  const wide = Buffer.from("<Nm>Müller</Nm>", "utf16le");
  expect(wide.equals(withTodaysDate(wide))).toBe(true);
});

test.each<[number, Record<string, string>, string, object]>([
  [
    200,
    { "x-message-id": "A%20B" },
    '{"status":"ACSC","payments":[{"status":"ACSC"}]}',
    { kind: "accepted", messageId: "A B" },
  ],
  [422, {}, '{"status":"RJCT","reasons":[{"code":"AM10","message":"sum"}]}', { kind: "rejected" }],
  [
    429,
    { "retry-after": "3" },
    '{"status":429,"detail":"full"}',
    { kind: "busy", retryAfterSeconds: 3, reason: "full" },
  ],
  [
    403,
    {},
    '{"status":403,"detail":"no such institution"}',
    { kind: "failed", reason: "The gateway refuses: no such institution." },
  ],
  [410, {}, '{"detail":"pruned"}', { kind: "forgotten", reason: "The gateway gives no verdict: pruned." }],
  [200, {}, "<html>", { kind: "unreachable", reason: "The gateway's answer cannot be read." }],
  [504, { "retry-after": "3" }, "", { kind: "busy", reason: "HTTP 504" }],
])("an answer of %i with %j", async (status, headers, body, expected) => {
  const server = createServer((request, response) => {
    request.resume().once("end", () => response.writeHead(status, headers).end(body));
  });
  const port = await listenLocally(server);
  const url = `http://127.0.0.1:${port}`;
  expect(await submitFile(url, "QSWADEFFXXX", Buffer.from("<x/>"), { timeoutMs: 3_000 })).toMatchObject(expected);
  server.closeAllConnections();
  server.close();
});

test.each([
  [false, "/iso20022"],
  [true, "/iso20022/withdrawals"],
])("a file is sent again, unchanged, until it has an outcome (withdrawal: %s)", async (isWithdrawal, path) => {
  const statuses = [503, 429, 500, 422];
  const requests: string[] = [];
  await using server = createServer(async (request, response) => {
    requests.push(`${request.url} ${await text(request)}`);
    response.writeHead(statuses.shift()!, { "retry-after": "0" }).end('{"status":"RJCT"}');
  });
  const url = `http://127.0.0.1:${await listenLocally(server)}`;
  const result = await submitDocument(url, "QSWADEFFXXX", Buffer.from("<x/>"), { isWithdrawal });
  expect(result).toMatchObject({ kind: "rejected" });
  expect(requests).toEqual(Array(4).fill(`${path} <x/>`));
});

test("an unreachable gateway", async () => {
  const submission = await submitFile("http://127.0.0.1:9", "QSWADEFFXXX", Buffer.from("<x/>"));
  expect(submission).toMatchObject({ kind: "unreachable", reason: expect.stringContaining("does not answer") });
});

test("the client's timeout for the largest file exceeds the gateway's", async () => {
  const timeout = vi.spyOn(AbortSignal, "timeout");
  await submitFile("http://127.0.0.1:9", "QSWADEFFXXX", new Uint8Array(64 << 20));
  expect(timeout.mock.lastCall?.[0]).toBeGreaterThan(120_000);
});

test("a file is final when each of its payments is", () => {
  const status = (...each: string[]) => ({
    status: "PART",
    reasons: [],
    heights: [],
    payments: each.map((one) => ({ status: one })),
  });
  expect(isFinal(status("ACSC", "RJCT"))).toBe(true);
  expect(isFinal(status("ACSC", "ACSP"))).toBe(false);
  expect(isFinal({ ...status(), status: "PDNG" })).toBe(false);
});

test("a table shows each payment's status", () => {
  const payment = {
    uetr: "846d3bc3-b6e3-4a8e-b329-1fce3ad2d4c3",
    from: "QSWADEFFXXX",
    to: "QSWBUS33XXX",
    currency: "EUR",
  };
  const lines = paymentTable(
    [
      { ...payment, amount: "48250.00" },
      { ...payment, amount: "1500000.5" },
    ],
    {
      status: "PART",
      reasons: [],
      heights: [7],
      payments: [{ status: "ACSC" }, { status: "RJCT", reason: { code: "AM04", message: "No money." } }],
    },
    21.4,
  );
  // biome-ignore lint/suspicious/noControlCharactersInRegex: colours are not what is tested
  expect(lines.map((line) => line.replace(/\u001b\[\d+m/g, ""))).toEqual(
    [
      "UETR                                  from         to                 amount  settled after  status",
      "846d3bc3-b6e3-4a8e-b329-1fce3ad2d4c3  QSWADEFFXXX  QSWBUS33XXX     48,250.00 EUR          21 ms  ACSC settled",
      "846d3bc3-b6e3-4a8e-b329-1fce3ad2d4c3  QSWADEFFXXX  QSWBUS33XXX  1,500,000.5 EUR               RJCT rejected, AM04 No money.",
    ].map((line) => expect.stringMatching(new RegExp(`^${line.replace(/[.,]/g, "\\$&").replace(/ +/g, " +")}$`))),
  );
});

test("thousands get separators, decimals do not", () => {
  expect(["1", "999", "1000", "1234567.8901"].map(groupThousands)).toEqual(["1", "999", "1,000", "1,234,567.8901"]);
});

test("a payment through an intermediary is shown as going to that bank", () => {
  const before = "<IntrmyAgt1><FinInstnId><BICFI>QSWBUS33XXX</BICFI></FinInstnId></IntrmyAgt1>";
  const read = readCreditTransfer(Buffer.from(writeFile({ payments: [{ before }] })));
  expect(read).toMatchObject({ payments: [{ to: "QSWBUS33XXX" }] });
});
