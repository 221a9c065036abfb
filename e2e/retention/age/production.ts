/** `manifests/production.yaml`, with what its administrator provides: buckets, certificates and an auditor. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import type { EmbeddedCluster } from "../../../devnet/embedded-cluster.ts";
import { readSample } from "../../../operator/api/testing/samples.ts";
import { createAuthority } from "../../../operator/certificates/authority.ts";
import { dayMs } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { type Bank, openBank } from "../../../testkit/bank/bank.ts";
import { startObjectStore } from "../../../testkit/servers/s3.ts";
import { isLong } from "../../../testkit/size.ts";
import { accessFor, issueToBank } from "../../../testkit/swarm/bank-access.ts";
import { commandLine } from "../../../testkit/swarm/command-line.ts";
import { oneGovernor } from "../../../testkit/swarm/governance.ts";
import { withFourSeats } from "../../../testkit/swarm/manifests.ts";
import { objectsOf } from "../../../testkit/swarm/objects.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import { startSwarm } from "../../../testkit/swarm/swarm.ts";
import { smallestTrails } from "../trails.ts";
import { impatientClock, moveClocksTo, shareClock } from "./clocks.ts";
import { startDateProxy } from "./date-proxy.ts";

/** Life of the certificates that the banks manage. The operator renews its own. */
const validMs = 730 * dayMs;

/** Returns the sample with these departures, and no others. */
function readManifest(auditorKey: string) {
  const manifest = parse(readSample("production"));
  // With four seats, two cores reach the end of an era in minutes.
  const { image: _, monitoring: __, outgoing: ___, ...spec } = withFourSeats(manifest.spec);
  // The devnet labels a node with its region's name.
  for (const region of spec.regions) region.nodeSelector["topology.kubernetes.io/region"] = region.name;
  spec.capacity.paymentsPerDay = 100_000;
  spec.consensus.advanced = { settleInterval: 10 };
  // Erased data leaves a validator's log within five checkpoints.
  if (!isLong) spec.consensus.checkpointInterval = 20;
  spec.archive.intervalSeconds = 5;
  // The checks name the objects that they damage and search. `object-store` has second destinations.
  for (const archiver of [spec.archive, ...spec.archive.zones]) archiver.second = undefined;
  spec.objectStores = spec.objectStores.filter(({ name }: { name: string }) => !name.endsWith("-2"));
  // Tokens would expire at each jump of the date.
  for (const store of spec.objectStores) Object.assign(store, { roleArn: undefined, credentialsSecret: store.name });
  // Otherwise one would be due at each jump of the date.
  spec.checkpoints.schedule = "0 0 1 */3 *";
  spec.audit = { auditorKey };
  // The test orders erasures, and does not wait three days for them.
  spec.genesis.governance = oneGovernor;
  spec.genesis.controls.delaySeconds = 1;
  for (const signer of [...spec.genesis.institutions, spec.genesis.delegate]) signer.key = undefined;
  for (const bank of spec.genesis.institutions) bank.access = accessFor(`CN=${bank.bic}`);
  return { ...manifest, spec };
}

/** Starts the swarm at `time`. Its commands find `BUCKET.json` and the auditor's keys in the directory. */
export async function startProduction(directory: string, time: number, defer: (cleanup: () => unknown) => void) {
  const env = await shareClock(join(directory, "clock-shift"));
  const ports = await reservePorts();
  defer(ports.release);
  const store = await startObjectStore(join(directory, "store"), ports.base);
  defer(store.close);
  const proxy = await startDateProxy(store);
  defer(proxy.close);
  const { run, save } = commandLine({ directory, kubeconfig: join(directory, "kubeconfig") });
  await run("swarm audit keys auditor");
  const manifest = readManifest(readFileSync(join(directory, "auditor/trail.pub"), "utf8"));
  const { objectStores, genesis } = manifest.spec;
  for (const entry of objectStores) {
    entry.endpoint = proxy.endpoint;
    const { name: _, ...s3 } = entry;
    // With versions, which an erasure must delete too.
    await store.createBucket(s3.bucket);
    save(`${s3.bucket}.json`, { destination: { s3: { ...s3, credentialsSecret: undefined, credentials: directory } } });
  }
  for (const [file, text] of Object.entries(store.credentials)) save(file, text);

  // Not earlier, because the buckets were created without the proxy.
  await moveClocksTo(time);
  const authority = await createAuthority({ subject: "CN=banks", validMs, now: Date.now });
  async function prepare(cluster: EmbeddedCluster): Promise<void> {
    const { createSecret } = objectsOf(cluster);
    for (const { credentialsSecret } of objectStores) await createSecret(credentialsSecret, store.credentials);
    const server = await authority.issue({ subject: "CN=gateway", names: ["localhost"], validMs });
    await createSecret("gateway-server", { "tls.crt": server.certificate, "tls.key": server.key });
  }
  const options = { directory, env, prepare, configure: smallestTrails, reportClock: impatientClock };
  const swarm = await startSwarm(manifest, {}, options);
  defer(swarm.close);

  const banks = new Map<string, Bank>();
  for (const { bic } of genesis.institutions) {
    const tls = { ca: authority.certificate, ...(await issueToBank(`CN=${bic}`, validMs)) };
    const bank = openBank({ bic, tls, gateways: () => swarm.gateways().map(({ url }) => url) });
    defer(() => bank.close());
    banks.set(bic, bank);
  }
  return { swarm: { ...swarm, bank: (bic: string) => banks.get(bic)! }, run };
}
