/** The test network's ordering service, with the batch sizes of Fabric's sample configuration. */
import type { Endorsement } from "./test-organization.ts";

const absoluteMaxBytes = 10 << 20;
const preferredMaxBytes = 2 << 20;
/** Stands for what a real block has besides: the endorsers' and the orderer's certificates and signatures. */
const certificates = Buffer.alloc(4_000);

export type Orderer = ReturnType<typeof createOrderer>;

export function createOrderer(batchTimeoutMs: number, deliver: (block: readonly Endorsement[]) => void) {
  const written: Uint8Array[] = [];
  let batch: { readonly endorsement: Endorsement; readonly envelope: Uint8Array }[] = [];
  let timer: NodeJS.Timeout | undefined;
  let crash: PromiseWithResolvers<void> | undefined;

  function takeBatch() {
    const taken = batch;
    clearTimeout(timer);
    [batch, timer] = [[], undefined];
    return taken;
  }

  function cutBlock(): void {
    const block = takeBatch();
    written.push(...block.flatMap(({ envelope }) => [envelope, certificates]));
    deliver(block.map(({ endorsement }) => endorsement));
  }

  return {
    /** Throws if the transaction is too large. */
    order(endorsement: Endorsement, envelope: Uint8Array): void {
      if (envelope.length > absoluteMaxBytes) throw new Error("the transaction exceeds AbsoluteMaxBytes");
      batch.push({ endorsement, envelope });
      if (crash) {
        takeBatch();
        crash.resolve();
        crash = undefined;
      } else if (batch.reduce((sum, each) => sum + each.envelope.length, 0) > preferredMaxBytes) cutBlock();
      else timer ??= setTimeout(cutBlock, batchTimeoutMs);
    },
    loseNextTransaction(): Promise<void> {
      crash ??= Promise.withResolvers();
      return crash.promise;
    },
    blocks: () => Buffer.concat(written),
    close: () => void takeBatch(),
  };
}
