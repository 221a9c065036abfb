/** The pending payments that an institution has sent or has to decide, by quorum read. */

import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { readRecord } from "../../protocol/codec/payment-message.ts";
import { currencyByNumber } from "../../protocol/ledger/state/accounts/currencies.ts";
import { hubName } from "../../protocol/ledger/state/links/peer.ts";
import type { PendingPayment, WaitState } from "../../protocol/proto/validator/v1/validator_pb.js";
import { checkPageToken } from "../api/cursor-height.ts";
import type { Exchange } from "../api/exchange.ts";
import { TOO_MANY_UNREAD } from "../api/status-handlers.ts";
import { isUnavailable, MOVING } from "../chain/chains.ts";
import { requestIn } from "../chain/funding-requests.ts";
import { type LookupScope, payloadSources } from "../chain/message-lookup.ts";
import { asksReceiver, HELD } from "../chain/message-outcome.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { readPendingPage, requestIdOf } from "../chain/pending-lookup.ts";
import { fetchMessages } from "../chain/private-payload-fetcher.ts";
import { formatDate, formatTime } from "../iso20022/field-validation.ts";
import { formatMinorUnits } from "../iso20022/money.ts";
import { readPrivateFields } from "../iso20022/private-fields.ts";
import { readReceivedFields } from "../iso20022/received-fields.ts";
import { shownIdsOf } from "../iso20022/shown-ids.ts";
import { describeWaiting } from "../outcomes/waiting.ts";
import { type HttpResponse, jsonResponse, problem, refusalResponse, retryLater } from "../runtime/http-responses.ts";

const NO_TOKEN = problem(400, "`after`: not the `next` of a page");
const NO_QUORUM = retryLater(503, 1000, "too few validators agree on the pending payments");
const NO_REFERENCES = "the references of some payments cannot be read now: ask again, or for a smaller page";

interface PendingQuery {
  /** A currency, for the queue of the bank's main account in it. */
  readonly queue?: string | undefined;
  readonly after: string;
  readonly limit: number;
}

/**
 * Lists chain after chain, and names those that do not answer. Only the bank's home must, since all that the bank has
 * sent waits there. In a shard, `next` is its name, `_`, and its own token.
 */
export async function getPendingResponse(
  exchange: Exchange,
  { queue, after, limit }: PendingQuery,
): Promise<HttpResponse> {
  if (!exchange.reserveCapacity(limit)) return TOO_MANY_UNREAD;
  const { gateway, caller } = exchange;
  const { index: institution } = caller;
  const { chains } = gateway;
  const home = chains.homeOf(institution);
  // A bank that moves has no home, and its payments may wait on any chain.
  if (isUnavailable(home) && home !== MOVING) return retryLater(503, 1000, home.reason);
  const names = chains.names();
  const [, name = hubName, token = ""] = /^(?:(.+)_)?(.*)$/s.exec(after)!;
  const first = names.indexOf(name);
  if (first < 0) return NO_TOKEN;
  const start = chains.named(name);
  const refusal = isUnavailable(start) ? undefined : await checkPageToken({ gateway: start, caller }, token);
  if (refusal) return refusalResponse(refusal);
  if (queue && chains.directory()?.account(institution, queue, undefined) === undefined)
    return problem(404, `you have no account in ${queue}`);
  const payments: ReturnType<typeof describePending>[] = [];
  let total = 0;
  let next: string | undefined;
  let note: string | undefined;
  const silentChains: string[] = [];
  for (const [at, chainName] of names.entries()) {
    // A queue is at its bank's home.
    if (queue !== undefined && !isUnavailable(home) && chainName !== home.name) continue;
    const chain = chains.named(chainName);
    if (isUnavailable(chain)) {
      silentChains.push(chainName);
      continue;
    }
    const scope = chain.scopeOf(institution);
    const queueOf = queue === undefined ? undefined : scope.directory.account(institution, queue, undefined);
    // A shard learns of a new account a moment after its hub.
    if (queue !== undefined && queueOf === undefined) continue;
    // A chain outside the page is asked only for its count.
    const room = at < first || next !== undefined ? 0 : limit - payments.length;
    const request = { institution, pageToken: at === first ? token : "", pageSize: Math.max(room, 1) };
    const page = await readPendingPage(scope, {
      ...request,
      ...(queueOf !== undefined && { queueOf }),
      withWaitStates: true,
    });
    if (page === undefined) {
      if (chain === home) return NO_QUORUM;
      silentChains.push(chainName);
      continue;
    }
    if (page === "invalid") return NO_TOKEN;
    total += page.total;
    const prefix = chain.name === hubName ? "" : `${chain.name}_`;
    if (room === 0) {
      if (at > first && page.total > 0) next ??= prefix;
      continue;
    }
    const references = await readReferences(scope, page.payments);
    if (references.includes(undefined)) note = NO_REFERENCES;
    payments.push(
      ...page.payments.map((one, i) => ({
        ...describePending(scope.directory, one, page.waitStates[i]),
        ...references[i],
      })),
    );
    next = page.next && prefix + page.next;
  }
  return jsonResponse({ payments, total, note, next, ...(silentChains.length > 0 && { silentChains }) });
}

