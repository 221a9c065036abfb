/**
 * A real validator, the only member of its chain, that makes a block only when a test asks for one. Between blocks its
 * virtual time stands still, while it takes messages and answers queries.
 */

import assert from "node:assert";
import { randomBytes } from "node:crypto";
import { createMutex } from "../../lib/async/mutex.ts";
import { signRecovery } from "../../protocol/checkpoint/recovery-statement.ts";
import type { Height, Input } from "../../protocol/consensus/types.ts";
import type { GenesisDocument, RestorePoint } from "../../protocol/ledger/state/genesis.ts";
import type { ActionDocument } from "../../protocol/ledger/state/governance/action.ts";
import { type Peer, peerOf } from "../../protocol/ledger/state/links/peer.ts";
import { createStateReceiver, type StatePart } from "../../validator/driver/catch-up/restored-state-receiver.ts";
import { longWaitMs } from "../../validator/driver/execution/needed-payloads.ts";
import type { DriverContext } from "../../validator/driver/options.ts";
import type { SettledBlock, ValidatorServices } from "../../validator/driver/service-interfaces.ts";
import { signerNamed } from "../../validator/driver/testing/payment-messages.ts";
import { createSwarm, type Swarm, trueTime } from "../../validator/driver/testing/swarm.ts";
import type { SimWorld } from "../../validator/simulator/ports/sim-clock.ts";
import { openStore } from "../../validator/storage/store.ts";
import type { Store } from "../../validator/storage/types.ts";

export interface Backup {
  readonly point: RestorePoint;
  readonly parts: readonly Omit<StatePart, "index">[];
}

const idleInterval = 50;

/** Returns whether the input lets a leader propose a batch or a decision. A zone's batch needs its certificate. */
const allowsProposal = (input: Input): boolean =>
  input.kind === "batch-held"
    ? input.batch.zone === ""
    : ["batch-hinted", "batch-certified", "governance"].includes(input.kind);

export class SteppedValidator {
  /** Lowest height whose block the volume still has. The newest block stays in memory. */
  keptFrom = 0;
  readonly #swarm: Swarm;
  readonly #oneAtATime = createMutex();
  #context!: DriverContext;
  #withheld: Input[] = [];
  #forgottenUntil = 0;
  #nonce = 0;

  /** `genesis` replaces fields of the simulated swarm's. The member is in the residency zone `EU`. Linked chains need different `keys`. */
  static async start(genesis: Partial<GenesisDocument>, backup?: Backup, keys = 0): Promise<SteppedValidator> {
    const validator = new SteppedValidator(backup ? { ...genesis, restored: backup.point } : genesis, keys);
    const swarm = validator.#swarm;
    // The volume is in memory. A validator drops old blocks before it is full.
    swarm.nodes[0]!.disk.capacity = 2 ** 30;
    if (backup) await installBackup(swarm, backup);
    setWallClock(swarm.world, swarm.chain.genesis.time);
    await swarm.start(0);
    runImmediateEvents(swarm.world);
    await swarm.world.runFor(0);
    return validator;
  }

