import { readdirSync } from "node:fs";
import { join } from "node:path";
import { Code } from "@connectrpc/connect";
import { expect, test, vi } from "vitest";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { utcDayOf } from "../../lib/utc-day.ts";
import { messageIdHash } from "../../protocol/codec/payment-message.ts";
import { timelessClock } from "../../protocol/crypto/followed-chain.ts";
import { signatureChecks } from "../../protocol/crypto/set-signature-checks.ts";
import { bookRange } from "../../protocol/ledger/bookings.ts";
import { verifyRange } from "../../protocol/ledger/proofs/block-range.ts";
import { verifyProof } from "../../protocol/ledger/proofs/settlement-proof.ts";
import { genesisAnchor } from "../../protocol/ledger/proofs/validator-set-handover.ts";
import { serveSwarm } from "../../testkit/virtual-time/validators.ts";
import { createSwarm } from "../../validator/driver/testing/swarm.ts";
import { allSettled } from "../../validator/driver/testing/swarm-helpers.ts";
import { createClients } from "../../validator/rpc/testing/servers.ts";
import { runArchiver, settingsFor } from "./testing/archive-fixture.ts";

/** Settles a payment of a zone and a bundle, funds an account, and changes the epoch. */
async function settleSamples() {
  const swarm = createSwarm({ seed: 1, zones: [["EU"], [], [], ["EU"]], trails: true });
  await swarm.startAll();
  const { genesis, chainId } = swarm.chain;
  const { services } = swarm.driver(1);
  const bic = genesis.institutions[0]!.bic;
  const inZone = { id: "zone", zone: 1, private: "IBAN in the EU" };
  const signed = swarm.message(inZone);
  swarm.submit(0, signed, swarm.privateOf(inZone));
  const entries = [0, 1].map((institution) => ({ id: "entry", institution, private: `IBAN ${institution}` }));
  const bundled = swarm.bundle(entries);
  swarm.submit(1, bundled.message, bundled.private);
  await swarm.until(allSettled(swarm, 3), 60_000);
  const actions = [
    { kind: "fund", institution: bic, currency: "EUR", amount: 100_000_000, reference: "T2-1" },
    { kind: "set-parameters", parameters: { checkpointInterval: 50 } },
  ] as const;
  for (const [i, action] of actions.entries()) {
    await services.submitGovernance(swarm.governance(i, action).bytes);
    const until = swarm.status(1).settledHeight + 10;
    await swarm.until(() => swarm.status(1).settledHeight > until, 60_000);
  }
  expect(swarm.status(1).epoch).toBeGreaterThan(0);
  return { swarm, genesis, chainId, services, bic, signed, inZone };
}

test("validators of every region serve all bookings, and each archiver stores only its zone's personal data", async () => {
  const { swarm, genesis, chainId, services, bic, signed, inZone } = await settleSamples();
  const accesses: string[] = [];
  const urls = await serveSwarm(swarm, (_, { act, zone, access }) => {
    if (act === "private-access") accesses.push(`${zone} ${access}`);
  });

  const outside = createClients(urls[1]!).settlement;
  const anchor = genesisAnchor(genesis, chainId, signatureChecks);
  const { range } = await outside.getBlockRange({ fromHeight: 1n });
  expect(Buffer.from(range).includes("IBAN")).toBe(false);
  const proven = verifyRange(range, [], anchor, timelessClock);
  const booked = proven.kind === "refused" ? proven : bookRange(undefined, proven.range);
  if (booked.kind === "refused") throw new Error(booked.reason);
  expect(booked.bookings.filter(({ kind }) => kind !== "opening").map(({ kind }) => kind)).toEqual([
    "payment",
    "payment",
    "payment",
    "fund",
  ]);
  for (const { index, balance } of services.directory().accounts)
    expect(
      booked.bookings.reduce(
        (sum, { debit, credit, amount }) => sum + amount * (Number(credit === index) - Number(debit === index)),
        0,
      ),
    ).toBe(Number(balance));

  const folder = temporaryFolder();
  const main = await runArchiver({
    ...settingsFor(genesis, urls, folder),
    zones: ["EU"],
    trails: { directory: folder },
  });
  await main.sync();
  expect(readdirSync(join(folder, "audit", chainId))).toHaveLength(4);
  expect(swarm.status(1).archive).toMatchObject({ height: 0, problem: "", pending: true });
  expect(accesses).toEqual([]);
  const zone = await runArchiver({ ...settingsFor(genesis, urls, temporaryFolder()), zone: "EU" });
  await zone.sync();
  expect(swarm.status(1).archive?.height).toBeGreaterThan(15);
  expect(swarm.status(1).archive?.pending).toBe(false);

  expect(accesses).toEqual(["EU read"]);

  const locate = async (institution: number, id: string) => {
    const { height, outcome } = await main.client.getMessage({ institution, messageIdHash: messageIdHash(id) });
    return { height, messages: [outcome!.message] };
  };
  const [ofZone, first, second] = [await locate(0, "zone"), await locate(0, "entry"), await locate(1, "entry")];
  expect(await zone.client.getPrivate(ofZone)).toEqual(await createClients(urls[0]!).settlement.getPrivate(ofZone));
  const inside = createClients(urls[3]!).settlement;
  await inside.getPrivate(ofZone);
  await inside.submit({ message: signed, private: swarm.privateOf(inZone)! });
  expect(accesses).toEqual(["EU read", "EU read", "EU submit"]);
  await expect(main.client.getPrivate(ofZone)).rejects.toMatchObject({ code: Code.NotFound });
  for (const entry of [first, second])
    expect(await main.client.getPrivate(entry)).toEqual(await outside.getPrivate(entry));
  const { proof } = await main.client.getProof({ institution: 1, uetr: swarm.uetr("entry", 0, 1) });
  expect(verifyProof((await main.client.refreshProof({ proof })).proof, anchor, timelessClock).kind).toBe("settled");

  const erased = [`${utcDayOf(booked.bookings.at(-2)!.time)}/${bic}`];
  await services.reportArchive({
    zone: "",
    zones: [],
    time: 0,
    height: 1,
    dropUpTo: 0,
    expiredBefore: {},
    erased,
    problem: "",
  });
  await expect(outside.getPrivate(first)).rejects.toMatchObject({ code: Code.FailedPrecondition });
  expect((await outside.getPrivate(second)).contents).toHaveLength(1);
});

