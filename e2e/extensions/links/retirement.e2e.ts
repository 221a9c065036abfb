/** The way back for a shard that was deleted while it was empty. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { validatorSwarms } from "../../../operator/kube/kinds.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { startShards } from "../../../testkit/shards.ts";
import { governorSeed } from "../../../testkit/swarm/governance.ts";
import { frankfurt } from "../../../testkit/swarm/manifests.ts";

const small = {
  archive: null,
  replicas: 1,
  faultModel: "Crash",
  consensus: { advanced: { idleInterval: 1_000 } },
  gateway: { replicas: 0 },
  disruption: { allowSettlementPause: true },
};

scenario("a deleted shard keeps no other from being added, and the hub misses it until it is retired", async () => {
  await using swarms = await startShards(0, { hub: small, shard: small });
  const { hub } = swarms;
  const key = join(hub.directory, "governor.hex");
  writeFileSync(key, governorSeed, { mode: 0o600 });
  async function link(expected: number, ...words: string[]): Promise<string> {
    const { code, stdout, stderr } = await hub.cli("link", ...words);
    expect(code, stderr + stdout).toBe(expected);
    return stderr + stdout;
  }
  await Promise.all(["p1", "spare"].map((name) => swarms.add(name)));
  await link(0, "add", "hub", "spare", "--sign", key);
  await hub.objects.delete(validatorSwarms, "spare");
  await hub.waitForStatus("a missing shard", ({ conditions }) =>
    conditions.some(({ type, message }) => type === "Linked" && message.includes("spare is gone")),
  );
  await link(0, "add", "hub", "p1", "--sign", key);
  await link(1, "status", "hub");

  expect(await link(4, "retire", "hub", "p1", "--sign", key)).toContain(`out of p1 first: ${frankfurt}`);
  await link(0, "retire", "hub", "spare", "--sign", key);
  await hub.waitForStatus("one current link", ({ shards }) => shards?.length === 1 && shards[0]?.state === "Current");
  await link(0, "status", "hub");
  await link(0, "audit", "hub");
});
