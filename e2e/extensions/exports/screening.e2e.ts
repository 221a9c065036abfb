/** Screening with the real matcher, over mutual TLS. The first gateway holds in an outage, and the second refuses. */

import { randomUUID } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, vi } from "vitest";
import { saveCredentials } from "../../../devnet/sites/site.ts";
import { writeRecall } from "../../../gateway/testing/follow-up-documents.ts";
import { outcomesIn, writeInstant } from "../../../gateway/testing/instant-fixtures.ts";
import { writeFile } from "../../../gateway/testing/pacs008-fixtures.ts";
import { createAuthority } from "../../../operator/certificates/authority.ts";
import { type Bank, openBank } from "../../../testkit/bank/bank.ts";
import { scenario, step, useCleanup, useLogDirectory, useSwarm } from "../../../testkit/scenario.ts";
import { frankfurt, newYork, stockholm } from "../../../testkit/swarm/manifests.ts";
import { objectsOf } from "../../../testkit/swarm/objects.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";
import { banks, mixedSigning, threeBanks } from "../../../testkit/swarm/three-banks.ts";
import { eventually } from "../../../testkit/wait.ts";
import { example, startScreeningService } from "./screening-service.ts";

vi.setConfig({ testTimeout: 180_000 });

const directory = useLogDirectory("screening-");
const defer = useCleanup();
const at = (name: string) => join(directory, name);
const [unlisted, listed, similar] = ["Erika Mustermann", "QUILLONEK, Zorvath", "Zorvat Quilonek"];
const invented = JSON.parse(readFileSync(join(example, "list.json"), "utf8"));
const setList = (entries: readonly object[]) => writeFileSync(at("list.json"), JSON.stringify(entries));
const { base: port } = await reservePorts();
const startService = () => startScreeningService(directory, port, "--tls", at("service"), "--list", at("list.json"));

// From 3.13 on, Python demands the key identifiers of RFC 5280, which the operator's certificates have.
const validMs = 86_400_000;
const authority = await createAuthority({ subject: "CN=authority", validMs, now: Date.now });
const hook = await authority.issue({ subject: "CN=hook", validMs });
const hookSecret = { "tls.crt": hook.certificate, "tls.key": hook.key, "ca.crt": authority.certificate };
const institutions = banks.map((bic) => ({
  bic,
  screening: { url: `https://127.0.0.1:${port}/`, secretName: "hook", onOutage: "Hold" },
}));
const shared = useSwarm(
  "quickstart",
  { ...threeBanks({ [frankfurt]: { queue: true, balance: "1000.00" } }), gateway: { replicas: 2, institutions } },
  {
    people: { [frankfurt]: { "officer-7": ["screen"] }, [stockholm]: { "officer-9": ["screen"] } },
    prepare: (cluster) => objectsOf(cluster).createSecret("hook", hookSecret),
    configure(pod, config) {
      if (pod.name.endsWith("gateway-1"))
        for (const { screening } of config.institutions) screening.onOutage = "Refuse";
      return mixedSigning.configure!(pod, config);
    },
  },
);
let swarm: Swarm;
let killService: () => Promise<void>;
let payer: Bank;
let payee: Bank;
let officer: Bank;

async function openDesk(bic: string, subject: string): Promise<Bank> {
  const desk = openBank({
    bic,
    tls: await swarm.issue(subject),
    gateways: () => swarm.gateways().map(({ url }) => url),
  });
  defer(() => desk.close());
  return desk;
}

beforeAll(async () => {
  const { certificate, key } = await authority.issue({ subject: "CN=service", addresses: ["127.0.0.1"], validMs });
  saveCredentials(at("service"), { cert: certificate, key, ca: authority.certificate });
  setList([...invented, { schema: "Company", name: ["Harrowmere Bank"], codes: [newYork] }]);
  killService = await startService();
  defer(() => killService());
  swarm = await shared();
  payer = swarm.bank(frankfurt);
  payee = swarm.bank(stockholm);
  officer = await openDesk(frankfurt, "CN=officer-7");
});

function order(names: readonly string[], amount = "100.00") {
  const messageId = randomUUID().slice(4);
  const payments = names.map((debtorName) => ({ debtorName, amount, uetr: randomUUID() }));
  return { messageId, payments, uetrs: payments.map(({ uetr }) => uetr), xml: writeFile({ messageId, payments }) };
}
const send = async (gateway: 0 | 1, xml: string) => outcomesIn((await payer.at(gateway).post(xml, "?wait=30")).body);
const holdOf = (uetr: string | undefined) =>
  eventually(async () => {
    const { holds } = await officer.at(1).get("/desk/holds");
    return holds.find((hold: { uetr: string }) => hold.uetr === uetr) ?? expect.fail(`${uetr} is not held`);
  });
