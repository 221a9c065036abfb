import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { connect } from "node:http2";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { Code, ConnectError } from "@connectrpc/connect";
import { expect, onTestFinished, test, vi } from "vitest";
import {
  type Authority,
  createCrl,
  type Issued,
  issueCertificate,
  makeAuthority,
} from "../../../lib/testing/certificates.ts";
import { resolutionLength } from "../../../protocol/codec/payment-message.ts";
import { readPending } from "../../../protocol/codec/pending-payment.ts";
import { bankName } from "../../../protocol/gateway-groups.ts";
import { type Site, subjectEntry } from "../../../protocol/ledger/state/membership/site.ts";
import { AdminService, SettlementService } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { allInstitutions } from "../services/settlement.ts";
import { createClients, paymentBundle, paymentMessage, scriptedServices, startTlsServer } from "../testing/servers.ts";

// All have the same subject, as operators' authorities do.
const [own, payer, third] = await Promise.all([makeAuthority(), makeAuthority(), makeAuthority()]);
const subjects = [
  "CN=operator",
  "CN=gateway,O=Bank A,C=DE",
  subjectEntry("agent", "CN=agent"),
  subjectEntry("server", "CN=seat"),
  subjectEntry("archiver", "CN=archiver"),
  subjectEntry("operator", "CN=controller"),
];
const der = ({ cert }: Issued) => new X509Certificate(cert).raw.toString("base64");
const siteOf = (name: string, institutions: string[], ...authorities: string[]): Site => ({
  name,
  regions: [],
  institutions,
  profile: { endpoints: [], authorities, subjects, protocolVersion: 1 },
});
const founders = [
  siteOf("own", ["BANK1"], der(own)),
  siteOf("payer", ["BANK0"], der(payer)),
  siteOf("third", ["BANK2"], der(third)),
];

/** The scripted payment goes from BANK0 to BANK1. `CN=operator` of the own authority has every role. */
async function serve(ca = own.cert) {
  const { services } = scriptedServices();
  const sites = vi.spyOn(services, "sites").mockReturnValue(founders);
  const roles = ["operators", "gateways", "backups", "archivers", "readers"].map((role) => [role, ["CN=operator"]]);
  const issued = await issueCertificate(own, "CN=validator");
  const limits = { connections: 16, watchers: 8 };
  const server = await startTlsServer(services, issued, ca, Object.fromEntries(roles), limits);
  onTestFinished(server.rpc.close);
  function presenting(issued: Partial<Issued>) {
    const { settlement, admin } = createClients(server.url, { ca: own.cert, ...issued });
    return { ...settlement, ...admin };
  }
  const as = async (authority: Authority, subject = "CN=operator") =>
    presenting(await issueCertificate(authority, subject));
  return { ...server, services, sites, presenting, as };
}

const first = <T>(stream: AsyncIterable<T>) => stream[Symbol.asyncIterator]().next();
const outcomeOf = (call: Promise<unknown> | AsyncIterable<unknown>) =>
  (call instanceof Promise ? call : first(call)).then(
    () => "ok",
    (error) => Code[ConnectError.from(error).code],
  );

const uetr = new Uint8Array(16).fill(1);
/** Requests for BANK0's data. */
const limited: Readonly<Record<string, object>> = {
  submit: { message: paymentMessage(0) },
  watchSettlements: {},
  getMessage: { messageIdHash: new Uint8Array(32) },
  findMessages: { messageIdHashes: [new Uint8Array(32)] },
  getPayment: { uetr },
  getReceivedPayment: { uetr },
  findPayments: {},
  findFollowUps: { original: uetr, numbers: [1] },
  listPending: {},
  getProof: { uetr },
  getPrivate: { messages: [new Uint8Array(32).fill(2)] },
  getAccounts: {},
};
const open = [
  "refreshProof",
  "getSeal",
  "requestBlocks",
  "findPending",
  "getDirectory",
  "getStatus",
  "watchStatus",
  "getIdentity",
  "getChainReport",
  "getFinalBlock",
  "submitGovernance",
  "getNetting",
  "submitOrder",
];
/** Only an archive has these. */
const absent = ["readBankList", "readExcerpts"];

test.each(["CN=operator", "C=DE, O=Bank A, CN=gateway"])(
  "every method is denied to another site, limited to its institutions, or public: %s",
  async (subject) => {
    const { as } = await serve();
    const clients = [await as(payer, subject), await as(third, subject)];
    for (const { localName } of [...SettlementService.methods, ...AdminService.methods]) {
      const request = limited[localName] ?? { transaction: Uint8Array.of(1, 2) };
      const outcomes = await Promise.all(clients.map((client) => outcomeOf(Object(client)[localName](request))));
      const allowed = ["refreshProof", "submitOrder"].includes(localName) ? "InvalidArgument" : "ok";
      const refusal = absent.includes(localName) ? "Unimplemented" : "PermissionDenied";
      const denied = localName === "getPrivate" ? "NotFound" : refusal;
      const expected = open.includes(localName)
        ? [allowed, allowed]
        : [localName in limited ? allowed : denied, denied];
      expect(outcomes, localName).toEqual(expected);
    }
    expect(await outcomeOf(clients[1]!.submit({ message: paymentBundle([2, 0]) }))).toBe("PermissionDenied");
  },
);

