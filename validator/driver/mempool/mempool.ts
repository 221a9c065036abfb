/**
 * The mempool: turns submissions, and other members' batches, into batches that are held here and that the core may
 * order.
 *
 * In: clients' messages, members' pushes, batches that a block needs. Out: responses to both, batches on the volume and
 * at the other members, the core's inputs about them. It reads the executed state to validate a message, and never
 * changes it.
 */

import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { creditBundle } from "../../../protocol/codec/payment-message.ts";
import type { Digest } from "../../../protocol/consensus/types.ts";
import { consumesMessageId } from "../../../protocol/ledger/payments/receipt-codes.ts";
import type { MessageOutcome } from "../../../protocol/ledger/types.ts";
import { findUnorderedBatches } from "../catch-up/crash-recovery.ts";
import type { DriverContext } from "../options.ts";
import type { Queries } from "../queries/payment-queries.ts";
import type { Status } from "../queries/validator-status.ts";
import type { Signing } from "../signing/consensus-messaging.ts";
import type { StoredBatch } from "./batches/cache.ts";
import { type BatchFetcherOptions, createBatchFetcher } from "./batches/fetcher.ts";
import { createBatchReceiver } from "./batches/receiver.ts";
import { createQuotas, type Quotas } from "./batches/storage-quotas.ts";
import { createBatchStore } from "./batches/store.ts";
import { measureBatchUsage } from "./batches/waste-accounting.ts";
import { createDissemination, type DisseminationOptions } from "./dissemination.ts";
import { isForged } from "./message-signatures.ts";
import { createMessageIndex, type MessageIndex } from "./pending-message-index.ts";
import { createSubmitHandler } from "./submission/handler.ts";
import { createSubmissionQueue } from "./submission/queue.ts";
import { describeZoneOutage } from "./zone-availability.ts";
import { createZoneCertifier, type ZoneCertifierOptions } from "./zone-certifier.ts";

export interface MempoolOptions extends DriverContext, Pick<Signing, "guard">, Pick<BatchFetcherOptions, "catchUp"> {
  readonly answers: () => {
    readonly status: Pick<Status, "cannotAccept">;
    readonly queries: Pick<Queries, "executedMessage" | "executedAt" | "paidAt">;
  };
}

export type Mempool = ReturnType<typeof createMempool>;

export function createMempool(options: MempoolOptions) {
  const { store, limits, observe, feed, view, answers } = options;
  const index = createMessageIndex();
  const submissions = createSubmissionQueue(limits, options.clock, (payments, bytes) =>
    observe({ kind: "queue", payments, bytes }),
  );
  const batches = createIndexedBatchStore(options, index);
  const quotas = createQuotas(options);
  const common = { ...options, batches, quotas, chain: () => view };
  const batchReceiver = createBatchReceiver(common);
  const batchFetcher = createBatchFetcher({ ...common, batchReceiver });
  const { dissemination, zoneCertifier, zoneOutage } = createDistribution({ ...common, batchFetcher }, quotas, index);
  const payload = createSubmitHandler({
    ...common,
    submissions,
    index,
    dissemination,
    zoneOutage,
    executed: async (institution, messageKey, hash) => {
      const found = await answers().queries.executedMessage(institution, messageKey, hash);
      const { height, outcome } = found ?? {};
      return (
        outcome && height && { height, hash: toHex(outcome.messageHash), usedId: outcome.codes.some(consumesMessageId) }
      );
    },
    executedAt: (institution, messageKey) => answers().queries.executedAt(institution, messageKey),
    paidAt: (institution, payments) => answers().queries.paidAt(institution, payments),
    notReady: () => answers().status.cannotAccept(),
  });

  return {
    index,
    submissions,
    batches,
    batchReceiver,
    batchFetcher,
    dissemination,
    zoneCertifier,
    zoneOutage,
    payload,
    /** Notifies quotas, dissemination and waiting clients that these batches are in final blocks. */
    ordered(digests: readonly Digest[]) {
      quotas.release(digests);
      for (const digest of digests) for (const part of [dissemination, zoneCertifier]) part.done(digest);
      if (digests.length > 0) payload.ordered(digests);
    },
    /** Charges the senders of an executed block's batches for the wasted bytes in them. */
    paidFor(applied: readonly StoredBatch[], outcomes: readonly MessageOutcome[]) {
      quotas.chargeWaste(measureBatchUsage(applied, outcomes));
      for (const stored of applied) {
        const { digest, messages } = stored.batch;
        const payer = quotas.payerOf(digest);
        // An institution's key may have changed since the batch's author checked it. A bundle names the key itself.
        if (payer && messages.some(({ header }, i) => header.kind === creditBundle && isForged(stored, i)))
          options.penalizePeer(payer, "a bundle that its delegate did not sign");
      }
    },
    stop() {
      for (const part of [batchFetcher, zoneCertifier]) part.stop();
    },
    /** Offers the core stored batches that are in no final block. Called after a restart. */
    async reofferBatches() {
      for (const batch of await findUnorderedBatches(store, view)) {
        const stored = await batches.load(batch.digest);
        if (!stored || !batches.isHeld(batch.digest)) continue;
        index.add(stored.batch);
        feed({ kind: "batch-held", batch, creator: undefined });
      }
    },
  };
}

function createIndexedBatchStore(options: MempoolOptions, index: MessageIndex) {
  const { view, membership, state, ledger } = options;
  return createBatchStore({
    ...options,
    ownZone(zone) {
      const name = view.zoneName(zone);
      return name !== undefined && membership().storesZone(name) ? name : undefined;
    },
    held(batch, wasHere) {
      // Private payloads may come after their batch was executed, and nothing would remove it from the index again. The
      // core forgets in time which batches are final.
      const height = state().finalBatches.get(batch.digest);
      if (height === undefined ? !wasHere : height > ledger().executed.height) index.add(batch);
    },
  });
}

/** Connects the two steps before a batch can be ordered: it reaches the members, and its zone certifies it. */
function createDistribution(
  options: Omit<DisseminationOptions & ZoneCertifierOptions, "zoneCertifier" | "certified" | "abandon">,
  quotas: Quotas,
  index: MessageIndex,
) {
  const zoneCertifier = createZoneCertifier({
    ...options,
    certified: (digest): void => dissemination.certified(digest),
    async abandon(digest) {
      options.feed({ kind: "batch-abandoned", digest });
      quotas.release([digest]);
      const stored = await options.batches.load(digest);
      if (stored) index.remove(stored.batch);
    },
  });
  const dissemination = createDissemination({ ...options, zoneCertifier });
  /** Returns why the zone's payments cannot be ordered now; "" if they can, and for no zone. */
  function zoneOutage(zone: string): string {
    if (zone === "") return "";
    // Peers ignore the last batches of a member that has lost its seat, which says nothing about the zone.
    const overdue = options.membership().self === undefined ? undefined : dissemination.overdueIn(zone);
    return describeZoneOutage(options.state(), zone, overdue && ((seat) => zoneCertifier.hasAttested(seat, overdue)));
  }
  return { dissemination, zoneCertifier, zoneOutage };
}
