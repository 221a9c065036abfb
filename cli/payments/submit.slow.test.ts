/** `submit`, `balance`, `proof fetch` and `proof verify` with the gateway or validator named on the command line. */
import { writeFileSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { testAccounts } from "../../gateway/testing/directory-fixture.ts";
import { accessFrom, startTlsGateway, type TlsGateway } from "../../gateway/testing/tls-gateway.ts";
import { issueCertificate, makeAuthority } from "../../lib/testing/certificates.ts";
import { until } from "../../operator/kube/testing/until.ts";
import { dateAt } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { SteppedSwarm } from "../../testkit/virtual-time/stepped-swarm.ts";
import { outputSchemas } from "../json-outputs.ts";
import { failure, parseDocumentedOutput } from "../testing/api-server-fixture.ts";
import { createHome, type Home } from "../testing/run-cli-process.ts";

const sample = join(import.meta.dirname, "../../manifests/samples/pacs.008.xml");

let home: Home;
let swarm: SteppedSwarm;
let gateway: string;
let served: TlsGateway;
/** One function for each response of the gateway, which throws if it violates the OpenAPI document. */
const responseChecks: (() => void)[] = [];

function recordResponse({ method = "", url = "" }: IncomingMessage, response: ServerResponse): void {
  // Node keeps the headers of `writeHead` readable only if another one was set before.
  response.setHeader("x-recorded", "true");
  const [write, end] = [vi.spyOn(response, "write"), vi.spyOn(response, "end")];
  const check = () => {
    const type = String(response.getHeader("content-type"));
    const body = [...write.mock.calls, ...end.mock.calls].map(([chunk]) => chunk).join("");
    served.contract(method, url.split("?")[0]!, response.statusCode, type)(body);
  };
  response.once("finish", () => responseChecks.push(check));
}

beforeAll(async () => {
  home = createHome();
  const root = await makeAuthority();
  swarm = await SteppedSwarm.start({ access: accessFrom(root) });
  swarm.settlesAtOnce = "none";
  swarm.scriptAll({ getAccounts: () => testAccounts(0, dateAt(Date.now())) });
  const { cert, key } = await issueCertificate(root, "CN=QSWADEFFXXX");
  writeFileSync(join(home.path, "bank.pem"), cert);
  writeFileSync(join(home.path, "bank.key"), key);
  served = await startTlsGateway(home.path, swarm, root);
  served.server.prependListener("request", recordResponse);
  gateway = served.url;
});
afterAll(async () => {
  await served.close();
  await swarm.close();
  home[Symbol.dispose]();
});
afterEach(() => {
  for (const check of responseChecks.splice(0)) check();
});

const tls = ["--cert", "bank.pem", "--key", "bank.key", "--ca", "ca.pem"];
const submit = (...more: string[]) =>
  home.run(["submit", "--today", sample, "--output", "json", "--gateway", gateway, ...more]);

describe("check", () => {
  const cases = join(import.meta.dirname, "../../gateway/cases");
  const wrong = join(cases, "20c-charge-bearer-unknown.xml");
  const copy = join(cases, "11a-copy-for-information.xml");
  const runCheck = (...args: string[]) => home.run(["bank", "check", "--today", ...args]);

  test("dry-runs files at the gateway, and submits none", async () => {
    const before = swarm.submissions.length;
    const files = [sample, wrong, copy];
    const { code, out, err } = await runCheck(...files, "--json", "--gateway", gateway, ...tls);
    expect([code, err, swarm.submissions.length]).toEqual([1, "", before]);
    const { files: checked } = parseDocumentedOutput(outputSchemas["bank check"], out);
    expect(checked.map(({ file, by }) => [file, by])).toEqual(files.map((file) => [file, "gateway"]));
    // The bank of these tests has a negative balance.
    expect(checked[0]?.faults).toContainEqual({
      element: expect.stringMatching(/^CdtTrfTxInf\[\d+\]$/),
      code: "AM04",
      message: "The balance would fall below the debit cap.",
      advice: expect.stringContaining("fund the account"),
    });
    expect(checked[1]).toMatchObject({
      status: "RJCT",
      faults: [
        { element: "CdtTrfTxInf[1]/ChrgBr", code: "CH16", message: "the code is none of DEBT, CRED, SHAR, SLEV" },
      ],
    });
    expect(checked[2]?.faults[0]?.message).toContain("copy for information");
    expect((await runCheck(sample, "--gateway", "http://127.0.0.1:1")).code).toBe(6);
  });

  test("works offline, and says which checks were skipped", async () => {
    const { code, out, err } = await runCheck(sample, "--offline");
    expect([code, err]).toEqual([0, "Participants, limits and balances were not checked.\n"]);
    expect(out).toMatch(/ACTC would be accepted; \d+ of \d+ payments are fine$/m);
    const bad = await runCheck(sample, wrong, "none.xml");
    expect(bad).toMatchObject(failure(1, /^There is no swarm.*none\.xml cannot be read/s));
    expect(bad.out).toMatch(
      /CdtTrfTxInf\[1\]\/ChrgBr +CH16 +the code is none of .* write the element as the message.s schema/,
    );
    expect((await runCheck("-", "--offline")).out).toMatch(/RJCT would be refused/);
  });
});

describe("submit --gateway", () => {
  test("waits until the file is settled", async () => {
    const running = home.start(["submit", "--today", sample, "--output", "json", "--gateway", gateway, ...tls]);
    await until(() => swarm.validator.services.status().queuedPayments > 0);
    await swarm.settle();
    const { code, out, err } = await running.ended;
    expect([code, err]).toEqual([0, ""]);
    const result = parseDocumentedOutput(outputSchemas.submit, out);
    expect(result.status).toBe("ACSC");
    expect(responseChecks).not.toEqual([]);
    expect(result.payments.length).toBeGreaterThan(0);
    expect(result.payments.every(({ status, reason }) => status === "ACSC" && reason === null)).toBe(true);
  });

  test("a timeout is no verdict, and a file that a block has executed cannot be withdrawn", async () => {
    const other = join(import.meta.dirname, "../../manifests/samples/pacs.008.001.02.xml");
    const args = ["--today", other, "--gateway", gateway, ...tls];
    const late = await home.run(["submit", ...args, "--timeout", "0.2"]);
    expect(late).toMatchObject(failure(5, /^No outcome within 0.2 s: .*The file may still settle/));
    await until(() => swarm.validator.services.status().queuedPayments > 0);
    await swarm.settle();
    const { code, out } = await home.run(["submit", ...args, "--no-wait", "--output", "json"]);
    expect(code).toBe(0);
    expect(parseDocumentedOutput(outputSchemas.submit, out)).toMatchObject({ status: "ACSC", milliseconds: null });
    expect(await home.run(["bank", "withdraw", ...args])).toMatchObject({
      code: 1,
      out: expect.stringContaining("ACSC settled"),
      err: expect.stringContaining("too late"),
    });
  });

  test("a file that was withdrawn stays rejected", async () => {
    const file = join(import.meta.dirname, "../../manifests/samples/first-payment.xml");
    const args = ["--today", file, "--gateway", gateway, ...tls];
    const running = home.start(["bank", "withdraw", ...args, "--output", "json"]);
    await until(() => swarm.validator.services.status().queuedPayments > 0);
    await swarm.settle();
    const { code, out } = await running.ended;
    expect([code, out]).toEqual([0, expect.stringContaining("DS02")]);
    expect(parseDocumentedOutput(outputSchemas["bank withdraw"], out).status).toBe("RJCT");
    expect(await home.run(["submit", ...args])).toMatchObject({ code: 1, out: expect.stringContaining("DS02") });
  });

  test("needs the right certificates", async () => {
    expect(await submit()).toMatchObject(failure(6, /does not answer \(.*certificate/));
    expect(await submit("--ca", "ca.pem")).toMatchObject(failure(4, "a client certificate is needed"));
    expect(await submit("--cert", "none.pem", "--key", "bank.key")).toMatchObject(
      failure(2, "The certificate cannot be used: "),
    );
    expect(await submit("--as", "QSWBUS33XXX", ...tls)).toMatchObject({
      code: 4,
      err: "The gateway refuses: this certificate does not act for this institution.\n",
    });
  });

  test("names a gateway or a devnet, by URL", async () => {
    expect(await submit("--swarm", "one")).toMatchObject(failure(2, "cannot be used with"));
    expect(await home.run(["submit", sample, "--gateway", "127.0.0.1:8443"])).toMatchObject(
      failure(2, "Use a URL such as"),
    );
    expect(await home.run(["submit", sample])).toMatchObject(
      failure(6, /^There is no swarm on this machine .*You can name a gateway with --gateway URL\.\n$/),
    );
  });
});

test("balance shows the accounts of the client certificate's bank", async () => {
  const json = await home.run(["balance", "--output", "json", "--gateway", gateway, ...tls]);
  expect(parseDocumentedOutput(outputSchemas.balance, json.out).accounts[0]).toMatchObject({
    currency: "EUR",
    balance: "-1.50",
  });
  const { code, out } = await home.run(["balance", "--gateway", gateway, ...tls]);
  expect(code).toBe(0);
  expect(out).toMatch(/^EUR +-1\.50 +0\.00 +0\.00 +98\.50 +2\.50 +10,000\.00 +5,000\.00 +\d{4}-\d\d-\d\d$/m);
  expect(await home.run(["balance", "QSWBUS33XXX", "--gateway", gateway, ...tls])).toMatchObject({
    code: 4,
    err: "The gateway refuses: this certificate does not act for this institution.\n",
  });
});

test("balance adds lines for an account's reservations, notices and due payments", async () => {
  const [euro, ...others] = testAccounts().accounts!;
  const ordered = { urgentReservation: 6_000n, urgentRemaining: 3_500n, floor: -1_000n, dueScheduled: 123_456n };
  swarm.scriptAll({ getAccounts: () => ({ accounts: [{ ...euro, ...ordered }, ...others] }) });
  onTestFinished(() => swarm.scriptAll({ getAccounts: () => testAccounts() }));
  const { out } = await home.run(["balance", "--gateway", gateway, ...tls]);
  expect(out.split("\n").filter((line) => line.includes(": "))).toEqual([
    "EUR reserved: urgent 35.00 of 60.00",
    "EUR available for: urgent 98.50, instant 63.50, other 63.50",
    "EUR notices at: floor -10.00",
    "EUR due today: queued 0.00, scheduled 1,234.56, under review 0.00, incoming 0.00",
  ]);
});

describe("proof --validator", () => {
  const uetr = "00000000-0000-4000-8000-000000000000";

  test("asks for the payments of every institution that the chain has", async () => {
    const found = await home.run(["proof", "fetch", uetr, "--validator", swarm.validators[0]?.url ?? ""]);
    expect(found).toMatchObject(failure(3, "no payment has this UETR."));
  });

  test("proof verify says what it cannot read", async () => {
    const none = await home.run(["proof", "verify", "x.proof", "--genesis", "genesis.json"]);
    expect([none.code, none.err]).toEqual([2, "x.proof cannot be read.\n"]);
  });
});
