/** Runs each component as a process with its pod's configuration, and calls every port that it opens without a certificate. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync, readlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { findFreePort } from "../../lib/testing/free-port.ts";
import { startProgram } from "../../lib/testing/program-process.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { spec as specSchema } from "../../operator/api/spec/spec.ts";
import { withEdits } from "../../operator/api/testing/invalid-specs.ts";
import { clusterPlatform } from "../../operator/cluster/platform.ts";
import { expand } from "./fields.ts";
import { ports } from "./table.ts";
import { call, pay } from "./testing/calls.ts";
import { allObjects, type Pod, podsIn } from "./testing/pods.ts";
import { type Site, startSite } from "./testing/site.ts";

const folders: Readonly<Record<string, string>> = { archiver: "archive/archiver" };
const probes = ["/healthz", "/readyz", "/metrics"];

/** Returns the TCP ports on which a process listens. */
function listeningPorts(pid: number): number[] {
  const files = readdirSync(`/proc/${pid}/fd`).flatMap((fd) => {
    try {
      return readlinkSync(`/proc/${pid}/fd/${fd}`);
    } catch {
      // It was closed meanwhile.
      return [];
    }
  });
  const sockets = ["tcp", "tcp6"].flatMap((table) => readFileSync(`/proc/${pid}/net/${table}`, "utf8").split("\n"));
  return sockets.flatMap((line) => {
    const { 1: address = "", 3: state, 9: inode } = line.trim().split(/\s+/);
    return state === "0A" && files.includes(`socket:[${inode}]`) ? Number.parseInt(address.split(":")[1]!, 16) : [];
  });
}

function startMain(program: string, args: readonly string[], env = {}) {
  const main = join(import.meta.dirname, "../..", folders[program] ?? program, "main.ts");
  const running = startProgram([main, ...args], { env: { ...process.env, ...env } });
  onTestFinished(() => void running.kill("SIGKILL"));
  return running;
}

function writeJson(content: unknown): string {
  const file = join(temporaryFolder(), "file.json");
  writeFileSync(file, JSON.stringify(content));
  return file;
}

/** Pods have addresses of their own. Here they share one, so each port of the container gets a free number. */
async function startPod(site: Site, pod: Pod) {
  const numbers: Record<string, number> = {};
  let { config } = pod;
  for (const [name, port] of Object.entries(pod.ports)) {
    numbers[name] = await findFreePort();
    config = config.replaceAll(new RegExp(`(?<=: |/tcp/)${port}\\b`, "g"), String(numbers[name]));
  }
  const mounted = site.mount({ ...pod, config }) ?? assert.fail(`${pod.component} lacks a Secret`);
  // A validator opens its p2p port only once it has a chain.
  const genesis = pod.component === "validator" ? { genesis: writeJson(JSON.parse(site.chain.genesis)) } : {};
  return { numbers, running: startMain(pod.program, ["--config", writeJson({ ...mounted.config, ...genesis })]) };
}

async function startOperator() {
  const kubeconfig = writeJson({
    "current-context": "one",
    contexts: [{ name: "one", context: { cluster: "one", user: "one" } }],
    clusters: [{ name: "one", cluster: { server: "https://127.0.0.1:1" } }],
    users: [{ name: "one", user: { token: "none" } }],
  });
  const health = await findFreePort();
  const args = ["--image", "test", "--kubeconfig", kubeconfig, "--health-address", `127.0.0.1:${health}`];
  return { numbers: { health }, running: startMain("operator", args) };
}

async function expectAsInTable(component: string, { numbers, running }: Awaited<ReturnType<typeof startPod>>) {
  await running.logged("started");
  const declared = Object.values(numbers).sort();
  await expect
    .poll(() => listeningPorts(running.child.pid!).sort(), { timeout: 60_000, message: component })
    .toEqual(declared);
  for (const [name, port] of Object.entries(numbers)) {
    const title = `${component} ${name}`;
    const { paths } = ports.find((row) => expand(row.port).includes(title)) ?? assert.fail(title);
    const read = (path: string) =>
      fetch(`http://127.0.0.1:${port}${path}`).then(
        (response) => response.text(),
        () => "",
      );
    // The server of the probes lists its paths for one that it does not have.
    const served = (await read("/none")).match(/\/[\w-]+/g) ?? [];
    expect.soft(served.sort(), title).toEqual(paths ? [...probes, ...paths].sort() : []);
    for (const path of served) expect(await read(path), `${title} ${path}`).not.toMatch(/Wiesenthal|7351\.?29/);
    expect.soft((await call(port, {}, { path: "/metrics" })).status, title).not.toBe(200);
  }
  await running.kill("SIGKILL");
}

test("each component opens the ports in the table and no other, and none tells a stranger of a payment", async () => {
  const site = await startSite();
  await using gateway = (await site.runGateway(site.podsOf("gateway")[0]!)) ?? assert.fail("no gateway");
  await pay(site, gateway.port, { name: "Ingeborg Wiesenthal", amount: "7351.29" });
  const { gatewayPorts, writerAddress, archiverAddress } = clusterPlatform("", "");
  const local = <Address extends { url: string }>(address: Address) => ({ ...address, url: "https://127.0.0.1:1" });
  const platform: Site["platform"] = {
    ...site.platform,
    gatewayPorts,
    writerAddress: (...args) => local(writerAddress(...args)),
    archiverAddress: (...args) => local(archiverAddress(...args)),
  };
  const spec = specSchema.parse(withEdits(site.spec, { "gateway.netting": {} }));
  const pods = new Map(podsIn(allObjects(spec, site.chain, platform)).map((pod) => [pod.component, pod]));
  // A checkpoint's pod is a job, which declares no port and ends by itself.
  pods.delete("checkpoint");
  for (const [component, pod] of pods) await expectAsInTable(component, await startPod(site, pod));
  await expectAsInTable("operator", await startOperator());
});