test("every validator records who has read a zone's personal data from its archiver, also just before that stops", async () => {
  const { swarm, genesis } = await settleSamples();
  const recorded: string[] = [];
  const urls = await serveSwarm(swarm, (party, { act, zone, from }) => {
    if (act === "private-access" && from === "archive") recorded.push(`${party} ${zone}`);
  });
  const settings = { ...settingsFor(genesis, urls, temporaryFolder()), zone: "EU" };
  const first = await runArchiver(settings);
  await first.sync();
  const { height, outcome } = await first.client.getMessage({ institution: 0, messageIdHash: messageIdHash("zone") });
  const wanted = { messages: [outcome!.message], heights: [height] };
  await first.client.readBankList({ institution: 0, fromHeight: 1n });
  await first.sync();
  expect(recorded).toEqual([]);
  await first.client.readExcerpts({ institution: 0, ...wanted });
  await first.sync();
  expect(recorded.splice(0)).toEqual(urls.map(() => "local EU"));
  await first.stop();

  // These servers have recorded nobody in this hour.
  const others = await serveSwarm(swarm, (_, { from }) => void (from === "archive" && recorded.push("again")));
  const second = await runArchiver({ ...settings, validators: settingsFor(genesis, others, "").validators });
  await second.sync();
  await second.client.getPrivate(wanted);
  await second.stop();
  expect(recorded).toHaveLength(others.length);
});

test("a site outside a zone archives its own banks' deliveries from that zone, as soon as a holder answers", async () => {
  const { swarm, genesis } = await settleSamples();
  const bundled = swarm.bundle(
    [1, 2].map((creditor) => ({ id: `to ${creditor}`, creditor, zone: 1, private: "IBAN" })),
  );
  swarm.submit(0, bundled.message, bundled.private);
  await swarm.until(allSettled(swarm, 5), 60_000);
  const until = swarm.status(1).settledHeight + 10;
  await swarm.until(() => swarm.status(1).settledHeight > until, 60_000);
  const urls = await serveSwarm(swarm);
  const honest = swarm.driver(0).services.privatePayload;
  const forger = vi.spyOn(swarm.driver(3).services, "privatePayload").mockImplementation(async (...query) => ({
    ...(await honest(...query)),
    content: swarm.privateOf({ id: "forged", private: "another IBAN" })!,
  }));
  const remote = [urls[3]!, "http://127.0.0.1:1"];
  const settings = settingsFor(genesis, [urls[1]!], temporaryFolder());
  const { sync, client } = await runArchiver(() => {
    const validators = remote.map((url, i) => ({ seat: `eu-${i}`, url, site: "eu", zones: ["EU"] }));
    return { ...settings, otherSites: { institutions: [genesis.institutions[1]!.bic], validators, sites: {} } };
  });
  await sync();
  await expect(read("zone")).rejects.toThrow("no validator has supplied it yet");
  expect(forger).toHaveBeenCalled();
  remote.push(urls[0]!);
  await sync();
  async function read(id: string, from = client) {
    const { height, outcome } = await client.getMessage({ institution: 0, messageIdHash: messageIdHash(id) });
    return from.getPrivate({ height, messages: [outcome!.message], creditor: 1 });
  }
  for (const id of ["zone", "to 1"]) expect(await read(id)).toEqual(await read(id, createClients(urls[0]!).settlement));
  await expect(read("to 2")).rejects.toMatchObject({ code: Code.NotFound });
});

test("a site that withholds a payload does not stop the archive, which gets the payload when the site returns", async () => {
  const { swarm, genesis } = await settleSamples();
  const urls = await serveSwarm(swarm);
  const { services } = swarm.driver(0);
  const honest = services.privatePayload;
  const back = Promise.withResolvers<void>();
  const hanging = vi
    .spyOn(services, "privatePayload")
    .mockImplementation((...query) => back.promise.then(() => honest(...query)));
  const validators = Array.from({ length: 16 }, (_, i) => ({
    seat: `eu-${i}`,
    url: urls[0]!,
    site: "eu",
    zones: ["EU"],
  }));
  const { sync, client } = await runArchiver({
    ...settingsFor(genesis, [urls[1]!], temporaryFolder()),
    otherSites: { institutions: [genesis.institutions[1]!.bic], validators, sites: {} },
  });
  await expect.poll(() => swarm.status(1).archive?.height, { timeout: 20_000 }).toBeGreaterThan(0);
  expect(hanging).toHaveBeenCalled();
  const { height, outcome } = await client.getMessage({ institution: 0, messageIdHash: messageIdHash("zone") });
  const request = { height, messages: [outcome!.message], creditor: 1 };
  await expect(client.getPrivate(request)).rejects.toMatchObject({ code: Code.NotFound });
  back.resolve();
  await sync();
  expect(await client.getPrivate(request)).toEqual(await createClients(urls[0]!).settlement.getPrivate(request));
});
