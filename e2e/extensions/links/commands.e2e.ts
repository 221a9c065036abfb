/** The commands of `swarm link`, around a restore of the hub and with governors who sign apart. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { shortId } from "../../../protocol/ledger/state/governance/transaction.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { startShards } from "../../../testkit/shards.ts";
import { takeCheckpoint } from "../../../testkit/swarm/checkpoints.ts";
import { governorSeed, publicKeyOf } from "../../../testkit/swarm/governance.ts";
import { proveKeyFile } from "../../../testkit/swarm/governor-keys.ts";
import { frankfurt } from "../../../testkit/swarm/manifests.ts";
import { eventually } from "../../../testkit/wait.ts";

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
const secondSeed = "0a".repeat(32);

scenario("a restored hub is renewed and audited, and a move waits for a second governor", async () => {
  await using swarms = await startShards(0, { hub: small, shard });
  const { hub } = swarms;
  const [first, second] = [governorSeed, secondSeed].map((seed) => {
    const file = join(hub.directory, `${seed.slice(0, 2)}.hex`);
    writeFileSync(file, seed, { mode: 0o600 });
    return file;
  }) as [string, string];
  async function link(expected: number, ...words: string[]): Promise<string> {
    const { code, stdout, stderr } = await hub.cli("link", ...words);
    expect(code, stderr + stdout).toBe(expected);
    return stderr + stdout;
  }
  const funding = { kind: "fund", institution: frankfurt, currency: "EUR", amount: "7.00", reference: "a" };
  const p1 = await swarms.add("p1");
  await link(0, "add", "hub", "p1", "--sign", first);
  expect(await link(0, "status", "hub")).toMatch(new RegExp(`p1 +Current, \\d+ s +Current, \\d+ s +${frankfurt}`));

  const opened = (await hub.validator(0).settlement.getLinks({})).height;
  await eventually(async () =>
    expect((await hub.validator(0).settlement.getLinks({})).height).toBeGreaterThan(opened + 14n),
  );
  await takeCheckpoint(hub, "before");
  await swarms.govern("hub", funding);
  const expectBalance = (cents: bigint) =>
    eventually(async () => {
      const { accounts } = await p1.validator(0).settlement.getAccounts({ institution: 0 });
      expect(accounts[0]?.balance).toBe(cents);
    });
  await expectBalance(25_000_000_700n);
  await swarms.restore("hub", "before", "hub2");
  await link(0, "renew", "hub2", "--sign", first);
  const move = ["move", "hub2", frankfurt, "--to", "hub", "--sign", first];
  await expectBalance(25_000_000_000n);
  expect(await eventually(() => link(0, "audit", "hub2"))).toContain("Propose the funding again");
  await swarms.govern("hub", funding);
  await expectBalance(25_000_000_700n);
  await eventually(() => link(0, "audit", "hub2"));

  await swarms.govern("hub", {
    kind: "set-governance",
    proofs: [proveKeyFile(secondSeed, swarms.chain("hub").status()!.chainId!)],
    threshold: 2,
    keys: [governorSeed, secondSeed].map(publicKeyOf),
  });
  await swarms.chain("hub").waitForStatus("two governors", ({ governance }) => governance?.threshold === 2);
  // The time may be up before the chain has recorded the proposal, or after.
  await link(5, ...move, "--timeout", "8");
  await swarms.chain("hub").waitForStatus("the proposal", ({ governance }) => governance?.proposals?.length === 1);
  const proposal = shortId(swarms.chain("hub").status()!.governance!.proposals![0]!.id);
  expect(await link(5, ...move, "--timeout", "1")).toContain(`swarm governance approve hub2 ${proposal} --sign KEY`);
  expect((await hub.cli("governance", "approve", "hub2", proposal, "--sign", second)).code).toBe(0);
  await eventually(async () => expect(await link(1, "status", "hub2")).toContain(`${frankfurt} cannot pay until`));
  expect((await hub.cli("balance", frankfurt, "--swarm", "p1")).stderr).toContain("Use --swarm hub2.");
  expect(await link(0, ...move, second)).toContain(`The home of ${frankfurt} is hub.`);
});

scenario(
  "a hub that is restored to before its shard was linked takes no payments until it has heard from it",
  async () => {
    await using swarms = await startShards(0, { hub: small, shard });
    const key = join(swarms.hub.directory, "governor.hex");
    writeFileSync(key, governorSeed, { mode: 0o600 });
    await takeCheckpoint(swarms.hub, "unlinked");
    await swarms.add("p1");
    await swarms.open("p1");

    const { settlement } = (await swarms.restore("hub", "unlinked", "hub2")).validator(0);
    expect(await settlement.getDirectory({})).toMatchObject({ shards: ["p1"], awaitsHub: true });
    const { code, stderr } = await swarms.hub.cli("link", "renew", "hub2", "--sign", key);
    expect(code, stderr).toBe(0);
    await eventually(async () => expect((await settlement.getDirectory({})).awaitsHub).toBe(false));
  },
);
