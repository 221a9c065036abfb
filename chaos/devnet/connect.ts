/** Opens the devnet's swarm: that of a running `npm start`, or a new one that is removed after the experiments. */
import { join, resolve } from "node:path";
import type { Experiment } from "../../cli/chaos/experiment/parser.ts";
import { isRole, regionsOf } from "../../cli/chaos/experiment/retarget.ts";
import { type OpenTargetResult, openRunningSwarm } from "../../cli/chaos/target-swarm.ts";
import { lockFilePath, swarmDirectory } from "../../cli/client/devnet-directory-layout.ts";
import { failed } from "../../cli/cluster/api-error-messages.ts";
import { openAccess } from "../../cli/cluster/select-api-server.ts";
import { exitCodes } from "../../cli/output/exit-codes.ts";
import { readPidFile } from "../../devnet/pid-files.ts";
import { isAlive } from "../../devnet/process-identity.ts";
import { readManifest } from "../../testkit/swarm/manifests.ts";
import { startSwarm } from "../../testkit/swarm/swarm.ts";
import { createDevnetInjector } from "./injector.ts";

export async function openDevnet(
  experiments: readonly Experiment[],
  swarm: string | undefined,
  progress: (line: string) => void,
  signal: AbortSignal,
): Promise<OpenTargetResult> {
  const directory = resolve(swarmDirectory());
  const holder = readPidFile(lockFilePath(directory));
  if (!holder || !isAlive(holder)) {
    progress("no swarm runs here: starting the quickstart for the experiments alone");
    return startTemporaryDevnet(experiments, signal);
  }
  const found = openAccess({ kubeconfig: join(directory, "kubeconfig") }, false);
  if (found.kind === "none") return failed(found.code, found.reason);
  const { api, namespace } = found.cluster;
  return openRunningSwarm(found.cluster, swarm, (name) =>
    createDevnetInjector({ api, namespace, swarm: name, directory }),
  );
}

const quickstartRoles: Readonly<Record<string, string>> = {
  "eu-west": "Primary",
  "us-east": "Secondary",
  "eu-north": "Audit",
};

/** Starts the quickstart with a log level that shows every vote. Its regions get roles if an experiment names one. */
export async function startTemporaryDevnet(
  experiments: readonly Experiment[],
  signal: AbortSignal,
): Promise<OpenTargetResult> {
  const regions: readonly { readonly name: string }[] = readManifest("quickstart").spec.regions;
  const withRoles = regions.map((region) => ({ ...region, role: quickstartRoles[region.name] }));
  const needsRoles = experiments.flatMap(regionsOf).some(isRole);
  const spec = { monitoring: { logLevel: "trace" }, regions: needsRoles ? withRoles : regions };
  const swarm = await startSwarm("quickstart", spec, { linked: true, signal }).catch((error: Error) => error);
  if (swarm instanceof Error) return failed(exitCodes.failed, swarm.message);
  const { api, namespace, name, directory, view, observer, seeds } = swarm;
  return {
    kind: "open",
    subject: {
      api,
      namespace,
      swarm: name,
      view,
      seeds,
      injector: createDevnetInjector({ api, namespace, swarm: name, directory }),
      pods: () => observer.pods().flatMap((pod) => observer.pod(pod) ?? []),
      async close(hasFailed) {
        if (hasFailed) swarm.keepLogs();
        await swarm.close();
        return hasFailed ? `Logs: ${view.layout.logs}` : "";
      },
    },
  };
}
