/**
 * The validators run a hub or a shard, and bare ledgers the other chains. Bank 1 pays elsewhere, and a troubled bank
 * moves in or out. Relayers lose, delay, replay and forge, and one shard invents money. `checkers/links.ts` judges.
 */

import { isMoving } from "../../../protocol/ledger/state/links/homes.ts";
import { hubName } from "../../../protocol/ledger/state/links/peer.ts";
import { findLink } from "../../../protocol/ledger/state/links/state.ts";
import { dateAt } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { message } from "../../../protocol/ledger/testing/chain.ts";
import { trueTime } from "../../driver/testing/swarm.ts";
import { creditsUpTo } from "../checkers/links.ts";
import type { Dice } from "../dice.ts";
import { bareEnd, type End, shippedEnd } from "../links/ends.ts";
import { createRelayer, type Relayer } from "../links/relayer.ts";
import { banks, bicOf, ownerOf, troubledBanks } from "../parties.ts";
import { livenessBoundMs } from "../run-history-types.ts";
import type { HostileWorld } from "../world.ts";
import type { Feature } from "./feature.ts";

const shards = ["p", "q"];
/** A shard that is nobody's home, so that it may take nothing out. */
const hostile = "hostile";
const mover = troubledBanks[0]!;
const relayMs = 400;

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
    let chains: Chains | undefined;
    return {
      async prepare(world) {
        const lost = chains?.world;
        chains?.stop();
        chains = connect(world, carried, lost);
        const isOpen = () => !world.tip.state.links?.awaitsHub && Boolean(world.tip.state.issued["EUR"]);
        if (!(await world.until(isOpen))) world.report("money arrives", "the shard does not hear from its hub");
      },
      round(world) {
        payElsewhere(world, dice);
        inventMoney(world, dice);
        const hub = chains!.end(hubName);
        const bank = troubledBanks[1]!;
        const kind = hub.state().institutions[bank]!.suspended ? "resume-institution" : "suspend-institution";
        if (world.others!.chains.has(hubName) && dice.chance(0.1)) hub.govern(kind, { kind, bic: bicOf(bank) });
        if (dice.chance(0.4)) advanceMove(chains!);
      },
      async finish(world) {
        chains!.calmDown();
        // A hold may keep the move open for a minute.
        if (!(await world.until(() => advanceMove(chains!), 2 * livenessBoundMs)))
          return world.report("money arrives", `the move of bank ${mover} does not end`);
        await comeToRest(chains!);
        if (!(await world.until(() => hasSavedMove(world))))
          world.report("money arrives", `no checkpoint contains the move of bank ${mover}`);
        payElsewhere(world, dice);
        await world.decide([{ id: `across ${world.generation}` }]);
        await comeToRest(chains!);
      },
      tookEffect: ({ tip }) => tip.state.links?.all.some(({ height }) => height > 0) === true,
    };
  },
};

type Chains = ReturnType<typeof connect>;

/** Starts the relayers of one world. `lost`: the world before its restore. */
function connect(world: HostileWorld, carried: Uint8Array[], lost: HostileWorld | undefined) {
  const { swarm, scenario, recorder } = world;
  const { here, homes } = scenario.links!;
  const others = world.others!;
  const ends = new Map<string, End>([[here, shippedEnd(world, here)]]);
  const end = (name: string) => ends.get(name) ?? ends.set(name, bareEnd(world, name)).get(name)!;
  const relayers: Relayer[] = (here === hubName ? [...shards, hostile] : shards).flatMap((name) => {
    if (name !== here && !lost) others.addShard(name, end(hubName).anchor());
    return [
      createRelayer(world, end(name), end(hubName), carried),
      createRelayer(world, end(hubName), end(name), carried),
    ];
  });
  for (const fact of lost?.recorder.facts ?? [])
    if (fact.kind === "paid-elsewhere") recorder.record({ ...fact, height: 0 });
  const target = homes[mover] === hubName ? "p" : hubName;
  const { accounts } = others.chains.get(hubName)?.genesis ?? (lost ?? world).swarm.chain.genesis;
  const openings = accounts.map(({ openingBalance }) => BigInt(openingBalance));
  const kept = creditsUpTo(world.history(), swarm.chain.genesis.restored?.height ?? 0);
  const undone = lost ? creditsUpTo(lost.history(), Infinity).map((sum, account) => sum - kept[account]!) : [];
  recorder.record({ kind: "linked", here, homes, move: { bank: mover, to: target }, openings, undone });

  let mood: "hostile" | "calm" | "stopped" = "hostile";
  function relay(): void {
    if (mood === "stopped") return;
    for (const relayer of relayers) relayer.relay(mood === "hostile");
    swarm.world.schedule(relayMs, relay);
  }
  relay();
  return {
    world,
    end,
    target,
    honest: relayers.filter((relayer) => !relayer.ends.includes(hostile)),
    calmDown() {
      mood = "calm";
    },
    stop() {
      mood = "stopped";
    },
  };
}

