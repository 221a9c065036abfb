/**
 * Turns submissions, and batches of other members, into batches that are held here and that the core may order.
 *
 * In: clients' messages, members' pushes, batches that a block needs. Out: answers to both, batches on the volume and
 * at the other members, the core's inputs about them. This room reads the executed state to judge a message, and
 * changes none of it.
 */
import { toHex } from "../../../protocol/codec/bytes.ts";
import { creditSheet } from "../../../protocol/codec/payment-message.ts";
import type { Digest } from "../../../protocol/consensus/types.ts";
import type { MessageOutcome } from "../../../protocol/ledger/types.ts";
import { unorderedBatches } from "../catch-up/recovery.ts";
import type { Common } from "../options.ts";
import type { Queries } from "../queries/queries.ts";
import type { Status } from "../queries/status.ts";
import type { Signing } from "../signing/signing.ts";
import { isForged } from "./authenticity.ts";
import { createBatches, type StoredBatch } from "./batches.ts";
import { createDissemination } from "./dissemination.ts";
import { createFetching, type FetchingOptions } from "./fetching.ts";
import { createMessageIndex } from "./message-index.ts";
import { createPayload } from "./payload.ts";
import { createQuotas } from "./quotas.ts";
import { createReceiving } from "./receiving.ts";
import { createSubmissions } from "./submissions.ts";
import { worthOf } from "./worth.ts";

export interface IntakeOptions extends Common, Pick<Signing, "guard">, Pick<FetchingOptions, "catchUp"> {
  readonly answers: () => {
    readonly status: Pick<Status, "cannotAccept">;
    readonly queries: Pick<Queries, "executedMessage" | "executedAt">;
  };
}

export type Intake = ReturnType<typeof createIntake>;

export function createIntake(options: IntakeOptions) {
  const { store, guard, limits, observe, feed, state, ledger, view, membership, answers } = options;
  const index = createMessageIndex();
  const submissions = createSubmissions(limits, options.clock, (payments, bytes) =>
    observe({ kind: "queue", payments, bytes }),
  );
  const batches = createBatches({
    store,
    guard,
    limits,
    ownZone(zone) {
      const name = view.zoneName(zone);
      return name !== undefined && membership().keeps(name) ? name : undefined;
    },
    held(batch, wasHere) {
      // Private payloads may come after their batch was executed, and nothing would remove it from the index again. The
      // core forgets in time which batches are final.
      const height = state().finalBatches.get(batch.digest);
      if (height === undefined ? !wasHere : height > ledger().executed.height) index.add(batch);
    },
  });
  const quotas = createQuotas(options);
  const common = { ...options, batches, quotas, chain: () => view };
  const receiving = createReceiving(common);
  const fetching = createFetching({ ...common, receiving });
  const dissemination = createDissemination(common);
  const payload = createPayload({
    ...common,
    submissions,
    index,
    dissemination,
    executed: async (institution, messageKey, hash) => {
      const found = await answers().queries.executedMessage(institution, messageKey, hash);
      const { height, outcome } = found ?? {};
      return outcome && height && { height, hash: toHex(outcome.messageHash), settled: outcome.settled };
    },
    executedAt: (institution, messageKey) => answers().queries.executedAt(institution, messageKey),
    notReady: () => answers().status.cannotAccept(),
  });

  return {
    index,
    submissions,
    batches,
    receiving,
    fetching,
    dissemination,
    payload,
    /** Tells everyone who waits for it that these batches are in final blocks. */
    ordered(digests: readonly Digest[]) {
      quotas.done(digests);
      for (const digest of digests) dissemination.done(digest);
      if (digests.length > 0) payload.ordered(digests);
    },
    /** Lets the members that gave an executed block's batches pay for what was of no use in them. */
    paidFor(applied: readonly StoredBatch[], outcomes: readonly MessageOutcome[]) {
      quotas.executed(worthOf(applied, outcomes));
      for (const stored of applied) {
        const { digest, messages } = stored.batch;
        const payer = quotas.payerOf(digest);
        // An institution's key may have changed since the maker looked. A sheet names the key itself.
        if (payer && messages.some(({ header }, i) => header.kind === creditSheet && isForged(stored, i)))
          options.penalizePeer(payer, "a sheet that its delegate did not sign");
      }
    },
    /** Offers the core stored batches that are in no final block. Called after a restart. */
    async offerAgain() {
      for (const batch of await unorderedBatches(store, view)) {
        const stored = await batches.load(batch.digest);
        if (!stored || !batches.isHeld(batch.digest)) continue;
        index.add(stored.batch);
        feed({ kind: "batch-held", batch, creator: undefined });
      }
    },
  };
}
