/** Every role calls every operation of real servers, over TLS. Exactly those that the table names get an answer. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { expect, onTestFinished, test } from "vitest";
import type { ConsoleSource } from "../../cli/console/data-source.ts";
import { startConsole } from "../../cli/console/server.ts";
import { startDesk } from "../../cli/desk/server.ts";
import { permissions } from "../../gateway/api/permissions.ts";
import { secretOf } from "../../gateway/netting/bank-writer.ts";
import { writeRecall, writeReturn } from "../../gateway/testing/follow-up-documents.ts";
import type { Issued } from "../../lib/testing/certificates.ts";
import { spec as specSchema } from "../../operator/api/spec/spec.ts";
import { withEdits } from "../../operator/api/testing/invalid-specs.ts";
import { groupCertificates } from "../../operator/objects/gateway-groups.ts";
import { operatorSubject, tlsSubjectOf } from "../../operator/objects/names.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { idOf } from "../../protocol/codec/pending-payment.ts";
import { bankRoles } from "../../protocol/ledger/state/institutions/access.ts";
import { createClients } from "../../validator/rpc/testing/servers.ts";
import { expand } from "./fields.ts";
import { type OperationRow, operations, type Role, roles } from "./table.ts";
import { call, newPayment, type Paid, pay } from "./testing/calls.ts";
import { allObjects, namespace, podsIn } from "./testing/pods.ts";
import { type Answer, callGateway, callRpc, type Ids, type Topic } from "./testing/requests.ts";
import { frankfurt, newYork, singapore, stockholm, swarmName } from "./testing/resources.ts";
import { suspectName } from "./testing/services.ts";
import { issue, otherSitesSubject, type Site, startSite, subjectOf } from "./testing/site.ts";
import { operationsByServer, servicesOf } from "./testing/surfaces.ts";

const allRoles = Object.keys(roles) as Role[];
const marked = { name: "Ingeborg Wiesenthal", amount: "7351.29" };

/** Returns the certificates of each role. A component's are those that its pods mount. */
async function certificatesOf(site: Site): Promise<Record<Role, readonly Partial<Issued>[]>> {
  const { swarm, editor, otherSite, banks } = site.authorities;
  const pods = podsIn(allObjects(site.spec, site.chain, site.platform));
  const mounted = (component: string) => pods.filter((pod) => pod.component === component).map(site.identityOf);
  const subjects = [
    subjectOf("pay", frankfurt),
    subjectOf("read", frankfurt),
    tlsSubjectOf(swarmName, namespace, "gateway"),
  ];
  const own = async (role: string) => [await site.bankCertificate(role, frankfurt)];
  async function groupOf(bic: string) {
    const edits = { "gateway.groups": [{ name: "some" }], "gateway.institutions": [{ bic, group: "some" }] };
    const [{ subject, names } = assert.fail()] = groupCertificates(
      swarmName,
      namespace,
      specSchema.parse(withEdits(site.spec, edits)),
    );
    return [await issue(swarm, subject, names)];
  }
  const thirds = [...subjects, ...bankRoles.map((role) => subjectOf(role, singapore))];
  return {
    nobody: [{}, ...(await Promise.all(subjects.map((subject) => issue(editor, subject))))],
    read: await own("read"),
    pay: await own("pay"),
    enter: await own("enter"),
    approve: await own("approve"),
    screen: await own("screen"),
    "third bank": await Promise.all(thirds.map((subject) => issue(banks.get(singapore)!, subject))),
    "other site": [await issue(otherSite, otherSitesSubject)],
    validator: mounted("validator"),
    gateway: mounted("gateway"),
    "own group": await groupOf(frankfurt),
    "other group": await groupOf(singapore),
    archiver: mounted("archiver"),
    checkpoint: mounted("checkpoint"),
    exporter: mounted("exporter"),
    "netting-agent": mounted("netting-agent"),
    relayer: mounted("relayer"),
    operator: [await issue(swarm, operatorSubject)],
    reader: [await issue(swarm, tlsSubjectOf(swarmName, namespace, "reader"))],
    "console user": [{}],
  };
}

/** Frankfurt has paid Stockholm. Two more of its payments wait: one for an officer, and one for a second person. */
async function startWithPayments() {
  const site = await startSite({ controls: { approveEntries: true } });
  const gateway = (await site.runGateway(site.podsOf("gateway")[0]!)) ?? assert.fail("no gateway");
  onTestFinished(gateway.close);
  const payment = await pay(site, gateway.port, marked);
  const held = await pay(site, gateway.port, { ...marked, name: `${suspectName} ${marked.name}` });
  const entered = await pay(site, gateway.port, marked, "enter");
  const [hold, entry] = site.swarm.pending().map((each) => toHex(idOf(each)));
  const ids = ({ uetr, messageId }: Paid, id = "0".repeat(32)) => ({ uetr, messageId, id });
  const payments = { settled: ids(payment), desk: ids(held, hold), approvals: ids(entered, entry ?? assert.fail()) };
  const topic: Topic = { bic: frankfurt, payments, document: payment.body };
  return { site, gateway, payment, topic, certificates: await certificatesOf(site) };
}

