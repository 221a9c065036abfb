/**
 * A funder's list and decisions. A funding waits at the hub, and a defunding where its bank has its money, so both look
 * at every chain. Requests, steps and decisions come from the chain, so every replica gives the same.
 */

import { untilFirst } from "../../lib/async/until-first.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { readRecord } from "../../protocol/codec/payment-message.ts";
import { currencyByNumber } from "../../protocol/ledger/state/accounts/currencies.ts";
import { receiptCode } from "../../protocol/ledger/state/receipt-codes.ts";
import type { PendingPayment } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { Exchange } from "../api/exchange.ts";
import { type GatewayContext, searchScopeFor } from "../api/handler-context.ts";
import { TOO_MANY_UNREAD } from "../api/status-handlers.ts";
import { isUnavailable } from "../chain/chains.ts";
import { requestIn } from "../chain/funding-requests.ts";
import { type LookupScope, payloadSources } from "../chain/message-lookup.ts";
import { AWAITS_FUNDER } from "../chain/message-outcome.ts";
import { pendingIdIn, readPendingPage } from "../chain/pending-lookup.ts";
import { fetchMessages } from "../chain/private-payload-fetcher.ts";
import { readUntilKnown } from "../chain/read-until-known.ts";
import { reasonOf } from "../chain/receipt-reason-codes.ts";
import { formatTime } from "../iso20022/field-validation.ts";
import { formatMinorUnits } from "../iso20022/money.ts";
import { readReceivedFields } from "../iso20022/received-fields.ts";
import { findSecondPerson } from "../review/funder-rules.ts";
import { MAX_STEPS, readDecision, readSteps, writeDecision, writeStep } from "../review/records.ts";
import type { ReviewDecision, ReviewStep } from "../review/schema.ts";
import { forEachConcurrently } from "../runtime/concurrent-lookups.ts";
import { type HttpResponse, jsonResponse, problem, retryLater } from "../runtime/http-responses.ts";
import type { FundingDecision, FundingRequest } from "./funding-bodies.ts";
import { deskOf } from "./review-handlers.ts";

type Site = Pick<Exchange, "gateway" | "caller">;

const UNKNOWN = retryLater(503, 1_000, "the answer is not known yet: repeat the request");
const NO_REQUEST = problem(404, "no such request waits for you: it may have expired, or its bank has cancelled it");
const FORGOTTEN = problem(410, "you have decided it, and its outcome is no longer kept: see your statement");
const REFUSED_BY_FUNDER = receiptCode("refused-by-funder");
/** How long a request waits for this gateway to get a block that validators have, ms. */
const FOLLOW_MS = 500;
/** Of one bank's requests. A bank that signs larger messages by itself hides only its own references. */
const MAX_PAYLOAD_BYTES = 2 ** 20;

export async function listFundingRequests(exchange: Exchange, limit: number): Promise<HttpResponse> {
  if (!exchange.reserveCapacity(limit)) return TOO_MANY_UNREAD;
  const { chains } = exchange.gateway;
  const names = chains.names();
  const lists = await Promise.all(
    names
      .map((name) => chains.named(name))
      .map((chain) => (isUnavailable(chain) ? undefined : listOn(chain, exchange.caller.index, limit))),
  );
  const unavailable = names.filter((_, at) => lists[at] === undefined);
  if (unavailable.length === names.length) return UNKNOWN;
  const all = lists.flatMap((list) => list?.requests ?? []).sort((a, b) => a.since.localeCompare(b.since));
  const more = all.length > limit || lists.some((list) => list?.more);
  return jsonResponse({ requests: all.slice(0, limit), more, ...(unavailable.length > 0 && { unavailable }) });
}