test("another site's netting agent reads groups and the directory, submits cycles, and nothing else", async () => {
  const agent = await (await serve()).as(payer, "CN=agent");
  const allowed: string[] = [];
  for (const { localName } of [...SettlementService.methods, ...AdminService.methods]) {
    const outcome = await outcomeOf(Object(agent)[localName](limited[localName] ?? {}));
    if (outcome !== (absent.includes(localName) ? "Unimplemented" : "PermissionDenied")) allowed.push(localName);
  }
  expect(allowed.sort()).toEqual(["getDirectory", "getNetting", "submitOrder"]);
});

test("all settlements are a site's own, and its own validators report the same for named institutions", async () => {
  const { as } = await serve();
  const count = async (authority: Authority, ...bics: string[]) =>
    (await first((await as(authority)).watchSettlements({ institution: allInstitutions, bics }))).value.messages.length;
  expect([await count(payer), await count(third), await count(own), await count(own, "BANK2")]).toEqual([1, 0, 1, 0]);
  expect(await count(payer, "BANK0", "NOT-ADMITTED")).toBe(1);
  await expect(count(third, "BANK2", "BANK0")).rejects.toMatchObject({ code: Code.PermissionDenied });
});

test("malformed, copied and lookalike authorities gain nothing and disturb no other site", async () => {
  const { as, sites } = await serve();
  const [victim, lookalike] = [await as(payer), await makeAuthority()];
  const stream = victim.watchStatus({ intervalMs: 20 })[Symbol.asyncIterator]();
  await stream.next();
  const published = ["", "AAAA", der(payer).slice(0, 200), der(lookalike), der(payer), der(own)];
  sites.mockReturnValue([siteOf("hostile", [], ...published), ...founders]);
  expect(await outcomeOf((await as(lookalike)).getAccounts({}))).toBe("PermissionDenied");
  expect(await outcomeOf((await as(payer)).getAccounts({}))).toBe("ok");
  expect(await outcomeOf((await as(own)).recordCommand({}))).toBe("ok");
  for (let i = 0; i < 8; i++) expect((await stream.next()).done).toBe(false);
});

test("only a current certificate with a listed subject and a path of authorities connects", async () => {
  const revoked = await issueCertificate(own, "CN=operator");
  const { presenting, lines } = await serve(`${own.cert}\n${await createCrl(own, revoked)}`);
  async function under(issuer: Authority, above = issuer) {
    const { cert, key } = await issueCertificate(issuer, "CN=operator");
    return { key, cert: `${cert}\n${above.cert}` };
  }
  const intermediate = await makeAuthority("CN=intermediate", payer);
  const good = await under(intermediate);
  expect(await outcomeOf(presenting(good).getAccounts({}))).toBe("ok");
  const bad = [
    {},
    revoked,
    await issueCertificate(payer, "CN=another swarm"),
    await under(await makeAuthority(), payer),
    await under(await makeAuthority("CN=intermediate"), intermediate),
    await under(await makeAuthority("CN=leaf", payer, false)),
  ];
  for (const each of bad) await expect(presenting(each).getStatus({})).rejects.toThrow();
  const clock = vi.spyOn(Date, "now").mockReturnValue(Date.now() + 400 * 86_400_000);
  onTestFinished(() => clock.mockRestore());
  await expect(presenting(good).getStatus({})).rejects.toThrow();
  expect(lines.filter(({ reason }) => /vouches|no certificate/.test(`${reason}`)).length).toBeGreaterThan(bad.length);
});

test.each([
  ["an expulsion", []],
  ["a new authority", [siteOf("payer", ["BANK0"], der(third))]],
])("an open stream ends with %s", async (_, after) => {
  const { as, sites } = await serve();
  const client = await as(payer);
  const stream = client.watchSettlements({})[Symbol.asyncIterator]();
  await stream.next();
  sites.mockReturnValue(after);
  await expect(stream.next()).rejects.toThrow();
  await expect(client.getStatus({})).rejects.toThrow();
});

test("an open connection loses an institution with its site", async () => {
  const { as, sites } = await serve();
  const client = await as(payer);
  await client.getAccounts({});
  sites.mockReturnValue([siteOf("payer", [], der(payer))]);
  expect(await outcomeOf(client.getAccounts({}))).toBe("PermissionDenied");
});

test("a site's clients share one quota, apart from other sites' with the same subjects", async () => {
  const { as } = await serve();
  const outcomes = [];
  for (let i = 0; i < 5; i++)
    outcomes.push(
      await outcomeOf((await as(third, i % 2 ? "CN=operator" : "C=DE, O=Bank A, CN=gateway")).watchStatus({})),
    );
  expect(outcomes).toEqual(["ok", "ok", "ResourceExhausted", "ResourceExhausted", "Unavailable"]);
  for (const other of [payer, own]) expect(await outcomeOf((await as(other)).watchStatus({}))).toBe("ok");
});

