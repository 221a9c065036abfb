/**
 * Payments under review, for approvers (`approval`) and for the compliance desk (`release`). Holds, steps and decisions
 * come from the chain, so every replica gives the same.
 */

import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { readRecord } from "../../protocol/codec/payment-message.ts";
import { hubName } from "../../protocol/ledger/state/links/peer.ts";
import { receiptOf } from "../../protocol/ledger/state/receipt-codes.ts";
import { reauthenticate } from "../api/authentication.ts";
import { checkPageToken } from "../api/cursor-height.ts";
import type { Exchange } from "../api/exchange.ts";
import { searchScopeFor } from "../api/handler-context.ts";
import { TOO_MANY_UNREAD } from "../api/status-handlers.ts";
import { isUnavailable } from "../chain/chains.ts";
import { UNDER_REVIEW } from "../chain/message-outcome.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { readPendingPage } from "../chain/pending-lookup.ts";
import { readUntilKnown } from "../chain/read-until-known.ts";
import { formatTime } from "../iso20022/field-validation.ts";
import type { Duty } from "../iso20022/private-fields.ts";
import { type Case, entryOf, openCases, reviewOf, screenCases } from "../review/cases.ts";
import { consent, type Desk, type Refused, refused, reject, UNKNOWN } from "../review/decide.ts";
import { forEnterer, isUnseenHit } from "../review/discretion.ts";
import { readDecision, readSteps } from "../review/records.ts";
import { missingDuties, peopleNeeded, stepsInForce } from "../review/rules.ts";
import type { ReviewDecision, ReviewStep } from "../review/schema.ts";
import { forEachConcurrently } from "../runtime/concurrent-lookups.ts";
import { type HttpResponse, jsonResponse, problem, refusalResponse, retryLater } from "../runtime/http-responses.ts";
import { describePending } from "./pending-payments-handler.ts";

type Action = ReviewStep["action"];
type Page = { readonly after: string; readonly limit: number };

interface Decided {
  readonly kind: "answer";
  readonly status: 200 | 202;
  readonly body: ReviewDecision & { readonly pendingId: string; readonly outcome: string | undefined };
}
type Answer = Decided | Refused;

const NOT_WAITING: Readonly<Record<Duty, Refused>> = {
  approval: refused(404, "no such payment waits for approval: it may have expired"),
  release: refused(404, "no such payment waits for your desk: it may have expired"),
};

function responseOf(answer: Answer): HttpResponse {
  if (answer.kind === "answer") return jsonResponse(answer.body, answer.status);
  return answer.status === 503 ? retryLater(503, 1_000, answer.detail) : problem(answer.status, answer.detail);
}

/** The exchange's gateway is the bank's home, whose copy of the policy counts only while the hub cannot be asked. */
export function deskOf({ gateway, caller }: Pick<Exchange, "gateway" | "caller">): Desk {
  function policy() {
    const hub = gateway.chains.named(hubName);
    const refusal = reauthenticate(gateway, caller);
    if (refusal) return refused(refusal.status, refusal.reason);
    return (isUnavailable(hub) ? gateway : hub).directory()?.institutions.get(caller.index)?.policy ?? UNKNOWN;
  }
  return { view: searchScopeFor(gateway, caller), client: caller.institution, policy };
}

/** Returns the hub if the bank pays elsewhere, since its requests for funding are under review there. */
function fundingChainOf({ gateway: { name, chains } }: Exchange) {
  return name !== hubName && chains.directory()?.hasFunders ? chains.named(hubName) : undefined;
}

/** The pages of such a hub follow those of the home. */
const HUB_PAGE = `${hubName}_`;

async function readPage(exchange: Exchange, { after, limit: pageSize }: Page) {
  // The payloads of a page may be as large as a file.
  if (!exchange.takeFile(Number.POSITIVE_INFINITY)) return TOO_MANY_UNREAD;
  const hub = fundingChainOf(exchange);
  const isOnHub = hub !== undefined && after.startsWith(HUB_PAGE);
  const gateway = isOnHub ? hub : exchange.gateway;
  if (isUnavailable(gateway)) return retryLater(503, 1_000, gateway.reason);
  const pageToken = after.slice(isOnHub ? HUB_PAGE.length : 0);
  const desk = deskOf({ gateway, caller: exchange.caller });
  const { view } = desk;
  const refusal = await checkPageToken({ gateway, caller: exchange.caller }, pageToken);
  if (refusal) return refusalResponse(refusal);
  const page = await readPendingPage(view, { institution: view.institution, underReview: true, pageToken, pageSize });
  if (page === undefined) return responseOf(UNKNOWN);
  if (page === "invalid") return problem(400, "`after`: not the `next` of a page");
  const next = isOnHub ? page.next && HUB_PAGE + page.next : (page.next ?? (hub && HUB_PAGE));
  return { desk, cases: await openCases(view, page.payments), next };
}

/** What cannot be read may be an entry. */
const mayBeEntry = ({ fields }: Case): boolean => fields === undefined || fields.enteredBy !== undefined;