/** Returns undefined if too few of the chain's validators agree. */
async function listOn(chain: GatewayContext, funder: number, limit: number) {
  const scope = chain.scopeOf(funder);
  const page = await readPendingPage(scope, { institution: funder, toFund: true, pageSize: limit });
  if (typeof page !== "object") return undefined;
  const requests: FundingRequest[] = [];
  const credible = page.payments.filter((payment) => isRequestTo(chain, funder, payment));
  await forEachConcurrently([...Map.groupBy(credible, ({ sender }) => sender).values()], async (ofBank) => {
    requests.push(...(await describeRequests(scope, ofBank)));
  });
  return { requests, more: page.next !== undefined };
}

/** A funder pays out what it confirms, so a shard must not speak for a bank of another one. */
const isRequestTo = (chain: GatewayContext, funder: number, { reason, receiver, sender }: PendingPayment): boolean =>
  reason === AWAITS_FUNDER && receiver === funder && chain.chains.mayHavePaid(chain.name, sender);

async function describeRequests(scope: LookupScope, payments: readonly PendingPayment[]): Promise<FundingRequest[]> {
  const { institutions, accounts } = scope.directory;
  const options = { recipient: scope, maxBytes: MAX_PAYLOAD_BYTES };
  const { opened } = await fetchMessages(payloadSources(scope), payments, scope.timeoutMs, options);
  return payments.flatMap((payment) => {
    const record = readRecord(payment.record, 0);
    const { debtor, creditor, amount, currency } = record;
    const direction = requestIn(scope.directory, payment.sender, record)?.direction;
    // The directory is polled, so it may lack an account that was just opened.
    if (direction === undefined) return [];
    const { code = "XXX", digits = 0 } = currencyByNumber(currency) ?? {};
    const item = opened.get(toHex(payment.message))?.items?.[payment.index];
    return {
      id: toHex(payment.id),
      direction,
      bank: institutions.get(payment.sender)?.bic ?? "",
      account: accounts.get(direction === "fund" ? creditor : debtor)?.name || undefined,
      amount: formatMinorUnits(BigInt(amount), digits),
      currency: code,
      reference: item && readReceivedFields(item.content, "liquidity-transfer")?.endToEndId,
      since: formatTime(Number(payment.time)),
      deadline: formatTime(Number(payment.deadline)),
    };
  });
}

/** `named`: a pending id, or the MsgId under which the funder's feed has the request. */
export async function decideFunding(exchange: Exchange, named: string, action: "approve" | "reject") {
  if (!exchange.takeStream()) return TOO_MANY_UNREAD;
  const { caller } = exchange;
  const { signingRefusal } = caller.institution.permit();
  if (signingRefusal !== undefined) return retryLater(503, 1_000, signingRefusal);
  const id = named.length === 32 ? named : pendingIdIn(named);
  if (id === undefined) return NO_REQUEST;
  const { chains } = exchange.gateway;
  const asked = chains.names().map(async (name) => {
    const gateway = chains.named(name);
    return isUnavailable(gateway) ? UNKNOWN : decideOn({ gateway, caller }, id, action);
  });
  const answers = await untilFirst(asked, (one) => one !== NO_REQUEST && one !== UNKNOWN);
  return answers.find((one) => one !== NO_REQUEST) ?? NO_REQUEST;
}

async function decideOn(site: Site, id: string, action: "approve" | "reject"): Promise<HttpResponse> {
  const { gateway, caller } = site;
  const state = await gateway.decider.find(caller.index, id);
  if (state === undefined) return UNKNOWN;
  if (state.kind === "pending") {
    // The block that is about to settle may book it, and after a 404 the funder would undo its own debit.
    if (!state.payment) return UNKNOWN;
    if (!isRequestTo(gateway, caller.index, state.payment)) return NO_REQUEST;
    const unfinished = await putOnChain(site, state.payment, action);
    if (unfinished) return unfinished;
  }
  // Validators that lag as much as this gateway would deny the decision that has booked it.
  if (state.kind === "resolved") {
    await gateway.recent.waitFor(state.height, AbortSignal.timeout(FOLLOW_MS));
    if (gateway.recent.height < state.height) return UNKNOWN;
  }
  return (await readUntilKnown(() => describeDecision(site, id, action))) ?? UNKNOWN;
}

