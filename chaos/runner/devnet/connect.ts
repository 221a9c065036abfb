/** Opens the devnet's swarm: that of a running `npm start`, or a new one that is removed after the experiments. */
import { join, resolve } from "node:path";
import { lockFilePath, swarmDirectory } from "../../../cli/client/devnet-directory-layout.ts";
import { openAccess } from "../../../cli/cluster/select-api-server.ts";
import { readPidFile } from "../../../devnet/pid-files.ts";
import { isAlive } from "../../../devnet/process-identity.ts";
import { startSwarm } from "../../../testkit/swarm.ts";
import { attachToSwarm } from "../attach.ts";
import type { OpenTargetResult } from "../target-swarm.ts";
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
  if (found.kind === "none") return { kind: "failed", reason: found.reason };
  const { api, namespace } = found.cluster;
  return attachToSwarm({
    ...{ api, namespace, swarm, directory },
    resolveEnvironment: (name) => ({
      kind: "found",
      injector: createDevnetInjector({ api, namespace, swarm: name, directory }),
    }),
  });
}

/** Starts the quickstart with a log level that shows every vote. */
async function startTemporaryDevnet(progress: (line: string) => void, signal: AbortSignal): Promise<OpenTargetResult> {
  progress("no swarm runs here: starting the quickstart for the experiments alone");
  const spec = { monitoring: { logLevel: "trace" } };
  const swarm = await startSwarm("quickstart", spec, { linked: true, signal }).catch((error: Error) => error);
  if (swarm instanceof Error) return { kind: "failed", reason: swarm.message };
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
      async close(failed) {
        if (failed) swarm.keepLogs();
        await swarm.close();
        return failed ? `Logs: ${view.layout.logs}` : "";
      },
    },
  };
}
