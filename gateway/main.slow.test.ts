/** The process drains when it is asked to stop, and follows a restored chain. */

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { findFreePort } from "../lib/testing/free-port.ts";
import { startProgram } from "../lib/testing/program-process.ts";
import { temporaryFolder } from "../lib/testing/temporary-folder.ts";
import { acceptAndDrop } from "../testkit/virtual-time/lying-proxy.ts";
import { SteppedSwarm } from "../testkit/virtual-time/stepped-swarm.ts";
import { bankSeed } from "./testing/directory-fixture.ts";
import { asSender } from "./testing/harness.ts";
import { fetchChecked } from "./testing/openapi-client.ts";
import { writeFile as writePayments } from "./testing/pacs008-fixtures.ts";

const seed = bankSeed("QSWADEFFXXX").toString("hex");

/** Resolves once the gateway knows the chain's directory. */
async function startGateway({ validators }: SteppedSwarm, port: number) {
  const folder = temporaryFolder();
  await writeFile(join(folder, "seed"), seed);
  const config = {
    listen: { port },
    validators,
    institutions: [{ bic: "QSWADEFFXXX", keyFile: join(folder, "seed") }],
    dataDir: join(folder, "data"),
    allowInsecureInstitutionHeader: true,
  };
  await writeFile(join(folder, "config.json"), JSON.stringify(config));
  const gateway = startProgram([join(import.meta.dirname, "main.ts"), "--config", join(folder, "config.json")]);
  await gateway.logged("directory agreed");
  return gateway;
}

test("on shutdown it first reports the outcomes of accepted payments, because it may not restart", async () => {
  const swarm = await SteppedSwarm.start();
  const port = await findFreePort();
  const gateway = await startGateway(swarm, port);
  // Validators accept the message and never order it.
  swarm.scriptAll(acceptAndDrop);
  const url = `http://127.0.0.1:${port}`;
  const headers = { ...asSender, "content-type": "application/xml" };
  await expect.poll(() => fetchChecked(`${url}/readyz`).then(({ status }) => status, String)).toBe(200);
  expect((await fetchChecked(`${url}/iso20022`, { method: "POST", headers, body: writePayments() })).status).toBe(202);
  const reports = await fetchChecked(`${url}/institutions/QSWADEFFXXX/reports?follow=true`, { headers });

  const exited = gateway.kill();
  await expect.poll(() => fetchChecked(`${url}/healthz`).then(String, () => "closed")).toBe("closed");
  swarm.scripts.clear();
  await swarm.settle(Date.now() + 2 * 60 * 60 * 1000);
  expect(await reports.text()).toContain("<Cd>AB03</Cd>");
  expect(await exited).toBe(0);
  await swarm.close();
});

test("it starts again by itself, on the same port, when the chain was restored", async () => {
  const swarm = await SteppedSwarm.start();
  const port = await findFreePort();
  const gateway = await startGateway(swarm, port);
  await swarm.settle();
  await swarm.restore(await swarm.validator.backup());
  await gateway.logged("directory agreed", 1);
  expect((await fetchChecked(`http://127.0.0.1:${port}/readyz`)).status).toBe(200);
  expect(await gateway.kill()).toBe(0);
  expect(JSON.stringify(gateway.lines)).not.toContain(seed.slice(0, 12));
  await swarm.close();
});
