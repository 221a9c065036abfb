/**
 * Gateways in a rollout. A release whose image does not exist, or whose gateway crashes, never replaces the gateways
 * that accept payments. A good one replaces them once it is promoted, and is replaced again by a rollback.
 */

import type { Fleet } from "../../devnet/fleet.ts";
import { within } from "../../lib/testing/machine-speed.ts";
import type { ValidatorSwarmStatus } from "../../operator/api/validator-swarm.ts";
import { deployments, statefulSets } from "../../operator/kube/kinds.ts";
import { pathOf } from "../../operator/kube/objects.ts";
import { gatewayName, greenGatewayName } from "../../operator/objects/names.ts";
import { buildBundle, faulty, nextRelease } from "./bundles.ts";
import { condition, must, type Place, reached, say, startSwarm, swarm } from "./swarm.ts";

const bound = 120_000;
const programs = ["validator", "gateway"];
const missing = `sha256:${"0".repeat(64)}`;

export const gateways = { name: "gateways", minutes: 1, run };

async function run(place: Place): Promise<string> {
  const fleet = await startSwarm(place, {
    gateway: { replicas: 1 },
    rollout: { strategy: "BlueGreen", shadow: { minBlocks: 5, minPayments: 0 } },
  });
  try {
    await reached(fleet, "a gateway takes payments", isServed, bound);
    const pid = gatewayPid(fleet);
    const unserved = watchUnserved(fleet);

    await fleet.change({ image: missing });
    await reached(fleet, "the rollout began", (status) => stage(status) === "Starting", bound);
    await imagesAre(fleet, [sources, missing]);
    await say(fleet, "rollback", fleet.status()?.rollout?.revision ?? "");
    await reached(fleet, "the former release is back", isIdle, bound);

    const crashing = await buildBundle(faulty.gatewayCrashes, place.directory, programs);
    await fleet.change({ image: crashing.image });
    await reached(fleet, "its gateway is found out", (status) => reason(status) === "GatewayCrashed", bound);
    await reached(fleet, "the former release is back", isIdle, bound);
    must(gatewayPid(fleet) === pid, "the gateway that takes payments was replaced by one that was never promoted");
    must(unserved() === 0, `the status said ${unserved()} times that no gateway takes payments`);

    const { image } = await buildBundle(nextRelease, place.directory, programs);
    await fleet.change({ image });
    const there = await reached(fleet, "it is promoted", (status) => stage(status) === "Promoted", bound);
    await imagesAre(fleet, [image]);
    await reached(fleet, "its gateway takes payments", isServed, bound);
    await say(fleet, "rollback", fleet.status()?.rollout?.revision ?? "");
    const back = await reached(fleet, "the former release is back", isIdle, bound);
    await imagesAre(fleet, [sources]);
    return `two bad releases, and the gateway never ended; a good one promoted after ${there} ms, back after ${back} ms`;
  } finally {
    await fleet.close();
  }
}

const sources = "validator-swarm:sources";
const stage = ({ rollout }: ValidatorSwarmStatus) => rollout?.stage;
const reason = (status: ValidatorSwarmStatus) => condition(status, "RolloutHealthy")?.reason;
const isServed = (status: ValidatorSwarmStatus) => condition(status, "GatewaysAvailable")?.status === "True";
const isIdle = (status: ValidatorSwarmStatus) =>
  stage(status) === "Idle" && condition(status, "Ready")?.status === "True" && status.permit === undefined;

function gatewayPid(fleet: Fleet): number {
  const pid = fleet.pidOf(`${gatewayName(swarm)}-0`);
  must(pid !== undefined, "no gateway runs");
  return pid!;
}

/** Returns a function that counts how often the status has said since now that no gateway accepts payments. */
function watchUnserved(fleet: Fleet): () => number {
  let times = 0;
  fleet.watch(() => {
    const status = fleet.status();
    if (status && !isServed(status)) times += 1;
  });
  return () => times;
}

/** Resolves when the templates have these images: first the gateways that accept payments, then the green one. */
async function imagesAre(fleet: Fleet, wanted: readonly string[]): Promise<void> {
  const { signal } = new AbortController();
  const read = async (kind: typeof deployments, name: string) => {
    const path = pathOf(kind, fleet.world.namespace, name);
    const answer = await fleet.world.api("person").request({ method: "GET", path, signal, deadlineMs: 5_000 });
    return answer.kind === "ok" ? (/"image":"([^"]+)"/.exec(JSON.stringify(answer.body["spec"])) ?? []).slice(1) : [];
  };
  const both = () => Promise.all([read(statefulSets, gatewayName(swarm)), read(deployments, greenGatewayName(swarm))]);
  const there = async () => (await both()).flat().join(" ") === wanted.join(" ");
  const found = async () => {
    for (;;) {
      const { promise, resolve } = Promise.withResolvers<void>();
      const leave = fleet.watch(resolve);
      if (await there()) return leave();
      await promise.finally(leave);
    }
  };
  await within(bound, () => `gateways of ${wanted.join(" and ")}`, found());
}