type Asks = (certificate: Partial<Issued>, operation: string, role: Role) => Promise<{ readonly isRefused: boolean }>;

/** Returns where the answers differ from the rows. A role has an answer if any of its certificates gets one. */
async function findDifferences(
  rows: readonly OperationRow[],
  certificates: Record<Role, readonly Partial<Issued>[]>,
  ask: Asks,
): Promise<string[]> {
  const differences: string[] = [];
  for (const { calls, may } of rows)
    for (const operation of calls.flatMap(expand)) {
      const isAnswered = async (role: Role) =>
        (await Promise.all(certificates[role].map((each) => ask(each, operation, role)))).some((one) => !one.isRefused);
      const answers = await Promise.all(allRoles.map(isAnswered));
      const wrong = allRoles.filter((role, at) => answers[at] !== (may === "anyone" || may.includes(role)));
      const told = wrong.map((role) => `${role} is ${answers[allRoles.indexOf(role)] ? "answered" : "refused"}`);
      if (told.length > 0) differences.push(`${operation}: ${told.join(", ")}`);
    }
  return differences;
}

test("a gateway answers the roles in the table, and a loosened role is found", async () => {
  const { gateway, topic, certificates } = await startWithPayments();
  const ask: Asks = (certificate, operation) => callGateway(gateway, certificate, operation, topic);
  expect(await findDifferences(operations.gateway, certificates, ask)).toEqual([]);

  const enforced = { ...permissions };
  onTestFinished(() => void Object.assign(permissions, enforced));
  Object.assign(permissions, { "GET /accounts": ["read", "screen"] });
  const rows = operations.gateway.filter(({ calls }) => calls.flatMap(expand).includes("GET /accounts"));
  expect(await findDifferences(rows, certificates, ask)).toEqual(["GET /accounts: screen is answered"]);
});

/** Documents by which Singapore could move or ask about Frankfurt's payment, in its own name and in the parties'. */
const documentsAbout = ({ uetr, messageId }: Ids) => [
  newPayment({ name: "Mei Lin" }).body,
  ...[singapore, stockholm].map((from) => writeReturn({ uetr, messageId, amount: "1.00" }, { from })),
  ...[singapore, frankfurt].map((from) => writeRecall({ uetr, messageId }, { from })),
];

/**
 * Returns the operations whose answers tell a bank of Frankfurt's payments: by quoting one, by counting them, or by
 * differing from the answer about payments that do not exist.
 */
