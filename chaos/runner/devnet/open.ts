/**
 * Opens the swarm of this machine: the one of a running `npm start`, or a new one that is removed after the
 * experiments.
 */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parse, stringify } from "yaml";
import { lockOf, swarmDirectory } from "../../../cli/client/volumes.ts";
import { openAccess } from "../../../cli/cluster/cluster.ts";
import { startFleet } from "../../../devnet/fleet.ts";
import { readIdentity } from "../../../devnet/leftovers.ts";
import { isAlive } from "../../../devnet/process-identity.ts";
import { parseValidatorSwarm } from "../../../operator/api/validator-swarm.ts";
import { followSubject } from "../follow.ts";
import type { OpenedSubject } from "../subject.ts";
import { machineInjector } from "./injector.ts";

const quickstart = join(import.meta.dirname, "../../../manifests/quickstart.yaml");
const portBase = 24_000;

export async function openMachine(
  swarm: string | undefined,
  progress: (line: string) => void,
  signal: AbortSignal,
): Promise<OpenedSubject> {
  const directory = resolve(swarmDirectory());
  const holder = readIdentity(lockOf(directory));
  if (!holder || !isAlive(holder)) return startOwn(progress, signal);
  const found = openAccess({ kubeconfig: join(directory, "kubeconfig") }, false);
  if (found.kind === "none") return { kind: "failed", reason: found.reason };
  const { api, namespace } = found.cluster;
  return followSubject({
    ...{ api, namespace, swarm, directory },
    placeOf: (name) => ({ kind: "found", injector: machineInjector({ api, namespace, swarm: name, directory }) }),
  });
}

/** Starts the quickstart with a log level that shows every vote. */
async function startOwn(progress: (line: string) => void, signal: AbortSignal): Promise<OpenedSubject> {
  const document = parse(readFileSync(quickstart, "utf8"));
  document.spec.monitoring = { ...document.spec.monitoring, logLevel: "trace" };
  const manifest = parseValidatorSwarm(stringify(document));
  if (manifest.kind === "invalid") throw new Error("manifests/quickstart.yaml is not valid");
  progress("no swarm runs here: starting the quickstart for the experiments alone");
  const directory = mkdtempSync(join(tmpdir(), "swarm-chaos-"));
  const started = await startFleet(manifest.swarm, { portBase, directory, signal });
  if (started.kind === "failed") return { kind: "failed", reason: `${started.reason} Logs: ${started.logs}` };
  const { fleet } = started;
  const { namespace } = fleet.world;
  const api = fleet.world.api("chaos");
  const { name } = manifest.swarm.metadata;
  return {
    kind: "open",
    subject: {
      ...{ api, namespace, swarm: name, view: fleet.view, seeds: fleet.seeds },
      injector: machineInjector({ api, namespace, swarm: name, directory }),
      pods: () => fleet.view.seats.map(({ identity }) => identity),
      async close(failed) {
        await fleet.close();
        if (failed) return `Logs: ${fleet.view.layout.logs}`;
        rmSync(directory, { recursive: true, force: true });
        return "";
      },
    },
  };
}
