/**
 * Kills the operator after every single write that a plan depends on, through a whole promotion and its rollback: both
 * have to finish, and the chain must never stop.
 */
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { constants, setPriority } from "node:os";
import { join } from "node:path";
import { findDoubleVotes } from "../../../chaos/runner/vote-log.ts";
import type { Devnet } from "../../../devnet/devnet.ts";
import { watchGaps } from "../../../devnet/load/commit-gaps.ts";
import { startLoad } from "../../../devnet/load/load-generator.ts";
import { assertAllSettled } from "../../../devnet/load/settlement-check.ts";
import { scaledNow, withScaledTimeout } from "../../../lib/testing/cpu-speed-clock.ts";
import type { ValidatorSwarmStatus } from "../../../operator/api/validator-swarm.ts";
import { buildReleaseImage, nextRelease } from "../../../testkit/releases/builds.ts";
import { bundleInto } from "../../../tools/image/bundle.ts";
import {
  isSteady,
  maxCommitGapMs,
  readValidatorLogs,
  sendRolloutOrder,
  startSwarm,
  swarm,
  type Workspace,
  waitForStatus,
} from "./harness.ts";

const loadIntervalMs = 800;
const paymentsPerMessage = 1_000;
const reconcileTimeoutMs = 60_000;
/** Time limit from one write to the next. */
const stepTimeoutMs = 30_000;
/** Offset of the operator's ports, after those of the devnet. */
const operatorPortOffset = 500;

export const killedOperator = { name: "killed-operator", run };

async function run(workspace: Workspace): Promise<string> {
  const { image } = await buildReleaseImage(nextRelease, workspace.directory);
  // One file, because it starts a hundred times.
  await bundleInto(workspace.directory, ["crashing-operator"], { sources: import.meta.dirname });
  const program = join(workspace.directory, "crashing-operator.mjs");
  let kubeconfig = "";
  let operator: ChildProcess | undefined;
  const launch = (mode: "mortal" | "immortal") => {
    const ports = [join(workspace.directory, "operator-ports.json"), String(workspace.portBase + operatorPortOffset)];
    // The compile cache saves compiling the code at each start.
    const env = { ...process.env, NODE_COMPILE_CACHE: join(workspace.directory, "compiled") };
    const stdio = ["ignore", "pipe", "inherit"] as const;
    operator = spawn(process.execPath, [program, swarm, kubeconfig, ...ports, mode], { env, stdio: [...stdio] });
    // An operator that restarts every second uses a whole core; low priority leaves it to the validators.
    if (operator.pid !== undefined) setPriority(operator.pid, constants.priority.PRIORITY_LOW);
    return operator;
  };
  const devnet = await startSwarm(
    workspace,
    {
      rollout: { strategy: "BlueGreen", shadow: { minBlocks: 10, minPayments: 100 }, rollbackWindowSeconds: 3_600 },
      monitoring: { logLevel: "trace" },
    },
    {
      operated: false,
      prepare: async (cluster) => {
        ({ kubeconfig } = cluster);
        launch("immortal");
      },
    },
  );
  try {
    const load = await startLoad(devnet, loadIntervalMs, paymentsPerMessage);
    const gaps = watchGaps(devnet, { clock: scaledNow });
    await killOperator(operator);
    await devnet.patchSpec({ image });
    const promotionWrites = await crashAfterEachWriteUntil(
      devnet,
      () => launch("mortal"),
      ({ operatorState }) => operatorState?.rollout?.stage === "Promoted",
    );
    await sendRolloutOrder(devnet, "rollback", devnet.status()?.rollout?.revision ?? "");
    const rollbackWrites = await crashAfterEachWriteUntil(
      devnet,
      () => launch("mortal"),
      ({ operatorState }) => operatorState?.rollout === undefined,
    );
    launch("immortal");
    const ms = await waitForStatus(devnet, "every seat votes and nothing is left to do", isSteady, reconcileTimeoutMs);
    const commit = gaps.commit();
    gaps.stop();
    await load.stop();
    await assertAllSettled(devnet, load);
    const conflicts = findDoubleVotes(readValidatorLogs(workspace));
    assert(conflicts.length === 0, `${conflicts.length} double votes, first ${conflicts[0]}`);
    const summary = `killed after ${promotionWrites.length} writes of a promotion and ${rollbackWrites.length} of a rollback; settled ${ms} ms later; longest commit gap ${commit} ms`;
    assert(commit <= maxCommitGapMs, `commits stalled for more than ${maxCommitGapMs} ms. ${summary}`);
    return summary;
  } finally {
    await killOperator(operator);
    await devnet.close();
  }
}

async function killOperator(operator: ChildProcess | undefined): Promise<void> {
  if (!operator || operator.exitCode !== null || operator.signalCode !== null) return;
  const closed = once(operator, "close");
  operator.kill("SIGKILL");
  await closed;
}

/**
 * Starts one operator after the other, each of which is killed after its first write, until the condition holds.
 * Returns the writes.
 */
async function crashAfterEachWriteUntil(
  devnet: Devnet,
  launch: () => ChildProcess,
  holds: (status: ValidatorSwarmStatus) => boolean,
): Promise<readonly string[]> {
  const written: string[] = [];
  const isOver = () => holds(devnet.status()!);
  while (!isOver()) {
    const operator = launch();
    operator.stdout?.on("data", (text: Buffer) => written.push(text.toString().trim()));
    const { promise, resolve } = Promise.withResolvers<void>();
    const stop = devnet.watch(() => (isOver() ? resolve() : undefined));
    operator.once("close", resolve);
    await withScaledTimeout(stepTimeoutMs, () => `a write after ${written.at(-1)}`, promise).finally(stop);
    await killOperator(operator);
  }
  return written;
}
