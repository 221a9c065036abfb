/** Quorum reads of a single payment by UETR. */
import { recordLength } from "../../protocol/codec/payment-message.ts";
import {
  type GetPaymentResponse,
  GetMessageResponse_State as State,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import type { Directory } from "./participant-directory.ts";
import { quorumRead } from "./quorum-read.ts";
import type { Validator } from "./validator-client.ts";

const QUERY_TIMEOUT_MS = 2_000;

export interface AgreedPayment {
  /** Institution that sent the payment. */
  readonly sender: number;
  readonly height: number;
  readonly reason: number;
  /** 80 bytes; empty, and the message key zeros, if validators only remember that the payment settled. */
  readonly record: Uint8Array;
  readonly messageKey: Uint8Array;
}

/** Quorum read of a payment that the institution sent. */
export async function readSentPayment(
  validators: readonly Validator[],
  directory: Directory,
  institution: number,
  uetr: Uint8Array,
): Promise<AgreedPayment | undefined> {
  const queryFor =
    (length: number) =>
    async ({ getPayment }: Validator["client"]) => {
      const answer = await getPayment({ institution, uetr }, { timeoutMs: QUERY_TIMEOUT_MS });
      return settledPayment({ ...answer, sender: institution }, length);
    };
  const kept = await quorumRead(validators, directory, queryFor(recordLength), identityOf);
  // Validators remember that a payment settled for longer than they keep its block.
  return kept ?? (await quorumRead(validators, directory, queryFor(0), identityOf));
}

/** Quorum read of a payment to the institution; `no-quorum` if validators fail or do not support the lookup. */
export function readReceivedPayment(
  validators: readonly Validator[],
  directory: Directory,
  institution: number,
  uetr: Uint8Array,
): Promise<AgreedPayment | "no-quorum" | undefined> {
  const query = async ({ getReceivedPayment }: Validator["client"]) => {
    try {
      return settledPayment(await getReceivedPayment({ institution, uetr }, { timeoutMs: QUERY_TIMEOUT_MS }));
    } catch {
      return "no-quorum";
    }
  };
  return quorumRead(validators, directory, query, (answer) => (answer === "no-quorum" ? answer : identityOf(answer)));
}

/** `length`: the expected record length. */
function settledPayment(answer: GetPaymentResponse, length = recordLength): AgreedPayment | undefined {
  const { state, sender, height, reason, record, messageKey } = answer;
  const isSettled = state === State.SETTLED && record.length === length;
  return isSettled ? { sender, height: Number(height), reason, record, messageKey } : undefined;
}

const identityOf = ({ sender, height, reason, record, messageKey }: AgreedPayment): string =>
  [sender, height, reason, ...[record, messageKey].map((bytes) => Buffer.from(bytes).toString("hex"))].join("/");
