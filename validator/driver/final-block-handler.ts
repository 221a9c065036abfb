/** Hands each final block to the log, to the components that wait for it, and to execution. */
import type { Block, Certificate } from "../../protocol/consensus/types.ts";
import type { Checkpoints } from "./execution/checkpoint-scheduler.ts";
import type { Executor } from "./execution/executor.ts";
import type { Mempool } from "./mempool/mempool.ts";
import type { DriverContext } from "./options.ts";
import type { Proofs } from "./queries/settlement-proofs.ts";
import type { Status } from "./queries/validator-status.ts";
import type { DivergenceDetector } from "./voting/divergence-detector.ts";

export interface CommitsOptions extends Pick<DriverContext, "store" | "state" | "observe">, Pick<Mempool, "ordered"> {
  readonly checkpoints: Checkpoints;
  readonly proofs: Proofs;
  readonly shadow: DivergenceDetector;
  readonly status: Status;
  readonly executor: Executor;
}

export interface Commits {
  commit(block: Block, finalization: Certificate): void;
  storeCertificate(certificate: Certificate): void;
}

export function createCommits(options: CommitsOptions): Commits {
  const { store, state, checkpoints, proofs, shadow, status } = options;

  /**
   * Stores the carriers after a closing block. One of them may carry the finalization of the closing block, and peers
   * that catch up need both.
   */
  function storeCarriers(closing: Block, finalization: Certificate): void {
    const { blocks } = state();
    for (let at = blocks.get(finalization.block); at && at.hash !== closing.hash; at = blocks.get(at.header.parent))
      store.keep({ kind: "block", block: at });
  }

  const newest = store.recovered.finalized;
  if (newest && newest.finalization.block === newest.block.hash)
    for (const part of [shadow, proofs]) part.finalized(newest.block, newest.finalization);

  return {
    commit(block, finalization) {
      const { height, view, closing } = block.header;
      store.keep({ kind: "block", block });
      if (closing) storeCarriers(block, finalization);
      store.keep({ kind: "final", height, hash: block.hash, finalization });
      const digests = block.body.batches.map((batch) => batch.digest);
      options.ordered(digests);
      checkpoints.final(block, finalization);
      if (finalization.block === block.hash) proofs.finalized(block, finalization);
      const payments = block.body.batches.reduce((sum, batch) => sum + batch.payments, 0);
      options.observe({ kind: "block-final", height, view, block: block.hash, batches: digests, payments });
      status.final(block);
      options.executor.enqueue(block);
      shadow.finalized(block, finalization);
    },
    storeCertificate(certificate) {
      store.keep({ kind: "certificate", certificate });
      const block = certificate.kind === "finalize" ? state().blocks.get(certificate.block) : undefined;
      if (!block) return;
      proofs.finalized(block, certificate);
      if (block.header.height <= state().finalized.height) shadow.finalized(block, certificate);
    },
  };
}
