import { expect, test } from "vitest";
import { startLoad } from "../../cli/live/load/load-generator.ts";
import { assertAllSettled } from "../../cli/live/load/settlement-check.ts";
import { NoResponse } from "../bank/connection.ts";
import { useSwarm } from "../scenario.ts";
import { frankfurt, newYork, singapore, stockholm } from "./manifests.ts";

const shared = useSwarm(
  "quickstart",
  { gateway: { replicas: 2 }, archive: null },
  {
    configure({ name }, config) {
      if (name !== "quickstart-gateway-1") return config;
      return { ...config, institutions: config.institutions.filter(({ bic }: { bic: string }) => bic !== singapore) };
    },
  },
);

test("one pod gets a configuration of its own", async () => {
  const bank = (await shared()).bank(singapore);
  expect((await bank.at(0).send("/accounts")).status).toBe(200);
  expect((await bank.at(1).request("/accounts")).body).toContain("does not have the key");
});

test("a held gateway stays away while a killed validator returns", async () => {
  const swarm = await shared();
  const bank = swarm.bank(frankfurt).at(1);
  await swarm.gateway(1).hold();
  await (await swarm.leader()).restart();
  await expect(bank.request("/accounts")).rejects.toThrow(NoResponse);
  await swarm.gateway(1).release();
  await bank.pay(stockholm, { count: 5, perFile: 2 }).expectSettledOnce();
});

test("the bank notices a rejected payment, and a balance that moved too far", async () => {
  const swarm = await shared();
  const unfunded = swarm.bank(newYork).pay(stockholm, { currency: "USD", cents: 30_000_000_000 });
  await expect(unfunded.expectSettledOnce()).rejects.toThrow(/was refused: 422 .*RJCT/s);
  const first = swarm.bank(newYork).pay(stockholm);
  await first.expectSettledOnce();
  await swarm.bank(newYork).pay(stockholm).expectSettledOnce();
  await expect(first.expectSettledOnce({ ms: 0 })).rejects.toMatchObject({ actual: { debited: 200, credited: 200 } });
});

test("the CLI, the metrics and the load generator reach the swarm", async () => {
  const swarm = await shared();
  const load = await startLoad(swarm, 200);
  expect(await swarm.cli("status")).toMatchObject({ code: 0, stdout: expect.stringContaining("quickstart") });
  await load.stop();
  expect(load.acknowledged.size).toBeGreaterThan(0);
  await assertAllSettled(swarm, load);
  expect(await swarm.validator(0).metric("process_cpu_seconds_total")).toBeGreaterThan(0);
  await expect(swarm.validator(0).metric("unknown")).rejects.toThrow("has no metric");
});