async function findTelling(
  ask: (operation: string, topic: Topic) => Promise<Answer>,
  calls: readonly string[],
  real: Topic,
) {
  const invent = () => ({ ...newPayment({ name: "" }), id: randomBytes(16).toString("hex") });
  const invented = { ...real, payments: { settled: invent(), desk: invent(), approvals: invent() } };
  const quote = new RegExp(`Wiesenthal|7351\\.?29|${frankfurt}"[^\\n]*\\} \\d`);
  const ids = Object.values(real.payments).flatMap(({ uetr, messageId }) => [uetr, messageId]);
  const verdictsIn = (text: string) => String(text.match(/^\d+|<(Cd|TxSts|GrpSts)>\w+|"(code|status)":"\w+/g));
  const telling = new Set<string>();
  for (const operation of calls)
    for (const at of /iso20022|Documents/.test(operation) ? documentsAbout(invent()).keys() : [0]) {
      const about = async (topic: Topic) =>
        (await ask(operation, { ...topic, document: documentsAbout(topic.payments.settled)[at]! })).text;
      const [blind, informed] = [await about(invented), await about(real)];
      const isQuoted = quote.test(informed) || (operation.startsWith("GET") && ids.some((id) => blind.includes(id)));
      if (isQuoted || verdictsIn(blind) !== verdictsIn(informed)) telling.add(operation);
    }
  return [...telling];
}

test("a third bank, in its own name and with every role, learns nothing of others' payments and changes nothing", async () => {
  const { site, gateway, topic } = await startWithPayments();
  // Its feeds get entries of their own, so that none keeps the trial waiting.
  await pay(site, gateway.port, { name: "Mei Lin", from: singapore, to: newYork });
  await site.swarm.pass();
  await using _ = await site.runArchivers(site.podsOf("archiver"));
  const { services } = site.swarm.validator;
  const parties = () =>
    [0, 3].map((bank) => [services.accounts(bank).accounts, services.directory().institutions[bank]]);
  const before = [parties(), site.swarm.pending()];
  const { gateway: all } = await operationsByServer();
  const reads = all.filter((operation) => /^GET|Watch/.test(operation));
  async function tellingFor(bic: string, calls: readonly string[]): Promise<string[]> {
    const certificates = await Promise.all(bankRoles.map((role) => site.bankCertificate(role, bic)));
    async function withAnyRole(operation: string, about: Topic): Promise<Answer> {
      for (const certificate of certificates) {
        const answer = await callGateway(gateway, certificate, operation, about);
        if (!answer.isRefused) return answer;
      }
      return { isRefused: true, text: "" };
    }
    return findTelling(withAnyRole, calls, { ...topic, bic });
  }
  // Its lists would rightly repeat the ids in its own documents, so it reads before it sends any.
  expect(await tellingFor(singapore, [...reads, ...all.filter((each) => !reads.includes(each))])).toEqual([]);
  await site.swarm.settle();
  expect([parties(), site.swarm.pending()]).toEqual(before);

  // The same requests do find the payments for the bank that has made them.
  expect((await tellingFor(frankfurt, reads)).length).toBeGreaterThan(reads.length / 3);
});

test("validators and archivers answer the roles in the table", async () => {
  const { site, payment, certificates } = await startWithPayments();
  await site.swarm.pass();
  await using archivers = await site.runArchivers(site.podsOf("archiver"));
  const methods = (await servicesOf("validator")).flatMap(({ methods }) => methods);
  function askAt(url: string): Asks {
    const connections = new Map<object, object>();
    return (certificate, operation) => {
      const connect = () => createClients(url, { ...certificate, ca: site.authorities.swarm.cert });
      if (!connections.has(certificate)) connections.set(certificate, Object.assign({}, ...Object.values(connect())));
      return callRpc(connections.get(certificate)!, methods.find(({ name }) => name === operation)!, payment);
    };
  }
  const archived = operations.validator.map((row) => ({ ...row, may: row.atArchivers ?? [] }));
  expect({
    archiver: await findDifferences(archived, certificates, askAt(archivers.urlOf("EU"))),
    validator: await findDifferences(operations.validator, certificates, askAt(site.validatorUrl)),
  }).toEqual({ archiver: [], validator: [] });
});

test("the netting writer answers the roles in the table", async () => {
  const site = await startSite();
  const netting = specSchema.parse(withEdits(site.spec, { "gateway.netting": {} }));
  const pod = site.podsOf("gateway", netting).find(({ component }) => component === "netting-writer")!;
  await using writer = (await site.runGateway(pod)) ?? assert.fail("no writer");
  const tokenOf = (bic: string) => toHex(secretOf(writer.gateway.institutions.get(bic)!.keys.all()[0]!, "replica"));
  const ask: Asks = async (certificate, operation, role) => {
    // Another bank's token is the most that anyone without the bank's key could have.
    const headers = {
      authorization: `Bearer ${tokenOf(role === "gateway" || role === "own group" ? frankfurt : singapore)}`,
    };
    const request = { path: `/${frankfurt}/${operation}`, headers, body: "{}" };
    const { status, body } = await call(pod.ports["writer"]!, certificate, request);
    return { isRefused: status === 0 || body.includes("has another key") };
  };
  expect(await findDifferences(operations.writer, await certificatesOf(site), ask)).toEqual([]);
});

test.for(["console", "desk"] as const)("the %s answers the roles in the table", async (page) => {
  const nothing = { snapshot: () => ({}), watch: () => () => {}, proof: async () => ({}), proofBytes: async () => {} };
  const desks = { list: async () => [], decide: async () => "" };
  const server = await (page === "console"
    ? startConsole(nothing as unknown as ConsoleSource, 0, desks)
    : startDesk({ gateway: "http://127.0.0.1:1", bic: frankfurt }, 0, () => {}));
  onTestFinished(server.close);
  const { origin, search } = new URL(server.url);
  const ask: Asks = async (_, operation, role) => {
    const [method = "", path = ""] = operation
      .replace(":bic/:id/:action", `${frankfurt}/${"0".repeat(32)}/release`)
      .split(" ");
    const response = await fetch(`${origin}${path}${role === "console user" ? search : "?token=guess"}`, { method });
    await response.body?.cancel();
    return { isRefused: response.status === 401 };
  };
  // It has no TLS, so no certificate tells its callers apart.
  const certificates = Object.fromEntries(allRoles.map((role) => [role, [{}]])) as Record<Role, object[]>;
  expect(await findDifferences(operations[page], certificates, ask)).toEqual([]);
});
