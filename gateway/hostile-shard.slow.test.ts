/** All validators of `p1` lie. That may harm the banks which pay there, and no others. */
import { expect, test } from "vitest";
import { encodePolicy } from "../protocol/ledger/state/institutions/policy.ts";
import type { GetDirectoryResponse } from "../protocol/proto/validator/v1/validator_pb.js";
import { isUnavailable } from "./chain/chains.ts";
import { BANKS } from "./testing/directory-fixture.ts";
import { harness, principal, serveGateway, shardsOf, until } from "./testing/harness.ts";
import { uetrAt, writeFile } from "./testing/pacs008-fixtures.ts";

const [insider, victim, , payee] = BANKS;
const it = harness({ shards: { p1: [insider], p2: [victim] } });
const hostile = () => it.gateway.chains.followed().find(({ name }) => name === "p1")!;
const feedOf = async (bic: string, name: string) => (await it.get(`/institutions/${bic}/${name}`, bic)).json();

async function pay(bic: string, number: number): Promise<void> {
  const payments = [{ uetr: uetrAt(number), debtorAgent: bic }];
  const file = writeFile({ messageId: `F-${number}`, instructingAgent: bic, payments });
  expect((await it.post(file, { "x-institution": bic })).status).toBe(200);
}

/** Changes what a chain says of banks, by index. */
function forgeBanks(changes: Record<number, Partial<GetDirectoryResponse["institutions"][number]>>, chain = "p1") {
  it.swarm.chain(chain).scriptAll({
    async getDirectory(_, truth) {
      const real = await truth();
      return { ...real, institutions: real.institutions.map((one) => ({ ...one, ...changes[one.index] })) };
    },
  });
}

async function awaitForgery(isSeen: () => boolean): Promise<void> {
  await until(() => {
    hostile().refreshDirectory();
    return isSeen();
  });
}

test("it cannot make itself the home of another bank", async () => {
  forgeBanks({ 1: { home: "p1", moves: 2 } });
  await awaitForgery(() => hostile().directory()?.institutions.get(1)?.moves === 2);
  await pay(victim, 1);
  expect(["p1", "p2"].map((name) => it.swarm.chain(name).submissions.length)).toEqual([0, 1]);
});

test("it cannot give its own bank the name of another", async () => {
  forgeBanks({ 0: { bic: victim }, 1: { bic: insider } });
  await awaitForgery(() => hostile().notReady() !== undefined || hostile().directory()?.institution(victim) === 0);
  expect(hostile().directory()?.institution(victim)).toBe(1);
});

test("it cannot say whose certificate is whose while the hub is down", async () => {
  const { config } = it.gateway;
  await it.stop();
  forgeBanks({ 1: { policy: encodePolicy({ access: { principals: [principal("thief", ["pay"])] } }) } });
  it.swarm.scriptAll({ getDirectory: () => Promise.reject(new Error("down")) });
  const { gateway, close } = await serveGateway(config);
  await until(() => ["p1", "p2"].every((name) => !isUnavailable(gateway.chains.named(name))));
  const known = [0, 1].map((index) => gateway.chains.directory()?.institutions.get(index)?.policy !== undefined);
  await close();
  it.swarm.scripts.clear();
  await it.start();
  expect(known).toEqual([true, false]);
});

test("it delivers and reports nothing in the name of a bank that pays elsewhere, and delays no other chain", async () => {
  await pay(insider, 1);
  await it.settleOn("p1");
  await pay(victim, 2);
  await it.settleOn("p2");
  // A real ledger executes no such payment, so the hub disowns one afterwards.
  forgeBanks({ 0: { home: "p2" } }, "hub");
  await it.restart();
  const page = await feedOf(payee, "feed");
  expect(page).toMatchObject({ entries: [{ from: victim }], delayedChains: ["p1"] });
  expect(await feedOf(insider, "reports")).toMatchObject({ entries: [], delayedChains: ["p1"] });
  expect((await it.get(`/payments?reference=${uetrAt(1)}`, payee)).status).toBe(503);
  // The hub's directory may only have been late, so nothing is skipped.
  it.swarm.scripts.clear();
  it.gateway.refreshDirectory();
  expect(await feedOf(payee, `feed?wait=10&from=${page.next}`)).toMatchObject({ entries: [{ from: insider }] });
});

test("it gives no status of a payment whose sender pays elsewhere", async () => {
  await pay(insider, 1);
  await it.settleOn("p1");
  it.swarm.chain("p1").scriptAll({
    getPayment(request, truth) {
      request.institution = request.institution === 1 ? 0 : request.institution;
      return truth();
    },
    getReceivedPayment: async (_, truth) => ({ ...(await truth()), sender: 1 }),
  });
  expect((await it.get(`/payments/${uetrAt(1)}`, victim)).status).toBe(404);
  expect((await it.get(`/payments/${uetrAt(1)}`, payee)).status).toBe(503);
});

test("a change of its chain reopens that shard alone", async () => {
  const { validator } = it.swarm.chain("p1");
  const before = hostile();
  let isOutdated = false;
  void it.gateway.outdated.then(() => {
    isOutdated = true;
  });
  await it.swarm.chain("p1").restore(await validator.backup());
  before.refreshDirectory();
  await until(() => {
    it.gateway.useValidators({ validators: it.swarm.validators, shards: shardsOf(it.swarm) });
    return isOutdated || Boolean(hostile()?.directory()?.restored);
  });
  expect(isOutdated).toBe(false);
  await pay(victim, 1);
});