/** Every bank tries to pay on every bare ledger, whatever its home. */
function payElsewhere({ swarm, others, recorder, tip }: HostileWorld, dice: Dice): void {
  const now = trueTime(swarm.world);
  for (const [name, chain] of others!.chains) {
    if (name === hostile) continue;
    const { height } = chain.ledger().executed;
    // The main accounts neither hold nor queue.
    const payments = banks.map((debtor) => ({ debtor, creditor: dice.pick(banks), amount: 1 + dice.below(1_000) }));
    const messages = payments.map((payment) => {
      const id = 1 + height * banks.length + payment.debtor;
      const header = { institution: payment.debtor, expiry: now + 60_000 };
      return message(chain, `m${id}`, [{ ...payment, id, valueDate: dateAt(now) }], header);
    });
    for (const [i, code] of others!.execute(name, now, messages).entries())
      if (code === 0) recorder.record({ kind: "paid-elsewhere", chain: name, height: tip.height, ...payments[i]! });
  }
}

function inventMoney({ others }: HostileWorld, dice: Dice): void {
  const ledger = others!.chains.get(hostile)?.ledger();
  if (!ledger?.accounts.count) return;
  const amount = 1 + dice.below(1_000_000);
  ledger.accounts.columns.balance[dice.pick(banks)]! += amount;
  Object.assign(ledger.state.issued, { EUR: ledger.state.issued["EUR"]! + amount });
  Object.assign(ledger.state.links!, { unswept: true });
}

/** Takes the move's next step if it can. Returns whether none is left. */
function advanceMove({ world, end, target }: Chains): boolean {
  const { features, links: layout } = world.scenario;
  // The command that moves a bank waits for backups that have the move. Here it follows the restore instead.
  if (features.includes("volumes") || (features.includes("restore") && world.generation === 0)) return true;
  const hub = end(hubName);
  const { institutions, links: section } = hub.state();
  const bank = institutions[mover]!;
  if (bank.moves === 2) return true;
  if (!findLink(section, "p")) return false;
  const action = { kind: "set-home" as const, bics: [bicOf(mover)], home: target };
  const { departures } = layout!.homes[mover] === hubName ? section! : findLink(section, "p")!;
  if (!isMoving(bank)) hub.govern("move", { ...action, moving: true });
  else if (departures?.[mover]) hub.govern("move", action);
  return false;
}

/** The command that moves a bank waits for this between its steps. */
function hasSavedMove({ swarm, tip }: HostileWorld): boolean {
  const { movedAt = 0 } = tip.state.links!;
  if (movedAt <= (swarm.chain.genesis.restored?.height ?? 0)) return true;
  return swarm.nodes.some(({ events }) => events.some((each) => each.kind === "checkpoint" && each.height >= movedAt));
}

/** Returns every honest chain's books after its newest block; undefined if no running member has executed that. */
function readBooks({ world: { swarm, tip, others, running }, end }: Chains) {
  const node = running().find((each) => swarm.status(each).executedHeight === tip.height);
  if (node === undefined) return undefined;
  const { accounts } = swarm.driver(node).services.directory();
  return [hubName, ...shards].map((chain) => {
    const columns = others!.chains.get(chain)?.ledger().accounts.columns;
    const banks = end(chain)
      .state()
      .institutions.map(({ key, suspended, home = hubName }) => ({ key, suspended, home }));
    return {
      chain,
      banks,
      balances: accounts.map(({ balance }, i) => (columns ? BigInt(columns.balance[i]!) : balance)),
    };
  });
}

/** Waits until nothing is left to sweep or to carry, and records the books. */
async function comeToRest(chains: Chains): Promise<void> {
  const { world, honest } = chains;
  const busy = () => honest.filter((relayer) => !relayer.isAtRest()).map(({ ends }) => ends.join(" to "));
  const isSwept = () =>
    readBooks(chains)?.every(({ chain, banks, balances }) =>
      balances.every((balance, account) => balance <= 0n || banks[ownerOf(account)]?.home === chain),
    ) === true;
  if (await world.until(() => busy().length === 0 && isSwept()))
    world.recorder.record({ kind: "at-rest", height: world.tip.height, books: readBooks(chains)! });
  else
    world.report("money arrives", busy().length > 0 ? `no packet gets from ${busy()}` : "money stays outside its home");
}
