/** `npm start` with several gateways, as real processes. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { expect, onTestFinished, test } from "vitest";
import { parseDocument } from "yaml";
import { fetchChecked } from "../gateway/testing/openapi-client.ts";
import { writeFile } from "../gateway/testing/pacs008-fixtures.ts";

const portBase = 22_400;

test.each([2, 3])("with %i gateways, each has its own port and settles a payment", async (replicas) => {
  const directory = mkdtempSync(join(tmpdir(), "gateways-"));
  const manifest = parseDocument(readFileSync(join(import.meta.dirname, "../manifests/quickstart.yaml"), "utf8"));
  manifest.setIn(["spec", "gateway", "replicas"], replicas);
  const file = join(directory, "swarm.yaml");
  writeFileSync(file, String(manifest));
  const args = [join(import.meta.dirname, "start.ts"), "--file", file, "--port-base", `${portBase}`, "--no-sample"];
  const child = spawn(process.execPath, args, {
    env: { PATH: process.env["PATH"], SWARM_DIR: directory },
    stdio: ["ignore", "pipe", "inherit"],
  });
  const exited = once(child, "exit");
  onTestFinished(async () => {
    child.kill("SIGINT");
    await exited;
    rmSync(directory, { recursive: true });
  });
  let output = "";
  for await (const line of createInterface(child.stdout)) {
    output += `${line}\n`;
    if (line.includes("/iso20022")) break;
  }
  child.stdout.resume();
  expect(output).toContain(`http://127.0.0.1:${portBase}/iso20022`);

  const { ports } = JSON.parse(readFileSync(join(directory, "ports.json"), "utf8"));
  const urlOf = (n: number) => `http://127.0.0.1:${n === 0 ? portBase : ports[`quickstart-gateway-${n} clients`]}`;
  const headers = { "x-institution": "QSWADEFFXXX", "content-type": "application/xml" };
  for (let n = 0; n < replicas; n++) {
    const body = writeFile({ messageId: `VIA-${n}`, payments: [{ uetr: crypto.randomUUID() }] });
    const answer = await fetchChecked(`${urlOf(n)}/iso20022`, { method: "POST", headers, body });
    expect(answer.status, await answer.text()).toBe(202);
    const atNextGateway = `${urlOf((n + 1) % replicas)}/messages/VIA-${n}`;
    await expect
      .poll(async () => (await fetchChecked(atNextGateway, { headers })).json(), { interval: 200 })
      .toMatchObject({ status: "ACSC" });
  }
});
