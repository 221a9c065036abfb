/**
 * Gateways in a rollout. A release whose image does not exist, or whose gateway crashes, never replaces the gateways
 * that accept payments. A good one replaces them once it is promoted, and is replaced again by a rollback.
 */

import assert from "node:assert/strict";
import type { Devnet } from "../../../devnet/devnet.ts";
import { withScaledTimeout } from "../../../lib/testing/cpu-speed-clock.ts";
import type { ValidatorSwarmStatus } from "../../../operator/api/validator-swarm.ts";
import { deployments, statefulSets } from "../../../operator/kube/kinds.ts";
import { pathOf } from "../../../operator/kube/object-types-and-accessors.ts";
import { gatewayName, greenGatewayName } from "../../../operator/objects/names.ts";
import { brokenReleases, buildReleaseImage, nextRelease } from "../../../testkit/releases/builds.ts";
import {
  findCondition,
  inStage,
  isIdle,
  sendRolloutOrder,
  startSwarm,
  swarm,
  type Workspace,
  waitForStatus,
} from "./harness.ts";

const timeoutMs = 120_000;
const programs = ["validator", "gateway"];
const missingImage = `sha256:${"0".repeat(64)}`;

export const gateways = { name: "gateways", run };

async function run(workspace: Workspace): Promise<string> {
  const devnet = await startSwarm(workspace, {
    gateway: { replicas: 1 },
    rollout: { strategy: "BlueGreen", shadow: { minBlocks: 5, minPayments: 0 } },
  });
  try {
    await waitForStatus(devnet, "a gateway takes payments", isServed, timeoutMs);
    const pid = gatewayPid(devnet);
    const unserved = watchUnserved(devnet);

    await devnet.patchSpec({ image: missingImage });
    await waitForStatus(devnet, "the rollout began", inStage("Starting"), timeoutMs);
    await waitForGatewayImages(devnet, [sourcesImage, missingImage]);
    await sendRolloutOrder(devnet, "rollback", devnet.status()?.rollout?.revision ?? "");
    await waitForStatus(devnet, "the former release is back", isIdle, timeoutMs);

    const crashing = await buildReleaseImage(brokenReleases.gatewayCrashes, workspace.directory, programs);
    await devnet.patchSpec({ image: crashing.image });
    await waitForStatus(
      devnet,
      "the gateway crash is detected",
      (status) => reason(status) === "GatewayCrashed",
      timeoutMs,
    );
    await waitForStatus(devnet, "the former release is back", isIdle, timeoutMs);
    assert(gatewayPid(devnet) === pid, "the gateway that takes payments was replaced by one that was never promoted");
    assert(unserved() === 0, `the status said ${unserved()} times that no gateway takes payments`);

    const { image } = await buildReleaseImage(nextRelease, workspace.directory, programs);
    await devnet.patchSpec({ image });
    const promotionMs = await waitForStatus(devnet, "it is promoted", inStage("Promoted"), timeoutMs);
    await waitForGatewayImages(devnet, [image]);
    await waitForStatus(devnet, "its gateway takes payments", isServed, timeoutMs);
    await sendRolloutOrder(devnet, "rollback", devnet.status()?.rollout?.revision ?? "");
    const rollbackMs = await waitForStatus(devnet, "the former release is back", isIdle, timeoutMs);
    await waitForGatewayImages(devnet, [sourcesImage]);
    return `two bad releases, and the gateway never ended; a good one promoted after ${promotionMs} ms, back after ${rollbackMs} ms`;
  } finally {
    await devnet.close();
  }
}

const sourcesImage = "validator-swarm:sources";
const reason = (status: ValidatorSwarmStatus) => findCondition(status, "RolloutHealthy")?.reason;
const isServed = (status: ValidatorSwarmStatus) => findCondition(status, "GatewaysAvailable")?.status === "True";

function gatewayPid(devnet: Devnet): number {
  const pid = devnet.pidOf(`${gatewayName(swarm)}-0`);
  assert(pid !== undefined, "no gateway runs");
  return pid!;
}

/** Returns a function that counts status updates from now on in which no gateway is available. */
function watchUnserved(devnet: Devnet): () => number {
  let times = 0;
  devnet.watch(() => {
    const status = devnet.status();
    if (status && !isServed(status)) times += 1;
  });
  return () => times;
}

/** Resolves when the templates have these images: first the gateways that accept payments, then the green one. */
async function waitForGatewayImages(devnet: Devnet, wanted: readonly string[]): Promise<void> {
  const { signal } = new AbortController();
  const read = async (kind: typeof deployments, name: string) => {
    const path = pathOf(kind, devnet.cluster.namespace, name);
    const answer = await devnet.cluster.api("person").request({ method: "GET", path, signal, deadlineMs: 5_000 });
    return answer.kind === "ok" ? (/"image":"([^"]+)"/.exec(JSON.stringify(answer.body["spec"])) ?? []).slice(1) : [];
  };
  const both = () => Promise.all([read(statefulSets, gatewayName(swarm)), read(deployments, greenGatewayName(swarm))]);
  const matches = async () => (await both()).flat().join(" ") === wanted.join(" ");
  const waitForMatch = async () => {
    for (;;) {
      const { promise, resolve } = Promise.withResolvers<void>();
      const unsubscribe = devnet.watch(resolve);
      if (await matches()) return unsubscribe();
      await promise.finally(unsubscribe);
    }
  };
  await withScaledTimeout(timeoutMs, () => `gateways of ${wanted.join(" and ")}`, waitForMatch());
}
