/** Which chains may use the banks' keys, over a real HTTP API. `reconciler.io.test.ts` has the whole operator's part. */
import { hash } from "node:crypto";
import { expect, test } from "vitest";
import { parseGenesis } from "../../protocol/ledger/state/genesis.ts";
import { testGenesis } from "../../protocol/ledger/testing/chain.ts";
import { configMaps } from "../kube/kinds.ts";
import { swarmLabels } from "../objects/names.ts";
import { createServedChains } from "./served-chains.ts";
import { createSwarmFixture } from "./testing/swarm-fixture.ts";

const base = testGenesis().genesis;

async function start() {
  const { fixture, context } = await createSwarmFixture("quickstart", configMaps);
  const { objects } = fixture.server;
  const namespace = "bank";
  function put(plural: string, name: string, data: Record<string, string>, labels = {}) {
    const path = { resource: `/v1/${plural}`, namespace, name };
    objects.remove(path);
    objects.create(path, { metadata: { name, namespace, labels }, data }, "kubectl");
  }
  let time = base.time;
  return {
    [Symbol.asyncDispose]: () => fixture[Symbol.asyncDispose](),
    putSecret: (name: string, labels = {}) => put("secrets", `${name}-institutions`, {}, labels),
    /** Gives the swarm `name` a new chain, which restores the chain `from`. */
    async found(name: string, from?: string) {
      const restored = { chainId: from, height: 1, settledHeight: 1, stateRoot: hash("sha256", "root") };
      const genesis = { ...base, time: ++time, ...(from && { restored, institutions: [], accounts: [] }) };
      const parsed = parseGenesis(genesis);
      if (parsed.kind !== "ok") throw new Error(JSON.stringify(parsed));
      put("configmaps", `${name}-genesis`, { "genesis.json": JSON.stringify(genesis) });
      const swarm = { ...context.swarm, metadata: { ...context.swarm.metadata, name } };
      const chains = createServedChains({
        api: fixture.api,
        clock: { monotonic: () => 0 },
        signal: fixture.stop.signal,
      });
      const { kind } = await chains.claim({ ...context, swarm, spec: { ...context.spec, trialKeys: true } });
      return { id: parsed.chainId, kind };
    },
  };
}

test("every restore of the lineage may use the keys, also after other names, and no other chain's", async () => {
  await using cluster = await start();
  const { found, putSecret } = cluster;
  for (const name of ["pay", "pay-2", "pay-3", "theirs"]) putSecret(name);
  const first = await found("pay");
  const second = await found("pay", first.id);
  const third = await found("pay", second.id);
  const ofOlder = await found("pay", first.id);
  const renamed = await found("pay-2", ofOlder.id);
  const renamedAgain = await found("pay-3", renamed.id);
  const back = await found("pay", renamedAgain.id);
  const theirs = await found("theirs");
  for (const { kind } of [first, second, third, ofOlder, renamed, renamedAgain, back, theirs])
    expect(kind).toBe("ensured");

  const refused = await found("pay");
  expect(refused.kind).toBe("refused");
  for (const { id } of [theirs, refused]) expect((await found("pay", id)).kind).toBe("refused");
  expect((await found("pay", back.id)).kind).toBe("ensured");
});

test("a Secret that is made again serves one new chain, and generated trial keys serve any", async () => {
  await using cluster = await start();
  const twice = async () => [(await cluster.found("pay")).kind, (await cluster.found("pay")).kind];
  expect(await twice()).toEqual(["ensured", "ensured"]);
  for (const _ of ["first", "again"]) {
    cluster.putSecret("pay");
    expect(await twice()).toEqual(["ensured", "refused"]);
  }
  cluster.putSecret("pay", swarmLabels("pay", "gateway"));
  expect(await twice()).toEqual(["ensured", "ensured"]);
});
