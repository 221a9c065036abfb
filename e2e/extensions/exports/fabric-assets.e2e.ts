/** Delivery against payment: the example chaincode takes the proofs of a running swarm's payments. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { fetchProof } from "../../../cli/client/fetch-payment-proof.ts";
import { connectFabric, type FabricClient } from "../../../exporter/fabric/client.ts";
import { startExporterProcess } from "../../../exporter/testing/exporter-process.ts";
import { proofOf } from "../../../exporter/testing/ranges.ts";
import { message } from "../../../protocol/ledger/testing/chain.ts";
import { createSignedChain } from "../../../protocol/ledger/testing/signed-chain.ts";
import { step, useCleanup, useLogDirectory, useSwarm } from "../../../testkit/scenario.ts";
import { frankfurt, newYork, singapore } from "../../../testkit/swarm/manifests.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";
import { eventually } from "../../../testkit/wait.ts";
import { type Fabric, fabricBin, startFabric } from "./fabric-harness.ts";

const directory = useLogDirectory("exports-fabric-assets-");
const defer = useCleanup();
const shared = useSwarm("quickstart", {});
const { base } = await reservePorts();
const price = 1_234_56;
const documents: string[] = [];
let swarm: Swarm;
let fabric: Fabric;
let seller: FabricClient;
let buyer: FabricClient;
/** The UETR of the payment that has bought an asset. */
let bondPayment: string;

const genesis = () => readFileSync(swarm.view.layout.genesis, "utf8");
const base64 = (bytes: Uint8Array) => Buffer.from(bytes).toString("base64");

beforeAll(async () => {
  swarm = await shared();
  // A block must stay open long enough for two transactions to meet in it.
  fabric = await startFabric(directory, base + 1, genesis(), { bin: fabricBin, batchTimeoutMs: 2_000 });
  defer(fabric.close);
  const program = join(import.meta.dirname, "../../../examples/fabric-asset/main.ts");
  seller = connectFabric(fabric.settingsOf("bank", "assets"));
  buyer = connectFabric(fabric.settingsOf("auditor", "assets"));
  for (const { close } of [seller, buyer]) defer(close);
  const serve = await fabric.deploy("assets", program, () => ["Issue", crypto.randomUUID()]);
  await serve();
});

/** Settles a pacs.008, and returns its payment's UETR and proof. */
async function settle(creditor = newYork, cents = price) {
  const payments = swarm.bank(frankfurt).pay(swarm.bank(creditor), { cents });
  await payments.expectSettledOnce({ balances: false });
  documents.push(payments.files[0]!.xml);
  const uetr = payments.uetrs[0]!;
  const validators = swarm.view.links.map(({ settlement }) => settlement);
  // A proof needs the next block.
  return eventually(async () => {
    const answer = await fetchProof(validators, uetr, { from: frankfurt });
    if (answer.kind !== "proof") throw new Error(JSON.stringify(answer));
    return { uetr, proof: answer.bytes };
  });
}

/** Submits a transaction, and repeats it while the auditor's peer lacks the one before. */
const submit = (client: FabricClient, ...call: [string, ...string[]]) => eventually(() => client.submit(...call));

const termsOf = (uetr: string) =>
  JSON.stringify({ buyer: "AuditMSP", uetr, payee: newYork, currency: "EUR", amount: price });

/** Issues an asset, and offers it for the payment with this UETR. */
async function offer(asset: string, uetr: string): Promise<void> {
  await submit(seller, "Issue", asset);
  await submit(seller, "Offer", asset, termsOf(uetr));
}

async function expectRefusal(asset: string, proof: Uint8Array, reason: string): Promise<void> {
  await expect(buyer.submit("Deliver", asset, base64(proof))).rejects.toThrow(reason);
  expect(await buyer.query("Asset", asset)).toMatchObject({ owner: "BankMSP" });
}

test("a client hands in a proof, and learns the payment's banks, amount and time", async () => {
  const { uetr, proof } = await settle();
  const payment = await fabric.client.query<{ time: string }>("Payment", base64(proof));
  expect(payment).toMatchObject({ uetr, debtor: frankfurt, creditor: newYork, amount: price, currency: "EUR" });
  expect(Math.abs(Date.parse(payment.time) - Date.now())).toBeLessThan(600_000);
});

const delivered = step("an asset is delivered against its payment, whose proof then buys nothing more", async () => {
  const { uetr, proof } = await settle();
  bondPayment = uetr;
  await offer("bond", uetr);
  await submit(buyer, "Deliver", "bond", base64(proof));
  expect(await seller.query("Asset", "bond")).toEqual({ owner: "AuditMSP" });
  await expect(buyer.submit("Deliver", "bond", base64(proof))).rejects.toThrow("not on offer");
  await expect(buyer.submit("Offer", "bond", termsOf(uetr))).rejects.toThrow("another offer has that UETR");
  await offer("second bond", crypto.randomUUID());
  await expectRefusal("second bond", proof, "does not have the offer's UETR");
});

