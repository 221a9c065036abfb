/** `npm start -- --banks N`: several sites on this machine, which share nothing but their chain. */
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { swarmDirectory } from "../../cli/client/devnet-directory-layout.ts";
import { newPageToken, pageUrl } from "../../cli/console/page-server.ts";
import { startConsole } from "../../cli/console/server.ts";
import { createConsoleSource } from "../../cli/console/source/console-source.ts";
import { startLiveStats } from "../../cli/live/live-stats.ts";
import { cyan, dim, green, red } from "../../cli/output/terminal-formatting.ts";
import type { Programs } from "../bundled-programs.ts";
import { createDeskView } from "../view/desk-view.ts";
import { showDashboard } from "../view/terminal-dashboard.ts";
import { combineObservers } from "./combined-view.ts";
import { foundChain, payInAllDirections } from "./consortium.ts";
import { bankManifest, chainName } from "./manifests.ts";
import { type DevnetSite, startSite } from "./site.ts";

export interface BanksOptions {
  readonly banks: number;
  readonly portBase: number;
  readonly once: boolean;
  readonly sample: boolean;
  readonly programs: Programs;
  readonly progress: (line: string) => void;
  readonly signal: AbortSignal;
}

const portsPerSite = 200;

/** Runs until the signal aborts, or with `once` until the payments are delivered. Rejects with a message for the user. */
export async function runBanks(options: BanksOptions): Promise<void> {
  const { banks, portBase, programs, progress, signal } = options;
  const stopped = once(signal, "abort");
  const root = join(swarmDirectory(), "banks");
  // The chain has the sites' addresses, and cannot learn new ones if all of them change at once.
  const [file, wanted] = [join(root, "arguments"), `--banks ${banks} --port-base ${portBase}`];
  const founded = existsSync(file) ? readFileSync(file, "utf8") : wanted;
  if (founded !== wanted) throw new Error(`${root} was started with ${founded}. Use the same, or remove the folder.`);
  await using running = new AsyncDisposableStack();
  const sites: DevnetSite[] = [];
  running.defer(async () => void (await Promise.all(sites.map((site) => site.close()))));
  for (let at = 0; at < banks; at++) {
    const manifest = bankManifest(at);
    const { name } = manifest.metadata;
    const place = { directory: join(root, name), portBase: portBase + (at + 1) * portsPerSite };
    sites.push(
      await startSite({ manifest, programs, ...place, onProblem: (text) => progress(red(`${name}: ${text}`)) }),
    );
    progress(`${name} runs its own operator and certificate authority ${dim(`in ${place.directory}`)}`);
  }
  writeFileSync(file, wanted);
  const token = newPageToken();
  const all = combineObservers(
    chainName,
    sites.map((site) => site.observe(pageUrl(portBase + 1, token))),
  );
  running.defer(all.close);
  const crashed: string[] = [];
  all.onCrash(({ pod, cause }) => {
    crashed.push(pod);
    progress(red(`${pod} ended (${cause}) and will be restarted`));
  });
  const live = startLiveStats(all.view);
  running.defer(live.close);
  const source = createConsoleSource(all, live);
  running.defer(source.close);
  const ended = Promise.race([stopped, ...sites.map(({ failed }) => failed)]);
  await Promise.race([ended, foundAndPay(sites, options)]);
  if (options.once && crashed.length > 0) throw new Error(`Processes exited unexpectedly: ${crashed.join(", ")}.`);
  if (options.once || signal.aborted) return;
  const page = await startConsole(source, portBase + 1, createDeskView(all.view), token);
  running.defer(page.close);
  progress(`the console is at ${cyan(page.url)}`);
  running.defer(showDashboard(all, live, `SWARM_DIR=${join(root, sites[0]!.name)} npx swarm status`));
  await ended;
}

async function foundAndPay(sites: readonly DevnetSite[], { sample, progress }: BanksOptions): Promise<void> {
  const isNew = await foundChain(sites);
  const chain = `the chain ${(await sites[0]?.status())?.chainId.slice(0, 16)}…`;
  progress(isNew ? `${sites.length} signed cards founded ${chain}, and every site has joined` : `${chain} goes on`);
  await Promise.all(sites.map((site) => site.ready()));
  for (const { name, gateway } of sites) progress(`${name} takes the payments of ${gateway().bic} at ${gateway().url}`);
  if (!sample) return;
  const payments = await payInAllDirections(sites);
  for (const { from, to, uetr, ms } of payments)
    progress(`${from.padEnd(9)} → ${to.padEnd(9)}  ${dim(uetr)}  ACSC, delivered after ${ms.toFixed(0)} ms`);
  progress(`${green("settled and delivered")} in all ${payments.length} directions`);
}
