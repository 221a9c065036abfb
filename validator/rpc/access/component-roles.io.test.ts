/** What each component of a swarm may do at a validator, with the subjects and roles that the operator configures. */
import { Readable } from "node:stream";
import { Code, ConnectError } from "@connectrpc/connect";
import { afterAll, expect, test, vi } from "vitest";
import { issueCertificate, makeAuthority } from "../../../lib/testing/certificates.ts";
import { bankName } from "../../../protocol/gateway-groups.ts";
import { GetMessageResponse_State as State } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { allInstitutions } from "../services/settlement.ts";
import {
  createClients,
  paymentBundle,
  paymentMessage,
  scriptedServices,
  settledBlock,
  startTlsServer,
} from "../testing/servers.ts";

const authority = await makeAuthority();
const { services } = scriptedServices();
const roles = ["operators", "gateways", "archivers", "backups", "readers", "relayers", "agents"];
const subjects = Object.fromEntries(roles.map((role) => [role, [`CN=${role}`]]));
const server = await startTlsServer(services, await issueCertificate(authority, "CN=seat"), authority.cert, subjects);
afterAll(server.rpc.close);

const as = async (role: string) =>
  createClients(server.url, { ca: authority.cert, ...(await issueCertificate(authority, `CN=${role}`)) });
type Clients = Awaited<ReturnType<typeof as>>;

const messages = [new Uint8Array(32).fill(2)];
const denied = new ConnectError("nothing was given", Code.PermissionDenied);

/** A call counts as allowed unless it is denied: whether the scripted validator can serve it does not matter here. */
const calls: Readonly<Record<string, (clients: Clients) => Promise<unknown>>> = {
  pay: ({ settlement }) => settlement.submit({ message: paymentMessage(0) }),
  order: ({ settlement }) => settlement.submitOrder({}),
  govern: ({ admin }) => admin.submitGovernance({ transaction: Uint8Array.of(1, 2) }),
  async "read customers"({ settlement }) {
    const { contents } = await settlement.getPrivate({ messages }).catch(() => ({ contents: [] }));
    if (!contents.some(({ length }) => length > 0)) throw denied;
  },
  "read payloads in bulk": ({ admin }) => admin.readPrivatePayloads({})[Symbol.asyncIterator]().next(),
  "report an archive": ({ admin }) => admin.reportArchive({}),
  "read balances": ({ settlement }) => settlement.getAccounts({ institution: 0 }),
  async "watch settlements"({ settlement }) {
    for await (const _ of settlement.watchSettlements({ fromHeight: 1n, institution: allInstitutions })) break;
  },
  "read blocks": ({ settlement }) => settlement.getBlockRange({ fromHeight: 1n }),
  "read links": ({ settlement }) => settlement.getLinks({}),
  "restore a state": ({ admin }) => admin.provideState({}),
};
const reads = ["read balances", "watch settlements", "read blocks", "read links"];

test.each([
  ["seat", []],
  ["gateways", ["pay", "order", "read customers", ...reads]],
  ["archivers", ["read payloads in bulk", "report an archive", "read blocks"]],
  ["backups", ["restore a state"]],
  ["readers", reads],
  ["relayers", ["read links"]],
  ["agents", ["order"]],
  ["operators", ["order", "govern", ...reads, "restore a state"]],
])("the certificate of %s may only %j", async (role, expected) => {
  const clients = await as(role);
  const allowed: string[] = [];
  for (const [name, call] of Object.entries(calls)) {
    const code = await call(clients).catch((error) => ConnectError.from(error).code);
    if (code !== Code.PermissionDenied) allowed.push(name);
  }
  expect(allowed).toEqual(expected);
});

test("a reader gets a payment's signed records without its customers", async () => {
  const signed = paymentMessage(0);
  const found = { kind: "found", content: Buffer.from("Erika"), signed, institution: 0, creditors: [1] } as const;
  vi.spyOn(services, "privatePayload").mockResolvedValueOnce(found);
  const answer = await (await as("readers")).settlement.getPrivate({ messages });
  expect([answer.signed, answer.contents].map(([bytes]) => bytes?.length)).toEqual([signed.length, 0]);
});

const [ownBank, otherBank] = services.directory().institutions.map(({ bic }) => bic);
const asGroup = async (subject: string) =>
  createClients(server.url, {
    ca: authority.cert,
    ...(await issueCertificate(authority, subject, [bankName(ownBank!)])),
  });
const isDenied = { code: Code.PermissionDenied };

test("a group of gateways acts and reads only for the banks that its certificate names", async () => {
  const { settlement, admin } = await asGroup("OU=group-north,CN=gateways");
  const watch = (bics: string[]) =>
    settlement.watchSettlements({ fromHeight: 1n, institution: allInstitutions, bics })[Symbol.asyncIterator]().next();
  await settlement.submit({ message: paymentMessage(0) });
  await settlement.getAccounts({ institution: 0 });
  await watch([ownBank!]);
  for (const call of [
    () => settlement.submit({ message: paymentMessage(1) }),
    () => settlement.submit({ message: paymentBundle([0, 1]) }),
    () => settlement.getAccounts({ institution: 1 }),
    () => settlement.listPending({ institution: 1 }),
    () => watch([ownBank!, otherBank!]),
    () => settlement.getBlockRange({ fromHeight: 1n }),
    () => settlement.getLinks({}),
    () => admin.submitGovernance({ transaction: Uint8Array.of(1, 2) }),
  ])
    await expect(call(), String(call)).rejects.toMatchObject(isDenied);
});

test.each([
  ["pending", State.PENDING],
  ["ordered", State.ORDERED],
] as const)("a group is told that its bundle is %s, and so does not give it up as lost", async (kind, state) => {
  const { settlement } = await asGroup("OU=group-north,CN=gateways");
  vi.spyOn(services, "message").mockResolvedValueOnce({ kind, height: settledBlock(1).height });
  const answer = await settlement.getMessage({ institution: allInstitutions, messageIdHash: messages[0]! });
  expect(answer.state).toBe(state);
});

test("a bank's name gives no right to a group of anything but gateways, nor to a certificate without a group", async () => {
  for (const subject of ["OU=group-north,CN=readers", "CN=other"])
    await expect((await asGroup(subject)).settlement.getAccounts({ institution: 0 })).rejects.toMatchObject(isDenied);
});

test("a group of gateways reads only the netting groups of its banks", async () => {
  const netting = [0, 1].map((account) => ({ name: `of-${account}`, members: [{ account }] }));
  const settled = { chainId: "00", sections: { netting } as never, height: 1, time: 1 };
  vi.spyOn(services, "settledSections").mockReturnValueOnce(settled);
  const { groups } = await (await asGroup("OU=group-north,CN=gateways")).settlement.getNetting({});
  expect(JSON.parse(groups)).toEqual([netting[0]]);
});

test("a group's stream ends where a block would exceed what it may leave unread", async () => {
  const { messages, ...head } = settledBlock(1);
  const huge = { ...messages[0]!, entries: new Uint8Array(0), codes: new Uint8Array(0), payments: 2 ** 20 + 1 };
  vi.spyOn(services, "settlements").mockReturnValueOnce(Readable.from([{ ...head, messages: [huge] }]));
  const stream = (await asGroup("OU=group-north,CN=gateways")).settlement.watchSettlements({ fromHeight: 1n });
  await expect(Array.fromAsync(stream)).rejects.toMatchObject({ code: Code.ResourceExhausted });
});
