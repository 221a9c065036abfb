/** The operator runs links: relayers, their status, and chains that are restored. */
import { expect } from "vitest";
import { readCheckpointStatus } from "../../../operator/api/swarm-checkpoint.ts";
import { configMaps, swarmCheckpoints } from "../../../operator/kube/kinds.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { startShards } from "../../../testkit/shards.ts";
import { takeCheckpoint } from "../../../testkit/swarm/checkpoints.ts";
import { commandLine } from "../../../testkit/swarm/command-line.ts";
import { governorSeed } from "../../../testkit/swarm/governance.ts";
import { frankfurt } from "../../../testkit/swarm/manifests.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";
import { eventually } from "../../../testkit/wait.ts";

const linked = (swarm: Swarm) => swarm.status()?.conditions.find(({ type }) => type === "Linked");
const balance = async (swarm: Swarm) =>
  (await swarm.validator(0).settlement.getAccounts({ institution: 0 })).accounts[0]?.balance;

/** Returns when the chain first shows Frankfurt as suspended, ms. */
const suspension = (swarm: Swarm) =>
  eventually(async () => {
    expect((await swarm.validator(0).settlement.getDirectory({})).institutions[0]?.suspended).toBe(true);
    return performance.now();
  });

scenario("a link carries money and a suspension, and its status follows the relayer", async () => {
  await using swarms = await startShards(0, { hub: { archive: null }, shard: { archive: null } });
  const { hub } = swarms;
  const p1 = await swarms.add("p1");
  await eventually(() => expect(linked(p1)?.message).toMatch(/not opened yet.*not opened yet/));
  await swarms.open("p1");
  await eventually(async () => expect(await balance(p1)).toBe(25_000_000_000n));
  await eventually(() =>
    expect(hub.status()?.shards).toEqual([{ name: "p1", swarm: "p1", state: "Current", opened: true }]),
  );
  const gateway = JSON.parse(await hub.objects.read(configMaps, "hub-gateway", "config.json"));
  expect(gateway.shards).toMatchObject([{ name: "p1", validators: p1.validators().map(({ url }) => ({ url })) }]);
  await hub.gateway(0).restart();

  const suspend = swarms.govern("hub", { kind: "suspend-institution", bic: frankfurt });
  const [atHub, atHome] = await Promise.all([suspension(hub), suspension(p1), suspend]);
  await swarms.govern("hub", { kind: "resume-institution", bic: frankfurt });

  await swarms.relayer("p1").hold();
  await swarms.govern("hub", { kind: "fund", institution: frankfurt, currency: "EUR", amount: "7.00", reference: "a" });
  await eventually(() => expect(linked(p1)).toMatchObject({ status: "Unknown", reason: "RelayerUnavailable" }));
  await hub.waitForStatus("a stale link", ({ shards }) => shards?.[0]?.state === "Stale");
  expect(await balance(p1)).toBe(25_000_000_000n);

  await using _second = await swarms.doubleRelayer("p1");
  await eventually(async () => expect(await balance(p1)).toBe(25_000_000_700n));
  await swarms.relayer("p1").release();
  await eventually(() => expect(linked(hub)?.status).toBe("True"));
  await swarms.govern("p1", { kind: "set-link", name: "p1", peer: await swarms.peer("hub") });
  expect([await balance(hub), await balance(p1)]).toEqual([0n, 25_000_000_700n]);
  return `the suspension took ${Math.round(atHome - atHub)} ms from the hub to the shard`;
});

scenario("a restored shard and a restored hub are linked again", async () => {
  const small = {
    archive: null,
    replicas: 1,
    faultModel: "Crash",
    consensus: { checkpointInterval: 10, advanced: { idleInterval: 1_000 } },
    checkpoints: { schedule: "0 0 1 1 *", destination: { pvc: {} } },
    gateway: { replicas: 0 },
    disruption: { allowSettlementPause: true },
  };
  // Another hub restarts the shard's seats one at a time, for which it needs three.
  const shard = { ...small, replicas: 3, regions: [{ name: "here", weight: 3 }] };
  await using swarms = await startShards(1, { hub: small, shard });
  const fund = (reference: string) =>
    swarms.govern("hub", { kind: "fund", institution: frankfurt, currency: "EUR", amount: "0.01", reference });
  await Promise.all(["hub", "p1"].map((name) => takeCheckpoint(swarms.chain(name), `of-${name}`)));

  const p1 = await swarms.restore("p1", "of-p1", "p1b");
  const exported = await swarms.hub.cli("link", "renew", "hub", "--export");
  expect(exported).toMatchObject({ code: 5, stderr: expect.stringContaining("swarm governance relay hub") });
  const { save, run } = commandLine(swarms.hub.cluster);
  save("proposal.json", exported.stdout);
  save("offline.hex", governorSeed);
  await run("swarm governance approve -f proposal.json --sign offline.hex > approval.txt");
  await run("swarm governance relay hub approval.txt");
  expect(await eventually(() => run("swarm link renew hub --export"))).toBe("");
  const checkpoints = (await p1.objects.list(swarmCheckpoints)).map(({ status }) => readCheckpointStatus(status));
  const ofRestored = checkpoints.filter((each) => each?.chainId === p1.status()?.chainId);
  expect(ofRestored, "the operator's own is enough").toMatchObject([{ verification: expect.anything() }]);
  await eventually(async () => expect((await p1.validator(0).settlement.getDirectory({})).awaitsHub).toBe(false));

  await swarms.restore("hub", "of-hub", "hub2");
  await eventually(() => expect(linked(p1)?.reason).toBe("HubMissing"));
  const byHand = { kind: "set-link", name: "p1", peer: await swarms.peer("hub") };
  await expect(swarms.govern("p1", byHand)).rejects.toThrow("only swarm link renew replaces");
  await swarms.renew();
  await swarms.govern("hub", { kind: "set-link", name: "p1", credit: { EUR: 5_000 } });
  await fund("after");
  await eventually(async () => expect(await balance(p1)).toBe(25_000_000_001n));
});
