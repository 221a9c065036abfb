/** Quorum reads of payments by their keys. */
import { maxMessagePayments } from "../../protocol/codec/payment-message.ts";
import { GetMessageResponse_State as State } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { PaymentKeys } from "../iso20022/payment-keys.ts";
import { uuidToBytes } from "../iso20022/uetr.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import type { LookupScope } from "./message-lookup.ts";
import { quorumRead } from "./quorum-read.ts";
import type { Validator } from "./validator-client.ts";

/** What a validator's answer covers. Times are block times, ms since the Unix epoch. */
export interface LedgerHorizon {
  /** Payments that settled up to this time may be forgotten; 0 if none is. */
  readonly forgottenUntil: number;
  /** Time of the newest executed block. */
  readonly time: number;
  readonly settledHeight: number;
}

/**
 * Looks up the block in which each of the institution's payments settled (0: none), and returns what `judge` makes of
 * it. Validators' horizons differ, so the quorum is on the judgements; a validator for which one is undefined abstains.
 * Returns undefined without a quorum.
 */
export async function readExecutedHeights<Payment extends PaymentKeys, Judgement extends string | number>(
  { validators, directory, institution, timeoutMs }: LookupScope,
  payments: readonly Payment[],
  judge: (payment: Payment, height: number, horizon: LedgerHorizon) => Judgement | undefined,
): Promise<readonly Judgement[] | undefined> {
  const all: Judgement[] = [];
  for (let from = 0; from < payments.length; from += maxMessagePayments) {
    const some = payments.slice(from, from + maxMessagePayments);
    const keys = await runCooperatively(encodeKeys(some));
    const query = async ({ findPayments }: Validator["client"]) => {
      const { heights, settledHeight, horizon } = await findPayments({ institution, keys }, { timeoutMs });
      if (horizon === undefined || heights.length !== some.length) return undefined;
      const [forgottenUntil, time] = [Number(horizon.forgottenUntil), Number(horizon.time)];
      const covered = { forgottenUntil, time, settledHeight: Number(settledHeight) };
      const judged = some.map((payment, at) => judge(payment, Number(heights[at]), covered));
      return judged.every((one) => one !== undefined) ? judged : undefined;
    };
    const agreed = await quorumRead(validators, directory, query, String);
    if (agreed === undefined) return undefined;
    all.push(...agreed);
  }
  return all;
}

function* encodeKeys(payments: readonly PaymentKeys[]): Generator<void, Uint8Array> {
  const keys = new Uint8Array(32 * payments.length);
  for (const [at, { uetr = "", reference = "" }] of payments.entries()) {
    keys.set(uuidToBytes(uetr), 32 * at);
    keys.set(uuidToBytes(reference), 32 * at + 16);
    yield;
  }
  return keys;
}

export interface AgreedPayment {
  /** Institution that sent the payment. */
  readonly sender: number;
  readonly height: number;
  /** Its receipt code. */
  readonly reason: number;
  /** One validator's hint, outside the quorum: those that no longer keep the block return zeros. */
  readonly messageKey: Uint8Array;
}

/**
 * Quorum read of an executed payment that the institution sent or received: by its UETR, or without one by its second
 * reference. Returns `no-quorum` if validators fail.
 */
export function readPayment(
  { validators, directory, institution, timeoutMs }: LookupScope,
  side: "sent" | "received",
  { uetr, reference = "" }: PaymentKeys,
): Promise<AgreedPayment | "no-quorum" | undefined> {
  const key = uetr === undefined ? { reference: uuidToBytes(reference) } : { uetr: uuidToBytes(uetr) };
  const query = async (client: Validator["client"]): Promise<AgreedPayment | "no-quorum" | undefined> => {
    const ask = side === "sent" ? client.getPayment : client.getReceivedPayment;
    const answer = await ask({ institution, ...key }, { timeoutMs }).catch(() => undefined);
    if (answer === undefined) return "no-quorum";
    const { state, sender, height, reason, messageKey } = answer;
    if (state !== State.SETTLED) return undefined;
    return { sender: side === "sent" ? institution : sender, height: Number(height), reason, messageKey };
  };
  return quorumRead(validators, directory, query, (one) =>
    one === "no-quorum" ? one : [one.sender, one.height, one.reason].join("/"),
  );
}
