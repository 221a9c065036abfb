/** `npm run e2e:banks`: the consortium of `npm start -- --banks 4`, with TLS between its sites. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { pipeline } from "node:stream";
import { promisify } from "node:util";
import { AxeBuilder } from "@axe-core/playwright";
import { beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { bundlePrograms } from "../../../devnet/devnet.ts";
import { kubeletLayout } from "../../../devnet/kubelet/directory-layout.ts";
import { pidFilePath, readLivePid } from "../../../devnet/pid-files.ts";
import { connectBank } from "../../../devnet/sites/bank-client.ts";
import { payInAllDirections } from "../../../devnet/sites/consortium.ts";
import { bankManifest, banks } from "../../../devnet/sites/manifests.ts";
import { type DevnetSite, startSite } from "../../../devnet/sites/site.ts";
import { persistentVolumeClaims, pods, validatorSwarms } from "../../../operator/kube/kinds.ts";
import { pathOf } from "../../../operator/kube/object-types-and-accessors.ts";
import { swarmSubject } from "../../../operator/objects/names.ts";
import { messageKey } from "../../../protocol/codec/payment-message.ts";
import { openBrowser } from "../../../testkit/browser.ts";
import { useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { createClients } from "../../../validator/rpc/testing/servers.ts";
import { findSecrets, secretsOf } from "./site-secrets.ts";

const portBase = 16_000;
const root = join(import.meta.dirname, "../../..");
const directory = useLogDirectory("swarm-banks-");
const defer = useCleanup();
const folderOf = (site: string) => join(directory, "banks", site);
const within = (folder: string) => ({ cwd: root, env: { ...process.env, SWARM_DIR: folder, NO_COLOR: "1" } });
const run = promisify(execFile);
const swarm = async (site: string, ...args: string[]) =>
  (await run(process.execPath, ["cli/main.ts", ...args], within(folderOf(site)))).stdout;
const eventually = <T>(check: () => Promise<T>) => vi.waitFor(check, { timeout: 120_000, interval: 500 });
const startArguments = ["--banks", "4", "--port-base", String(portBase)];

test("four banks found a chain, and their own gateways settle and deliver in all 12 directions", async () => {
  const { stdout } = await run("npm", ["start", "--", ...startArguments, "--once"], within(directory));
  expect(stdout).toMatch(/4 signed cards founded.*frankfurt → newyork .*in all 12 directions/s);
});

test("a second start continues the chain, and the console shows sites, the turn and a proposal", async () => {
  const child = spawn(process.execPath, ["devnet/start.ts", ...startArguments], {
    ...within(directory),
    stdio: ["ignore", "pipe", "inherit"],
  });
  const ended = once(child, "exit");
  onTestFinished(async () => {
    child.kill("SIGINT");
    expect(await ended).toEqual([0, null]);
  });
  let output = "";
  for await (const line of createInterface(child.stdout)) {
    output += `${line}\n`;
    if (line.includes("the console is at")) break;
  }
  expect(output).toMatch(/goes on.*in all 12 directions/s);
  await swarm("frankfurt", "submit", "--today", "manifests/samples/first-payment.xml");
  await using browser = await openBrowser();
  const page = await (await browser.newContext()).newPage();
  await page.goto(`http://127.0.0.1:${portBase + 1}`);
  await swarm(
    "stockholm",
    "propose",
    "stockholm",
    "expel",
    "singapore",
    "--sign",
    join(folderOf("stockholm"), "owner.hex"),
  );
  await eventually(async () => {
    expect(await page.locator("#proposal-rows").textContent()).toMatch(/singapore.*1 of 3/s);
    expect(await page.locator("#site-rows").textContent()).toContain("its turn");
    expect(await page.locator("#health").textContent()).toBe("Settling, every seat votes");
  });
  expect(await page.locator("#site-rows th").allTextContents()).toEqual([
    "frankfurt",
    "newyork",
    "singapore",
    "stockholm",
  ]);
  await page.screenshot({ path: join(root, "e2e/output/banks.png"), fullPage: true });
  expect((await new AxeBuilder({ page }).analyze()).violations.map(({ id }) => id)).toEqual([]);
});

const sites: DevnetSite[] = [];
const seatOf = (at: number) => `${banks[at]!.name}-${banks[at]!.region}-0`;
const pidOf = (at: number, pod = `${seatOf(at)}-g1`) =>
  readLivePid(pidFilePath(kubeletLayout(sites[at]!.directory).run, `default.${pod}`));
const [frankfurt, newYork, singapore] = [0, 2, 3];

async function payOnce(from: number, to: number): Promise<string> {
  const [payer, payee] = [connectBank(sites[from]!), connectBank(sites[to]!)];
  for (const { close } of [payer, payee]) onTestFinished(close);
  const paying = payer.pay(payee.bic);
  return eventually(async () => {
    const uetr = await paying;
    expect(await payer.report(uetr)).toBe("ACSC");
    expect(await payee.delivery(uetr)).toContain("Rheingau Maschinenbau GmbH");
    return uetr;
  });
}

/** Announces new ports for a site's seat. Resolves once another site's gateway, or its operator, has used them. */
async function moveSeat(at: number, p2pHeader = ""): Promise<void> {
  const { api, namespace, name, seatPorts } = sites[at]!;
  async function proxy(port: number, header: string) {
    const server = createServer((client) => {
      const backend = connect(port, "127.0.0.1");
      backend.write(header);
      pipeline(client, backend, client, () => {});
    });
    await once(server.listen(0, "127.0.0.1").unref(), "listening");
    return { port: (server.address() as AddressInfo).port, used: once(server, "connection") };
  }
  const seat = seatOf(at);
  const [p2p, rpc] = [await proxy(seatPorts(seat).p2p, p2pHeader), await proxy(seatPorts(seat).rpc, "")];
  const value = { spec: { exposure: { announce: [{ seat, host: "localhost", port: p2p.port, rpcPort: rpc.port }] } } };
  const body = { type: "application/merge-patch+json", value } as const;
  await api.request({
    method: "PATCH",
    path: pathOf(validatorSwarms, namespace, name),
    body,
    signal: new AbortController().signal,
    deadlineMs: 60_000,
  });
  await eventually(() => rpc.used);
}

