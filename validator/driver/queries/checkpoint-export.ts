/**
 * A checkpoint to be kept outside this volume, with its proof and with final blocks above it, which show that the chain
 * can go on from it.
 */
import { type Block, type Certificate, type Height, height as toHeight } from "../../../protocol/consensus/types.ts";
import { encodeGenesis } from "../../../protocol/ledger/state/genesis.ts";
import { encodeSeals } from "../../../protocol/seals/seal.ts";
import type { HeldCheckpoint } from "../../storage/types.ts";
import type { DiskGuard } from "../disk-fault-guard.ts";
import type { DriverContext } from "../options.ts";
import type { Sealer } from "../seals/sealer.ts";
import type { BackupOptions, BackupPart, BackupResult } from "../service-interfaces.ts";
import type { Proofs } from "./settlement-proofs.ts";
import type { Status } from "./validator-status.ts";

export interface BackupsOptions extends Pick<DriverContext, "clock" | "chain" | "store"> {
  readonly proofs: Pick<Proofs, "handoversBetween">;
  readonly sealer?: Sealer | undefined;
  readonly status: Pick<Status, "watch">;
  readonly guard: Pick<DiskGuard, "persist">;
  readonly requestBlocks: () => void;
}

/** Longest wait for the requested number of blocks, ms. An idle chain makes few, and one is enough. */
const tailTimeoutMs = 10_000;
/** Blocks searched, beyond those requested, for one that has a certificate of its own. */
const maxExtraBlocks = 256;

const none = (reason: string) => ({ kind: "none", reason }) as const;

/** Final blocks above a checkpoint, and the finalization of the last one, whose header names the root at `replayTo`. */
interface Tail {
  readonly kind: "tail";
  readonly blocks: readonly Block[];
  readonly finalization: Certificate;
  readonly replayTo: Height;
}

export function createBackups(options: BackupsOptions) {
  const { clock, store, proofs } = options;

  async function finalBlock(height: Height) {
    const known = await store.finalBlock(height);
    if (known) return known;
    // The newest entries can be read once they are durable.
    await options.guard.persist([]);
    return store.finalBlock(height);
  }

  /** Collects only blocks of the proof's epoch, whose validator set the proof's reader has come to trust. */
  async function collectTail(
    { checkpoint }: HeldCheckpoint,
    replay: number,
    signal: AbortSignal,
  ): Promise<Tail | ReturnType<typeof none>> {
    const { height, proof } = checkpoint;
    const { epoch } = proof.block.header;
    const blocks: Block[] = [];
    const deadline = clock.now().monotonic + tailTimeoutMs;
    let best: Tail | undefined;
    for (;;) {
      const final = await finalBlock(toHeight(height + blocks.length + 1));
      if (!final) {
        options.requestBlocks();
        if (await waitForChange(options, deadline - clock.now().monotonic, signal)) continue;
        return best ?? none("the chain did not go on above its checkpoint");
      }
      const { block, finalization } = final;
      if (block.header.epoch !== epoch)
        return best ?? none("an epoch ended just above its checkpoint: the next one is made by now");
      blocks.push(block);
      const { rootHeight } = block.header;
      if (finalization.block === block.hash && rootHeight > height) {
        best = { kind: "tail", blocks: [...blocks], finalization, replayTo: rootHeight };
        if (rootHeight >= height + replay) return best;
      }
      if (blocks.length > replay + maxExtraBlocks)
        return best ?? none("no certificate finalizes a block above its checkpoint itself");
    }
  }

  return async ({ height, replay }: BackupOptions, signal: AbortSignal): Promise<BackupResult> => {
    const held = await store.holdCheckpoint(height);
    if (!held) {
      const which = height === undefined ? "no proven checkpoint yet" : `no proven checkpoint of height ${height}`;
      return none(`this validator has ${which}`);
    }
    try {
      const handovers = proofs.handoversBetween(0, held.checkpoint.proof.block.header.epoch);
      const tail = handovers ? await collectTail(held, Math.max(1, replay), signal) : undefined;
      if (handovers && tail?.kind === "tail")
        return { kind: "parts", parts: streamParts(options, held, tail, handovers) };
      held.release();
      return tail?.kind === "none" ? tail : none("the way from genesis to its checkpoint's epoch is not kept here");
    } catch (error) {
      held.release();
      throw error;
    }
  };
}

/** Resolves to true at the next change, or to false after `remainingMs` or when aborted. */
function waitForChange({ clock, status }: BackupsOptions, remainingMs: number, signal: AbortSignal): Promise<boolean> {
  if (remainingMs <= 0 || signal.aborted) return Promise.resolve(false);
  return new Promise((resolve) => {
    const done = (changed: boolean) => {
      unwatch();
      cancel();
      signal.removeEventListener("abort", aborted);
      resolve(changed);
    };
    const aborted = () => done(false);
    const unwatch = status.watch(() => done(true));
    const cancel = clock.after(remainingMs, () => done(false));
    signal.addEventListener("abort", aborted, { once: true });
  });
}

async function* streamParts(
  { chain, store, sealer }: BackupsOptions,
  held: HeldCheckpoint,
  tail: Tail,
  handovers: readonly Uint8Array[],
): AsyncGenerator<BackupPart> {
  try {
    const { checkpoint, state, ids } = held;
    const { height, root, proof } = checkpoint;
    const { blocks, finalization, replayTo } = tail;
    const genesis = encodeGenesis(chain.genesis);
    const seal = encodeSeals(sealer?.services.newest(0)?.seals.slice(-1) ?? []);
    yield { kind: "head", height, root, genesis, proof, handovers, seal, finalization, replayTo };
    for (const block of blocks) {
      yield { kind: "block", block };
      if (block.header.height > replayTo) continue;
      for (const { digest } of block.body.batches) {
        const content = await store.batch(digest);
        // The batches of a final block are kept as long as the block.
        if (!content) throw new Error(`batch ${digest} of block ${block.header.height} is not here`);
        yield { kind: "batch", content };
      }
    }
    for (let part = 0; part < state.parts; part++) yield { kind: "state", content: await state.part(part) };
    for await (const content of ids.parts()) yield { kind: "ids", content };
  } finally {
    held.release();
  }
}
