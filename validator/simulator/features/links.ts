/**
 * The validators run a hub or a shard, and bare ledgers the other chains. Banks overdraw, move and resend what was
 * undone, and bare ledgers are restored to any height, all in any order. Relayers lose, delay, replay and forge, and one
 * shard invents money and debts. `checkers/links.ts` judges.
 */

import { homeOf, isMoving } from "../../../protocol/ledger/state/links/homes.ts";
import { hubName } from "../../../protocol/ledger/state/links/peer.ts";
import type { Holding } from "../books/books.ts";
import { chainNames, hasOpenMove } from "../books/views.ts";
import { readBooks } from "../checkers/links.ts";
import type { Dice } from "../dice.ts";
import { listHappenings } from "../links/happenings.ts";
import { connect, hostile, type Network } from "../links/network.ts";
import { createTraders } from "../links/trade.ts";
import {
  accountNamed,
  banks,
  bicOf,
  funderAccount,
  funderLimit,
  ownerOf,
  tradeAccountOf,
  tradeCap,
  troubledBanks,
} from "../parties.ts";
import { livenessBoundMs } from "../run-history-types.ts";
import type { HostileWorld } from "../world.ts";
import type { Feature } from "./feature.ts";

/** The other features need banks 0 and 3 where the validators are. */
const movers = [1, troubledBanks[0]!];
/** Rounds of its own after the world has healed, since money takes seconds to cross; and the longest one, ms. */
const [ownRounds, maxRoundMs] = [5, 2_500];

/** Their workloads govern banks, money or governors, which a shard leaves to its hub. */
const needHub = ["proposals", "admission", "funding", "funder", "limits", "theft", "suspension", "volumes"];

export const links: Feature = {
  name: "links",
  probability: 0.15,
  excludes: "netting",
  shape({ features }, dice) {
    const here = features.some((name) => needHub.includes(name)) || dice.chance(0.2) ? hubName : "p";
    // `volumes` needs its flood and its bystander here.
    if (features.includes("volumes")) return { links: { here, homes: banks.map(() => here) } };
    return { links: { here, homes: [here, "q", dice.pick([hubName, "p"]), here] } };
  },
  create(dice) {
    const carried: Uint8Array[] = [];
    const happened = new Set<string>();
    const traders = createTraders(dice);
    let network: Network;

    function round(): void {
      if (dice.chance(0.5)) traders.resend(network);
      traders.pay(network);
      inventMoney(network.world, dice);
      if (!network.isLinked()) return;
      governBanks(network, dice);
      if (dice.chance(0.25)) beginMove(network, dice, happened);
      if (dice.chance(0.15)) restoreBareChain(network, dice, happened);
    }

    return {
      happened,
      async open(world) {
        const lost = world.generation > 0 ? network : undefined;
        lost?.stop();
        recordLinked(world, lost?.world);
        network = connect(world, carried);
        network.start();
        const isOpen = () => world.tip.holdings[0]?.pays === true && world.tip.holdings[0].balance > 0;
        if (!(await world.until(isOpen))) world.report("money arrives", "the chain does not hear from its links");
      },
      round,
      async finish(world) {
        for (let i = 0; i < ownRounds && !world.violation(); i++) {
          round();
          await world.until(() => false, dice.below(maxRoundMs));
        }
        // The validators' restore then finds moves and money on their way.
        if (world.scenario.features.includes("restore") && world.generation === 0) return;
        network.calmDown();
        if (!(await comeToRest(network))) return;
        traders.resend(network);
        await world.decide([{ id: `across ${world.generation}` }]);
        await world.until(world.progress.isAnswered);
        if (await comeToRest(network)) for (const what of listHappenings(network)) happened.add(what);
      },
      tookEffect: ({ tip }) => tip.state.links?.all.some(({ height }) => height > 0) === true,
    };
  },
};

/** `lost`: the world before its restore. */
function recordLinked(world: HostileWorld, lost: HostileWorld | undefined): void {
  const { swarm, scenario, recorder, others } = world;
  const { here, homes } = scenario.links!;
  const from = swarm.chain.genesis.restored?.height ?? 0;
  if (lost) {
    const { at: _, ...first } = lost.recorder.facts.find((fact) => fact.kind === "linked")!;
    const past = [...readBooks(lost.history()).entries, { kind: "restore", chain: here, height: from } as const];
    recorder.record({ ...first, past, from });
    for (const fact of lost.recorder.facts) if (fact.kind === "move") recorder.record({ ...fact, height: 0 });
    return;
  }
  const { accounts } = (others!.chains.get(hubName) ?? swarm.chain).genesis;
  const openings = accounts.map(({ openingBalance }) => openingBalance);
  const caps = accounts.map(({ debitCap }, account) => (account === funderAccount ? funderLimit : debitCap));
  recorder.record({ kind: "linked", here, homes, openings, caps, past: [], from });
}

