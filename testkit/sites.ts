/** Several sites of one chain. Each has a cluster, an operator and a certificate authority of its own. */
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { termsFor } from "../devnet/sites/manifests.ts";
import type { Bank } from "./bank/bank.ts";
import { useCleanup, useLogDirectory } from "./scenario.ts";
import { commandLine } from "./swarm/command-line.ts";
import { reservePorts } from "./swarm/ports.ts";
import { launchSwarm, type Swarm, type SwarmOptions } from "./swarm/swarm.ts";

/** All sites run their commands in one directory, so they can pass files to each other. */
export interface Site extends Swarm, ReturnType<typeof commandLine> {
  /** The first of its institutions, at its own gateways. */
  readonly ownBank: Bank;
  /** Path of its owner's key, for commands. */
  readonly ownerKey: string;
}

interface SiteOptions extends SwarmOptions {
  /** Default: the swarm's name. A closed cluster continues from its folder, on the same ports. */
  readonly folder?: string;
  /** Of the API server that `api` reaches. */
  readonly kubeconfig?: string;
}

/** Call it at the top of a file. The sites are closed after the last test. */
export function useSites() {
  const directory = useLogDirectory("sites-");
  const defer = useCleanup();
  const portBases = new Map<string, number>();

  /** Takes the arguments of `launchSwarm`, and logs the operator's actions beside the site's folder. */
  async function launch(manifest: { metadata: { name: string } }, spec = {}, options: SiteOptions = {}): Promise<Site> {
    const { folder = manifest.metadata.name } = options;
    if (!portBases.has(folder)) {
      const { base, release } = await reservePorts();
      defer(release);
      portBases.set(folder, base);
    }
    const log = (line: string) =>
      appendFileSync(join(directory, `${folder}.log`), `${new Date().toISOString()} ${line}\n`);
    const swarm = await launchSwarm(manifest, spec, {
      directory: join(directory, folder),
      portBase: portBases.get(folder)!,
      onProblem: log,
      onAction: (_, action, result) => log(`${action.kind} ${JSON.stringify(result)}: ${action.message}`),
      ...options,
    });
    defer(swarm.close);
    const { run, save } = commandLine({ directory, kubeconfig: options.kubeconfig ?? swarm.cluster.kubeconfig });
    return { ...swarm, run, save, ownBank: swarm.bank(swarm.site.gateway().bic), ownerKey: `${folder}/owner.hex` };
  }
  return { directory, defer, launch };
}

/** Writes the site's signed card, and returns the file's name. */
export async function writeCard({ name, ownerKey, run }: Site): Promise<string> {
  await run(`swarm site card ${name} --sign ${ownerKey} > ${name}.card`);
  return `${name}.card`;
}

/** Founds a chain with the commands of the guide. Resolves when every site is ready. */
export async function foundConsortium(
  sites: readonly Site[],
  terms: object = termsFor(sites.map(({ ownBank }) => ownBank.bic)),
): Promise<void> {
  const cards = await Promise.all(sites.map(writeCard));
  const { save, run } = sites[0]!;
  save("terms.yaml", terms);
  await run(`swarm site found terms.yaml ${cards.join(" ")} > genesis.json`);
  await Promise.all(sites.map((site) => site.run(`swarm site join ${site.name} genesis.json --yes`)));
  await Promise.all(sites.map((site) => site.ready()));
}
