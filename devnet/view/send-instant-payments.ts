/** Sends instant payments between two sample banks (`examples/bank/`), one for each way that a payment can end. */

import { randomUUID } from "node:crypto";
import { checkPayment, closedAccount, customer, decideRequests } from "../../examples/bank/bank.ts";
import { connect, type Gateway } from "../../examples/bank/gateway.ts";
import { type Incoming, instantPayment, paymentReturn } from "../../examples/bank/messages.ts";
import { anySignal } from "../../lib/async/any-signal.ts";
import type { ValidatorSwarm } from "../../operator/api/validator-swarm.ts";

export const debtor = { bic: "QSWADEFFXXX", ...customer };
export const creditor = { bic: "QSWDSESSXXX", name: "Norrby Verktyg AB", iban: "SE4550000000058398257466" };

const scenarios = [
  { name: "accepted", amount: "120.00", expected: "ACSC", story: "the creditor's bank accepted it" },
  { name: "refused", amount: "75.50", expected: "RJCT AC04", story: "the creditor's account is closed" },
  { name: "timed out", amount: "19.99", expected: "RJCT AB05", story: "the creditor's bank did not answer" },
  { name: "returned", amount: "310.00", expected: "ACSC", story: "settled, then paid back by pacs.004" },
] as const;
type Scenario = (typeof scenarios)[number];

/** `attempts` counts the payments that it took: on a busy machine, some miss their deadlines. */
export type InstantResult = Scenario & { readonly uetr: string; readonly attempts: number };

/** SCT Inst's time limit, and the part of it that is left for the payment that is to time out. */
const timeLimitMs = 7_000;
const shortLimitMs = 1_500;
const missedDeadline = ["RJCT TM01", "RJCT AB03", "RJCT AB05"];
const timeoutMs = 120_000;

/** Returns whether the swarm has the two banks as the quickstart has them. A webhook, for one, would answer too. */
export function hasSampleBanks({ spec }: ValidatorSwarm): boolean {
  const accountOf = (bic: string) =>
    spec.genesis?.accounts.find(
      ({ institution, currency, name }) => institution === bic && currency === "EUR" && !name,
    );
  const isCustomized = spec.gateway.institutions?.some(({ bic }) => bic === debtor.bic || bic === creditor.bic);
  return !isCustomized && accountOf(debtor.bic) !== undefined && accountOf(creditor.bic)?.confirmInstant === true;
}

/** Runs all scenarios concurrently. Rejects with a message for the user if one ends differently. */
export async function sendInstantPayments(url: string, stopping: AbortSignal): Promise<readonly InstantResult[]> {
  const done = new AbortController();
  const signal = anySignal(stopping, done.signal);
  let lastEvent = "none";
  const log = (line: string) => {
    lastEvent = line;
  };
  const banks: Banks = {
    payer: connect({ url, bic: debtor.bic, log, signal }),
    payee: connect({ url, bic: creditor.bic, log, signal }),
    requests: new Map(),
  };
  const { promise: failed, reject } = Promise.withResolvers<never>();
  const timer = setTimeout(() => reject(new Error(`No outcome in time; last event: ${lastEvent}`)), timeoutMs);
  decideRequests(banks.payee, (payment) => {
    if (!banks.requests.has(payment.uetr)) return new Promise(() => {});
    banks.requests.set(payment.uetr, payment);
    return checkPayment(payment);
  }).catch(reject);
  try {
    return await Promise.race([failed, Promise.all(scenarios.map((scenario) => runScenario(banks, scenario)))]);
  } finally {
    clearTimeout(timer);
    done.abort();
  }
}

interface Banks {
  readonly payer: Gateway;
  readonly payee: Gateway;
  /** The UETRs that the payee answers, each with its request once that has arrived. */
  readonly requests: Map<string, Incoming | undefined>;
}

async function runScenario({ payer, payee, requests }: Banks, scenario: Scenario): Promise<InstantResult> {
  const { name, amount, expected } = scenario;
  const to = name === "refused" ? { ...creditor, iban: closedAccount } : creditor;
  for (let attempts = 1; ; attempts++) {
    const uetr = randomUUID();
    if (name !== "timed out") requests.set(uetr, undefined);
    const ageMs = name === "timed out" ? Math.max(0, timeLimitMs - shortLimitMs * attempts ** 2) : 0;
    let report = await payer.send(instantPayment(uetr, debtor, to, amount, new Date(Date.now() - ageMs)));
    if (name === "returned" && report.status === "ACSC") {
      const request = requests.get(uetr);
      if (!request) throw new Error(`${uetr} settled without a request to the sample bank.`);
      report = await payee.send(paymentReturn(payee.bic, request, "MD06", await payee.businessDate(request.currency)));
    }
    const outcome = `${report.status} ${report.reason?.code ?? ""}`.trim();
    if (outcome === expected) return { ...scenario, uetr, attempts };
    if (outcome === "ACSC") throw new Error(`${uetr} settled. Does another program answer for ${creditor.bic}?`);
    if (!missedDeadline.includes(outcome))
      throw new Error(`${uetr} was to be ${name}, but is ${outcome} ${report.reason?.message ?? ""}`);
  }
}