function inventMoney({ others }: HostileWorld, dice: Dice): void {
  const ledger = others!.chains.get(hostile)?.ledger();
  if (!ledger?.accounts.count) return;
  const amount = dice.pick([1, -1]) * (1 + dice.below(1_000_000));
  ledger.accounts.columns.balance[dice.below(ledger.accounts.count)]! += amount;
  Object.assign(ledger.state.issued, { EUR: ledger.state.issued["EUR"]! + amount });
  Object.assign(ledger.state.links!, { unswept: true });
}

function governBanks({ world, end }: Network, dice: Dice): void {
  const hub = end(hubName);
  const bank = troubledBanks[1]!;
  const kind = hub.state().institutions[bank]!.suspended ? "resume-institution" : "suspend-institution";
  if (world.others!.chains.has(hubName) && dice.chance(0.1)) hub.demand(kind, { kind, bic: bicOf(bank) });
  const account = tradeAccountOf(dice.pick(movers));
  const debitCap = tradeCap - (hub.holdings()[account]?.cap ?? 0);
  if (dice.chance(0.15)) hub.propose("cap", { kind: "relimit", ...accountNamed(account), debitCap });
}

function beginMove({ world, end, stateOf, holdings }: Network, dice: Dice, happened: Set<string>): void {
  const bank = dice.pick(movers);
  const row = stateOf(hubName).institutions[bank]!;
  if (world.scenario.features.includes("volumes") || isMoving(row)) return;
  const home = dice.pick(chainNames.filter((name) => name !== homeOf(row)));
  if (!row.moves && holdings().some(({ account, balance, pays }) => ownerOf(account) === bank && pays && balance < 0))
    happened.add("an overdrawn bank that is told to move");
  world.recorder.record({ kind: "move", height: world.tip.height, bank, to: home });
  end(hubName).propose(`move ${bank}`, { kind: "set-home", bics: [bicOf(bank)], home, moving: true });
}

function restoreBareChain({ world, stateOf, observe }: Network, dice: Dice, happened: Set<string>): void {
  const { others, recorder, tip } = world;
  const chain = dice.pick(chainNames.filter((name) => others!.chains.has(name)));
  const isDuringMove = movers.some((bank) => hasOpenMove(stateOf, bank));
  const height = others!.restore(chain, (bound) => dice.below(dice.chance(0.5) ? bound : Math.min(bound, 12)));
  if (height === undefined) return;
  if (isDuringMove) happened.add("a restore during a move");
  recorder.record({ kind: "elsewhere", height: tip.height, entry: { kind: "restore", chain, height } });
  observe();
}

/** Waits until no move is open and nothing is left to sweep or to carry, and records what the chains have. */
async function comeToRest({ world, stateOf, holdings, listBusy }: Network): Promise<boolean> {
  const { tip, recorder, council } = world;
  function findUnrest(): string {
    const moving = movers.find((bank) => hasOpenMove(stateOf, bank));
    if (moving !== undefined) return `the move of bank ${moving} does not end`;
    if (listBusy().length > 0) return `no packet gets from ${listBusy()}`;
    const { institutions } = stateOf(hubName);
    const isAtHome = ({ chain, account }: Holding) => homeOf(institutions[ownerOf(account)]!) === chain;
    const waiting = holdings().find((each) => isAtHome(each) && !each.pays);
    if (waiting) return `${waiting.chain} does not pay again`;
    const stray = holdings().find((each) => !isAtHome(each) && each.balance !== 0);
    if (stray) return `account ${stray.account} keeps ${stray.balance} in ${stray.chain}, outside its home`;
    return council.isIdle() ? "" : "governance does not decide";
  }
  // A hold may keep a move open for a minute.
  if (!(await world.until(() => findUnrest() === "", 3 * livenessBoundMs))) {
    world.report("money arrives", findUnrest());
    return false;
  }
  const directories = chainNames.map((name) =>
    stateOf(name).institutions.map((bank) => ({ key: bank.key, suspended: bank.suspended, home: homeOf(bank) })),
  );
  recorder.record({ kind: "at-rest", height: tip.height, holdings: holdings(), directories });
  return true;
}
