/**
 * One bank and its delegate flood with every kind of record, and volumes are small. The others must still pay. Then the
 * bank gets a share that the volumes cannot hold and fills them through a member with more room, and governance must
 * still be able to suspend it. All the while the volumes are scrubbed, and no correct one may seem damaged.
 */
import { dateAt, dayMs } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { SubmitResult } from "../../driver/service-interfaces.ts";
import type { MessageOptions } from "../../driver/testing/payment-messages.ts";
import { pendingAccountOf, trueTime } from "../../driver/testing/swarm.ts";
import type { Store } from "../../storage/types.ts";
import { bicOf, troubledBanks } from "../parties.ts";
import { idOf } from "../simulated-banks.ts";
import type { HostileWorld } from "../world.ts";
import type { Feature } from "./feature.ts";

/** Enough for a bank that does not flood. */
const share = { ids: 1_500, keptIds: 100, holds: 100, waiting: 100 };
/** The reserve for governance is two segments. As on a real volume, that must exceed the ids that wait in memory. */
const segmentBytes = 1 << 18;
/** Room for the flooding bank's share and the bystander, but not for `maxFiles` of notices. */
const roomBytes = 400 << 10;
const maxFiles = 40;
/** Members measure their volumes this often, in which time no real one could fill its reserve. */
const fileIntervalMs = 1_000;
/** Long enough for files to be pruned or merged while they are scrubbed. */
const scrubPauseMs = 1_000;

export const volumes: Feature = {
  name: "volumes",
  probability: 0.12,
  shape: ({ parameters }) => ({
    parameters: { ...parameters, checkpointInterval: 6, idleInterval: 1_000 },
    segmentBytes,
  }),
  create(dice) {
    const bank = dice.pick(troubledBanks);
    const bic = bicOf(bank);
    const scrubber = createScrubbing();
    let wereFull = false;
    return {
      async prepare({ council, until }) {
        const motion = council.demand({ kind: "set-share", share });
        await until(() => motion.outcome !== "open");
      },
      round(world, round) {
        scrubber.keepScrubbing(world);
        const record = { institution: bank, ...drawKind(world, bank) };
        const entries = Array.from({ length: 40 }, (_, i) => ({ ...record, id: `flood ${round} ${i}` }));
        if (dice.chance(0.3)) world.submitBundle(world.anyMember(), entries);
        else world.submit(world.anyMember(), { ...record, id: `flood ${round}`, payments: entries.length });
      },
      async finish(world, playRound) {
        const { swarm, council, until, generation } = world;
        if (generation > 0) return payAsBystander(world);
        await until(council.isIdle);
        council.demand({ kind: "resume-institution", bic });
        await until(council.isIdle);
        shrinkVolumes(world);
        await floodToShare(world, bank);
        await payAsBystander(world);
        council.demand({ kind: "set-share", bic, share: { ids: 1_000_000 } });
        await until(council.isIdle);
        wereFull = await fillVolumes(world, bank);
        council.demand({ kind: "suspend-institution", bic });
        await playRound();
        await until(council.isIdle);
        world.log("the volumes are enlarged");
        for (const { disk } of swarm.nodes) disk.capacity = Number.POSITIVE_INFINITY;
      },
      tookEffect: () => wereFull,
    };
  },
};

function createScrubbing() {
  const scrubbed = new WeakSet<Store>();

  async function scrubWhileUp(world: HostileWorld, index: number, store: Store): Promise<void> {
    const node = world.swarm.nodes[index]!;
    // The clock stops with the process, and this loop with it.
    const { clock } = node;
    const pause = () => new Promise<void>((resolve) => clock.after(scrubPauseMs, resolve));
    while (!node.damage) await store.scrub(pause).then(pause);
    world.report("volume", `${index} takes ${node.damage.path} for damaged: ${node.damage.message}`);
  }

  return {
    /** Begins to scrub the volumes of correct processes that have started since the last call. */
    keepScrubbing(world: HostileWorld): void {
      for (const index of world.correct) {
        const { store, failures } = world.swarm.nodes[index]!;
        if (!store || scrubbed.has(store)) continue;
        scrubbed.add(store);
        scrubWhileUp(world, index, store).catch((error: unknown) => failures.push(error));
      }
    },
  };
}

