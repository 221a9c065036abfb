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
import type { Digest, Height } from "../../../protocol/consensus/types.ts";
import type { MessageOutcome } from "../../../protocol/ledger/payments/message-outcome.ts";
import type { Messaging } from "../messages/consensus-messaging.ts";
import type { DriverContext } from "../options.ts";
import { withPatience } from "../patience.ts";
import type { StoredBatch } from "./batches/cache.ts";
import { type BatchFetcherOptions, createBatchFetcher } from "./batches/fetcher.ts";
import { isForged } from "./batches/message-signatures.ts";
import { createOfferer, createOfferTaker } from "./batches/offers.ts";
import { createBatchReceiver } from "./batches/receiver.ts";
import { createQuotas, type Quotas } from "./batches/storage-quotas.ts";
import { createBatchStore } from "./batches/store.ts";
import { findUnorderedBatches } from "./batches/unordered.ts";
import { measureBatchUsage } from "./batches/waste-accounting.ts";
import { createDissemination } from "./submission/dissemination.ts";
import { createSubmitHandler, type SubmitHandlerOptions } from "./submission/handler.ts";
import { createMessageIndex, type MessageIndex } from "./submission/pending-message-index.ts";
import { createSubmissionQueue } from "./submission/queue.ts";
import { describeZoneOutage } from "./zone-availability.ts";
import { createZoneCertifier, type ZoneCertifierOptions } from "./zone-certifier.ts";

export interface MempoolOptions extends Pick<Messaging, "guard">, Pick<BatchFetcherOptions, "catchUp"> {
  /** What the mempool asks of the queries, which are created after it because they read its batches. */
  readonly answers: () => {
    readonly status: { readonly cannotAccept: SubmitHandlerOptions["notReady"] };
    readonly queries: Pick<SubmitHandlerOptions, "executedAt" | "paidAt"> & {
      executedMessage(
        institution: number,
        messageIdHash: Uint8Array,
      ): Promise<{ readonly height: Height; readonly outcome: MessageOutcome } | undefined>;
    };
  };
}

export type Mempool = ReturnType<typeof createMempool>;

