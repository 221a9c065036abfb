/** Screening with the real matcher, over mutual TLS. The first gateway holds in an outage, and the second refuses. */
import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { globSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { beforeAll, expect, test, vi } from "vitest";
import { outcomesIn, writeCancellationRequest, writeInstant } from "../../../gateway/testing/instant-fixtures.ts";
import { writeFile } from "../../../gateway/testing/pacs008-fixtures.ts";
import { issueCertificate, makeAuthority } from "../../../lib/testing/certificates.ts";
import { useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { banks, type Swarm, startSwarm } from "../../faults/attacks/mtls-swarm-fixture.ts";
import { openBank } from "../../payments/gateways/bank-client.ts";
import { type BankAtGateway, bankAtGateway, eventually } from "../../payments/schemes/bank-at-gateway.ts";
import { example, startScreeningService } from "./screening-service.ts";

vi.setConfig({ testTimeout: 180_000 });
const [portBase, servicePort] = [16_000, 16_030];
const directory = useLogDirectory("screening-");
const defer = useCleanup();
const at = (...path: string[]) => join(directory, ...path);
const [unlisted, listed, similar] = ["Erika Mustermann", "QUILLONEK, Zorvath", "Zorvat Quilonek"];
const invented = JSON.parse(readFileSync(join(example, "list.json"), "utf8"));
const setList = (entries: readonly object[]) => writeFileSync(at("list.json"), JSON.stringify(entries));
const startService = () => startScreeningService(servicePort, "--tls", at("service"), "--list", at("list.json"));

let swarm: Swarm;
let killService: () => Promise<void>;
/** At each gateway. */
let as: Record<"payer" | "payee" | "officer" | "foreigner", readonly [BankAtGateway, BankAtGateway]>;

beforeAll(async () => {
  const authority = await makeAuthority();
  async function issue(name: string) {
    const issued = await issueCertificate(authority, `CN=${name}`);
    mkdirSync(at(name));
    const files = { "tls.crt": issued.cert, "tls.key": issued.key, "ca.crt": authority.cert };
    for (const [file, text] of Object.entries(files)) writeFileSync(at(name, file), text);
    return issued;
  }
  const [officer, foreigner] = await Promise.all([
    issue("officer-7"),
    issue("officer-9"),
    issue("service"),
    issue("hook"),
  ]);
  setList([...invented, { schema: "Company", name: ["Harrowmere Bank"], codes: [banks.attacker] }]);
  killService = await startService();
  defer(() => killService());
  swarm = await startSwarm(directory, portBase, ["delegate", "banks"], {
    authority,
    accounts: { [banks.payer]: { queue: true, openingBalance: 100_000 } },
    screening: (bic, gateway) => ({
      url: `https://127.0.0.1:${servicePort}/`,
      secretFolder: at("hook"),
      ...(gateway === 0 && { onOutage: "Hold" }),
      desk: { [banks.payer]: ["CN=officer-7", `CN=${bic}`], [banks.payee]: ["CN=officer-9"] }[bic],
    }),
  });
  defer(swarm.close);
  const open = (bic: string, certificate: typeof officer) => {
    const [first, second] = swarm.gateways.map(({ clients }) =>
      bankAtGateway(bic, clients, authority.cert, certificate),
    );
    for (const each of [first, second]) defer(each!.close);
    return [first!, second!] as const;
  };
  const { payer, payee } = swarm.target.certificates;
  as = {
    payer: open(banks.payer, payer),
    payee: open(banks.payee, payee),
    officer: open(banks.payer, officer),
    foreigner: open(banks.payee, foreigner),
  };
});

function order(names: readonly string[], amount = "100.00") {
  const [messageId, payments] = [
    randomUUID().slice(4),
    names.map((debtorName) => ({ debtorName, amount, uetr: randomUUID() })),
  ];
  return { messageId, payments, uetrs: payments.map(({ uetr }) => uetr), xml: writeFile({ messageId, payments }) };
}
const send = async (gateway: 0 | 1, xml: string) => outcomesIn((await as.payer[gateway].post(xml, "?wait=30")).body);
const balance = async () => (await as.payer[1].get("/accounts")).accounts[0].balance;
const holdOf = (uetr: string | undefined) =>
  eventually(async () => {
    const found = (await as.officer[1].get("/desk/holds")).holds.find((hold: { uetr: string }) => hold.uetr === uetr);
    return found ?? Promise.reject(new Error("it is not held"));
  });

async function swarmHolds(gateway: number, ...args: readonly string[]): Promise<string> {
  const files = ["--cert", "tls.crt", "--key", "tls.key", "--ca", "ca.crt"];
  const url = `https://127.0.0.1:${swarm.gateways[gateway]!.clients}`;
  const command = [join(example, "../../../cli/main.ts"), "holds", ...args, "--gateway", url, ...files];
  return (await promisify(execFile)(process.execPath, command, { cwd: at("officer-7") })).stdout;
}

const file = order([unlisted, similar, "Ilsabet Tundrakova", listed]);
const inOutage = order([unlisted]);

test("a file's payments are cleared, held and refused, and the gateway keeps each verdict", async () => {
  expect(await send(0, file.xml)).toBe("ACSC PDNG PDNG RR04");
  const { verdicts } = await as.officer[0].get(`/desk/verdicts?messageId=${file.messageId}`);
  expect(verdicts).toMatchObject(
    ["refuse", "hold", "hold", "clear"].map((verdict) => ({ verdict, listVersion: expect.any(String) })),
  );
  const { details, screening } = await holdOf(file.uetrs[1]);
  expect(details).toContain(similar);
  expect(screening.caseReference).toBe(verdicts[2].caseReference);
  const alone = order([`${unlisted} und Zorvath Quillonek`]);
  expect(await send(1, alone.xml)).toBe("RR04");
  expect((await as.officer[1].get(`/desk/verdicts?messageId=${alone.messageId}`)).verdicts).toMatchObject([
    { verdict: "refuse" },
  ]);
  expect(await balance()).toBe("900.00");
});

test("only the debtor's desk decides, and the creditor is not notified", async () => {
  const { pendingId, uetr } = await holdOf(file.uetrs[1]);
  const tries = [as.payer, as.payee, as.foreigner].map(([bank]) => bank.send(`/desk/holds/${pendingId}/release`, ""));
  expect((await Promise.all(tries)).map(({ status }) => status)).toEqual([403, 403, 404]);
  expect((await as.officer[0].post(order([unlisted]).xml)).status).toBe(403);
  expect((await as.payer[0].post(writeCancellationRequest({ uetr }))).body).toContain("only your compliance desk");
  expect(await as.payee[0].get("/pending")).toEqual({ payments: [] });
  expect((await as.payee[0].send(`/payments/${uetr}`)).status).toBe(404);
});

test("with the service and a gateway's volume gone, nothing clears, and retries meet their holds", async () => {
  await killService();
  const once = openBank(swarm.target.ca, swarm.target.certificates.payer);
  defer(once.close);
  expect(await once.send(swarm.gateways[1]!.clients, "/iso20022", inOutage.xml)).toMatchObject({
    status: 503,
    body: expect.stringContaining("screening service"),
  });
  expect(await send(0, inOutage.xml)).toBe("PDNG");
  await swarm.gateways[0]!.replaceVolume();
  for (const gateway of [0, 1] as const) {
    expect(outcomesIn((await as.payer[gateway].post(file.xml)).body)).toBe("ACTC ACTC ACTC MS03");
    expect(await send(gateway, inOutage.xml)).toMatch(/^(PDNG|ACTC)$/);
  }
  expect(await swarmHolds(0, "list")).toMatch(/(outage.*){3}OVERDUE/s);
  expect(await balance()).toBe("900.00");
  expect(await send(1, writeInstant(order([listed])))).toBe("ACSC");
});

test("the desk releases and rejects without the service, and its decisions outlive the gateway", async () => {
  const [first, second] = [await holdOf(file.uetrs[1]), await holdOf(file.uetrs[2])];
  const released = await swarmHolds(0, "release", first.pendingId);
  expect(released).toMatch(/^Released by CN=officer-7 .* settled/);
  await swarm.gateways[0]!.replaceVolume();
  expect(await swarmHolds(0, "decision", first.pendingId)).toBe(released);
  expect(await swarmHolds(1, "release", first.pendingId)).toBe(released);
  expect(await swarmHolds(1, "reject", second.pendingId)).toContain("review-rejected");
  await expect(swarmHolds(0, "release", second.pendingId)).rejects.toThrow(/officer-7 decided .* to reject/);
  expect((await as.payee[1].entry("feed", first.uetr)).xml).toContain(similar);
  expect(outcomesIn((await as.payer[1].entry("reports", second.uetr, 1)).xml)).toBe("MS03");
  expect(await balance()).toBe("700.00");
});

test("the restarted service advises on what was held in its outage, and finds a listed participant", async () => {
  killService = await startService();
  const { pendingId, screening } = await holdOf(inOutage.uetrs[0]);
  expect(screening.verdict).toBe("clear");
  expect(await swarmHolds(1, "release", pendingId)).toContain("settled");
  await eventually(async () =>
    expect(await as.officer[0].get("/desk/participants")).toMatchObject({
      overdue: false,
      hits: [{ bic: banks.attacker }],
    }),
  );
});

test("a released payment without funds is queued, and of two opposite decisions one applies", async () => {
  const { xml, uetrs } = order([similar, similar], "5000.00");
  expect(await send(1, xml)).toBe("PDNG PDNG");
  expect(await swarmHolds(0, "release", (await holdOf(uetrs[0])).pendingId)).toContain("queued");
  const path = `/desk/holds/${(await holdOf(uetrs[1])).pendingId}`;
  const both = await Promise.all([as.officer[0].send(`${path}/release`, ""), as.officer[1].send(`${path}/reject`, "")]);
  expect(both.map(({ status }) => status).sort()).toEqual([200, 409]);
});

test("after the list has changed, a retry neither reads as refused nor pays again", async () => {
  setList([{ schema: "Person", name: [unlisted] }]);
  expect(await send(1, order([unlisted]).xml)).toBe("RR04");
  expect(outcomesIn((await as.payer[1].post(file.xml)).body)).toBe("ACTC ACTC ACTC MS03");
  expect(await send(1, writeFile({ messageId: "COPY", payments: file.payments.slice(0, 2) }))).toBe("DU03 DU03");
  expect(await balance()).toBe("600.00");
});

test("no name, score, case or officer is in a block, a log or a metric", async () => {
  const ports = [
    ...swarm.target.validators.map(({ metrics }) => metrics),
    ...swarm.gateways.map(({ clients }) => clients + 1),
  ];
  const metrics = (
    await Promise.all(ports.map(async (port) => (await fetch(`http://127.0.0.1:${port}/metrics`)).text()))
  ).join();
  const logs = globSync(at("*.log"))
    .map((path) => readFileSync(path, "utf8"))
    .join();
  const blocks = Buffer.from((await swarm.validators[0]!.getBlockRange({ fromHeight: 1n })).range);
  const isInBlock = (uetr: string) => blocks.includes(uetr.replaceAll("-", ""), 0, "hex");
  expect([...file.uetrs, ...inOutage.uetrs].map(isInBlock)).toEqual([true, true, true, false, true]);
  expect(blocks.includes("decision")).toBe(true);
  expect(logs).toContain("the screening service gives no verdicts");
  expect(metrics).toContain(`gateway_screening_directory_hits{bic="${banks.payer}"} 1`);
  for (const text of [metrics, logs, blocks.toString("latin1")])
    expect(text.match(/Zorvat|Quill?onek|Tundrakova|Mustermann|CASE-|officer-|"score"|0\.878571/gi)).toBeNull();
});
