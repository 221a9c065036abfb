/** The gateways that take payments run a new release only while it is promoted. */
import assert from "node:assert/strict";
import { expect, onTestFinished } from "vitest";
import { sourcesImage } from "../../../devnet/kubelet/images.ts";
import type { ValidatorSwarmStatus } from "../../../operator/api/status.ts";
import { deployments } from "../../../operator/kube/kinds.ts";
import { gatewayName, greenGatewayName } from "../../../operator/objects/names.ts";
import { brokenReleases, buildReleaseImage, nextRelease } from "../../../testkit/releases/builds.ts";
import { scenario, useSwarm } from "../../../testkit/scenario.ts";
import { orderRollback } from "../../../testkit/swarm/changes.ts";
import { findCondition, inStage, isIdle } from "../../../testkit/swarm/status.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";
import { eventually } from "../../../testkit/wait.ts";

const programs = ["validator", "gateway"];
const missingImage = `sha256:${"0".repeat(64)}`;
const isServed = (status: ValidatorSwarmStatus) => findCondition(status, "GatewaysAvailable")?.status !== "False";

const shared = useSwarm("quickstart", { rollout: { strategy: "BlueGreen", shadow: { minBlocks: 5, minPayments: 0 } } });

/** Waits until the templates have these images: first the gateways that take payments, then the green one. */
function expectGatewayImages({ objects, name }: Swarm, images: readonly string[]): Promise<void> {
  return eventually(async () => {
    const serving = await objects.get(deployments, gatewayName(name));
    const green = (await objects.list(deployments)).find(({ metadata }) => metadata.name === greenGatewayName(name));
    expect(JSON.stringify([serving["spec"], green?.["spec"]]).match(/(?<="image":")[^"]+/g)).toEqual(images);
  });
}

scenario("gateways outlast a release whose image is missing, and one whose gateway crashes", async () => {
  const swarm = await shared();
  await swarm.waitForStatus("a gateway takes payments", isServed);
  const pid = swarm.gateway(0).pid();
  assert(pid);
  const served = new Set<boolean>();
  onTestFinished(swarm.watch(() => served.add(isServed(swarm.status()!))));

  await swarm.patchSpec({ image: missingImage });
  await swarm.waitForStatus("a green is started", ({ rollout }) => Boolean(rollout?.startedSeats));
  await expectGatewayImages(swarm, [sourcesImage]);
  await orderRollback(swarm);
  await swarm.waitForStatus("the former release is back", isIdle);

  const { image } = await buildReleaseImage(brokenReleases.gatewayCrashes, swarm.directory, programs);
  await swarm.patchSpec({ image });
  await swarm.waitForStatus(
    "the crash is seen",
    (now) => findCondition(now, "RolloutHealthy")?.reason === "GatewayCrashed",
  );
  await swarm.waitForStatus("the former release is back", isIdle);
  expect(swarm.gateway(0).pid()).toBe(pid);
  expect([...served]).toEqual([true]);
});

scenario("gateways follow a good release when it is promoted, and back when it is rolled back", async () => {
  const swarm = await shared();
  const { image } = await buildReleaseImage(nextRelease, swarm.directory, programs);
  await swarm.patchSpec({ image });
  await swarm.waitForStatus("it is promoted", inStage("Promoted"));
  await expectGatewayImages(swarm, [image]);
  await swarm.waitForStatus("its gateway takes payments", isServed);
  await orderRollback(swarm);
  await swarm.waitForStatus("the former release is back", isIdle);
  await expectGatewayImages(swarm, [sourcesImage]);
});