/** Bounds the memory of one page, whose payments may each be in another large file. */
const MAX_PAYLOAD_BYTES = 16 * 2 ** 20;
/** A page is of use without references too, so it waits only this long for a validator that has them, ms. */
const PAYLOAD_TIMEOUT_MS = 1_500;

/** Returns for each payment the references in its private payload; undefined where no source serves that now. */
async function readReferences(scope: LookupScope, payments: readonly PendingPayment[]) {
  const isSent = ({ sender }: PendingPayment) => sender === scope.institution;
  async function fetch(some: readonly PendingPayment[], recipient?: LookupScope) {
    const options = { recipient, maxBytes: MAX_PAYLOAD_BYTES };
    return some.length === 0
      ? undefined
      : (await fetchMessages(payloadSources(scope), some, PAYLOAD_TIMEOUT_MS, options)).opened;
  }
  const [sent, received] = await Promise.all([
    fetch(payments.filter(isSent)),
    fetch(
      payments.filter((one) => !isSent(one) && asksReceiver(one.reason)),
      scope,
    ),
  ]);
  return payments.map((payment) => {
    if (!isSent(payment) && !asksReceiver(payment.reason)) return {};
    const opened = (isSent(payment) ? sent : received)?.get(toHex(payment.message));
    if (opened === undefined) return undefined;
    const content = opened.items?.[payment.index]?.content;
    const record = readRecord(payment.record, 0);
    const fields = content && (isSent(payment) ? readPrivateFields(content) : readReceivedFields(content, record.type));
    const { messageId, instructionId, endToEndId, transactionId } = fields ?? {};
    const ids = shownIdsOf(record, fields);
    return { ...ids, messageId: isSent(payment) ? messageId : undefined, instructionId, endToEndId, transactionId };
  });
}

export function describePending({ institutions, accounts }: Directory, payment: PendingPayment, waitState?: WaitState) {
  const record = readRecord(payment.record, 0);
  const { amount, currency, valueDate, type = "customer-transfer" } = record;
  const { code = "XXX", digits = 0 } = currencyByNumber(currency) ?? {};
  return {
    pendingId: toHex(payment.id),
    ...describeWaiting(payment, waitState),
    type,
    funding: requestIn({ accounts }, payment.sender, record)?.direction,
    ...shownIdsOf(record),
    from: institutions.get(payment.sender)?.bic ?? "",
    to: institutions.get(payment.receiver)?.bic ?? "",
    amount: formatMinorUnits(BigInt(amount), digits),
    currency: code,
    settlementDate: formatDate(valueDate),
    since: formatTime(Number(payment.time)),
    requestId: payment.reason === HELD ? requestIdOf(payment.id, valueDate) : undefined,
  };
}
