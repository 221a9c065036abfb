/** The measured swarms: the samples, with the departures that docs/internals/benchmarks.md lists. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { parse } from "yaml";
import { createSecondKeys } from "../../devnet/second-keys.ts";
import { foundChain } from "../../devnet/sites/consortium.ts";
import { bankManifest } from "../../devnet/sites/manifests.ts";
import type { SiteOptions } from "../../devnet/sites/site.ts";
import { issueCertificate, makeAuthority } from "../../lib/testing/certificates.ts";
import { readSample } from "../../operator/api/testing/samples.ts";
import { swarmExports } from "../../operator/kube/kinds.ts";
import { startPostgres } from "../../testkit/servers/postgres.ts";
import { readExtension } from "../../testkit/swarm/extensions.ts";
import { oneGovernor } from "../../testkit/swarm/governance.ts";
import { deriveManifest, frankfurt, newYork, singapore, stockholm } from "../../testkit/swarm/manifests.ts";
import { objectsOf } from "../../testkit/swarm/objects.ts";
import { reservePorts } from "../../testkit/swarm/ports.ts";
import { launchSwarm, type Swarm, type SwarmOptions } from "../../testkit/swarm/swarm.ts";
import { eventually } from "../../testkit/wait.ts";
import { type SwarmContext, swarmOptions } from "../turns.ts";
import { startClearingService } from "./clearing-service.ts";
import type { VariantName } from "./scenarios.ts";

/** Applies a manifest with a merge patch. The swarm is not ready yet. */
type Launch = (manifest: string | object, spec?: object, options?: SwarmOptions) => Promise<Swarm>;

/** Returns the chain's sites. What else it starts goes on the stack. */
type Variant = (launch: Launch, stack: AsyncDisposableStack) => Promise<readonly Swarm[]>;

const bics = [frankfurt, newYork, singapore, stockholm];

const quickstart: Variant = async (launch) => [await launch("quickstart")];

const eight: Variant = async (launch) => [await launch("quickstart", { replicas: 8 })];

const secondKeys: Variant = async (launch) => [
  await launch("quickstart", {}, { prepare: (cluster) => createSecondKeys(cluster, "quickstart", bics) }),
];

const screening: Variant = async (launch, stack) => {
  const authority = await makeAuthority();
  const { cert, key } = await issueCertificate(authority, "CN=screening");
  const { url } = stack.use(await startClearingService({ cert, key, ca: authority.cert }));
  const institutions = bics.map((bic) => ({ bic, screening: { url, secretName: "screening" } }));
  const secret = { "tls.crt": cert, "tls.key": key, "ca.crt": authority.cert };
  return [await launch("quickstart", { gateway: { institutions } }, withSecret("screening", secret))];
};

const exported: Variant = async (launch, stack) => {
  const ports = stack.adopt(await reservePorts(), ({ release }) => release());
  const postgres = stack.adopt(await startPostgres(ports.base), ({ close }) => close());
  const swarm = await launch("quickstart", {}, withSecret("books", postgres.secret));
  const spec = { swarm: swarm.name, postgres: {}, credentialsSecret: "books" };
  await swarm.objects.create(swarmExports, "books", { spec });
  await eventually(async () =>
    assert((await readExtension(swarm.objects, swarmExports, "books")).ready, "the export does not run"),
  );
  return [swarm];
};

/** As `npm start -- --banks 4`. */
const sites: Variant = async (launch) => {
  // Seats dial each other's pods: a load balancer in this process would share its event loop with the banks.
  const announce: SiteOptions["announce"] = (seat, _, { addresses }) => {
    const { p2p, rpc } = addresses.pod(`${seat}-g1`);
    return { host: "127.0.0.1", port: p2p, rpcPort: rpc };
  };
  const swarms = await Array.fromAsync([0, 1, 2, 3], (bank) => launch(bankManifest(bank), {}, { announce }));
  await foundChain(swarms.map(({ site }) => site));
  return swarms;
};

/** The production sample, without what needs a real cluster or the owners' keys. */
const production: Variant = async (launch) => {
  const manifest = parse(readSample("production"));
  for (const region of manifest.spec.regions) region.nodeSelector = undefined;
  for (const institution of manifest.spec.genesis.institutions)
    Object.assign(institution, { key: undefined, access: undefined });
  const spec = {
    image: null,
    monitoring: null,
    autoscaling: null,
    outgoing: null,
    objectStores: null,
    checkpoints: null,
    gateway: { podTemplate: { nodeSelector: null }, tls: null },
    archive: {
      podTemplate: { nodeSelector: null },
      destination: { objectStore: null, pvc: {} },
      keyStore: null,
      second: null,
      zones: null,
    },
    genesis: { delegate: { key: null }, governance: oneGovernor },
  };
  return [await launch(manifest, spec)];
};

const withSecret = (name: string, texts: object): SwarmOptions => ({
  prepare: (cluster) => objectsOf(cluster).createSecret(name, texts),
});

const variants: Readonly<Record<VariantName, Variant>> = {
  quickstart,
  eight,
  screening,
  "second-keys": secondKeys,
  exports: exported,
  sites,
  production,
};

export const departures = {
  // Shorter than a round, so that a round pays for archiving its own payments.
  archive: { intervalSeconds: 2 },
  gateway: { podTemplate: { resources: { limits: { memory: "1Gi" } } } },
};

/** Node sizes its heap by a container's memory limit, which a process here cannot see. These are its sizes for 1Gi. */
export const gatewayHeap = ["--max-old-space-size=512", "--max-semi-space-size=16"];

/** Resolves when every site is ready. They are closed with the stack. Later builds call it too, from `host.ts`. */
export async function startVariant(name: VariantName, context: SwarmContext, stack: AsyncDisposableStack) {
  const launch: Launch = async (manifest, spec = {}, options = {}) => {
    const document = deriveManifest(manifest, spec);
    const directory = join(context.directory, document.metadata.name);
    const all = {
      ...swarmOptions(context),
      directory,
      nodeOptions: { gateway: gatewayHeap },
      ownCertificates: true,
      ...options,
    };
    return stack.use(await launchSwarm(document, departures, all));
  };
  const swarms = await variants[name](launch, stack);
  await Promise.all(swarms.map((swarm) => swarm.ready()));
  return swarms;
}
