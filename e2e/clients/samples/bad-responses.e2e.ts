/** The sample banks against responses that a real gateway does not give on demand. */
import { randomUUID } from "node:crypto";
import { mkdtempSync, readdirSync, readFileSync } from "node:fs";
import { createServer, type RequestListener, type ServerResponse } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { describe, expect, onTestFinished, test } from "vitest";
import { creditor, debtor } from "../../../devnet/view/send-instant-payments.ts";
import { instantPayment } from "../../../examples/bank/messages.ts";
import { listenLocally } from "../../../lib/testing/free-port.ts";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { repository } from "../../../testkit/programs/source.ts";
import { useLogDirectory } from "../../../testkit/scenario.ts";
import type { Command } from "../generated/builds.ts";
import { samples } from "./builds.ts";

type Answer = (response: ServerResponse) => unknown;

const directory = useLogDirectory("bad-responses-");
const uetr = randomUUID();
const time = new Date().toISOString();
const payment = instantPayment(uetr, debtor, creditor, "1.00");
const pay = ["pay", "1.00", debtor.bic, debtor.iban, "</Nm> & Co"];

function answer(status: number, type: string, body: string): Answer {
  return (response) => response.writeHead(status, { "content-type": type }).end(body);
}
const json = (status: number, value: object) => answer(status, "application/json", JSON.stringify(value));
const report = (status: string) => json(200, { status, time, reasons: [], payments: [{ status }] });
const gap = json(410, { status: 410, detail: "the blocks are gone", from: "9" });

function entryOf(xml: string, kind = "pacs.008") {
  const place = { cursor: "1", height: 1, position: 0, settled: time };
  return { ...place, kind, name: "pacs.008.001.08", messageId: "M", from: debtor.bic, uetrs: [uetr], xml };
}

const page = (xml: string, kind?: string): Answer => json(200, { entries: [entryOf(xml, kind)], next: "2" });

/** Starts a gateway that gives these answers in turn, and then reports a gap. Its feed `requests` stays silent. */
async function script(command: Command, ...answers: Answer[]) {
  const requests: { path: string; from: string | null; body: string }[] = [];
  const bank = await serveWith(command, async (request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? "", "http://gateway");
    if (pathname.endsWith("/requests")) return;
    requests.push({ path: pathname, from: searchParams.get("from"), body: await text(request) });
    (answers.shift() ?? gap)(response);
  });
  return { requests, ...bank };
}

/** Starts a gateway. `run` runs the bank's program against it. */
async function serveWith([program, ...args]: Command, listener: RequestListener) {
  const server = createServer(listener);
  onTestFinished(() => server.close().closeAllConnections());
  const GATEWAY = `http://127.0.0.1:${await listenLocally(server)}`;
  const env = { ...process.env, GATEWAY, BOOKS: mkdtempSync(join(directory, "books-")) };
  const run = (...words: string[]) =>
    runProcess(program, [...args, creditor.bic, ...words], { cwd: repository, env, timeout: 120_000 });
  return { books: env.BOOKS, run };
}

