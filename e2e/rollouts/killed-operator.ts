/**
 * Kills the operator after every single write that a plan depends on, through a whole promotion and its rollback: both
 * have to finish, and the chain must never stop.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { constants, setPriority } from "node:os";
import { join } from "node:path";
import { doubleVotes } from "../../chaos/runner/votes.ts";
import type { Fleet } from "../../devnet/fleet.ts";
import { watchGaps } from "../../devnet/load/gaps.ts";
import { startLoad } from "../../devnet/load/load.ts";
import { machineTime, within } from "../../lib/testing/machine-speed.ts";
import type { ValidatorSwarmStatus } from "../../operator/api/validator-swarm.ts";
import { bundleInto } from "../../tools/image/bundle.ts";
import { buildBundle, nextRelease } from "./bundles.ts";
import {
  allSettled,
  commitBound,
  condition,
  logsOf,
  must,
  type Place,
  reached,
  say,
  startSwarm,
  swarm,
} from "./swarm.ts";

const loadEveryMs = 800;
const paymentsPerMessage = 1_000;
const endBound = 60_000;
/** Time limit from one write to the next. */
const stepBound = 30_000;
/** Offset of the operator's ports, after those of the machine. */
const ownPorts = 500;

export const killedOperator = { name: "killed-operator", minutes: 3, run };

async function run(place: Place): Promise<string> {
  const { image } = await buildBundle(nextRelease, place.directory);
  // One file, because it starts a hundred times.
  await bundleInto(place.directory, ["mortal-operator"], { sources: import.meta.dirname });
  const program = join(place.directory, "mortal-operator.mjs");
  let kubeconfig = "";
  let operator: ChildProcess | undefined;
  const launch = (how: "mortal" | "immortal") => {
    const ports = [join(place.directory, "operator-ports.json"), String(place.portBase + ownPorts)];
    // The compile cache saves compiling the code at each start.
    const env = { ...process.env, NODE_COMPILE_CACHE: join(place.directory, "compiled") };
    const stdio = ["ignore", "pipe", "inherit"] as const;
    operator = spawn(process.execPath, [program, swarm, kubeconfig, ...ports, how], { env, stdio: [...stdio] });
    // An operator that restarts every second uses a whole core; low priority leaves it to the validators.
    if (operator.pid !== undefined) setPriority(operator.pid, constants.priority.PRIORITY_LOW);
    return operator;
  };
  const fleet = await startSwarm(
    place,
    {
      rollout: { strategy: "BlueGreen", shadow: { minBlocks: 10, minPayments: 100 }, rollbackWindowSeconds: 3_600 },
      monitoring: { logLevel: "trace" },
    },
    {
      operated: false,
      prepare: async (world) => {
        ({ kubeconfig } = world);
        launch("immortal");
      },
    },
  );
  try {
    const load = await startLoad(fleet, loadEveryMs, paymentsPerMessage);
    const gaps = watchGaps(fleet, { clock: machineTime });
    await end(operator);
    await fleet.change({ image });
    const there = await killedUntil(
      fleet,
      () => launch("mortal"),
      ({ memory }) => memory?.rollout?.stage === "Promoted",
    );
    await say(fleet, "rollback", fleet.status()?.rollout?.revision ?? "");
    const back = await killedUntil(
      fleet,
      () => launch("mortal"),
      ({ memory }) => memory?.rollout === undefined,
    );
    launch("immortal");
    const ms = await reached(fleet, "every seat votes and nothing is left to do", settled, endBound);
    const commit = gaps.commit();
    gaps.stop();
    await load.stop();
    await allSettled(fleet, load);
    const twice = doubleVotes(logsOf(place));
    must(twice.length === 0, `${twice.length} double votes, first ${twice[0]}`);
    const figures = `killed after ${there.length} writes of a promotion and ${back.length} of a rollback; settled ${ms} ms later; longest commit gap ${commit} ms`;
    must(commit <= commitBound, `commits rested for more than ${commitBound} ms. ${figures}`);
    return figures;
  } finally {
    await end(operator);
    await fleet.close();
  }
}

const settled = (status: ValidatorSwarmStatus) =>
  condition(status, "Ready")?.status === "True" && condition(status, "Progressing")?.status === "False";

async function end(operator: ChildProcess | undefined): Promise<void> {
  if (!operator || operator.exitCode !== null || operator.signalCode !== null) return;
  const closed = once(operator, "close");
  operator.kill("SIGKILL");
  await closed;
}

/**
 * Starts one operator after the other, each of which is killed after its first write, until the condition holds.
 * Returns the writes.
 */
async function killedUntil(
  fleet: Fleet,
  launch: () => ChildProcess,
  holds: (status: ValidatorSwarmStatus) => boolean,
): Promise<readonly string[]> {
  const written: string[] = [];
  const isOver = () => holds(fleet.status()!);
  while (!isOver()) {
    const operator = launch();
    operator.stdout?.on("data", (text: Buffer) => written.push(text.toString().trim()));
    const { promise, resolve } = Promise.withResolvers<void>();
    const stop = fleet.watch(() => (isOver() ? resolve() : undefined));
    operator.once("close", resolve);
    await within(stepBound, () => `a write after ${written.at(-1)}`, promise).finally(stop);
    await end(operator);
  }
  return written;
}
