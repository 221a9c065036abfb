/** What must cross the borders between four sites with a seat each, and what must not. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { pipeline } from "node:stream";
import { expect, onTestFinished } from "vitest";
import { bankManifest } from "../../../devnet/sites/manifests.ts";
import { withHangLimit } from "../../../lib/testing/cpu-speed-clock.ts";
import { createTrialClient } from "../../../operator/certificates/trial-keys.ts";
import { payEachOther } from "../../../testkit/bank/all-directions.ts";
import { lazy, scenario } from "../../../testkit/scenario.ts";
import { foundConsortium, type Site, useSites } from "../../../testkit/sites.ts";
import { eventually } from "../../../testkit/wait.ts";
import { findSecrets, secretsOf } from "./site-secrets.ts";

const { launch } = useSites();
/** The test kit would give all sites the same client key. */
const launchBank = async (bank: number) => launch(bankManifest(bank), {}, { trialClient: await createTrialClient() });
const consortium = lazy(async () => {
  const frankfurt = await launchBank(0);
  const stockholm = await launchBank(1);
  const newYork = await launchBank(2);
  const singapore = await launchBank(3);
  const sites = [frankfurt, stockholm, newYork, singapore];
  await foundConsortium(sites);
  return { sites, frankfurt, newYork, singapore };
});

async function startProxy(port: number, header = "") {
  const server = createServer((client) => {
    const backend = connect(port, "127.0.0.1");
    backend.write(header);
    pipeline(client, backend, client, () => {});
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return { port: (server.address() as AddressInfo).port, used: once(server, "connection") };
}

/** Announces new ports for a site's seat. Resolves once another site's gateway, or its operator, has used them. */
async function moveSeat({ site, validator, patchSpec }: Site, p2pHeader = ""): Promise<void> {
  const { seat } = validator(0);
  const p2p = await startProxy(site.seatPorts(seat).p2p, p2pHeader);
  const rpc = await startProxy(site.seatPorts(seat).rpc);
  await patchSpec({ exposure: { announce: [{ seat, host: "localhost", port: p2p.port, rpcPort: rpc.port }] } });
  await withHangLimit(120_000, () => `a call at the new address of ${seat}`, rpc.used);
}

scenario("every operator compares its only seat's blocks with the three other sites", async () => {
  const { sites } = await consortium();
  for (const { cluster } of sites)
    await eventually(async () => {
      expect((await cluster.metrics.scrape()).text).toMatch(/^operator_fork_check_compared\{.*\} 4$/m);
    }, 150_000);
});

scenario("status names a PROXY header, and a new address reconnects without a restart", async () => {
  const { sites, newYork, singapore } = await consortium();
  for (const site of [newYork, singapore]) await moveSeat(site, "PROXY TCP4 127.0.0.1 127.0.0.1 1 2\r\n");
  const diagnosis = expect.objectContaining({ seat: singapore.validator(0).seat, reason: "ProxyHeader" });
  // Open connections outlast a change of address, and the old one is configured for some seconds more.
  await eventually(async () => {
    await singapore.validator(0).kill();
    await expect.poll(() => newYork.status()?.unreachablePeers, { timeout: 20_000 }).toContainEqual(diagnosis);
  }, 120_000);
  // That status may precede the last kill, after which the load balancer has no backend for a while.
  await eventually(async () =>
    expect(await newYork.run("swarm status newyork")).toContain("a load balancer sends a PROXY header"),
  );
  const processes = () => sites.flatMap(({ validator, gateway }) => [validator(0).pid(), gateway(0).pid()]);
  const before = processes();
  expect(before).not.toContain(undefined);
  await moveSeat(singapore);
  await newYork.waitForStatus("every peer is reached", ({ unreachablePeers }) => !unreachablePeers);
  await payEachOther(sites.map(({ ownBank }) => ownBank));
  expect(processes()).toEqual(before);
});

scenario("a bank pays and is paid while its only seat is away, even after its gateway restarts", async () => {
  const { frankfurt, newYork, singapore } = await consortium();
  const seat = newYork.validator(0);
  const pid = seat.pid();
  seat.signal("SIGSTOP");
  onTestFinished(() => seat.signal("SIGCONT"));
  await newYork.gateway(0).kill();
  const [toNewYork] = await payEachOther([frankfurt.ownBank, newYork.ownBank, singapore.ownBank]);
  const delivery = await newYork.ownBank.entry("feed", toNewYork!.uetrs[0]!);
  expect(delivery.xml).toContain("Erika Mustermann");
  expect(seat.pid()).toBe(pid);
});

// This comes last, because it closes the sites to read their files.
scenario("no site's folder holds another's secret", async () => {
  const { sites } = await consortium();
  await payEachOther(sites.map(({ ownBank }) => ownBank));
  const secrets = await Promise.all(sites.map(secretsOf));
  await Promise.all(sites.map((site) => site.close()));
  const kinds = ["ca.key", "tls.key", "bls.key", "peer.key", "seal.key", "owner.hex", "/key"];
  for (const [at, { directory, ownBank }] of sites.entries()) {
    // The search finds every kind where it belongs.
    const atHome = [...findSecrets(directory, secrets[at]!)];
    for (const kind of [...kinds, `${ownBank.bic}.hex`])
      expect(atHome).toContainEqual(expect.stringMatching(`${kind}$`));
    for (const other of sites.toSpliced(at, 1)) expect([...findSecrets(other.directory, secrets[at]!)]).toEqual([]);
  }
});
