/** The process drains when it is asked to stop, and follows a restored chain. */

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { findFreePort } from "../lib/testing/free-port.ts";
import { startProgram } from "../lib/testing/program-process.ts";
import { temporaryFolder } from "../lib/testing/temporary-folder.ts";
import { SteppedSwarm } from "../testkit/virtual-time/stepped-swarm.ts";
import { bankSeed } from "./testing/directory-fixture.ts";
import { asSender, statusesIn, until } from "./testing/harness.ts";
import { fetchChecked } from "./testing/openapi-client.ts";
import { uetrAt, writeFile as writePayments } from "./testing/pacs008-fixtures.ts";

const seed = bankSeed("QSWADEFFXXX").toString("hex");

/** Resolves once the gateway knows the chain's directory. */
async function startGateway({ validators }: SteppedSwarm, port: number) {
  const folder = temporaryFolder();
  await writeFile(join(folder, "seed"), seed);
  const config = {
    listen: { port },
    validators,
    institutions: [{ bic: "QSWADEFFXXX", keyFile: join(folder, "seed") }],
    allowInsecureInstitutionHeader: true,
  };
  await writeFile(join(folder, "config.json"), JSON.stringify(config));
  const gateway = startProgram([join(import.meta.dirname, "main.ts"), "--config", join(folder, "config.json")]);
  await gateway.logged("directory agreed");
  return gateway;
}

test("on shutdown it first gives waiting files their outcomes, in responses and in open feeds", async () => {
  const swarm = await SteppedSwarm.start();
  const port = await findFreePort();
  const gateway = await startGateway(swarm, port);
  swarm.settlesAtOnce = "none";
  const url = `http://127.0.0.1:${port}`;
  const headers = { ...asSender, "content-type": "application/xml" };
  await expect.poll(() => fetchChecked(`${url}/readyz`).then(({ status }) => status, String)).toBe(200);
  const post = (n: number, more: object) =>
    fetchChecked(`${url}/iso20022`, {
      method: "POST",
      headers: { ...headers, ...more },
      body: writePayments({ messageId: `F-${n}`, payments: [{ uetr: uetrAt(n) }] }),
    });
  expect((await post(1, { prefer: "respond-async" })).status).toBe(202);
  const waiting = post(2, { accept: "application/xml" });
  await until(() => swarm.validator.services.status().queuedPayments === 2);
  const reports = await fetchChecked(`${url}/institutions/QSWADEFFXXX/reports?follow=true`, { headers });

  const exited = gateway.kill();
  await expect.poll(() => fetchChecked(`${url}/healthz`).then(String, () => "closed")).toBe("closed");
  await swarm.settle();
  expect([await statusesIn(await waiting), await statusesIn(reports)]).toEqual(["ACSC", "ACSC ACSC"]);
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
  await expect.poll(async () => (await fetchChecked(`http://127.0.0.1:${port}/readyz`)).status).toBe(200);
  expect(await gateway.kill()).toBe(0);
  expect(JSON.stringify(gateway.lines)).not.toContain(seed.slice(0, 12));
  await swarm.close();
});