/** Submits the transactions at once, and expects Fabric's validation to reject all but one. */
async function expectOneWinner(client: FabricClient, asset: string, calls: [string, ...string[]][]): Promise<void> {
  // Both organizations endorse this only once they agree on the asset.
  await submit(client, "Asset", asset);
  const results = await Promise.allSettled(calls.map((call) => client.submit(...call)));
  const failures = results.flatMap((result) => (result.status === "rejected" ? [result.reason.message] : []));
  expect(failures).toEqual([expect.stringContaining("MVCC_READ_CONFLICT")]);
}

test("of two offers for one payment at once, and of two deliveries, Fabric commits one", async () => {
  const { uetr, proof } = await settle();
  const assets = ["left", "right"];
  for (const asset of assets) await submit(seller, "Issue", asset);
  await expectOneWinner(
    seller,
    "right",
    assets.map((asset) => ["Offer", asset, termsOf(uetr)]),
  );
  const offered = "offer" in (await seller.query<object>("Asset", "left")) ? "left" : "right";
  await expectOneWinner(
    buyer,
    offered,
    assets.map(() => ["Deliver", offered, base64(proof)]),
  );
  const owners = await Array.fromAsync(assets, (asset) => buyer.query<{ owner: string }>("Asset", asset));
  expect(owners.map(({ owner }) => owner).sort()).toEqual(["AuditMSP", "BankMSP"]);
});

test("too small an amount buys nothing, nor does its proof with the amount changed", async () => {
  const { uetr, proof } = await settle(newYork, price - 1);
  await offer("cheap", uetr);
  await expectRefusal("cheap", proof, "does not cover the price");
  const amountOf = (cents: number) => Buffer.from(cents.toString(16).padStart(16, "0"), "hex").reverse();
  const forged = Buffer.from(proof);
  forged.set(amountOf(price), forged.indexOf(amountOf(price - 1)));
  await expectRefusal("cheap", forged, "SWARM_REFUSED: the proof is not valid");
});

test("a payment to someone else buys nothing, nor does another payment to the seller", async () => {
  const { uetr, proof } = await settle(singapore);
  await offer("misdirected", uetr);
  await expectRefusal("misdirected", proof, `went to ${singapore}`);
  await expectRefusal("misdirected", (await settle()).proof, "does not have the offer's UETR");
});

test("another chain's payment buys nothing", async () => {
  const [other, uetr] = [createSignedChain(), crypto.randomUUID()];
  const height = other.execute([
    message(other, "other", [{ id: BigInt(`0x${uetr.replaceAll("-", "")}`), amount: price }]),
  ]);
  await offer("elsewhere", uetr);
  await expectRefusal("elsewhere", proofOf(other, height), "of another chain");
});

test("no name or IBAN enters the channel, and no UETR that is not handed in", async () => {
  await delivered();
  const { uetr: onlyExported } = await settle();
  const sources = swarm.validators().map(({ name, url }) => ({ name, url }));
  const settings = { name: "books", genesis: genesis(), sources, tls: swarm.tlsFiles, fabric: fabric.settings };
  const exporter = startExporterProcess(directory, base, settings);
  defer(exporter.stop);
  const { settledHeight } = await swarm.validator(0).admin.getStatus({});
  await exporter.until(({ height }) => height >= settledHeight);

  const blocks = fabric.network.blocks();
  // Proofs are arguments in base64, and the bytes before one may look like a part of it.
  const texts = blocks.toString("latin1").match(/[\w+/]{200,}/g) ?? [];
  const decode = (text: string) => [0, 1, 2, 3].map((skipped) => Buffer.from(text.slice(skipped), "base64"));
  const content = Buffer.concat([blocks, ...texts.flatMap(decode)]);
  const has = (uetr: string) => content.includes(uetr.replaceAll("-", ""), "hex");
  // The delivery's proof shows that the search finds what is there.
  expect([has(bondPayment), has(onlyExported), content.includes(onlyExported)]).toEqual([true, false, false]);
  const customers = new Set(documents.join().match(/(?<=<(Nm|IBAN)>)[^<]+/g));
  const banks = new Set(genesis().match(/\b[A-Z]{2}\d{2}[A-Z0-9]{11,30}\b/g));
  expect(Math.min(customers.size, banks.size)).toBeGreaterThan(0);
  expect([...customers, ...banks].filter((text) => content.includes(text))).toEqual([]);
});
