/** The payments that the console has seen. Under load they are a sample; the chain has all of them. */
import { createCache } from "../../../lib/cache.ts";
import type { SettledBlock } from "../../../protocol/proto/validator/v1/validator_pb.js";
import type { ValidatorLink } from "../../live/validator-status-stream.ts";
import type { ConsolePayment } from "../data-source.ts";
import { attemptId, describeStep, readPayments, type SeenRecord } from "./read-block-payments.ts";

export const maxPayments = 2_000;
/** A bank can follow one payment up a thousand times. */
const maxSteps = 20;

export interface PaymentHistory {
  /** Resolves once this block and all earlier ones are recorded. Never rejects. */
  readonly add: (block: SettledBlock, link: ValidatorLink) => Promise<void>;
  /** The payment that changed last comes last. */
  readonly all: () => readonly ConsolePayment[];
}

export function createPaymentHistory(onChange: (payment: ConsolePayment) => void): PaymentHistory {
  const payments = new Map<string, ConsolePayment>();
  /** The newest attempt with each key. Like the payments, it keeps only the newest. */
  const attempts = createCache<string, string>(maxPayments);
  let recorded = Promise.resolve();
  function record(payment: ConsolePayment): void {
    payments.delete(payment.id);
    payments.set(payment.id, payment);
    if (payments.size > maxPayments) payments.delete(payments.keys().next().value!);
    onChange(payment);
  }
  function note({ payment, key, steps }: SeenRecord): void {
    if (payment && !payments.has(payment.id)) record(payment);
    if (payment && payment.timeline.at(-1)!.state !== "rejected") attempts.set(key, payment.id);
    for (const [ofOriginal, step] of steps) {
      const original = payments.get(attempts.get(ofOriginal) ?? "");
      if (original && original.timeline.length < maxSteps)
        record({ ...original, timeline: [...original.timeline, step] });
    }
  }
  return {
    all: () => [...payments.values()],
    add(block, link) {
      const reading = readPayments(block, link).catch(() => []);
      recorded = recorded.then(async () => {
        for (const seen of await reading) note(seen);
        // Not sampled, or a payment could be shown as pending for good.
        for (const { payment, code, reasonCode } of block.resolutions) {
          const known = payment && payments.get(attemptId(payment));
          if (known?.timeline.findLast(({ state }) => state !== "later")?.state === "pending")
            record({ ...known, timeline: [...known.timeline, describeStep(block, code, reasonCode)] });
        }
      });
      return recorded;
    },
  };
}
