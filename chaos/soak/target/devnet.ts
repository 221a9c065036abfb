/** Runs the soak's swarm on this machine: a new one, or that of an earlier stretch. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { bundledPrograms } from "../../../devnet/bundled-programs.ts";
import { kubeletLayout } from "../../../devnet/kubelet/directory-layout.ts";
import { killOrphans } from "../../../devnet/pid-files.ts";
import { configMaps } from "../../../operator/kube/kinds.ts";
import { buildReleaseImage, nextRelease, release } from "../../../testkit/releases/builds.ts";
import { govern } from "../../../testkit/swarm/governance.ts";
import { objectsOf } from "../../../testkit/swarm/objects.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import { type Swarm, startSwarm } from "../../../testkit/swarm/swarm.ts";
import type { RunRecord } from "../record/run-record.ts";
import { soakManifest, swarmName } from "./manifest.ts";
import { startScreeningService } from "./screening-service.ts";

/** The devnet hands out its range from the other end. */
const screeningPortOffset = 998;
/** The first business day closes so soon, or halfway through a shorter run, so that there is a statement to compare. */
const firstCloseMs = 20 * 60_000;

/** Resolves when the swarm is ready. `resources` ends it. */
export async function startDevnet(
  directory: string,
  record: RunRecord,
  resources: AsyncDisposableStack,
  signal: AbortSignal,
): Promise<Swarm> {
  const known = record.get("portBase");
  if (known === undefined) {
    // A setup that was interrupted begins again, because no bank has paid yet.
    await killOrphans(kubeletLayout(directory).run);
    rmSync(directory, { recursive: true, force: true });
  }
  const portBase = known ?? resources.adopt(await reservePorts(), ({ release }) => release()).base;
  const screeningPort = portBase + screeningPortOffset;
  resources.use(await startScreeningService(screeningPort));
  const manifest = soakManifest(`http://127.0.0.1:${screeningPort}/`);
  // A runner that was killed has left its partitions behind.
  const prepare = (cluster: Swarm["cluster"]) =>
    objectsOf(cluster)
      .delete(configMaps, `${swarmName}-links`)
      .catch(() => {});
  const swarm = resources.use(await startSwarm(manifest, {}, { directory, portBase, linked: true, prepare, signal }));
  if (known !== undefined) return swarm;

  // Loading this module reserves the agent's port, which a later stretch has in its NettingAgent.
  await (await import("../../../testkit/swarm/netting-group.ts")).startNetting(swarm);
  const closes = new Date(Date.now() + 60_000 + Math.min(firstCloseMs, record.get("plan")!.wantedMs / 2));
  const calendar = `governance calendar EUR --days daily --closes ${closes.toISOString().slice(11, 16)}`;
  const { stdout, stderr } = await swarm.cli(...calendar.split(" "));
  await govern(swarm, stdout || stderr);
  record.set("portBase", portBase);
  return swarm;
}

/** Builds two releases of the present sources for rollouts, unless an earlier stretch has. */
export async function buildReleases(directory: string, record: RunRecord): Promise<void> {
  const builtFrom = join((await bundledPrograms()).validator, "..");
  if (record.get("releases")?.builtFrom === builtFrom) return;
  const images: string[] = [];
  for (const each of [nextRelease, release])
    images.push((await buildReleaseImage(each, directory, ["validator", "gateway", "netting"])).image);
  record.set("releases", { images, builtFrom });
}
