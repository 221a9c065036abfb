/** A bank without spare funds pays with money that is still in transit, and reads its funds while the hub is down. */
import { expect } from "vitest";
import { BackOffice } from "../../../testkit/bank/back-office.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { startShards } from "../../../testkit/shards.ts";
import { frankfurt, stockholm } from "../../../testkit/swarm/manifests.ts";
import { eventually } from "../../../testkit/wait.ts";
import { returnOf, transfer } from "./market.ts";

const small = {
  archive: null,
  replicas: 1,
  regions: [{ name: "here", weight: 1 }],
  faultModel: "Crash",
  disruption: { allowSettlementPause: true },
};
const genesis = {
  institutions: [
    { bic: frankfurt, name: "Frankfurt", home: "p1" },
    { bic: stockholm, name: "Stockholm", home: "p2" },
  ],
  accounts: [
    { institution: frankfurt, currency: "EUR", balance: "100.00" },
    { institution: stockholm, currency: "EUR", balance: "0.00" },
  ],
};

scenario("a prompt return waits for its money, and a bank's funds need only its home", async () => {
  await using swarms = await startShards(2, { hub: { ...small, genesis, gateway: { replicas: 2 } }, shard: small });
  const bank = (bic: string) => swarms.hub.bank(bic);
  const conclude = ({ from, xml }: { from: string; xml: string }, gateway = 0) =>
    new BackOffice(() => bank(from)).conclude(xml, gateway);
  const toStockholm = (cents: number) => transfer({ from: frankfurt, to: stockholm, cents });
  const account = async (bic: string) => (await bank(bic).get("/accounts")).accounts[0];

  // Each is returned as soon as it has settled, through both gateways at once.
  const payments = [1_000, 1_000, 2_000].map(toStockholm);
  const began = performance.now();
  await Promise.all(
    payments.map(async (payment, at) => {
      expect(await conclude(payment)).toBe("ACSC");
      expect(await conclude(returnOf(payment, payment.cents), at % 2)).toBe("ACSC");
    }),
  );
  const tookMs = Math.round(performance.now() - began);
  expect(await conclude(transfer({ from: stockholm, to: frankfurt, cents: 1 }))).toBe("AM04");
  await eventually(async () => expect(await account(frankfurt)).toMatchObject({ available: "100.00" }));

  await Promise.all(swarms.hub.validators().map((pod) => pod.hold()));
  const stuck = toStockholm(500);
  expect(await conclude(stuck)).toBe("ACSC");
  const back = returnOf(stuck, 500);
  const answer = await bank(stockholm).request("/iso20022", { body: back.xml });
  expect([answer.status, answer.body]).toEqual([503, expect.stringContaining("hub did not answer")]);

  await swarms.hub.gateway(0).restart();
  const list = await eventually(() => bank(frankfurt).at(0).get("/accounts"));
  expect(list).toMatchObject({ silentChains: ["hub"], accounts: [{ available: "95.00" }] });
  expect(list.accounts[0]).not.toHaveProperty("balance");
  expect(await bank(frankfurt).at(0).get("/pending")).toMatchObject({ payments: [], silentChains: ["hub"] });
  const { stdout, stderr } = await swarms.hub.cli("balance", frankfurt, "--swarm", "hub");
  expect(stdout, stderr).toMatch(/^EUR +unknown .* 95\.00 .*no answer from hub/ms);
  expect(await conclude(toStockholm(100), 0)).toBe("ACSC");

  await Promise.all(swarms.hub.validators().map((pod) => pod.release()));
  expect(await conclude(back)).toBe("ACSC");
  await eventually(async () => expect(await account(stockholm)).toMatchObject({ balance: "1.00", available: "1.00" }));
  return `three payments and their returns took ${tookMs} ms`;
});
