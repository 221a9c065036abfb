/** Opens the devnet's swarm: that of a running `npm start`, or a new one that is removed after the experiments. */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parse, stringify } from "yaml";
import { lockFilePath, swarmDirectory } from "../../../cli/client/devnet-directory-layout.ts";
import { openAccess } from "../../../cli/cluster/select-api-server.ts";
import { startDevnet } from "../../../devnet/devnet.ts";
import { readPidFile } from "../../../devnet/pid-files.ts";
import { isAlive } from "../../../devnet/process-identity.ts";
import { parseValidatorSwarm } from "../../../operator/api/validator-swarm.ts";
import { attachToSwarm } from "../attach.ts";
import type { OpenTargetResult } from "../target-swarm.ts";
import { createDevnetInjector } from "./injector.ts";

const quickstart = join(import.meta.dirname, "../../../manifests/quickstart.yaml");
const portBase = 24_000;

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
  const document = parse(readFileSync(quickstart, "utf8"));
  document.spec.monitoring = { ...document.spec.monitoring, logLevel: "trace" };
  const manifest = parseValidatorSwarm(stringify(document));
  if (manifest.kind === "invalid") throw new Error("manifests/quickstart.yaml is not valid");
  progress("no swarm runs here: starting the quickstart for the experiments alone");
  const directory = mkdtempSync(join(tmpdir(), "swarm-chaos-"));
  const started = await startDevnet(manifest.swarm, { portBase, directory, signal });
  if (started.kind === "failed") return { kind: "failed", reason: `${started.reason} Logs: ${started.logs}` };
  const { devnet } = started;
  const { namespace } = devnet.cluster;
  const api = devnet.cluster.api("chaos");
  const { name } = manifest.swarm.metadata;
  return {
    kind: "open",
    subject: {
      ...{ api, namespace, swarm: name, view: devnet.view, seeds: devnet.seeds },
      injector: createDevnetInjector({ api, namespace, swarm: name, directory }),
      pods: () => devnet.view.seats.map(({ identity }) => identity),
      async close(failed) {
        await devnet.close();
        if (failed) return `Logs: ${devnet.view.layout.logs}`;
        rmSync(directory, { recursive: true, force: true });
        return "";
      },
    },
  };
}
