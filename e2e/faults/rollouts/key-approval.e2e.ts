/** With `genesis.keyApproval`, a rollout needs one signature of the owner, and its rollback none. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { buildReleaseImage, nextRelease } from "../../../testkit/releases/builds.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { orderRollback, waitUntilReconciled } from "../../../testkit/swarm/changes.ts";
import { publicKeyOf } from "../../../testkit/swarm/governance.ts";
import { inStage, isIdle } from "../../../testkit/swarm/status.ts";
import { startSwarm } from "../../../testkit/swarm/swarm.ts";
import { validatorsOnly } from "../specs.ts";

const ownerSeed = "0a".repeat(32);
const timeoutMs = 180_000;

scenario("key approval: a rollout waits for the owner's offline signature", async () => {
  const rollout = { strategy: "BlueGreen", shadow: { minBlocks: 1, minPayments: 0 }, rollbackWindowSeconds: 600 };
  const genesis = { keyApproval: { owner: publicKeyOf(ownerSeed) } };
  await using swarm = await startSwarm("quickstart", { ...validatorsOnly, genesis, rollout });
  function save(name: string, content: string): string {
    const file = join(swarm.directory, name);
    writeFileSync(file, content, { mode: 0o600 });
    return file;
  }
  const owner = save("owner.hex", ownerSeed);
  const { image } = await buildReleaseImage(nextRelease, swarm.directory);
  await swarm.patchSpec({ image });
  await swarm.waitForStatus(
    "the rollout waits for the owner",
    ({ conditions }) => conditions.some(({ reason }) => reason === "AwaitingKeyApproval"),
    timeoutMs,
  );
  expect(swarm.status()?.rollout?.updatedSeats).toBe(0);
  const { stdout } = await swarm.cli("status", swarm.name);
  expect(stdout).toContain(
    "this cluster has so much voting power that losing it stops payments; its owner must approve",
  );
  expect(stdout).toContain("swarm governance approve-keys quickstart");

  const request = save("keys.json", (await swarm.cli("governance", "approve-keys", swarm.name, "--export")).stdout);
  const stranger = await swarm.cli(
    "governance",
    "approve-keys",
    "-f",
    request,
    "--sign",
    save("other.hex", "0b".repeat(32)),
  );
  expect(stranger.stderr).toContain("The owner of quickstart is");
  const approval = await swarm.cli("governance", "approve-keys", "-f", request, "--sign", owner);
  expect((await swarm.cli("governance", "relay", swarm.name, save("keys.approval", approval.stdout))).stdout).toContain(
    "granted",
  );
  await swarm.waitForStatus("every seat is green's", inStage("Promoted"), timeoutMs);
  await orderRollback(swarm);
  await swarm.waitForStatus("every seat is blue's again", isIdle, timeoutMs);

  // A swarm is stalled for as long as its spec asks for what was rolled back.
  await swarm.patchSpec({ replicas: 5, image: null });
  await swarm.waitForStatus("a fifth seat, within F", ({ replicas }) => replicas === 5, timeoutMs);
  await waitUntilReconciled(swarm);
  expect((await swarm.cli("governance", "approve-keys", swarm.name, "--sign", owner)).stdout).toContain("granted");
});
