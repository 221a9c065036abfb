/** The sample banks and their guide, against `npm start`. */

import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { creditor, debtor } from "../../../devnet/view/send-instant-payments.ts";
import { bookDeliveries, decideRequests, openBooks, readCredits } from "../../../examples/bank/bank.ts";
import { connect } from "../../../examples/bank/gateway.ts";
import { instantPayment } from "../../../examples/bank/messages.ts";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { paymentFile } from "../../../testkit/bank/payments.ts";
import { consoleRoute } from "../../../testkit/console-route.ts";
import { runDocCommands } from "../../../testkit/docs/command-runner.ts";
import { startDevnetProcess } from "../../../testkit/docs/devnet-process.ts";
import { install } from "../../../testkit/programs/programs.ts";
import { lazy, scenario, useLogDirectory } from "../../../testkit/scenario.ts";
import { startNginx } from "../../../testkit/servers/nginx.ts";
import { newYork } from "../../../testkit/swarm/manifests.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import { eventually } from "../../../testkit/wait.ts";
import { apiTypesHeader } from "../../../tools/gateway-api-types.ts";
import { type Command, openApiText } from "../generated/builds.ts";
import { payDuringLargeFile } from "../large-file.ts";
import { runOnce, samples } from "./builds.ts";

install("nginx");
const { base: portBase } = await reservePorts();
const url = `http://127.0.0.1:${portBase}`;
const root = join(import.meta.dirname, "../../..");
const directory = useLogDirectory("sample-bank-");
const env = { ...process.env, SWARM_DIR: directory, PORT_BASE: String(portBase), GATEWAY: url, BOOKS: directory };
const terminal = { directory: root, env, names: "integration/connect-a-bank.md#set-up" };
const terminalOf = (command: Command) => ({ ...terminal, env: { ...env, bank: command.join(" ") } });
const start = ["devnet/start.ts", "--port-base", String(portBase)];
const read = (file: string) => readFileSync(join(directory, file), "utf8");

function connectAs(bic: string) {
  const finished = new AbortController();
  onTestFinished(() => finished.abort());
  return connect({ url, bic, log: () => {}, signal: finished.signal });
}

/** Runs Stockholm's bank until the test ends. All languages keep the same books, and continue from each other's. */
function serve([program, ...args]: Command, gateway = url) {
  const bank = spawn(program, [...args, creditor.bic, "serve"], { cwd: root, env: { ...env, GATEWAY: gateway } });
  onTestFinished(() => void bank.kill());
  return bank;
}
const openCreditorBooks = () => openBooks(join(directory, `${creditor.bic}.sqlite`));

/** Returns the function that stops it. */
const firstStart = lazy(async () => {
  const devnet = await startDevnetProcess(directory, portBase);
  await devnet.waitForLine(/the sample banks have stopped/);
  return devnet.stop;
});

test("the guide generates a client in Go", async () => {
  const folder = await runOnce("go", (terminal) => runDocCommands("integration/connect-a-bank.md#go", terminal));
  expect(readFileSync(join(folder, "api.go"), "utf8")).toContain("SubmitFileWithBodyWithResponse");
});

describe("the quickstart", () => {
  beforeAll(() => firstStart());

  test("serves the document from which the samples' clients were generated", async () => {
    await runDocCommands("integration/connect-a-bank.md#set-up", terminal);
    await runDocCommands("integration/connect-a-bank.md#generate-a-client", terminal);
    expect(read("openapi.json")).toBe(openApiText);
    await runDocCommands("integration/connect-a-bank.md#typescript", terminal);
    const committed = readFileSync(join(root, "examples/bank/api.d.ts"), "utf8");
    expect(committed).toBe(apiTypesHeader(read("openapi.json")) + read("api.d.ts"));
  });

  test.for(samples)("runs the guide in %s, and the debtor books the return", async ([, command], { onTestFailed }) => {
    const terminal = terminalOf(command);
    await runDocCommands("integration/connect-a-bank.md#send-an-instant-payment", terminal);
    onTestFailed(() => void process.kill(Number(read("stockholm.pid"))));
    await runDocCommands("integration/connect-a-bank.md#decide-on-payments-to-you", terminal);
    await runDocCommands("integration/connect-a-bank.md#book-what-arrives", terminal);
    await runDocCommands("integration/connect-a-bank.md#return-a-payment", terminal);
    await runDocCommands("integration/connect-a-bank.md#fetch-a-statement", terminal);
    const books = openBooks(":memory:");
    bookDeliveries(connectAs(debtor.bic), books).catch(() => {});
    const returned = { uetr: read("paid").slice(0, 36), message: "pacs.004.001.09", amount: "25.00", currency: "EUR" };
    await eventually(() => expect(readCredits(books).at(-1)).toMatchObject(returned));
  });

  test("the bank decides 20 requests concurrently", async () => {
    const allAsked = Promise.withResolvers<string>();
    let asked = 0;
    decideRequests(connectAs(creditor.bic), () => {
      if (++asked === 20) allAsked.resolve("ACCP");
      return allAsked.promise;
    }).catch(() => {});
    const { send } = connectAs(debtor.bic);
    const sent = Array.from({ length: 20 }, () => send(instantPayment(randomUUID(), debtor, creditor, "1.00")));
    expect(await Promise.all(sent)).toMatchObject(sent.map(() => ({ status: "ACSC" })));
  });

  test.for(samples)("the bank in %s books each payment once, though it is killed five times", ([, command]) =>
    killWhileBooking(command),
  );

  for (const [language, command] of samples)
    scenario(`the bank in ${language} decides in time behind nginx while it books 8,000 payments`, () =>
      bookLargeFile(command),
    );

  // Last, because later payments of New York would queue behind this one.
  test("`swarm submit` waits through a hold but not for funds, and `swarm balance` shows the queue", async () => {
    const swarm = (...args: string[]) => runProcess(process.execPath, ["cli/main.ts", ...args], { cwd: root, env });
    const submit = (xml: string) => {
      writeFileSync(join(directory, "payment.xml"), xml);
      return swarm("submit", join(directory, "payment.xml"));
    };
    const from = { ...debtor, bic: "QSWBUS33XXX" };
    const pay = () => instantPayment(randomUUID(), from, creditor, "99000000.00").replace(/<PmtTpInf>.*/, "");
    const instant = pay().replace("</PmtId>", "$&<PmtTpInf><LclInstrm><Cd>INST</Cd></LclInstrm></PmtTpInf>");
    expect(await submit(instant)).toMatchObject({ code: 1, stdout: expect.stringContaining("AB05") });
    await connectAs(from.bic).send(pay());
    expect(await submit(pay())).toMatchObject({ code: 5, stdout: expect.stringContaining("waits for funds: ") });
    expect((await swarm("balance", from.bic)).stdout).toMatch(/^EUR +\S+ +0\.00 +99,000,000\.00 /m);
  });
});

