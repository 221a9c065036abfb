/** Executes final blocks in order, off the voting path, yielding to the event loop every few milliseconds. */
import type { Block } from "../../../protocol/consensus/types.ts";
import type { ExecutedBlock } from "../../../protocol/ledger/types.ts";
import { prepareCrypto } from "../chain/open-ledger.ts";
import type { DiskGuard } from "../disk-fault-guard.ts";
import type { StoredBatch } from "../mempool/batches/cache.ts";
import type { BatchFetcher } from "../mempool/batches/fetcher.ts";
import { isAuthentic } from "../mempool/batches/message-signatures.ts";
import type { BatchStore } from "../mempool/batches/store.ts";
import type { DriverContext } from "../options.ts";
import { measureStage, measureSteps } from "../stage-timing.ts";
import type { ExecutingLedger } from "./protocol-upgrade-rehearsal.ts";

export interface Executor {
  /** Number of final blocks that wait. */
  readonly backlog: number;
  enqueue(block: Block): void;
  /** Executes one block at once, for the replay after a start. */
  execute(block: Block): Promise<ExecutedBlock>;
  /** Drops queued blocks and the current one, until `resume`. Called before the ledger is replaced. */
  abandon(): Promise<void>;
  /** Resumes with these blocks on the new ledger. */
  resume(blocks: readonly Block[]): void;
  stop(): void;
}

export interface ExecutorOptions extends Pick<DriverContext, "clock" | "view" | "observe" | "onFatal"> {
  readonly batches: BatchStore;
  readonly batchFetcher: BatchFetcher;
  readonly guard: DiskGuard;
  readonly ledger: () => ExecutingLedger;
  /** Called with a block's batches, in order, once the whole block is executed. */
  readonly applied: (batches: readonly StoredBatch[], result: ExecutedBlock) => void;
  /** Called with each block's results, including during a replay. */
  readonly ended: readonly ((result: ExecutedBlock) => void)[];
  /** Called after each queued block, before the next begins. */
  readonly executed: (block: Block, result: ExecutedBlock) => Promise<void>;
}

/** Time slice for execution before yielding to votes and messages. A step that has begun is finished. */
const sliceMs = 2;
/**
 * Maximum time slice. The slice grows with the backlog: a busy loop would otherwise accept payments faster than it
 * executes them, until all queues are full.
 */
const maxSliceMs = 16;

/** Divides work into time slices. All calls share them, because a block may have many small batches. */
export function createTimeSlicer(clock: Pick<DriverContext["clock"], "now" | "yield">, backlog: () => number) {
  let began = clock.now().monotonic;
  const isSliceOver = () => clock.now().monotonic - began >= Math.min(sliceMs * (1 + backlog()), maxSliceMs);
  async function awaitNextSlice(): Promise<void> {
    await clock.yield();
    began = clock.now().monotonic;
  }
  return {
    async run(steps: Iterator<void>): Promise<void> {
      for (let isDone = false; !isDone;) {
        if (isSliceOver()) await awaitNextSlice();
        isDone = steps.next().done === true;
      }
    },
    /** Call it before work that has no steps. */
    async yieldIfDue(): Promise<void> {
      if (isSliceOver()) await awaitNextSlice();
    },
  };
}

const abandonedMarker = Symbol("abandoned");

export function createExecutor(options: ExecutorOptions): Executor {
  const { clock, batches, batchFetcher, guard, ledger, view, observe } = options;
  let queue: Block[] = [];
  let stopped = false;
  let paused = false;
  let running: Promise<void> | undefined;
  let abandoned = Promise.withResolvers<typeof abandonedMarker>();

  /** Loads a final block's batch. Waits until it arrives, because a quorum has it. Undefined if abandoned. */
  async function load(reference: Block["body"]["batches"][number]): Promise<StoredBatch | undefined> {
    for (;;) {
      const stored = await guard.retry(() => batches.load(reference.digest));
      if (stored) return stored;
      batchFetcher.fetchFinal(reference);
      const arrival = batches.whenStored(reference.digest);
      if ((await Promise.race([arrival, abandoned.promise])) === abandonedMarker) return undefined;
    }
  }

  async function execute(block: Block): Promise<ExecutedBlock | undefined> {
    const stateMachine = ledger();
    stateMachine.begin(block);
    const applied: StoredBatch[] = [];
    const slicer = createTimeSlicer(clock, () => queue.length);
    for (const reference of block.body.batches) {
      const stored = await load(reference);
      if (!stored) return undefined;
      const authentic = (i: number) => isAuthentic(stored, i, view, block.header.time);
      await slicer.run(measureSteps(clock, observe, "execute", stateMachine.apply(stored.batch, authentic)));
      applied.push(stored);
    }
    const loading = prepareCrypto(block);
    if (loading) await loading;
    if (applied.length > 0) await clock.yield();
    const result = measureStage(clock, observe, "root", () => stateMachine.end());
    for (const listener of options.ended) listener(result);
    options.applied(applied, result);
    return result;
  }

  async function run(): Promise<void> {
    try {
      for (let block = queue.shift(); block !== undefined && !stopped; block = queue.shift()) {
        const result = await execute(block);
        // The executor was stopped in the meantime, so skip the notification.
        if (!result || stopped) return;
        await options.executed(block, result);
      }
    } finally {
      // This must be set in the same turn that found the queue empty, so that the next block starts another run.
      running = undefined;
    }
  }

  function start(blocks: readonly Block[]): void {
    queue.push(...blocks);
    if (queue.length > 0) running ??= run().catch(options.onFatal);
  }

  return {
    get backlog() {
      return queue.length;
    },
    enqueue(block) {
      if (!paused && !stopped) start([block]);
    },
    resume(blocks) {
      paused = false;
      if (!stopped) start(blocks);
    },
    async execute(block) {
      const result = await execute(block);
      if (!result) throw new Error("nothing is abandoned during the replay");
      return result;
    },
    async abandon() {
      paused = true;
      queue = [];
      abandoned.resolve(abandonedMarker);
      await running;
      abandoned = Promise.withResolvers();
    },
    stop() {
      stopped = true;
      queue = [];
    },
  };
}
