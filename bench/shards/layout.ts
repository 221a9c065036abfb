/** The measured swarms: a hub with shards, or the same swarm without links. Neither has an archiver. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { hubName } from "../../protocol/ledger/state/links/peer.ts";
import { startShards } from "../../testkit/shards.ts";
import type { Pod } from "../../testkit/swarm/pods.ts";
import { type Swarm, type SwarmOptions, startSwarm } from "../../testkit/swarm/swarm.ts";
import { eventually } from "../../testkit/wait.ts";
import type { BankState } from "../documents/banks.ts";
import { banksOf, stateOf } from "../documents/processes.ts";
import { amountInCents } from "../documents/shapes.ts";
import { gatewayHeap } from "../documents/variants.ts";
import type { Context } from "../options.ts";
import { swarmOptions } from "../turns.ts";

/** `validators`: those of the chains on which banks pay. */
export const parts = ["validators", "hub", "relayers", "gateway"] as const;
export const payersPerChain = 2;
const openingCents = 10_000_000_000;

export interface Layout {
  /** The last one only receives. Its home is the hub, so that a single link carries money too. */
  readonly banks: readonly BankState[];
  /** Number of the chains on which banks pay. */
  readonly payingChains: number;
  readonly pods: readonly { readonly part: (typeof parts)[number]; readonly pid: number }[];
  /** One validator of a paying chain, and one of the hub. */
  readonly witnesses: { readonly paying: Pod; readonly hub: Pod | undefined };
  /** Rejects unless all money of each bank reaches its home. `netPayments`: since the start, by bank. */
  readonly checkMoney: (netPayments: readonly number[]) => Promise<void>;
}

const chainSpec = ({ seats }: Context) => ({
  replicas: seats,
  regions: [{ name: "here", weight: seats }],
  archive: null,
  ...(seats < 4 && { faultModel: "Crash", disruption: { allowSettlementPause: true } }),
});

/** `homes`: one for each bank; undefined without links. */
function genesisOf(homes: readonly (string | undefined)[]) {
  const institutions = homes.map((home, at) => {
    const letter = String.fromCharCode(65 + at);
    return { bic: `QSW${letter}DEFFXXX`, name: `Bank ${letter}`, home };
  });
  const balance = (openingCents / 100).toFixed(2);
  return { institutions, accounts: institutions.map(({ bic }) => ({ institution: bic, currency: "EUR", balance })) };
}

const optionsOf = (context: Context, name: string): SwarmOptions => ({
  ...swarmOptions({ ...context, directory: join(context.directory, name) }),
  nodeOptions: { gateway: gatewayHeap },
  ownCertificates: true,
});

/** Has the banks of a hub with one shard. It ends with the stack. */
export async function startUnlinked(context: Context, stack: AsyncDisposableStack): Promise<Layout> {
  const homes = Array.from({ length: payersPerChain + 1 }, () => undefined);
  const spec = { ...chainSpec(context), genesis: genesisOf(homes) };
  const swarm = stack.use(await startSwarm("shards/hub", spec, optionsOf(context, "unlinked")));
  return describeLayout(
    swarm,
    [],
    homes.map(() => swarm),
  );
}

/** Resolves when the banks' money is in their homes. It ends with the stack. */
export async function startLinked(context: Context, count: number, stack: AsyncDisposableStack): Promise<Layout> {
  const names = Array.from({ length: count }, (_, at) => `p${at + 1}`);
  const homes = [...names.flatMap((name) => Array<string>(payersPerChain).fill(name)), hubName];
  const shard = chainSpec(context);
  const hub = { ...shard, genesis: genesisOf(homes) };
  const swarms = stack.use(await startShards(count, { ...optionsOf(context, "linked"), hub, shard }));
  return describeLayout(swarms.hub, names.map(swarms.chain), homes.map(swarms.chain));
}

/** `front`: the swarm with the gateway. `homes`: by bank. */
async function describeLayout(front: Swarm, shards: readonly Swarm[], homes: readonly Swarm[]): Promise<Layout> {
  const chains = [front, ...shards];
  const isLinked = shards.length > 0;
  const paying = isLinked ? shards : [front];
  const byPart = {
    validators: paying.flatMap((chain) => chain.pods("validator")),
    hub: isLinked ? front.pods("validator") : [],
    relayers: shards.flatMap((chain) => chain.pods("relayer")),
    gateway: front.pods("gateway"),
  };
  const layout: Layout = {
    banks: banksOf(front).map(stateOf),
    payingChains: paying.length,
    pods: parts.flatMap((part) => byPart[part].map((pod) => ({ part, pid: pod.pid()! }))),
    witnesses: { paying: byPart.validators[0]!, hub: byPart.hub[0] },
    async checkMoney(netPayments) {
      const cents = netPayments.map((net) => openingCents + amountInCents * net);
      for (const chain of chains)
        await awaitBalances(
          chain,
          homes.map((home, bank) => (home === chain ? cents[bank]! : 0)),
        );
    },
  };
  await layout.checkMoney(homes.map(() => 0));
  await awaitAllChains(front.gateway(0));
  // The kit's status streams would take CPU time from the validators.
  await Promise.all(chains.map(({ observer }) => observer.close()));
  return layout;
}

/** `expected`: cents, by bank. */
async function awaitBalances(chain: Swarm, expected: readonly number[]): Promise<void> {
  const observer = chain.site.observe();
  await eventually(async () => {
    const { settlement } = observer.view.links[0] ?? assert.fail(`${chain.name} has no validator`);
    const answers = await Promise.all(expected.map((_, institution) => settlement.getAccounts({ institution })));
    const balances = answers.map(({ accounts }) => Number(accounts[0]?.balance));
    assert.deepEqual(balances, expected, `${chain.name} has the balances ${balances}, not ${expected}`);
  }, 20_000).finally(observer.close);
}

/** A gateway is ready with one chain, and warns while it lacks another. */
const awaitAllChains = (gateway: Pod) =>
  eventually(async () => {
    const answer = await fetch(`http://127.0.0.1:${gateway.port("metrics")}/readyz`);
    assert.equal(await answer.text(), "ready\n");
  });