async function bookLargeFile(command: Command): Promise<string> {
  await using proxy = await startNginx(url);
  using books = openCreditorBooks();
  const { send } = connectAs(debtor.bic);
  const bank = serve(command, proxy.url);
  // A first booking shows that the bank has started. This payment needs no decision.
  await Promise.all([once(bank.stderr, "data"), send(paymentFile(debtor.bic, creditor.bic).xml)]);
  const headers = { "content-type": "application/xml", "x-institution": newYork };
  const start = books.prepare("SELECT max(number) AS number FROM entries").get()!["number"]!;
  const booked = books.prepare("SELECT value ->> 'uetr' AS uetr FROM entries, json_each(payments) WHERE number > ?");
  return await payDuringLargeFile({
    sendFile: (body) => fetch(`${url}/iso20022`, { method: "POST", headers, body }),
    async payInstantly() {
      const uetr = randomUUID();
      const { status, reason } = await send(instantPayment(uetr, debtor, creditor, "1.00"));
      return { uetr, outcome: reason?.code ?? status };
    },
    delivered: () => booked.all(start).map(({ uetr }) => String(uetr)),
  });
}

async function killWhileBooking(command: Command): Promise<void> {
  const { send } = connectAs(debtor.bic);
  const sent = new Set<string>();
  const settled: string[] = [];
  let kills = 0;
  const payers = Array.from({ length: 8 }, async () => {
    while (kills < 5 || settled.length < 50) {
      const uetr = randomUUID();
      sent.add(uetr);
      if ((await send(instantPayment(uetr, debtor, creditor, "0.07"))).status === "ACSC") settled.push(uetr);
    }
  });
  for (; kills < 5; kills++) {
    const bank = serve(command);
    const before = settled.length;
    const ended = once(bank, "exit");
    for await (const line of createInterface(bank.stderr))
      if (line.startsWith("booked") && settled.length > before) bank.kill("SIGKILL");
    expect(await ended).toEqual([null, "SIGKILL"]);
  }
  serve(command);
  await Promise.all(payers);
  using books = openCreditorBooks();
  const booked = () => readCredits(books).flatMap(({ uetr }) => (sent.has(uetr) ? uetr : []));
  await eventually(() => expect(booked().sort()).toEqual(settled.sort()));
}

test("a second start on the same chain shows the four outcomes again", async () => {
  const stop = await firstStart();
  await stop();
  const { code, stdout, stderr } = await runProcess(process.execPath, [...start, "--once"], { cwd: root, env });
  expect([code, stderr]).toEqual([0, ""]);
  expect(stdout).toMatch(/An earlier start.*accepted +ACSC.*refused +RJCT AC04.*timed out +RJCT AB05.*returned +ACSC/s);
});

test("the guide's banks pay over mutual TLS, each at its own site", async () => {
  const sites = spawn(process.execPath, [...start, "--banks", "4"], {
    cwd: root,
    env,
    stdio: ["ignore", "pipe", "inherit"],
  });
  const ended = once(sites, "exit");
  onTestFinished(async () => {
    sites.kill("SIGINT");
    await ended;
  });
  let page = "";
  for await (const line of createInterface(sites.stdout)) {
    page = /the console is at (http:\S+)/.exec(line)?.[1] ?? "";
    if (page) break;
  }
  expect(page).not.toBe("");
  for (const [language, command] of samples) {
    await runDocCommands("integration/connect-a-bank.md#use-mutual-tls", terminalOf(command));
    expect(read("stockholm.log"), language).toMatch(/^booked pacs\.008/m);
  }
  // The console reads other sites' accounts too.
  let events = "";
  const { body } = await fetch(consoleRoute(page, "/events"), { signal: AbortSignal.timeout(60_000) });
  for await (const chunk of body!.pipeThrough(new TextDecoderStream())) {
    events += chunk;
    if (/"accounts".*\n/.test(events)) break;
  }
  expect(events).toContain(`{"bic":"${creditor.bic}","currency":"EUR","name":"","balance":"100000075.00"`);
});
