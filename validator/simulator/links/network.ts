/** The linked chains of one world, with the relayers and governors who keep them going between the rounds. */
import { isMoving } from "../../../protocol/ledger/state/links/homes.ts";
import { hubName } from "../../../protocol/ledger/state/links/peer.ts";
import { findLink } from "../../../protocol/ledger/state/links/state.ts";
import { chainNames, dueStep, listDisputed, shardNames } from "../books/views.ts";
import { accountNamed, banks, bicOf, ownerOf } from "../parties.ts";
import type { HostileWorld } from "../world.ts";
import { bareEnd, type End, shippedEnd } from "./ends.ts";
import { createRelayer, type Relayer } from "./relayer.ts";

/** A shard that is nobody's home, so that it may neither take money out nor report a debt. */
export const hostile = "hostile";
const relayMs = 400;

export type Network = ReturnType<typeof connect>;

/** Starts the relayers. `carried`: the packets of all relayers, also those from before a restore. */
export function connect(world: HostileWorld, carried: Uint8Array[]) {
  const { swarm, scenario, recorder, tip, dice } = world;
  const { here } = scenario.links!;
  const others = world.others!;
  const ends = new Map<string, End>([[here, shippedEnd(world, here)]]);
  const end = (name: string) => ends.getOrInsertComputed(name, () => bareEnd(world, name));
  const stateOf = (name: string) => end(name).state();
  const shards = here === hubName ? [...shardNames, hostile] : shardNames;
  const relayers: Relayer[] = shards.flatMap((name) => {
    if (name !== here && world.generation === 0) others.addShard(name, end(hubName).anchor());
    return [
      createRelayer(world, end(name), end(hubName), carried),
      createRelayer(world, end(hubName), end(name), carried),
    ];
  });
  const isLinked = () => shards.every((name) => findLink(stateOf(hubName).links, name));
  const holdings = () => chainNames.flatMap((name) => end(name).holdings());
  let mood: "hostile" | "calm" | "stopped" = "hostile";
  let recorded = "";
  let fundings = 0;

  /** Records what the chains have, if that has changed. */
  function observe(): void {
    const now = holdings();
    const text = JSON.stringify(now);
    if (text !== recorded) recorder.record({ kind: "holdings", height: tip.height, holdings: now });
    recorded = text;
  }

  /** Ends moves, and repeats those that a restored hub has lost, with none of the checks of `swarm link move`. */
  function followMoves(): void {
    for (const bank of banks) {
      const step = dueStep(stateOf(hubName), bank);
      if (!step || (mood === "hostile" && dice.chance(0.5))) continue;
      const { links, institutions } = stateOf(hubName);
      const from = institutions[bank]!.formerHomes?.at(-1)?.name ?? hubName;
      const hasLeft = (from === hubName ? links : findLink(links, from))?.departures?.[bank] !== undefined;
      // A step that comes too early costs a block, so only few do.
      if (!step.moving && !hasLeft && dice.chance(0.9)) continue;
      if (step.moving) recorder.record({ kind: "move", height: tip.height, bank, to: step.home });
      end(hubName).propose(`move ${bank}`, { kind: "set-home", bics: [bicOf(bank)], ...step });
    }
  }

  /** A move stays open while the hub disputes a debt in the old home, until the bank is funded. */
  function fundDisputed(): void {
    const hub = end(hubName);
    for (const account of listDisputed(hub.state())) {
      if (!isMoving(hub.state().institutions[ownerOf(account)]!)) continue;
      const reference = `dispute ${world.generation} ${++fundings}`;
      hub.demand(`fund ${account}`, { kind: "fund", ...accountNamed(account), amount: 5_000, reference });
      const height = others.chains.get(hubName)?.ledger().executed.height;
      if (height === undefined) continue;
      const transfer = { id: reference, creditor: account, amount: 5_000 };
      recorder.record({
        kind: "elsewhere",
        height: tip.height,
        entry: { kind: "transfer", chain: hubName, height, transfer },
      });
    }
  }

  function tick(): void {
    if (mood === "stopped") return;
    for (const relayer of relayers) {
      relayer.relay(mood === "hostile");
      observe();
    }
    if (isLinked()) {
      others.linkedAt = Math.min(others.linkedAt, tip.height);
      followMoves();
      if (mood === "calm") fundDisputed();
    }
    swarm.world.schedule(relayMs, tick);
  }

  return {
    world,
    end,
    stateOf,
    isLinked,
    holdings,
    observe,
    start: tick,
    /** Returns the directions of honest links that have something to carry. */
    listBusy: () =>
      relayers.filter((each) => !each.ends.includes(hostile) && !each.isAtRest()).map(({ ends }) => ends.join(" to ")),
    calmDown() {
      mood = "calm";
    },
    stop() {
      mood = "stopped";
    },
  };
}
