/** An editor of the spec switches a bank's screening off, which only the bank may do, and only after its delay. */
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { expect } from "vitest";
import { screeningRequest } from "../../gateway/screening/schema.ts";
import { listenLocally } from "../../lib/testing/free-port.ts";
import { scenario, useCleanup, useSwarm } from "../../testkit/scenario.ts";
import { signChange } from "../../testkit/swarm/governance.ts";
import { frankfurt, stockholm } from "../../testkit/swarm/manifests.ts";
import { findCondition } from "../../testkit/swarm/status.ts";
import { eventually } from "../../testkit/wait.ts";

let screened = 0;
const service = createServer(async (request, response) => {
  const { purpose, subjects } = screeningRequest.parse(await json(request));
  if (purpose === "submission") screened += subjects.length;
  response.end(JSON.stringify({ listVersion: "v1", results: subjects.map(({ id }) => ({ id, verdict: "clear" })) }));
});
useCleanup()(async () => service.close().closeAllConnections());
const screening = { url: `http://127.0.0.1:${await listenLocally(service)}/` };
const shared = useSwarm("quickstart", {
  genesis: { controls: { delaySeconds: 15 } },
  gateway: { replicas: 1, institutions: [{ bic: frankfurt, screening }] },
});

scenario("screening stays on until the bank has signed the quoted order and its delay has passed", async () => {
  const swarm = await shared();
  async function isScreened(): Promise<boolean> {
    const before = screened;
    await swarm.bank(frankfurt).pay(stockholm, { count: 1 }).accepted();
    return screened > before;
  }
  const message = () => findCondition(swarm.status()!, "GatewaysAvailable")?.message ?? "";

  await swarm.patchSpec({ gateway: { institutions: [] } });
  await eventually(() => expect(message()).toContain("the chain demands screening"));
  expect(await isScreened()).toBe(true);

  const [order = ""] = /\{"kind".*?\}\}/.exec(message()) ?? [];
  const { code, stdout, stderr } = await signChange(swarm, "order", (await swarm.seeds()).get(frankfurt)!, order);
  expect(code, stdout + stderr).toBe(0);
  const announced = [{ bic: frankfurt, control: "screening", value: "null", by: "bank" }];
  await eventually(() => expect(swarm.status()?.announcedChanges).toMatchObject(announced));
  expect((await swarm.cli("status", swarm.name)).stdout).toContain(`screening of ${frankfurt} becomes null`);

  await swarm.waitForStatus("the change is due", ({ announcedChanges }) => announcedChanges === undefined, 60_000);
  await eventually(async () => expect(await isScreened()).toBe(false), 60_000);
});
