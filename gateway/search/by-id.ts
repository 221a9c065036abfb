/** Finds a record by one of its ids: at a quorum of validators, and in the archive for what they no longer keep. */
import { oncePerValidator } from "../../client/quorum-read.ts";
import type { Validator } from "../../client/validator-pool.ts";
import { readRecord, recordLength } from "../../protocol/codec/payment-message.ts";
import { isRejection, receiptCode } from "../../protocol/ledger/state/receipt-codes.ts";
import {
  type GetPaymentResponse,
  GetMessageResponse_State as State,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import type { SenderFilter } from "../chain/each-sender.ts";
import { agreeOn, archiveScope } from "../chain/message-lookup.ts";
import { NO_RECEIPT } from "../chain/message-outcome.ts";
import type { PaymentIds } from "../iso20022/payment-ids.ts";
import { uuidToBytes } from "../iso20022/uetr.ts";
import { withRetries } from "../outcomes/idempotency.ts";
import type { KnownPayment, SearchScope, Side } from "./known-payment.ts";

/** `forgotten`: there may be such a record, but nothing keeps it. Undefined: a source that might know does not answer. */
export type Lookup = KnownPayment | "none" | "forgotten" | undefined;

/** Must return the same reply when a source is asked again. */
export type AskForRecord = (client: Validator["client"]) => Promise<GetPaymentResponse>;

/** Takes the time, ms, up to which a source has forgotten, and returns whether the record would be younger. */
type IsCovered = (forgottenUntil: number) => boolean;

function toKnown(reply: GetPaymentResponse): KnownPayment | undefined {
  const { state, sender, record, reason, reasonCode, messageIdHash, pending, height } = reply;
  const isRecorded = record.length === recordLength && (state === State.SETTLED || pending !== undefined);
  if (!isRecorded) return undefined;
  const at = Number(state === State.SETTLED ? height : pending!.height);
  return { sender, record: readRecord(record, 0), code: reason, reasonCode, height: at, messageIdHash, pending };
}

/** Validators that lag, or have pruned a record's block, do not outvote those that have it. */
async function agreeOnRecord(
  scope: SearchScope,
  ask: AskForRecord,
  isCovered: IsCovered,
  minHeight: number,
): Promise<Lookup | { readonly prunedAt: bigint }> {
  const agree = <Answer>(judge: (reply: GetPaymentResponse) => Answer | undefined) => agreeOn(scope, ask, judge);
  const lacks = ({ state, horizon }: GetPaymentResponse) =>
    state === State.UNKNOWN && horizon !== undefined && horizon.height >= minHeight;
  return (
    (await agree(toKnown)) ??
    (await agree(({ state, height }) => (state === State.SETTLED ? { prunedAt: height } : undefined))) ??
    (await agree((one) => (lacks(one) && isCovered(Number(one.horizon!.forgottenUntil)) ? "none" : undefined))) ??
    (await agree((one) => (lacks(one) ? "forgotten" : undefined)))
  );
}

const askArchive = async (scope: SearchScope, ask: AskForRecord) =>
  ask(archiveScope(scope)!.validators[0]!.client).catch(() => undefined);

/** Says `none` only if validators and archive leave no block between them. */
export async function readRecordById(scope: SearchScope, ask: AskForRecord, isCovered: IsCovered): Promise<Lookup> {
  // On a busy chain, every reply is older than what the gateway has seen by the time it arrives.
  const seen = scope.recent.height;
  const live = await agreeOnRecord(scope, ask, isCovered, seen);
  if (live === undefined || live === "none" || (typeof live === "object" && "record" in live)) return live;
  if (archiveScope(scope) === undefined) return "forgotten";
  const reply = await askArchive(scope, ask);
  if (reply?.horizon === undefined) return undefined;
  const { height, time, forgottenUntil } = reply.horizon;
  const archived = toKnown(reply);
  if (typeof live === "object") {
    if (height < live.prunedAt) return undefined;
    return archived?.height === Number(live.prunedAt) ? archived : "forgotten";
  }
  // What the archive has as pending has ended unpaid if validators lack it, unless their answer is the older one.
  const wasPending = reply.state === State.PENDING;
  const minHeight = wasPending ? Math.max(seen, Number(height)) : seen;
  if ((await agreeOnRecord(scope, ask, (until) => until <= time, minHeight)) !== "none") return undefined;
  if (wasPending) return toKnown({ ...reply, state: State.SETTLED, reason: NO_RECEIPT });
  return archived ?? (isCovered(Number(forgottenUntil)) ? "none" : "forgotten");
}

const isUnpaid = ({ state, reason }: GetPaymentResponse) => state === State.SETTLED && isRejection(reason);

/** A copy with a forgotten date says nothing about its payment. */
const unpaidIn = (reply: GetPaymentResponse | undefined) =>
  reply && isUnpaid(reply) && reply.reason !== receiptCode("forgotten-date") ? toKnown(reply) : undefined;

/**
 * Finds the payment that the bank sent or received with an id. One that settled or waits comes before one that was
 * rejected, which is known only briefly, or to the archive. `from`: the senders of a received one.
 */
export function findById(scope: SearchScope, side: Side, ids: PaymentIds, from?: SenderFilter): Promise<Lookup> {
  const { institution, timeoutMs } = scope;
  const id = { uetr: uuidToBytes(ids.uetr ?? ""), reference: uuidToBytes(ids.reference ?? "") };
  return withRetries<Lookup>(async () => {
    const ask = oncePerValidator(async (client) =>
      side === "sent"
        ? { ...(await client.getPayment({ institution, ...id }, { timeoutMs })), sender: institution }
        : client.getReceivedPayment({ institution, ...from, ...id }, { timeoutMs }),
    );
    const askForPaid: AskForRecord = async (client) => {
      const reply = await ask(client);
      return isUnpaid(reply) ? { ...reply, state: State.UNKNOWN, pending: undefined } : reply;
    };
    const paid = await readRecordById(scope, askForPaid, (until) => until === 0);
    if (typeof paid !== "string") return paid;
    const recent = await agreeOn(scope, ask, unpaidIn);
    return recent ?? (archiveScope(scope) && unpaidIn(await askArchive(scope, ask))) ?? paid;
  });
}