const isKeptFrom = ({ principal }: Exchange["caller"], enteredBy: string | undefined): boolean =>
  principal.name === enteredBy && !principal.roles.includes("screen");

/** Rejections are screened too, unless an officer makes them. */
const needsVerdict = ({ caller }: Exchange, action: Action): boolean =>
  action !== "reject" || !caller.principal.roles.includes("screen");

/** Lists the payments that need this duty, and those of which that is not known. */
export async function listReviews(exchange: Exchange, duty: Duty, query: Page): Promise<HttpResponse> {
  const page = await readPage(exchange, query);
  if ("status" in page) return page;
  const { desk } = page;
  const cases = await screenCases(desk, duty === "approval" ? page.cases.filter(mayBeEntry) : page.cases);
  const steps = await Promise.all(cases.map(({ payment }) => readSteps(desk.view, payment)));
  const policy = desk.policy();
  if ("kind" in policy) return responseOf(policy);
  const holds = cases.flatMap((one, at) => {
    const review = reviewOf(desk.client, one, steps[at]);
    if (review && peopleNeeded(review, policy)[duty] === 0) return [];
    const isKept = isKeptFrom(exchange.caller, review?.enteredBy);
    return {
      ...describePending(desk.view.directory, one.payment),
      ...accountsOf(desk.view.directory, one),
      messageId: one.fields?.messageId,
      height: Number(one.payment.height),
      details: one.subject?.details,
      originalDetails: one.subject?.originalDetails,
      screening: duty === "release" ? one.screening : undefined,
      entry: entryOf(one),
      steps: review && stepsInForce(review, policy).filter(({ action }) => !isKept || action !== "release"),
      awaits: review && missingDuties(review, policy).filter((missing) => !isKept || missing !== "release"),
    };
  });
  return jsonResponse({ holds, next: page.next });
}

/** A liquidity transfer has its accounts only in its record. A main account has no name. */
function accountsOf({ accounts, institutions }: Directory, { payment }: Case) {
  const { type, debtor, creditor } = readRecord(payment.record, 0);
  if (type !== "liquidity-transfer") return undefined;
  function nameOf(index: number): string | undefined {
    const account = accounts.get(index);
    return account?.institution === payment.sender ? account.name : `funder ${institutions.get(payment.receiver)?.bic}`;
  }
  return { fromAccount: nameOf(debtor), toAccount: nameOf(creditor) };
}

/** The state is undefined while it is not known. */
async function findPending(exchange: Exchange, id: string) {
  const { gateway, caller } = exchange;
  const state = await gateway.decider.find(caller.index, id);
  const hub = state?.kind === "unknown" ? fundingChainOf(exchange) : undefined;
  if (hub === undefined) return { gateway, state };
  return isUnavailable(hub) ? { gateway } : { gateway: hub, state: await hub.decider.find(caller.index, id) };
}

export async function actOnPayment(exchange: Exchange, duty: Duty, id: string, action: Action): Promise<HttpResponse> {
  const { caller } = exchange;
  if (!exchange.takeStream()) return TOO_MANY_UNREAD;
  const { gateway, state } = await findPending(exchange, id);
  if (state === undefined || (state.kind === "pending" && !state.payment)) return responseOf(UNKNOWN);
  const payment = state.kind === "pending" ? state.payment : undefined;
  if (payment?.reason !== UNDER_REVIEW || payment.sender !== caller.index)
    return responseOf(await awaitDecision(exchange, duty, id, action));
  const desk = deskOf({ gateway, caller });
  const opened = await openCases(desk.view, [payment]);
  const [one] = needsVerdict(exchange, action) ? await screenCases(desk, opened) : opened;
  return responseOf(await act(exchange, desk, duty, one!, action));
}

const NOT_LISTED = refused(
  409,
  "it was entered with the same MsgId after the block that you have named: list it first",
);

/**
 * Acts on the entries of one file among a page of the payments under review, which shares their payload and verdicts.
 * A MsgId can be used again while its first file waits, so an approval names the last block that its person has seen.
 */
export async function actOnFile(
  exchange: Exchange,
  messageId: string,
  action: Action,
  query: Page & { readonly "up-to-block"?: number },
) {
  const { "up-to-block": lastSeen = Number.POSITIVE_INFINITY } = query;
  const page = await readPage(exchange, query);
  if ("status" in page) return page;
  const { desk } = page;
  const own = page.cases.filter((one) => one.fields?.messageId === messageId && mayBeEntry(one));
  const unreadable = page.cases.filter(({ fields }) => fields === undefined).length;
  const cases = needsVerdict(exchange, action) ? await screenCases(desk, own) : own;
  const answers = new Map<Case, Answer>();
  await forEachConcurrently(cases, async (one) => {
    if (one.payment.height > lastSeen) return void answers.set(one, NOT_LISTED);
    // After one failure, the others would only wait as long.
    const isFailing = answers.values().some(({ status }) => status === 503);
    answers.set(one, isFailing ? UNKNOWN : await act(exchange, desk, "approval", one, action));
  });
  const results = cases.map((one) => {
    const answer = answers.get(one)!;
    const said = answer.kind === "answer" ? { outcome: answer.body.outcome } : { detail: answer.detail };
    return { pendingId: toHex(one.payment.id), status: answer.status, ...said };
  });
  // The response is 200 whatever became of each entry, so the log would miss an attempt to approve one's own.
  const refusals = answers
    .values()
    .flatMap((one) => (one.kind === "refused" && one.status === 403 ? [one.detail] : []));
  for (const detail of new Set(refusals)) exchange.visit.answered(403, detail);
  if (results.some(({ status }) => status < 400 || status >= 500)) exchange.visit.submitted(messageId);
  return jsonResponse({ results, unreadable, next: page.next });
}

