/** The runbook for a stolen key while the hub is down. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { scenario } from "../../../testkit/scenario.ts";
import { startShards } from "../../../testkit/shards.ts";
import { governorSeed } from "../../../testkit/swarm/governance.ts";
import { frankfurt } from "../../../testkit/swarm/manifests.ts";
import { eventually } from "../../../testkit/wait.ts";

const small = {
  archive: null,
  replicas: 1,
  faultModel: "Crash",
  gateway: { replicas: 0 },
  disruption: { allowSettlementPause: true },
};

scenario("governors suspend a bank in its shard while the hub is down, and resume it afterwards", async () => {
  await using swarms = await startShards(1, { hub: small, shard: small });
  const { hub } = swarms;
  const p1 = swarms.chain("p1");
  const [key, change] = [join(hub.directory, "key.hex"), join(hub.directory, "change.json")];
  writeFileSync(key, governorSeed, { mode: 0o600 });
  async function propose(kind: string): Promise<void> {
    writeFileSync(change, JSON.stringify({ kind, bic: frankfurt }));
    const { code, stdout, stderr } = await hub.cli("governance", "propose", "p1", "--sign", key, "-f", change);
    expect(code, stderr + stdout).toBe(0);
  }
  const atHome = async () => (await p1.validator(0).settlement.getDirectory({})).institutions[0]!;

  const stopped = hub.validator(0);
  await stopped.hold();
  await expect(stopped.settlement.getDirectory({})).rejects.toThrow();
  await propose("suspend-institution");
  expect((await atHome()).suspended).toBe(true);

  await stopped.release();
  await hub.ready();
  const next = "a".repeat(64);
  await swarms.govern("hub", { kind: "rotate-institution", bic: frankfurt, key: next, overlapSeconds: 0 });
  await eventually(async () => expect(Buffer.from((await atHome()).key).toString("hex")).toBe(next));
  expect((await atHome()).suspended).toBe(true);
  expect((await hub.cli("link", "status", "hub")).stdout).toContain(`${frankfurt} is suspended in p1 itself`);
  await propose("resume-institution");
  expect((await atHome()).suspended).toBe(false);
});