export function createMempool(context: DriverContext, { guard, catchUp, answers }: MempoolOptions) {
  const { clock, store, limits, observe, membership, feed, view } = context;
  const index = createMessageIndex();
  const submissions = createSubmissionQueue(
    limits,
    clock,
    (payments, bytes) => observe({ kind: "queue", payments, bytes }),
    () => membership().seats.length,
  );
  const batches = createIndexedBatchStore(context, guard, index);
  const quotas = createQuotas({ clock, membership, limits, isFull: () => context.state().reserveOnly });
  const patient = withPatience(context);
  const storage = { guard, batches, index, quotas };
  const { batchReceiver, batchFetcher } = createPeerIntake(patient, storage, catchUp);
  const { dissemination, zoneCertifier, zoneOutage } = createDistribution(patient, storage, batchFetcher);
  const payload = createClientIntake(context, { batches, index, submissions, dissemination, zoneOutage }, answers);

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
    offerOverdue: createOfferer(patient),
    takeOffer: createOfferTaker({ ...patient, batches, quotas, batchReceiver }),
    /** Notifies quotas, dissemination and waiting clients that these batches are in final blocks. */
    ordered(digests: readonly Digest[]) {
      quotas.release(digests);
      for (const digest of digests) for (const part of [dissemination, zoneCertifier]) part.done(digest);
      if (digests.length > 0) payload.ordered(digests);
    },
    /** Forgets batches that the core has dropped, so that a push, an offer or a client can bring them anew. */
    drop(digests: readonly Digest[]) {
      for (const digest of digests) {
        const loading = batches.load(digest);
        batches.forget(digest);
        const unindexed = loading.then((stored) => stored && !batches.isHeld(digest) && index.remove(stored.batch));
        unindexed.catch((error: unknown) => guard.report(error) || context.onFatal(error));
      }
    },
    /** Charges the senders of an executed block's batches for the wasted bytes in them. */
    paidFor(applied: readonly StoredBatch[], outcomes: readonly MessageOutcome[]) {
      quotas.chargeWaste(measureBatchUsage(applied, outcomes));
      for (const stored of applied) {
        const { digest, messages } = stored.batch;
        const payer = quotas.payerOf(digest);
        // An institution's key may have changed since the batch's author checked it. A bundle names the key itself.
        if (payer && messages.some(({ header }, i) => header.kind === creditBundle && isForged(stored, i)))
          context.penalizePeer(payer, "a bundle that its delegate did not sign");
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

/** Where batches are kept, and whom they are charged to. */
interface BatchStorage extends Pick<Messaging, "guard"> {
  readonly batches: ReturnType<typeof createBatchStore>;
  readonly index: MessageIndex;
  readonly quotas: Quotas;
}

/** Takes in other members' batches, pushed or fetched. */
function createPeerIntake(
  context: DriverContext,
  { guard, batches, quotas }: BatchStorage,
  catchUp: MempoolOptions["catchUp"],
) {
  const { clock, network, limits, observe, runCooperatively, membership, state, feed, onFatal, penalizePeer } = context;
  const chain = () => context.view;
  const batchReceiver = createBatchReceiver({
    clock,
    observe,
    runCooperatively,
    chain,
    membership,
    state,
    feed,
    batches,
    quotas,
  });
  const batchFetcher = createBatchFetcher({
    clock,
    network,
    limits,
    onFatal,
    penalizePeer,
    chain,
    membership,
    state,
    feed,
    guard,
    batches,
    quotas,
    catchUp,
    batchReceiver,
  });
  return { batchReceiver, batchFetcher };
}

type SubmitOptions = Parameters<typeof createSubmitHandler>[0];
type SubmitParts = Pick<SubmitOptions, "batches" | "index" | "submissions" | "dissemination" | "zoneOutage">;

/** Takes in clients' messages. */
function createClientIntake(context: DriverContext, parts: SubmitParts, answers: MempoolOptions["answers"]) {
  const { clock, store, limits, observe, auditLogger, runCooperatively, membership, state } = context;
  const { batches, index, submissions, dissemination, zoneOutage } = parts;
  return createSubmitHandler({
    clock,
    random: context.random,
    store,
    limits,
    observe,
    auditLogger,
    runCooperatively,
    chain: () => context.view,
    membership,
    state,
    batches,
    index,
    submissions,
    dissemination,
    zoneOutage,
    executed: async (institution, messageIdHash) => {
      const found = await answers().queries.executedMessage(institution, messageIdHash);
      return found && { height: found.height, hash: toHex(found.outcome.messageHash) };
    },
    executedAt: (institution, messageIdHash) => answers().queries.executedAt(institution, messageIdHash),
    paidAt: (institution, payments) => answers().queries.paidAt(institution, payments),
    notReady: () => answers().status.cannotAccept(),
  });
}

function createIndexedBatchStore(context: DriverContext, guard: Messaging["guard"], index: MessageIndex) {
  const { store, limits, view, membership, state, ledger } = context;
  return createBatchStore({
    store,
    guard,
    limits,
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
  context: DriverContext,
  { guard, batches, index, quotas }: BatchStorage,
  batchFetcher: ZoneCertifierOptions["batchFetcher"],
) {
  const { clock, network, limits, observe, signingGuard, onFatal, penalize, membership, state, feed } = context;
  const zoneCertifier = createZoneCertifier({
    clock,
    network,
    signingGuard,
    onFatal,
    penalize,
    membership,
    state,
    feed,
    guard,
    batches,
    batchFetcher,
    certified: (digest): void => dissemination.certified(digest),
    async abandon(digest) {
      feed({ kind: "batch-abandoned", digest });
      quotas.release([digest]);
      const stored = await batches.load(digest);
      if (stored) index.remove(stored.batch);
    },
  });
  const dissemination = createDissemination({
    clock,
    network,
    limits,
    observe,
    onFatal,
    membership,
    feed,
    batches,
    zoneCertifier,
  });
  /** Returns why the zone's payments cannot be ordered now; "" if they can, and for no zone. */
  function zoneOutage(zone: string): string {
    if (zone === "") return "";
    // Peers ignore the last batches of a member that has lost its seat, which says nothing about the zone.
    const overdue = membership().self === undefined ? undefined : dissemination.overdueIn(zone);
    return describeZoneOutage(state(), zone, overdue && ((seat) => zoneCertifier.hasAttested(seat, overdue)));
  }
  return { dissemination, zoneCertifier, zoneOutage };
}