describe.each(samples)("the bank in %s", (_language, command) => {
  test("resends the same bytes until it has an outcome", async () => {
    const unknowns: Answer[] = [
      (response) => response.destroy(),
      json(500, { status: 500, detail: "internal error" }),
      answer(502, "text/html", "<html>Bad Gateway</html>"),
      answer(503, "text/html", "<html>Unavailable</html>"),
      answer(200, "application/json", '{"status":'),
      report("ACSP"),
    ];
    const { requests, run } = await script(command, ...unknowns, report("ACSC"));
    expect(await run(...pay)).toMatchObject({ code: 0, stdout: expect.stringMatching(/^\S{36} ACSC\n$/) });
    expect(requests).toEqual(Array(unknowns.length + 1).fill(requests[0]));
    expect(requests[0]?.body.match(/<\/Nm>| & /g)).toEqual(["</Nm>", "</Nm>"]);
  });

  test("keeps a file without an outcome, until it is resent or withdrawn", async () => {
    const noVerdict = json(403, { status: 403, detail: "the certificate is revoked" });
    const reasons = [{ code: "DS02", message: "withdrawn" }];
    const withdrawn = json(422, { status: "RJCT", time, reasons, payments: [] });
    const { books, requests, run } = await script(command, noVerdict, noVerdict, withdrawn);
    const sent = (await run(...pay)).stdout.trim();
    expect(await run("resend", sent)).toMatchObject({ code: 1 });
    expect(await run("withdraw", sent)).toMatchObject({ code: 0, stdout: `${sent} RJCT DS02 withdrawn\n` });
    const [first] = requests;
    expect(requests).toEqual([first, first, { ...first, path: "/iso20022/withdrawals" }]);
    expect(readdirSync(books)).toEqual([]);
  });

  test("prints why its file was refused", async () => {
    const reasons = [{ code: "FF01", message: "invalid" }];
    const { run } = await script(command, json(422, { status: "RJCT", time, reasons, payments: [] }));
    expect((await run(...pay)).stdout).toMatch(/ RJCT FF01 invalid\n$/);
  });

  test("books nothing from supplementary data, stops at a gap, and resumes from its books", async () => {
    const forged = `<SplmtryData><Envlp>${payment.replace(">1.00<", ">999.00<")}</Envlp></SplmtryData>`;
    const xml = `<Batch><Envelope>${payment.replace("</CdtTrfTxInf>", `${forged}$&`)}</Envelope></Batch>`;
    const cutOff = ["", '{"entries":['].map((body) => answer(200, "application/json", body));
    const { requests, run } = await script(command, ...cutOff, page(xml));
    expect(await run("serve")).toMatchObject({ code: 1, stderr: expect.stringContaining("the blocks are gone") });
    await run("serve");
    expect(requests.map(({ from }) => from)).toEqual(["0", "0", "0", "2", "1"]);
    expect((await run("credits")).stdout).toBe(`${uetr} pacs.008.001.08 ${debtor.bic} 1.00 EUR\n`);
  });

  test("books an entry once under two cursors, and another shard's at the same height too", async () => {
    const places = [
      ["p1", "0_p1.1"],
      ["p2", "0_p1.1_p2.1"],
      ["p1", "0_p1.1_p2.2"],
    ];
    const entries = places.map(([shard, cursor]) => ({ ...entryOf(payment), shard, cursor }));
    const { run } = await script(command, json(200, { entries, next: "2" }));
    await run("serve");
    expect((await run("credits")).stdout).toBe(`${uetr} pacs.008.001.08 ${debtor.bic} 1.00 EUR\n`.repeat(2));
  });

  test("stops at an erased entry", async () => {
    const { requests, run } = await script(command, page("", "erased"));
    expect(await run("serve")).toMatchObject({ code: 1, stderr: expect.stringContaining("no longer kept") });
    expect(requests).toHaveLength(1);
  });

  test("sets an entry with an entity aside, and books the next", async () => {
    const unreadable = `<!DOCTYPE Document [<!ENTITY a "9">]>${payment.replace(">1.00<", ">&a;<")}`;
    const entries = [entryOf(unreadable), { ...entryOf(payment), cursor: "2", position: 1 }];
    const { books, run } = await script(command, json(200, { entries, next: "2" }));
    expect((await run("serve")).stderr).toMatch(/set aside .*(entity|DOCTYPE|DTD)/);
    expect(readFileSync(join(books, "unread-hub-1-0.xml"), "utf8")).toBe(unreadable);
    expect((await run("credits")).stdout).toBe(`${uetr} pacs.008.001.08 ${debtor.bic} 1.00 EUR\n`);
  });

  test("decides one sender's request while those of another's burst hang", async () => {
    const burst = Array(200).fill({ ...entryOf(payment), from: "QSWBUS33XXX", messageId: "BURST" });
    const pages = [json(200, { entries: [...burst, entryOf(payment)], next: "2" })];
    const decided = Promise.withResolvers<void>();
    const { run } = await serveWith(command, async (request, response) => {
      if (request.url?.includes("/requests")) pages.shift()?.(response);
      else if (request.method === "GET") await decided.promise.then(() => gap(response));
      else if (!(await text(request)).includes("BURST")) decided.resolve();
    });
    expect((await run("serve")).stderr).toContain("the blocks are gone");
  });

  test("prints a whole statement, and never half of one", async () => {
    const whole = "<Document><Nm>Åsa 𠮷田</Nm></Document>";
    const { run } = await script(command, ...[whole, "<Document>"].map((xml) => answer(200, "application/xml", xml)));
    expect((await run("statement", "EUR")).stdout.trim()).toBe(whole);
    expect(await run("statement", "EUR")).toMatchObject({ code: 1, stdout: "" });
  });
});