async function act(exchange: Exchange, desk: Desk, duty: Duty, one: Case, action: Action): Promise<Answer> {
  const { name: officer, roles, since } = exchange.caller.principal;
  const pendingId = toHex(one.payment.id);
  const { signingRefusal } = desk.client.permit();
  if (signingRefusal !== undefined) return refused(503, signingRefusal);
  if (duty === "approval" && !mayBeEntry(one)) return NOT_WAITING.approval;
  if (duty === "approval" && !roles.includes("approve") && one.fields?.enteredBy !== officer)
    return one.fields ? refused(403, "without the role approve, you can reject only your own entries") : UNKNOWN;
  const who = { officer, since, time: formatTime(Date.now()) };
  const kept = action === "reject" && !roles.includes("screen") && (await whyLeftToOfficers(desk, one));
  if (kept) return kept;
  const acted = await (action === "reject"
    ? reject(desk, one, { action, ...who })
    : consent(desk, one, { action, ...who }));
  if (acted.kind === "refused") return acted;
  if (acted.kind === "decided") return awaitDecision(exchange, duty, pendingId, action);
  const body = { pendingId, ...acted.record, outcome: "under-review", awaits: acted.awaits };
  return { kind: "answer", status: 202, body };
}

/** The wording is neutral, because the caller may have entered the payment. What cannot be read may be a hit. */
async function whyLeftToOfficers(desk: Desk, one: Case): Promise<Refused | undefined> {
  const review = reviewOf(desk.client, one, await readSteps(desk.view, one.payment));
  if (review === undefined) return desk.client.screening && UNKNOWN;
  const policy = desk.policy();
  if ("kind" in policy) return policy;
  if (!isUnseenHit(review, policy)) return undefined;
  return refused(409, "you cannot reject this payment now: it waits for another person at your bank");
}

export const getDecision = async (exchange: Exchange, duty: Duty, id: string): Promise<HttpResponse> =>
  exchange.takeStream() ? responseOf(await awaitDecision(exchange, duty, id)) : TOO_MANY_UNREAD;

/** Waits briefly for a decision that is on its way into a block. `wanted`: the action that the caller has asked for. */
const awaitDecision = async (exchange: Exchange, duty: Duty, id: string, wanted?: Action): Promise<Answer> =>
  (await readUntilKnown(() => describeDecision(exchange, duty, id, wanted))) ?? UNKNOWN;

async function describeDecision(exchange: Exchange, duty: Duty, id: string, wanted: Action | undefined) {
  const { caller } = exchange;
  for (const gateway of [...exchange.gateway.chains.allHomesOf(caller.index), fundingChainOf(exchange) ?? []].flat()) {
    const answer = isUnavailable(gateway) ? undefined : await describeDecisionOn({ gateway, caller }, duty, id, wanted);
    if (answer !== "none") return answer;
  }
  return wanted ? NOT_WAITING[duty] : refused(404, "no decision on it is known");
}

async function describeDecisionOn(
  { gateway, caller }: Pick<Exchange, "gateway" | "caller">,
  duty: Duty,
  id: string,
  wanted: Action | undefined,
): Promise<Answer | "none" | undefined> {
  const record = await readDecision(searchScopeFor(gateway, caller), id);
  if (record === "unknown") return undefined;
  if (record === "none") return record;
  if (record === "forgotten") return refused(410, "it was decided in a block that is no longer kept");
  const shown = isKeptFrom(caller, record.entry?.by) ? forEnterer(record) : record;
  if (shown === undefined) return "none";
  const decision = { ...shown, height: record.height };
  // Approvers learn nothing of the sanctions holds of the bank's systems, and an enterer only of their own entries.
  const { name, roles } = caller.principal;
  const isShown = roles.includes("approve") ? decision.entry !== undefined : decision.entry?.by === name;
  if (duty === "approval" && !isShown && decision.officer !== name) return "none";
  if (wanted && (wanted === "reject") !== (decision.action === "reject"))
    return refused(409, `${decision.officer} decided at ${decision.time} to ${decision.action} it`);
  const state = await gateway.decider.find(caller.index, id);
  const code = state?.kind === "resolved" ? state.code : state?.payment?.reason;
  // These validators are behind the decision's block.
  if (state?.kind !== "unknown" && (code === undefined || code === UNDER_REVIEW)) return undefined;
  return { kind: "answer", status: 200, body: { pendingId: id, ...decision, outcome: receiptOf(code ?? -1)?.name } };
}
