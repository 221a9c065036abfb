/** Opens the devnet's swarm: that of a running `npm start`, or a new one that is removed after the experiments. */
import { join, resolve } from "node:path";
import { type OpenTargetResult, openRunningSwarm } from "../../cli/chaos/target-swarm.ts";
import { lockFilePath, swarmDirectory } from "../../cli/client/devnet-directory-layout.ts";
import { failed } from "../../cli/cluster/api-error-messages.ts";
import { openAccess } from "../../cli/cluster/select-api-server.ts";
import { exitCodes } from "../../cli/output/exit-codes.ts";
import { readPidFile } from "../../devnet/pid-files.ts";
import { isAlive } from "../../devnet/process-identity.ts";
import { startSwarm } from "../../testkit/swarm.ts";
import { createDevnetInjector } from "./injector.ts";

export async function openDevnet(
  swarm: string | undefined,
  progress: (line: string) => void,
  signal: AbortSignal,
): Promise<OpenTargetResult> {
  const directory = resolve(swarmDirectory());
  const holder = readPidFile(lockFilePath(directory));
  if (!holder || !isAlive(holder)) return startTemporaryDevnet(progress, signal);
  const found = openAccess({ kubeconfig: join(directory, "kubeconfig") }, false);
  if (found.kind === "none") return failed(found.code, found.reason);
  const { api, namespace } = found.cluster;
  return openRunningSwarm(found.cluster, swarm, (name) =>
    createDevnetInjector({ api, namespace, swarm: name, directory }),
  );
}

/** Starts the quickstart with a log level that shows every vote. */
async function startTemporaryDevnet(progress: (line: string) => void, signal: AbortSignal): Promise<OpenTargetResult> {
  progress("no swarm runs here: starting the quickstart for the experiments alone");
  const spec = { monitoring: { logLevel: "trace" } };
  const swarm = await startSwarm("quickstart", spec, { linked: true, signal }).catch((error: Error) => error);
  if (swarm instanceof Error) return failed(exitCodes.failed, swarm.message);
  const { api, namespace, name, directory, view, seeds } = swarm;
  return {
    kind: "open",
    subject: {
      api,
      namespace,
      swarm: name,
      view,
      seeds,
      injector: createDevnetInjector({ api, namespace, swarm: name, directory }),
      pods: () => view.seats.map(({ identity }) => identity),
      async close(hasFailed) {
        if (hasFailed) swarm.keepLogs();
        await swarm.close();
        return hasFailed ? `Logs: ${view.layout.logs}` : "";
      },
    },
  };
}
