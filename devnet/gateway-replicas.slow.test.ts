import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { parseDocument } from "yaml";
import { fetchChecked } from "../gateway/testing/openapi-client.ts";
import { writeFile } from "../gateway/testing/pacs008-fixtures.ts";
import { temporaryFolder } from "../lib/testing/temporary-folder.ts";
import { startDevnetProcess } from "../testkit/docs/devnet-process.ts";
import { reservePorts } from "../testkit/swarm/ports.ts";

const replicas = 3;

test("with three gateways, each has its own port and settles a payment", async () => {
  const directory = temporaryFolder();
  const manifest = parseDocument(readFileSync(join(import.meta.dirname, "../manifests/quickstart.yaml"), "utf8"));
  manifest.setIn(["spec", "gateway", "replicas"], replicas);
  const file = join(directory, "swarm.yaml");
  writeFileSync(file, String(manifest));
  const { base: portBase, release } = await reservePorts();
  const devnet = await startDevnetProcess(directory, portBase, undefined, ["--file", file, "--no-sample"]);
  onTestFinished(async () => {
    await devnet.stop();
    release();
  });
  expect((await devnet.waitForLine(/http\S+iso20022/))[0]).toBe(`http://127.0.0.1:${portBase}/iso20022`);

  const { ports } = JSON.parse(readFileSync(join(directory, "ports.json"), "utf8"));
  const urlOf = (n: number) => `http://127.0.0.1:${n === 0 ? portBase : ports[`quickstart-gateway-${n} clients`]}`;
  const headers = { "x-institution": "QSWADEFFXXX", "content-type": "application/xml" };
  for (let n = 0; n < replicas; n++) {
    const body = writeFile({ messageId: `VIA-${n}`, payments: [{ uetr: crypto.randomUUID() }] });
    const answer = await fetchChecked(`${urlOf(n)}/iso20022`, { method: "POST", headers, body });
    expect(answer.status, await answer.text()).toBe(200);
    const atNextGateway = `${urlOf((n + 1) % replicas)}/messages/VIA-${n}`;
    await expect
      .poll(async () => (await fetchChecked(atNextGateway, { headers })).json(), { interval: 200 })
      .toMatchObject({ status: "ACSC" });
  }
});