function shrinkVolumes({ swarm }: HostileWorld): void {
  for (const { disk, store } of swarm.nodes) {
    const used = [...disk.files().values()].reduce((sum, size) => sum + size, 0);
    if (store) disk.capacity = used + store.space.log + 2 * segmentBytes + roomBytes;
  }
}

const inNineDays = ({ swarm }: HostileWorld) => dateAt(trueTime(swarm.world) + 9 * dayMs);

/** Draws a kind of record that costs its sender next to nothing. Its receiver is the bystander. */
function drawKind(world: HostileWorld, bank: number): Partial<MessageOptions> {
  const kind = world.dice.pick<Partial<MessageOptions>>([
    { terms: { type: "notice" } },
    { terms: { refused: true, keep: true } },
    { terms: { instant: true }, life: 3_000 },
    { terms: { review: true } },
    { valueDate: inNineDays(world) },
    { debtor: pendingAccountOf(bank), amount: 1_000_000 },
    { amount: 2_000_000_000 },
  ]);
  return { creditor: pendingAccountOf(0), ...kind };
}

function noticesOf(bank: number, id: string): MessageOptions {
  return { id, institution: bank, creditor: 0, payments: 600, terms: { type: "notice" } };
}

/** Sends files of notices until a member turns one away at the bank's share. */
async function floodToShare(world: HostileWorld, bank: number): Promise<void> {
  let isTurnedAway = false;
  const onResult = (result: SubmitResult) => {
    isTurnedAway ||= result.kind === "not-ready" && result.reason.includes("share of");
  };
  for (let i = 0; i < maxFiles && !isTurnedAway && !world.violation(); i++) {
    world.submit(world.dice.pick(world.running()), noticesOf(bank, `until share ${i}`), onResult);
    await world.until(() => isTurnedAway, fileIntervalMs);
  }
  world.log(`the flood of bank ${bank} ${isTurnedAway ? "is turned away at its share" : "ends"}`);
}

/** Floods through one member with room until another has only its reserve left. Returns whether that happened. */
async function fillVolumes(world: HostileWorld, bank: number): Promise<boolean> {
  const { nodes } = world.swarm;
  const spacious = world.dice.pick(world.running());
  nodes[spacious]!.disk.capacity = Number.POSITIVE_INFINITY;
  const isAtReserve = (node: number) => {
    const space = nodes[node]!.store?.space;
    return space !== undefined && space.left < space.reserve;
  };
  const isFull = () => world.running().some((node) => node !== spacious && isAtReserve(node));
  for (let i = 0; i < maxFiles && !isFull() && !world.violation(); i++) {
    world.submit(spacious, noticesOf(bank, `until full ${i}`));
    await world.until(isFull, fileIntervalMs);
  }
  world.log(`the flood of bank ${bank} through ${spacious} ${isFull() ? "fills a volume" : "ends"}`);
  return isFull();
}

/** Bank 0 needs a little of everything that banks share (`checkers/no-starvation.ts`). */
async function payAsBystander(world: HostileWorld): Promise<void> {
  const kinds = [
    ["settled", {}],
    ["scheduled", { valueDate: inNineDays(world) }],
    ["delivered", { terms: { type: "notice" } }],
  ] as const;
  const messages = kinds.map(([receipt, fields]) => {
    const message = { id: `to be ${receipt} ${world.generation}`, payments: 20, ...fields };
    world.recorder.record({ kind: "owed", id: idOf(message), receipt });
    return message;
  });
  await world.decide(messages);
}
