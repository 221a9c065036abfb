/** The figure `sites`: four sites with one seat each against one site with four seats, under the same load. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { createSecureContext } from "node:tls";
import type { V1Pod } from "@kubernetes/client-node";
import { bundlePrograms } from "../../devnet/devnet.ts";
import { kubeletLayout } from "../../devnet/kubelet/directory-layout.ts";
import { pidFilePath, readLivePid } from "../../devnet/pid-files.ts";
import { foundChain } from "../../devnet/sites/consortium.ts";
import { bankManifest, termsFor } from "../../devnet/sites/manifests.ts";
import { type DevnetSite, type SiteOptions, startSite } from "../../devnet/sites/site.ts";
import { pods } from "../../operator/kube/kinds.ts";
import { pathOf } from "../../operator/kube/object-types-and-accessors.ts";
import { connectBanks } from "../documents/banks.ts";
import type { Pod } from "../documents/cluster-process.ts";
import { httpTransport } from "../documents/http-transport.ts";
import type { Context } from "../documents/measure.ts";
import { type Round, runRound } from "../documents/round.ts";
import { describeRun, printSides } from "../documents/side-by-side.ts";

/** Saturation comes first, and warms the processes up. At rates in between, ever smaller blocks use up the CPU anyway. */
const loadsOf = ({ window = 400 }: Context) => [{ window }, { rate: 20 }];

/** As in `npm start -- --banks 4`. A round should last a multiple of their archive interval, 10 s. */
const separate = [0, 1, 2, 3].map(bankManifest);

/** The same regions, zones and banks in one cluster, with a gateway replica for each bank. */
function joinManifests(): SiteOptions["manifest"] {
  const { spec, ...first } = separate[0]!;
  const institutions = separate
    .flatMap((each) => each.spec.genesis.institutions)
    .map((each) => ({ ...each, certificateSubject: `CN=${each.bic}` }));
  const { accounts, consensus } = termsFor(institutions.map(({ bic }) => bic));
  const regions = separate.flatMap((each) => each.spec.regions);
  const genesis = { ...spec.genesis, institutions, accounts };
  const shared = { site: undefined, exposure: {}, replicas: 4, gateway: { replicas: 4 }, regions, consensus, genesis };
  return { ...first, metadata: { name: "single" }, spec: { ...spec, ...shared } };
}

/** Both sides connect straight to pods: a proxy in this process would share its event loop with the load generator. */
const announce: NonNullable<SiteOptions["announce"]> = (seat, _, { addresses }) => {
  const { p2p, rpc } = addresses.pod(`${seat}-g1`);
  return { host: "127.0.0.1", port: p2p, rpcPort: rpc };
};

async function listPods({ api, namespace, directory }: DevnetSite, signal: AbortSignal): Promise<readonly Pod[]> {
  const listed = await api.request({ method: "GET", path: pathOf(pods, namespace), signal, deadlineMs: 60_000 });
  if (listed.kind === "failed") throw new Error(listed.failure.message);
  const layout = kubeletLayout(directory);
  return (listed.body["items"] as readonly V1Pod[]).map(({ metadata: { name = "" } = {}, spec }) => {
    const { name: container, ports = [] } = spec!.containers[0]!;
    return {
      name,
      container,
      pid: readLivePid(pidFilePath(layout.run, `${namespace}.${name}`)) ?? 0,
      workingDirectory: layout.podOf(namespace, name).root,
      ports: Object.fromEntries(ports.map((port) => [port.name, port.containerPort])),
    };
  });
}

async function connectSide(name: string, sites: readonly DevnetSite[], signal: AbortSignal) {
  if (sites.length > 1) await foundChain(sites);
  await Promise.all(sites.map((site) => site.ready()));
  const processes = (await Promise.all(sites.map((site) => listPods(site, signal)))).flat();
  const states = processes
    .filter(({ container }) => container === "gateway")
    .map(({ ports }, at) => {
      const { bic, tls } = sites.length > 1 ? sites[at]!.gateway() : sites[0]!.gateway(at);
      const bank = { bic, certificateSubject: `CN=${bic}`, currency: "EUR", cursors: { deliveries: "", reports: "" } };
      return { ...bank, ports, servername: "localhost", secureContext: createSecureContext(tls) };
    });
  return { name, processes, banks: connectBanks(states, httpTransport), rounds: [] as Round[] };
}

/** Returns the rounds of one site, and those of four, load after load. */
async function measure(context: Context, root: string): Promise<readonly Round[][]> {
  const { signal, progress, runs, warmupMs, measureMs } = context;
  await using running = new AsyncDisposableStack();
  const programs = await bundlePrograms(join(root, "programs"));
  const sites: DevnetSite[] = [];
  running.defer(async () => void (await Promise.all(sites.map((site) => site.close()))));
  for (const [at, manifest] of [joinManifests(), ...separate].entries()) {
    const place = { directory: join(root, manifest.metadata.name), portBase: context.portBase + 200 * at };
    sites.push(await startSite({ manifest, ...place, programs, announce, onProblem: progress }));
  }
  const sides = [];
  for (const [name, of] of Object.entries({ "one site": sites.slice(0, 1), "four sites": sites.slice(1) }))
    sides.push(running.adopt(await connectSide(name, of, signal), ({ banks }) => banks.close()));
  for (const [run, load] of loadsOf(context)
    .flatMap((each) => Array.from({ length: runs }, () => each))
    .entries())
    for (const { name, banks, processes, rounds } of run % 2 === 0 ? sides : sides.toReversed()) {
      const round = await runRound(banks, processes, { load, rampMs: run === 0 ? warmupMs : 2_000, measureMs, signal });
      rounds.push(round);
      progress(`${name}, run ${run + 1}: p50 ${round.p50.toFixed(0)} ms at ${round.rate.toFixed(0)} documents/s`);
    }
  return sides.map(({ rounds }) => rounds);
}

/** Prints the medians with their ranges. After a failure the sites' logs are kept. */
export async function measureSites(context: Context): Promise<void> {
  const { directory, json, runs } = context;
  const caption = describeRun(context);
  const root = mkdtempSync(resolve(directory, "sites-"));
  context.progress(`starting five sites in ${root}`);
  const sides = await measure(context, root);
  rmSync(root, { recursive: true, force: true });
  if (json) writeFileSync(json, JSON.stringify({ caption, oneSite: sides[0], fourSites: sides[1] }, undefined, 2));
  for (const [at, load] of loadsOf(context).entries())
    printSides(
      load,
      ["one site, four seats", "four sites"],
      sides.map((rounds) => rounds.slice(at * runs, (at + 1) * runs)),
    );
  console.log(`\n${caption}`);
}
