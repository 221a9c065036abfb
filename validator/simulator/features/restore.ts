/**
 * All validators are lost with their keys. New ones continue from a backup, without the blocks after it, and everything
 * goes on there: faults, strategies and the other features.
 */
import { signRecovery } from "../../../protocol/checkpoint/recovery-statement.ts";
import { unwrap } from "../../../protocol/codec/testing/unwrap.ts";
import { decodeSnapshot } from "../../../protocol/ledger/snapshot-codec.ts";
import { createStateReceiver, type StatePart } from "../../driver/catch-up/restored-state-receiver.ts";
import type { Store } from "../../storage/types.ts";
import { type Fact, grantedActions } from "../run-history-types.ts";
import type { HostileWorld } from "../world.ts";
import type { Feature } from "./feature.ts";

interface Backup {
  readonly height: number;
  readonly stateRoot: string;
  readonly parts: readonly Omit<StatePart, "index">[];
}

const checkpointInterval = 5;

export const restore: Feature = {
  name: "restore",
  probability: 0.12,
  shape: ({ parameters, rounds }) => ({
    parameters: { ...parameters, checkpointInterval },
    rounds: Math.ceil(rounds / 2),
  }),
  create(dice) {
    const backups: Backup[] = [];
    let isLost = false;

    function backUp({ swarm, running, generation, others }: HostileWorld): void {
      if (generation > 0 || running().length === 0) return;
      // A copy may fail with its member's disk, or never end if the process dies.
      readBackup(swarm.nodes[dice.pick(running())]!.store!).then(
        (backup) => backup && backup.height >= (others?.linkedAt ?? 0) && backups.push(backup),
        () => {},
      );
    }

    /** Links do most of their work between the rounds and after them. */
    function keepBackingUp(world: HostileWorld): void {
      if (isLost) return;
      if (world.tip.height >= (backups.at(-1)?.height ?? 0) + 2 * checkpointInterval) backUp(world);
      world.swarm.world.schedule(500, () => keepBackingUp(world));
    }

    return {
      prepare: (world) => world.scenario.links && keepBackingUp(world),
      round: backUp,
      finish: backUp,
      async successor(world) {
        isLost = true;
        for (let i = 0; i < 30 && backups.length === 0; i++) {
          backUp(world);
          await world.until(() => backups.length > 0, 1_000);
        }
        return backups.length > 0 ? restoreFrom(world, dice.pick(backups)) : undefined;
      },
      tookEffect: ({ swarm, tip }) => tip.height > (swarm.chain.genesis.restored?.height ?? tip.height),
    };
  },
};

async function readBackup(store: Store): Promise<Backup | undefined> {
  const held = await store.holdCheckpoint(undefined);
  if (!held) return undefined;
  try {
    const parts: Backup["parts"][number][] = [];
    for (let i = 0; i < held.state.parts; i++) parts.push({ kind: "state", content: await held.state.part(i) });
    for await (const content of held.ids.parts()) parts.push({ kind: "ids", content: Uint8Array.from(content) });
    return { height: held.checkpoint.height, stateRoot: held.checkpoint.root, parts };
  } finally {
    held.release();
  }
}

async function restoreFrom(lost: HostileWorld, { height, stateRoot, parts }: Backup): Promise<HostileWorld> {
  lost.log(`the chain is lost at block ${lost.tip.height}, and restored from block ${height}`);
  // The new genesis names new keys for all sites.
  const corrections = grantedActions(lost.recorder.facts)
    .filter((fact) => fact.height > height && fact.authority === "governance")
    .flatMap(({ action }) => (action.kind === "rotate-institution" ? [action] : []));
  const restored = {
    chainId: lost.swarm.chain.chainId,
    height,
    stateRoot,
    settledHeight: lost.tip.height,
    corrections,
  };
  const world = lost.replace({ restored, institutions: [], accounts: [] }, survivingFacts(lost, height));
  const { swarm, keys, newcomer } = world;
  const { state } = unwrap(decodeSnapshot(parts.filter(({ kind }) => kind === "state").map(({ content }) => content)));
  const statement = await signRecovery(swarm.chain.chainId, state.governance.keys.map(keys.holderOf));
  const all = [...parts, { kind: "end", content: Buffer.from(JSON.stringify(statement)) } as const];

  const chain = { ...swarm.chain, rules: world.scenario.rules };

  async function provide(store: Store): Promise<void> {
    const receiver = createStateReceiver(chain, chain.genesis.restored!, store);
    for (const [index, part] of all.entries()) {
      const result = await receiver.receivePart({ index, ...part });
      if (result.kind === "refused") throw new Error(`the restore is refused: ${result.reason}`);
    }
  }
  // The newcomer has to fetch the state from its peers.
  for (const node of swarm.nodes.keys()) if (node !== newcomer) await swarm.prepareVolume(node, provide);
  return world;
}

/** Returns what the restored chain answers for: the blocks up to the backup with their times, and every revocation. */
function survivingFacts({ recorder: { facts } }: HostileWorld, height: number): readonly Fact[] {
  const revocations = facts.flatMap((fact) => (fact.kind === "revocation" ? [fact.nonce] : []));
  return facts.flatMap((fact): Fact[] => {
    if (["revocation", "time-passed", "clock-step", "overload"].includes(fact.kind)) return [fact];
    if (fact.kind !== "settled" && fact.kind !== "governed" && fact.kind !== "swept" && fact.kind !== "notified")
      return [];
    if (fact.height <= height) return [fact];
    return fact.kind === "governed" && revocations.includes(fact.nonce ?? -1) ? [{ ...fact, height }] : [];
  });
}
