/** The quickstart with enough seats for aggregators: real processes, sockets and signatures. */
import { readFileSync } from "node:fs";
import { expect } from "vitest";
import { aggregatorsOf } from "../../../protocol/consensus/aggregation/aggregators.ts";
import { maxAllToAllMembers } from "../../../protocol/consensus/parameters.ts";
import { view } from "../../../protocol/consensus/types.ts";
import { followedChainOf } from "../../../protocol/crypto/followed-chain.ts";
import { scenario, useSwarm } from "../../../testkit/scenario.ts";
import { sized } from "../../../testkit/size.ts";
import { frankfurt, stockholm } from "../../../testkit/swarm/manifests.ts";
import type { Validator } from "../../../testkit/swarm/pods.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";
import { eventually } from "../../../testkit/wait.ts";

const { members, payments } = sized({
  usual: { members: maxAllToAllMembers + 1, payments: 6 },
  long: { members: 20, payments: 15 },
});
const shared = useSwarm("quickstart", { replicas: members });
let paid = 0;

const read = (of: readonly Validator[], metric: string, label?: string) =>
  Promise.all(of.map((validator) => validator.metric(metric, label)));

/** Pays one after another, so that each payment takes its own blocks. */
async function pay(swarm: Swarm, count: number, running: readonly Validator[]): Promise<void> {
  for (let n = 0; n < count; n++) await swarm.bank(frankfurt).pay(stockholm).expectSettledOnce();
  paid += count;
  const settled = () => read(running, "ledger_payments_total", '"settled"');
  await eventually(async () => expect(await settled()).toEqual(running.map(() => paid)));
}

/** All-to-all, a member would count two votes of every member for each block. */
async function settleThroughAggregators(swarm: Swarm, running: readonly Validator[]): Promise<string> {
  async function total(metric: string, label?: string): Promise<number> {
    return (await read(running, metric, label)).reduce((sum, value) => sum + value);
  }
  const totals = async () => ({
    blocks: await total("consensus_blocks_total"),
    votes: (await total("consensus_votes_total", '"prepare"')) + (await total("consensus_votes_total", '"commit"')),
    fallbacks: await total("consensus_vote_fallbacks_total"),
  });
  const before = await totals();
  await pay(swarm, payments, running);
  const after = await totals();
  const perBlock = (name: keyof typeof after) => (after[name] - before[name]) / (after.blocks - before.blocks);
  const summary = `per member and block: ${perBlock("votes").toFixed(1)} votes, ${perBlock("fallbacks").toFixed(2)} fallbacks`;
  expect(perBlock("votes"), summary).toBeLessThan(members);
  return summary;
}

scenario("a large swarm settles through aggregators", async () => {
  const swarm = await shared();
  expect(new Set(swarm.validators().map((validator) => validator.pid())).size).toBe(members);
  await pay(swarm, payments / 3, swarm.validators());
  return settleThroughAggregators(swarm, swarm.validators());
});

scenario("it goes on while an aggregator is killed, which then catches up", async () => {
  const swarm = await shared();
  const { config } = followedChainOf({ genesis: readFileSync(swarm.view.layout.genesis, "utf8") }).anchor;
  const currentView = async (of: readonly Validator[]) => Math.max(...(await read(of, "consensus_view")));
  const turn = (await currentView(swarm.validators())) + 8;
  const victim = swarm.validator(config.members[aggregatorsOf(config, view(turn))[0]!]!.id);
  const others = swarm.validators().filter(({ seat }) => seat !== victim.seat);
  await victim.hold();
  expect(await currentView(others)).toBeLessThan(turn);
  expect(await others[0]!.metric("consensus_epoch")).toBe(config.epoch);
  const summary = await settleThroughAggregators(swarm, others);
  // A payment may take a single view, so those payments need not have reached the victim's turn.
  while ((await currentView(others)) <= turn) await pay(swarm, 1, others);
  const heightOf = (validator: Validator) => validator.metric("consensus_height", '"settled"');
  const height = await heightOf(others[0]!);
  await victim.release();
  await eventually(async () => expect(await heightOf(victim)).toBeGreaterThanOrEqual(height));
  return summary;
});
