/** A steady load of payments on a swarm: every acknowledged message is remembered until it has settled. */

import { setTimeout as delay } from "node:timers/promises";
import { ConnectError } from "@connectrpc/connect";
import { sleepScaled } from "../../../lib/testing/cpu-speed-clock.ts";
import {
  SubmitResponse_Outcome as Outcome,
  GetMessageResponse_State as State,
} from "../../../protocol/proto/validator/v1/validator_pb.js";
import type { ValidatorLink } from "../validator-status-stream.ts";
import { findPayer, type LoadTarget, type Payer } from "./payer.ts";
import { createPaymentSeries, type PaymentSeries } from "./payment-series.ts";

export interface Load {
  readonly payer: Payer;
  /** What the load sends, from message 0 on. */
  readonly series: PaymentSeries;
  /** Messages acknowledged so far, by id in hexadecimal. */
  readonly acknowledged: ReadonlyMap<string, Uint8Array>;
  /** Stops submitting; resolves when all calls have ended. Rejects if a message was refused. */
  stop(): Promise<void>;
}

/**
 * Submits a message with `payments` payments every `intervalMs` of scaled time, to the validators in round robin. An
 * unacknowledged message is retried on the next validator.
 */
export async function startLoad(
  target: LoadTarget,
  intervalMs: number,
  payments = 10,
  sleep = sleepScaled,
): Promise<Load> {
  const payer = await findPayer(target);
  const series = createPaymentSeries(payer, payments);
  const sign = await series.signerFor(target);
  const acknowledged = new Map<string, Uint8Array>();
  const inFlight = new Set<Promise<unknown>>();
  // Kept for `stop`: ending the process here would leave an experiment's fault in force.
  let failure: unknown;
  let stopped = false;

  async function submit(n: number): Promise<void> {
    const { idHash, bytes } = sign(n);
    for (let attempt = n; ; attempt++) {
      const { links } = target.view;
      const link = links[attempt % links.length];
      // While every pod is being replaced there is nobody to ask.
      if (link && (await isAcknowledgedBy(link, bytes))) {
        acknowledged.set(Buffer.from(idHash).toString("hex"), idHash);
        return;
      }
      // The same bytes go to the next validator. Without an acknowledgement nothing was promised.
      if (stopped && attempt > n + 3 * links.length) return;
      await delay(20);
    }
  }

  const submitting = (async () => {
    for (let n = 0; !stopped && !failure; n++) {
      const one: Promise<unknown> = submit(n)
        .catch((error: unknown) => (failure ??= error))
        .finally(() => inFlight.delete(one));
      inFlight.add(one);
      await sleep(intervalMs);
    }
  })();

  return {
    payer,
    series,
    acknowledged,
    async stop() {
      stopped = true;
      await submitting;
      await Promise.all(inFlight);
      if (failure) throw failure;
    },
  };
}

/** Returns false if the validator is down or full. Rejects if it refuses the message. */
async function isAcknowledgedBy({ settlement }: ValidatorLink, message: Uint8Array): Promise<boolean> {
  try {
    const answer = await settlement.submit({ message }, { timeoutMs: 5_000 });
    if (answer.outcome === Outcome.REFUSED) throw new Error(`refused: ${answer.reason}`);
    return true;
  } catch (error) {
    if (error instanceof ConnectError) return false;
    throw error;
  }
}

/** The acknowledged messages among `ids` that have not settled at one validator. */
export async function findUnsettled(
  link: ValidatorLink,
  { institution }: Payer,
  ids: readonly Uint8Array[],
): Promise<Uint8Array[]> {
  const missing: Uint8Array[] = [];
  for (const messageIdHash of ids) {
    const { state } = await link.settlement.getMessage({ institution, messageIdHash });
    if (state !== State.SETTLED) missing.push(messageIdHash);
  }
  return missing;
}