test.each(["application/proto", "application/json"])("tiny frames keep no packets in memory: %s", async (type) => {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc");
  function held(): number {
    for (let i = 0; i < 2; i++) collect();
    return process.memoryUsage().arrayBuffers;
  }
  const { url } = await serve();
  const session = connect(url, { ca: own.cert, ...(await issueCertificate(third, "CN=operator")) });
  onTestFinished(() => session.destroy());
  const post = (path: string) => session.request({ ":method": "POST", ":path": path, "content-type": type });
  const slow = post("/validator.v1.SettlementService/Submit");
  const [filler, before] = [Buffer.alloc(15_000), held()];
  for (let i = 0; i < 300; i++) {
    slow.write(" ");
    await once(post("/discarded").end(filler).resume(), "close");
  }
  expect(slow.closed).toBe(false);
  expect(held() - before).toBeLessThan(1e6);
});

test("another site's seats call nothing, its archivers submit nothing, and its operator reads no payment", async () => {
  const { as } = await serve();
  const isAnswered = (call: Promise<unknown>) => call.then(Boolean, () => false);
  async function rightsOf(subject: string) {
    const client = await as(payer, subject);
    return {
      status: await isAnswered(client.getStatus({})),
      submit: await isAnswered(client.submit({ message: paymentMessage(0) })),
      payload: await isAnswered(client.getPrivate({ messages: [new Uint8Array(32).fill(2)] })),
    };
  }
  expect(await rightsOf("CN=seat")).toEqual({ status: false, submit: false, payload: false });
  expect(await rightsOf("CN=archiver")).toEqual({ status: false, submit: false, payload: true });
  expect(await rightsOf("CN=controller")).toEqual({ status: true, submit: false, payload: false });
});

test("only the site of a payment's sender learns what the payment waits for", async () => {
  const { services, as } = await serve();
  const payment = { ...readPending(new Uint8Array(resolutionLength)), sender: 0, receiver: 2 };
  const waitState = { priority: "HIGH", rank: 7, missing: 5n, isReserved: false } as const;
  vi.spyOn(services, "findPending").mockResolvedValue([{ kind: "pending", payment, waitState }]);
  vi.spyOn(services, "listPending").mockReturnValue([payment]);
  vi.spyOn(services, "waitStateOf").mockReturnValue(waitState);
  async function ranksAt(authority: Authority, institution: number) {
    const client = await as(authority);
    const [found] = (await client.findPending({ ids: [new Uint8Array(16)] })).statuses;
    const { waitStates } = await client.listPending({ institution, withWaitStates: true });
    return [found?.payment?.receiver, found?.waitState?.rank, waitStates[0]?.rank];
  }
  expect(await ranksAt(payer, 0)).toEqual([2, 7, 7]);
  expect(await ranksAt(third, 2)).toEqual([2, undefined, 0]);
});

/** Returns a client of a group of the gateways of the site `payer`, which serves BANK0 and BANK2. */
async function serveGroups() {
  const { presenting, sites, services } = await serve();
  sites.mockReturnValue([siteOf("payer", ["BANK0", "BANK2"], der(payer))]);
  const asGroup = async (name: string, ...bics: string[]) =>
    presenting(await issueCertificate(payer, `C=DE, O=Bank A, OU=group-${name}, CN=gateway`, bics.map(bankName)));
  return { asGroup, services };
}

test("another site's group acts for the banks that both its certificate and its site have, and does not govern", async () => {
  const group = await (await serveGroups()).asGroup("north", "BANK0", "BANK1");
  const outcomes = await Promise.all([0, 1, 2].map((institution) => outcomeOf(group.getAccounts({ institution }))));
  expect(outcomes).toEqual(["ok", "PermissionDenied", "PermissionDenied"]);
  expect(await outcomeOf(group.submit({ message: paymentBundle([0, 2]) }))).toBe("PermissionDenied");
  expect(await outcomeOf(group.submitGovernance({ transaction: Uint8Array.of(1, 2) }))).toBe("PermissionDenied");
});

test("another site's groups have a quota each, and a new name gives no new quota", async () => {
  const { asGroup } = await serveGroups();
  const outcomes = [];
  for (let i = 0; i < 5; i++) outcomes.push(await outcomeOf((await asGroup(`name${i}`, "BANK0")).watchStatus({})));
  expect(outcomes).toEqual(["ok", "ok", "ResourceExhausted", "ResourceExhausted", "Unavailable"]);
  expect(await outcomeOf((await asGroup("south", "BANK2")).watchStatus({}))).toBe("ok");
});

test("another site's group reads only the netting groups of its banks", async () => {
  const { asGroup, services } = await serveGroups();
  const sections = { netting: [{ name: "retail", members: [{ account: 0 }] }] } as never;
  vi.spyOn(services, "settledSections").mockReturnValue({ chainId: "00", sections, height: 1, time: 1 });
  const countFor = async (bic: string) => JSON.parse((await (await asGroup("some", bic)).getNetting({})).groups).length;
  expect([await countFor("BANK0"), await countFor("BANK2")]).toEqual([1, 0]);
});