const decide = (desk: Bank, pendingId: string, action: "release" | "reject") =>
  desk.send(`/desk/holds/${pendingId}/${action}`, { method: "POST" });

async function swarmHolds(gateway: number, ...args: readonly string[]): Promise<string> {
  const files = saveCredentials(at("officer"), await swarm.issue("CN=officer-7"));
  const options = Object.entries(files).flatMap(([option, file]) => [`--${option}`, file]);
  const { code, stdout, stderr } = await swarm.cli(
    "bank",
    "holds",
    ...args,
    "--gateway",
    swarm.gateway(gateway).url,
    ...options,
  );
  if (code !== 0) throw new Error(stderr);
  return stdout;
}

const file = order([unlisted, similar, "Ilsabet Tundrakova", listed]);
const inOutage = order([unlisted]);

const screened = step(
  "a file's payments are cleared, held and refused, and every gateway has a refusal's verdict",
  async () => {
    expect(await send(0, file.xml)).toBe("ACSC PDNG PDNG RR04");
    const { verdicts } = await officer.at(1).get(`/desk/verdicts?messageId=${file.messageId}`);
    const references = { listVersion: expect.any(String), caseReference: expect.any(String) };
    expect(verdicts).toMatchObject([{ uetr: file.uetrs[3], verdict: "refuse", ...references }]);
    const { details, screening } = await holdOf(file.uetrs[1]);
    expect(details).toContain(similar);
    expect(screening).toMatchObject({ verdict: "hold", ...references });
    const alone = order([`${unlisted} und Zorvath Quillonek`]);
    expect(await send(1, alone.xml)).toBe("RR04");
    expect((await officer.at(1).get(`/desk/verdicts?messageId=${alone.messageId}`)).verdicts).toMatchObject([
      { verdict: "refuse" },
    ]);
    const inReference = writeFile({ messageId: "REFERENCE", payments: [{ uetr: randomUUID(), endToEndId: listed }] });
    expect(await send(0, inReference)).toBe("RR04");
    expect(await payer.balance()).toBe(900_00);
  },
);

scenario("only the debtor's desk decides, and the creditor is not notified", async () => {
  await screened();
  const { pendingId, uetr } = await holdOf(file.uetrs[1]);
  const foreigner = await openDesk(stockholm, "CN=officer-9");
  const tries = [payer, payee, foreigner].map((bank) => decide(bank, pendingId, "release"));
  expect((await Promise.all(tries)).map(({ status }) => status)).toEqual([403, 403, 404]);
  expect((await officer.at(0).post(order([unlisted]).xml)).status).toBe(403);
  expect((await payer.at(0).post(writeRecall({ uetr }))).body).toContain("only your compliance desk");
  expect(await payee.at(0).get("/pending")).toMatchObject({ payments: [], total: 0 });
  expect((await payee.at(0).send(`/payments/${uetr}`)).status).toBe(404);
});

const interrupted = step(
  "with the service gone and a gateway restarted, nothing clears, and retries meet their holds",
  async () => {
    await screened();
    await killService();
    expect(await payer.at(1).request("/iso20022", { body: inOutage.xml })).toMatchObject({
      status: 503,
      body: expect.stringContaining("screening service"),
    });
    expect(await send(0, inOutage.xml)).toBe("PDNG");
    await swarm.gateway(0).restart();
    for (const gateway of [0, 1] as const) {
      expect(outcomesIn((await payer.at(gateway).post(file.xml)).body)).toBe("ACSC PDNG PDNG RR04");
      expect(await send(gateway, inOutage.xml)).toBe("PDNG");
    }
    expect(await swarmHolds(0, "list")).toMatch(/(outage.*){3}OVERDUE/s);
    expect(await payer.balance()).toBe(900_00);
    expect(await send(1, writeInstant(order([listed])))).toBe("ACSC");
  },
);

