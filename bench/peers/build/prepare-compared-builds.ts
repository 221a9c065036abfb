/** Compares two builds of this project in separate processes: the working tree and an earlier commit. */
import { fork } from "node:child_process";
import { once } from "node:events";
import { join, resolve } from "node:path";
import { buildFigureNames } from "../../figures/figure.ts";
import { validatorSwarmSystem } from "../../swarm-under-test.ts";
import type { Chain, StartOptions, System } from "../../system-under-test.ts";
import { checkOut, describeCommit, describeWorkingTree, resolveCommit, workingTree } from "./checkout.ts";
import type { HostEvent } from "./fleet-host-process.ts";

/** The working tree comes first. Both are started in the same way, so that only the build differs. */
export function prepareBuilds(
  commit: string,
  directory: string,
  progress: (line: string) => void,
): readonly [System, System] {
  const hash = resolveCommit(commit);
  const root = checkOut(hash, directory, progress);
  return [
    createBuildSystem(validatorSwarmSystem.name, `this working tree, ${describeWorkingTree()}`, workingTree),
    createBuildSystem(commit, `the build of ${describeCommit(hash)}`, root),
  ];
}

function createBuildSystem(name: string, description: string, root: string): System {
  return { name, description, figures: buildFigureNames, start: (options) => startBuild(root, options) };
}

async function startBuild(root: string, { directory, portBase, signal }: StartOptions): Promise<Chain> {
  const args = [root, resolve(directory), String(portBase)];
  const host = fork(join(import.meta.dirname, "fleet-host-process.ts"), args, {
    cwd: root,
    execPath: join(root, "node_modules/.bin/node"),
  });
  const ended = once(host, "exit");
  const nextEvent = async <Kind extends HostEvent["kind"]>(): Promise<Extract<HostEvent, { kind: Kind }>> => {
    const lost = ended.then(() => Promise.reject(new Error("the devnet host process exited")));
    const [event] = await Promise.race([once(host, "message", { signal }), lost]);
    if (event.kind === "failed") throw new Error(event.reason);
    return event;
  };
  const close = async () => {
    if (host.connected) host.disconnect();
    await ended;
  };
  try {
    const { target, pids } = await nextEvent<"started">();
    return {
      root,
      target,
      pids: () => pids,
      async killLeader() {
        host.send("kill the leader");
        return (await nextEvent<"killed">()).leader;
      },
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}
