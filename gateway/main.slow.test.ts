/** The process drains when it is asked to stop, and follows a restored chain. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { beforeEach, expect, test } from "vitest";
import { findFreePort } from "../lib/testing/free-port.ts";
import { temporaryFolder } from "../lib/testing/temporary-folder.ts";
import { acceptAndDrop } from "../testkit/virtual-time/lying-proxy.ts";
import { SteppedSwarm } from "../testkit/virtual-time/stepped-swarm.ts";
import { bankSeed } from "./testing/directory-fixture.ts";
import { asSender } from "./testing/harness.ts";
import { fetchChecked } from "./testing/openapi-client.ts";
import { writeFile as writePayments } from "./testing/pacs008-fixtures.ts";

const seed = bankSeed("QSWADEFFXXX").toString("hex");
let folder: string;

beforeEach(() => {
  folder = temporaryFolder();
});

const program = join(import.meta.dirname, "main.ts");

const startProcess = () =>
  spawn(process.execPath, [program, "--config", join(folder, "config.json")], { stdio: ["ignore", "pipe", "inherit"] });

async function startGateway({ validators }: SteppedSwarm, port: number) {
  await writeFile(join(folder, "seed"), seed);
  const config = {
    listen: { port },
    validators,
    institutions: [{ bic: "QSWADEFFXXX", keyFile: join(folder, "seed") }],
    dataDir: join(folder, "data"),
    allowInsecureInstitutionHeader: true,
  };
  await writeFile(join(folder, "config.json"), JSON.stringify(config));
  return startProcess();
}

test("it becomes ready, and SIGTERM ends it with code 0", async () => {
  const swarm = await SteppedSwarm.start();
  const child = await startGateway(swarm, 0);
  const lines = createInterface(child.stdout);
  for await (const line of lines) {
    if (!line.includes("directory agreed")) continue;
    expect(line).not.toContain(seed.slice(0, 12));
    child.kill("SIGTERM");
    break;
  }
  const [code] = await once(child, "exit");
  expect(code).toBe(0);
  await swarm.close();
});

test("on shutdown it first reports the outcomes of accepted payments, because it may not restart", async () => {
  const swarm = await SteppedSwarm.start();
  const port = await findFreePort();
  const child = await startGateway(swarm, port);
  const exited = once(child, "exit");
  for await (const line of createInterface(child.stdout)) if (line.includes("directory agreed")) break;
  child.stdout.resume();
  // Validators accept the message and never order it.
  swarm.scriptAll(acceptAndDrop);
  const url = `http://127.0.0.1:${port}`;
  const headers = { ...asSender, "content-type": "application/xml" };
  await expect.poll(() => fetchChecked(`${url}/readyz`).then(({ status }) => status, String)).toBe(200);
  expect((await fetchChecked(`${url}/iso20022`, { method: "POST", headers, body: writePayments() })).status).toBe(202);
  const reports = await fetchChecked(`${url}/institutions/QSWADEFFXXX/reports?follow=true`, { headers });

  child.kill("SIGTERM");
  await expect.poll(() => fetchChecked(`${url}/healthz`).then(String, () => "closed")).toBe("closed");
  await swarm.pass(Date.now() + 2 * 60 * 60 * 1000);
  expect(await reports.text()).toContain("<Cd>AB03</Cd>");
  expect(await exited).toEqual([0, null]);
  await swarm.close();
});

test("it starts again by itself, on the same port, when the chain was restored", async () => {
  const swarm = await SteppedSwarm.start();
  const port = await findFreePort();
  const child = await startGateway(swarm, port);
  let agreed = 0;
  for await (const line of createInterface(child.stdout)) {
    if (!line.includes("directory agreed")) continue;
    agreed += 1;
    if (agreed === 2) break;
    await swarm.settle();
    await swarm.restore(await swarm.validator.backup());
  }
  expect((await fetchChecked(`http://127.0.0.1:${port}/readyz`)).status).toBe(200);
  child.kill("SIGTERM");
  const [code] = await once(child, "exit");
  expect(code).toBe(0);
  await swarm.close();
});