  private constructor(genesis: Partial<GenesisDocument>, keys: number) {
    this.#swarm = createSwarm({
      seed: 1,
      members: 1,
      // A restored chain admits no key that was used before.
      firstKey: keys + (genesis.restored?.height ?? 0),
      zones: [["EU"]],
      segmentBytes: 4 << 20,
      parameters: { idleInterval, minTimeout: 60_000, maxTimeout: 60_000 },
      limits: { rememberedPayments: 1, queuePayments: 1_000_000, queueBytes: 2 ** 30 },
      genesis,
      store: (_, store) => withoutOldBlocks(store, () => this.keptFrom),
      wrapContext: (context) => this.#intercept(context),
    });
  }

  #intercept(context: DriverContext): DriverContext {
    this.#context = context;
    const horizon = () => ({ ...context.view.horizon(), forgottenUntil: this.#forgottenUntil });
    return {
      ...context,
      view: Object.create(context.view, { horizon: { value: horizon } }),
      feed: (input, onAccepted) => {
        if (allowsProposal(input)) this.#withheld.push(input);
        else context.feed(input, onAccepted);
      },
      onFatal: (error) => assert.ifError(error),
    };
  }

  get services(): ValidatorServices {
    return this.#swarm.driver(0).services;
  }

  get chain(): Swarm["chain"] {
    return this.#swarm.chain;
  }

  /** How another chain names this one in a link. */
  get peer(): Peer {
    const time = Math.max(this.services.horizon().time, this.chain.genesis.time);
    return peerOf({ config: this.#context.ledger().epochConfig, time });
  }

  /**
   * Settles one block, with all waiting decisions of governance. `time`: ms since the Unix epoch; if the chain has
   * reached it, the block is 1 ms after its parent.
   */
  addBlock(time: number, messages: "all" | "none" | ReadonlySet<Input>): Promise<SettledBlock> {
    return this.#oneAtATime(async () => {
      const { feed, store } = this.#context;
      const { world } = this.#swarm;
      const parent = this.services.horizon();
      // A leader proposes as soon as it has one batch, except while it may not sign.
      feed({ kind: "disk", healthy: false });
      await world.runFor(idleInterval);
      setWallClock(world, Math.max(time, parent.time));
      feed({ kind: "date-confirmed", date: time });
      for (const input of this.#withheld.splice(0)) {
        const isWanted = typeof messages === "string" ? messages === "all" : messages.has(input);
        if (isWanted || input.kind === "governance") feed(input);
        else this.#withheld.push(input);
      }
      feed({ kind: "disk", healthy: true });
      for await (const block of this.services.settlements(parent.height + 1, new AbortController().signal)) {
        await store.persist([]);
        return block;
      }
      throw new Error("the validator has stopped");
    });
  }

  /** Runs a submission, and settles what it has added in a block that takes none of the earlier messages. */
  async settleAlone<Result>(submit: () => Promise<Result>): Promise<Result> {
    const earlier = new Set(this.#withheld);
    const result = await submit();
    const added = new Set(this.#withheld).difference(earlier);
    if (added.size > 0) await this.addBlock(0, added);
    return result;
  }

  /** Lets the time pass in which a validator copies the payloads of waiting payments out of their blocks. Adds no block. */
  retainPayloads(): Promise<void> {
    return this.#oneAtATime(async () => {
      this.#context.feed({ kind: "disk", healthy: false });
      await this.#swarm.world.runFor(longWaitMs);
    });
  }

  /** Submits a decision, which the next block executes after its payments. */
  async govern(action: ActionDocument): Promise<void> {
    const result = await this.services.submitGovernance(this.#swarm.governance(this.#nonce++, action).bytes);
    assert.equal(result.kind, "accepted", JSON.stringify(result));
  }

  /** Moves the blocks so far out of the duplicate window. The ledger does that only for whole eras of 4,096 blocks. */
  forgetUpTo({ height, time }: { readonly height: number; readonly time: number }): void {
    this.#context.store.ids.forget(height);
    this.#forgottenUntil = time;
  }

  /** Returns the state and the remembered ids as of the newest block. */
  async backup(): Promise<Backup> {
    const { ids } = this.#context.store;
    const ledger = this.#context.ledger();
    const { height, root } = ledger.executed;
    const parts: Backup["parts"][number][] = ledger.snapshot().map((content) => ({ kind: "state", content }));
    ids.pin(height, await ids.checkpoint(height));
    for await (const content of ids.export(height)!.parts()) parts.push({ kind: "ids", content: content.slice() });
    return { point: { chainId: this.chain.chainId, height, stateRoot: root, settledHeight: height }, parts };
  }
}

const setWallClock = (world: SimWorld, time: number) => world.suspend(time - trueTime(world));

/** Lets events that take no virtual time run by themselves. */
function runImmediateEvents(world: SimWorld): void {
  const { schedule } = world;
  world.schedule = (delay, run) => {
    if (delay > 0) return schedule(delay, run);
    const immediate = setImmediate(run);
    return () => clearImmediate(immediate);
  };
}

/** A real volume drops blocks only by the segment, and only below a checkpoint. */
function withoutOldBlocks(store: Store, keptFrom: () => number): Store {
  const missingBelow = (lowest: Height) => Math.max(store.history.missingBelow(lowest), keptFrom() - 1);
  return Object.create(store, {
    finalBlock: { value: async (height: Height) => (height < keptFrom() ? undefined : store.finalBlock(height)) },
    outcome: { value: async (height: Height) => (height < keptFrom() ? undefined : store.outcome(height)) },
    history: { value: Object.create(store.history, { missingBelow: { value: missingBelow } }) },
  });
}

async function installBackup({ chain, nodes }: Swarm, { point, parts }: Backup): Promise<void> {
  const opening = await openStore(nodes[0]!.disk, "/volume", { random: randomBytes, idsInMemory: 1 << 12 });
  assert(opening.kind !== "fault");
  const receiver = createStateReceiver(chain, point, opening.store);
  const statement = await signRecovery(chain.chainId, [signerNamed("governance")]);
  const end = { kind: "end", content: Buffer.from(JSON.stringify(statement)) } as const;
  for (const [index, part] of [...parts, end].entries()) {
    const result = await receiver.receivePart({ index, ...part });
    if (result.kind === "refused") throw new Error(result.reason);
  }
  await opening.store.close();
}