/** Resolves with undefined once a block has a decision. If people have raced, it may be another one. */
async function putOnChain(site: Site, payment: PendingPayment, action: ReviewStep["action"]) {
  const { name: officer, since } = site.caller.principal;
  const step = { action, officer, since, time: formatTime(Date.now()) };
  const earlier = action === "reject" ? [] : await gatherPeople(site, payment, step);
  if ("status" in earlier) return earlier;
  const decision = { ...step, earlier: earlier.length > 0 ? [...earlier] : undefined };
  const result = await writeDecision(deskOf(site), payment, decision);
  if (result === "written") return undefined;
  if (result === "unknown") return UNKNOWN;
  // After a 409 the funder undoes its own debit, so that needs the request's end: an earlier try may yet be booked.
  const state = await site.gateway.decider.find(site.caller.index, toHex(payment.id));
  const isUnbooked = state?.kind === "resolved" && state.code !== 0;
  return isUnbooked ? problem(409, result.refusal) : retryLater(503, 1_000, result.refusal);
}

/** Returns the other people's steps that complete a confirmation, or records this one and says that it waits. */
async function gatherPeople({ gateway, caller }: Site, payment: PendingPayment, step: ReviewStep) {
  // Outside its home, an institution can only decide.
  const home = gateway.chains.homeOf(caller.index);
  if (isUnavailable(home)) return UNKNOWN;
  const desk = deskOf({ gateway: home, caller });
  let read = { steps: [] as readonly ReviewStep[], next: -1 };
  // Each round reads again, since another person's step may have taken the number.
  for (let round = 0; round <= MAX_STEPS + 1; round++) {
    const policy = desk.policy();
    if ("kind" in policy) return policy.status === 503 ? UNKNOWN : problem(policy.status, policy.detail);
    const others = findSecondPerson(policy, { ...step, roles: caller.principal.roles }, read.steps);
    if (others) return others;
    if (read.steps.some(({ officer, since }) => officer === step.officer && since === step.since))
      return jsonResponse({ id: toHex(payment.id), status: "PDNG", by: [step.officer] } satisfies FundingDecision, 202);
    if (read.next === MAX_STEPS) return problem(409, "too many people have acted on this request: refuse it");
    if (read.next >= 0 && (await writeStep(desk, payment, read.next, step)) !== "written") return UNKNOWN;
    const again = await readSteps(desk.view, payment);
    if (again === undefined) return UNKNOWN;
    read = again;
  }
  return UNKNOWN;
}

const peopleOf = ({ earlier = [], officer }: ReviewDecision) => [...earlier.map((step) => step.officer), officer];

/** Returns undefined while that is not known. */
async function describeDecision({ gateway, caller }: Site, id: string, wanted: ReviewStep["action"]) {
  const decision = await readDecision(searchScopeFor(gateway, caller), id);
  if (decision === "unknown") return undefined;
  if (decision === "forgotten") return FORGOTTEN;
  // A decision with an entry is the review of one of the caller's own payments.
  if (decision === "none" || decision.entry || decision.action === "release") return NO_REQUEST;
  const state = await gateway.decider.find(caller.index, id);
  if (state?.kind === "unknown") return FORGOTTEN;
  if (state?.kind !== "resolved") return undefined;
  const isBooked = state.code === 0;
  if (state.code !== (wanted === "reject" ? REFUSED_BY_FUNDER : 0))
    return problem(
      409,
      isBooked
        ? `${decision.officer} has confirmed it, and it is booked`
        : `nothing was booked: ${reasonOf(state.code).message}`,
    );
  return jsonResponse({ id, status: isBooked ? "ACSC" : "RJCT", by: peopleOf(decision) } satisfies FundingDecision);
}
