/**
 * Decides what becomes of a document that the ledger may have passed over for lack of funds: it is signed again, it
 * waits for money in transit, or the ledger may now reject it (docs/internals/links.md, Waiting for money in transit).
 */
import { wordsPerRecord } from "../../protocol/codec/payment-message.ts";
import { availableFor, type Purpose } from "../../protocol/ledger/payments/reservations.ts";
import { amountAt, debtorAt, purposeAt } from "../../protocol/ledger/payments/rules.ts";
import { recordWords } from "../../protocol/ledger/payments/transfers.ts";
import { unwrapTotal } from "../../protocol/ledger/state/links/totals.ts";
import type { AccountState } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { BankMoney } from "../chain/bank-money.ts";
import { type Unavailable, unavailable } from "../chain/chains.ts";
import type { UnsignedMessage } from "../chain/signed-message-builder.ts";
import { parseDateTime } from "../iso20022/field-validation.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { AGAIN, type SubmissionAttempt } from "./attempt.ts";
import type { FundsWait } from "./funds-watch.ts";

/**
 * For so long after its creation time a document is asked for again rather than rejected, ms. Every gateway derives the
 * same end from that, so a shard that is lost, or claims money which never comes, cannot put the rejection off for ever.
 */
export const PATIENCE_MS = 120_000;
/** The wait ends this long before a deadline, so that what is covered still reaches a block in time, ms. */
const MARGIN_MS = 1_000;
/** A bank is not asked to resend with less than this left until a deadline, ms. */
const RESEND_MS = 5_000;

/** How the messages are signed: with the flag `ifCovered`, or so that the ledger rejects what is not covered. */
type Terms = "if-covered" | "final";

/** Returns how to sign the messages now, `AGAIN` after a wait, or why the bank must repeat its request. */
export async function awaitFunds(
  attempt: SubmissionAttempt,
  messages: readonly UnsignedMessage[],
): Promise<Terms | typeof AGAIN | Unavailable> {
  const { options, institution, file, transfer } = attempt;
  const { funds, now, submitTimeoutMs } = options;
  const demands = await runCooperatively(sumDemands(messages));
  const expiry = messages.reduce((first, one) => Math.min(first, one.expiry), Number.POSITIVE_INFINITY);
  const created = parseDateTime(transfer.group.creationTime ?? "") ?? 0;
  attempt.fundsWait ??= { until: performance.now() + submitTimeoutMs, awaited: new Map() };
  const wait = attempt.fundsWait;
  let leave: (() => void) | undefined;
  try {
    for (;;) {
      const money = await funds.read(institution);
      const prospect = money ? judgeFunds(money, demands, wait, file.atomic) : "coming";
      const leftMs = Math.min(expiry, money ? nextCutOff(money, demands, now()) : expiry) - MARGIN_MS - now();
      const isYoung = Math.abs(now() - created) < PATIENCE_MS;
      // A sender that has had its 202 would not hear that it has to resend.
      const mustStay = isYoung && (leftMs < RESEND_MS || (file.isAsync && attempt.name !== ""));
      const isOver = performance.now() >= wait.until && !mustStay;
      if (prospect === "short" || leftMs <= 0 || (isOver && !isYoung)) return "final";
      // The messages are built anew after a wait, since the id may have been used up meanwhile.
      if (prospect === "covered") return leave ? AGAIN : "if-covered";
      if (isOver || funds.isStopped) return notYet(money);
      leave ??= funds.enter(institution);
      if (leave === undefined) return notYet(money);
      file.onWaiting?.();
    }
  } finally {
    if (leave) attempt.endsAt = performance.now() + submitTimeoutMs;
    leave?.();
  }
}

function notYet(money: BankMoney | undefined): Unavailable {
  const silent = money?.silentChains.join(", ");
  const why =
    silent === ""
      ? "money is in transit"
      : `money may be in transit, but ${silent ?? "the institution's home"} did not answer`;
  return unavailable(`the available funds do not cover it yet, and ${why}: repeat the request, unchanged`);
}

/** What messages take from one account, minor units. */
interface Demand {
  sum: number;
  smallest: number;
  readonly purposes: Set<Purpose>;
}

function* sumDemands(messages: readonly UnsignedMessage[]): Generator<void, ReadonlyMap<number, Demand>> {
  const demands = new Map<number, Demand>();
  for (const message of messages) {
    const words = recordWords(message);
    for (let at = 0; at < words.length; at += wordsPerRecord) {
      const amount = amountAt(words, at);
      if (amount === 0) continue;
      const demand = demands.getOrInsertComputed(debtorAt(words, at), () => ({
        sum: 0,
        smallest: amount,
        purposes: new Set(),
      }));
      demand.sum += amount;
      demand.smallest = Math.min(demand.smallest, amount);
      demand.purposes.add(purposeAt(words, at));
    }
    yield;
  }
  return demands;
}

/** Returns what each purpose of the demand may spend, if the account had `more`. */
function spendable(account: AccountState, { purposes }: Demand, more = 0n): number[] {
  const funds = Number(account.balance + account.debitCap - account.held + more);
  const reserves = { funds, urgent: Number(account.urgentRemaining), instant: Number(account.instantRemaining) };
  return Array.from(purposes, (purpose) => availableFor(reserves, purpose));
}

/** `coming`: money in transit would, or might, let more of the payments settle. `short`: it would not. */
function judgeFunds(
  { accounts }: BankMoney,
  demands: ReadonlyMap<number, Demand>,
  { awaited }: FundsWait,
  isAtomic: boolean,
): "covered" | "coming" | "short" {
  let prospect: "covered" | "short" = "covered";
  for (const { account, inTransit } of accounts) {
    const demand = demands.get(account.index);
    if (demand === undefined || demand.sum <= Math.min(...spendable(account, demand))) continue;
    if (inTransit === undefined) return "coming";
    prospect = "short";
    if (inTransit <= 0n) continue;
    const most = Math.max(...spendable(account, demand, inTransit));
    if (demand.sum <= most) return "coming";
    // Money that covers only a part of a file is awaited once. A busy bank always has some more in transit.
    const hasArrived = unwrapTotal(awaited.getOrInsert(account.index, account.swept + inTransit) - account.swept) <= 0n;
    if (!isAtomic && demand.smallest <= most && !hasArrived) return "coming";
  }
  return prospect;
}

/** Returns the next time at which a payment from these accounts may become late, ms since the Unix epoch. */
function nextCutOff({ accounts }: BankMoney, demands: ReadonlyMap<number, Demand>, now: number): number {
  const ends = accounts
    .filter(({ account }) =>
      demands
        .get(account.index)
        ?.purposes.values()
        .some((purpose) => purpose !== "instant"),
    )
    .flatMap(({ account }) => [account.closesAt, account.customerCutOff ?? 0n].map(Number));
  return Math.min(...ends.filter((end) => end > now));
}