async function checkArchives(): Promise<void> {
  const uetr = await payOnce(frankfurt, newYork);
  async function readAt(at: number) {
    const { name, namespace, cluster, issue } = sites[at]!;
    const url = `https://localhost:${cluster.addresses.other(`${name}-archive-main`, "rpc")}`;
    const { settlement } = createClients(url, await issue(swarmSubject(name, namespace)));
    const request = await eventually(async () => {
      const { height, outcome } = await settlement.getMessage({
        institution: 0,
        messageKey: messageKey(uetr.slice(4)),
      });
      return { height, messages: [outcome!.message] };
    });
    return settlement.getPrivate(request);
  }
  expect((await readAt(newYork)).contents[0]?.length).toBeGreaterThan(100);
  await expect(readAt(singapore)).rejects.toThrow(/another zone/);
  for (const site of sites) await eventually(async () => expect((await site.status())?.archive?.state).toBe("Current"));
}

describe("the same sites", () => {
  let closing: Promise<unknown> | undefined;
  const close = () => (closing ??= Promise.all(sites.map((site) => site.close())));
  defer(close);
  beforeAll(async () => {
    const programs = await bundlePrograms(folderOf("programs"));
    for (const [at, { name }] of banks.slice(0, 4).entries()) {
      const place = { directory: folderOf(name), portBase: portBase + 200 * (at + 1) };
      sites.push(await startSite({ manifest: bankManifest(at), ...place, programs, onProblem: console.error }));
    }
    await Promise.all(sites.map((site) => site.ready()));
  });

  test("New York's archive has its delivery from the EU, and Singapore's does not", checkArchives);

  test("status names a PROXY header, and a new address reconnects without a restart", async () => {
    for (const at of [newYork, singapore]) await moveSeat(at, "PROXY TCP4 127.0.0.1 127.0.0.1 1 2\r\n");
    const expected = (reason: string) =>
      expect.arrayContaining([expect.objectContaining({ seat: seatOf(singapore), reason })]);
    // Open connections outlast a change of address, and the old one is configured for some seconds more.
    await vi.waitFor(
      async () => {
        process.kill(pidOf(singapore)!, "SIGKILL");
        await expect
          .poll(async () => (await sites[newYork]!.status())?.unreachablePeers, { timeout: 20_000 })
          .toEqual(expected("ProxyHeader"));
      },
      { timeout: 120_000 },
    );
    // That status may precede the last kill, after which the load balancer has no backend for a while.
    await eventually(async () =>
      expect(await swarm("newyork", "status", "newyork")).toContain("a load balancer sends a PROXY header"),
    );
    const processes = () => sites.flatMap(({ name }, at) => [pidOf(at), pidOf(at, `${name}-gateway-0`)]);
    const before = processes();
    expect(before).not.toContain(undefined);
    await moveSeat(singapore);
    await eventually(async () => expect((await sites[newYork]!.status())?.unreachablePeers).toBeUndefined());
    await payInAllDirections(sites);
    expect(processes()).toEqual(before);
  });

  test("a bank pays and is paid while its only seat is away, even after its gateway restarts", async () => {
    const seat = pidOf(newYork)!;
    process.kill(seat, "SIGSTOP");
    onTestFinished(() => void (pidOf(newYork) === seat && process.kill(seat, "SIGCONT")));
    process.kill(pidOf(newYork, "newyork-gateway-0")!, "SIGKILL");
    await Promise.all([payOnce(newYork, singapore), payOnce(frankfurt, newYork)]);
    expect(pidOf(newYork)).toBe(seat);
  });

  test("an archive gets the deliveries from while its site's only seat was lost", async () => {
    const { api, namespace, status } = sites[newYork]!;
    const { signal } = new AbortController();
    for (const kind of [persistentVolumeClaims, pods])
      await api.request({
        method: "DELETE",
        path: pathOf(kind, namespace, `${seatOf(newYork)}-g1`),
        signal,
        deadlineMs: 60_000,
      });
    await eventually(async () => expect(pidOf(newYork)).toBeUndefined());
    await checkArchives();
    await eventually(async () =>
      expect((await status())?.seats).toContainEqual(expect.objectContaining({ generation: 2, voting: "yes" })),
    );
  });

  test("no site's folder holds another's secret", async () => {
    const secrets = await Promise.all(sites.map(secretsOf));
    await close();
    for (const [at, own] of secrets.entries()) {
      for (const kind of [
        "ca.key",
        "tls.key",
        "bls.key",
        "peer.key",
        "seal.key",
        "owner.hex",
        `${banks[at]!.bic}.hex`,
        "/key",
      ])
        expect(
          [...findSecrets(sites[at]!.directory, new Map([...own].filter(([name]) => name.endsWith(kind))))],
          kind,
        ).not.toEqual([]);
      for (const other of sites.toSpliced(at, 1)) expect([...findSecrets(other.directory, own)]).toEqual([]);
    }
  });
});