const decided = step(
  "the desk releases and rejects without the service, and its decisions outlive the gateway",
  async () => {
    await interrupted();
    const [first, second] = [await holdOf(file.uetrs[1]), await holdOf(file.uetrs[2])];
    const released = await swarmHolds(0, "release", first.pendingId);
    expect(released).toMatch(/^Released by officer-7 .* settled/);
    await swarm.gateway(0).restart();
    expect(await swarmHolds(0, "decision", first.pendingId)).toBe(released);
    expect(await swarmHolds(1, "release", first.pendingId)).toBe(released);
    expect(await swarmHolds(1, "reject", second.pendingId)).toContain("review-rejected");
    await expect(swarmHolds(0, "release", second.pendingId)).rejects.toThrow(/officer-7 decided .* to reject/);
    expect((await payee.at(1).entry("feed", first.uetr)).xml).toContain(similar);
    expect(outcomesIn((await payer.at(1).entry("reports", second.uetr, 1)).xml)).toBe("MS03");
    expect(await payer.balance()).toBe(700_00);
  },
);

const advised = step(
  "the restarted service advises on what was held in its outage, and finds a listed participant",
  async () => {
    await decided();
    killService = await startService();
    const { pendingId, screening } = await holdOf(inOutage.uetrs[0]);
    expect(screening.verdict).toBe("clear");
    expect(await swarmHolds(1, "release", pendingId)).toContain("settled");
    await eventually(async () =>
      expect(await officer.at(0).get("/desk/participants")).toMatchObject({
        overdue: false,
        hits: [{ bic: newYork }],
      }),
    );
  },
);

scenario("a released payment without funds is queued, and of two opposite decisions one applies", async () => {
  await advised();
  const { xml, uetrs } = order([similar, similar], "5000.00");
  expect(await send(1, xml)).toBe("PDNG PDNG");
  expect(await swarmHolds(0, "release", (await holdOf(uetrs[0])).pendingId)).toContain("queued");
  const { pendingId } = await holdOf(uetrs[1]);
  const both = await Promise.all([
    decide(officer.at(0), pendingId, "release"),
    decide(officer.at(1), pendingId, "reject"),
  ]);
  expect(both.map(({ status }) => status).sort()).toEqual([200, 409]);
});

const retried = step("after the list has changed, a retry neither reads as refused nor pays again", async () => {
  await advised();
  setList([{ schema: "Person", name: [unlisted] }]);
  expect(await send(1, order([unlisted]).xml)).toBe("RR04");
  expect(outcomesIn((await payer.at(1).post(file.xml)).body)).toBe("ACSC ACSC MS03 RR04");
  expect(await send(1, writeFile({ messageId: "COPY", payments: file.payments.slice(0, 2) }))).toBe("DU03 DU03");
  expect(await payer.balance()).toBe(600_00);
});

scenario(
  "no name, score or case is in a block, log or metric, and only the security log says who decided",
  async () => {
    await retried();
    const metrics = (await Promise.all(swarm.pods().map((pod) => pod.metrics()))).join();
    const logs = [...swarm.logs().values()].flat().join("\n");
    const blocks = Buffer.from((await swarm.validator(0).settlement.getBlockRange({ fromHeight: 1n })).range);
    const isInBlock = (uetr: string) => blocks.includes(uetr.replaceAll("-", ""), 0, "hex");
    // The refused payment has a record too, which makes its refusal final.
    expect([...file.uetrs, ...inOutage.uetrs].map(isInBlock)).toEqual([true, true, true, true, true]);
    expect(blocks.includes("decision")).toBe(true);
    expect(logs).toContain("the screening service gives no verdicts");
    expect(metrics).toContain(`gateway_screening_directory_hits{bic="${frankfurt}"} 1`);
    for (const text of [metrics, logs, blocks.toString("latin1")])
      expect(text.match(/Zorvat|Quill?onek|Tundrakova|Mustermann|CASE-|"score"|0\.878571/gi)).toBeNull();
    expect(logs).toContain('"principal":"officer-7"');
    const otherLogs = logs.replace(/^.*"event":"security".*$/gm, "");
    // The expiry of a certificate is reported under the name of everybody who has called, whatever they did.
    const otherMetrics = metrics.replace(/^deadline_timestamp_seconds\{kind="bank-person",.*$/gm, "");
    for (const text of [otherMetrics, otherLogs]) expect(text).not.toContain("officer-");
    // Access is public, but who decided is not: the chain names the officer who did as often as the one who did not.
    const mentions = (name: string) => blocks.toString("latin1").split(name).length - 1;
    expect(mentions("officer-7")).toBe(mentions("officer-9"));
  },
);
