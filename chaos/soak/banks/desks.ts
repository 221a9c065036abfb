/** What people do at the banks' desks, as short stories, with the code behind `swarm desk` and `swarm bank`. */
import { GatewayError } from "../../../cli/client/ask-gateway.ts";
import { requestDecision } from "../../../cli/client/desk-client.ts";
import { writeDocument } from "../../../cli/desk/actions/documents.ts";
import { type Order, type Outcome, orderSchema } from "../../../cli/desk/actions/orders.ts";
import { perform } from "../../../cli/desk/actions/perform.ts";
import { newId } from "../../../gateway/testing/follow-up-documents.ts";
import { euros } from "../../../testkit/bank/own-books.ts";
import { frankfurt, newYork, stockholm } from "../../../testkit/swarm/manifests.ts";
import { pick, random } from "../../../testkit/swarm/operations.ts";
import { eventually } from "../../../testkit/wait.ts";
import type { Books } from "../record/books.ts";
import { funder } from "../target/manifest.ts";
import { heldName } from "../target/screening-service.ts";
import type { Target } from "../target/target.ts";

/** Every order that a desk knows, so a new one fails the soak until a story has it. */
export const deskActions = orderSchema.options.map(({ shape }) => `desk: ${shape.kind.value}`);
export const screeningActions = ["officer: release", "officer: reject"];

/** Returns, for example, `pacs.008`. */
export const typeOf = (document: string): string => /xsd:(\w+\.\d+)/.exec(document)?.[1] ?? "";

/** More than New York ever has. */
const uncovered = "50000000.00";

export interface DeskOptions {
  readonly target: Target;
  readonly books: Books;
  /** Returns the open business day, YYYY-MM-DD. */
  readonly today: () => string;
  /** Is called for each action that was carried out. */
  readonly count: (action: string) => void;
  readonly hasScreening: boolean;
}

/** Returns the stories. Each rejects if an order is refused, or has no outcome for minutes. */
export function deskStories({ target, books, today, count, hasScreening }: DeskOptions): (() => Promise<unknown>)[] {
  const deskOf = (who: string) => target.desk(who, pick(target.gateways()));

  /** Repeats the order until it has an outcome. Returns undefined if it is rejected, as for lack of funds. */
  async function order(who: string, kind: Order["kind"], fields: object): Promise<Outcome | undefined> {
    const whole = orderSchema.parse({ kind, id: newId(), createdAt: new Date().toISOString(), ...fields });
    const { bic } = deskOf(who);
    const isDocument = whole.kind !== "set-liquidity" && whole.kind !== "approve" && whole.kind !== "reject";
    const document = isDocument ? writeDocument(bic, whole) : undefined;
    if (document) books.of(bic).sending(document);
    const outcome = await eventually(async () => {
      const result = await perform(deskOf(who), whole, { isResend: false, timeoutMs: 10_000 });
      // A gateway whose validator is cut off may not have seen the original yet, and its 404 is no verdict.
      const isOpen = result.state === "unknown" || result.text.includes("gives no verdict");
      if (isOpen) throw new Error(`${kind} of ${who} has no outcome: ${result.text}`);
      return result;
    }, 120_000);
    if (document) books.answered(bic, document);
    // Another operation may have set the account's liquidity at the same time.
    if (outcome.state === "refused" && kind !== "set-liquidity")
      throw new Error(`${kind} of ${who} is refused: ${outcome.text}`);
    if (outcome.state !== "done" && outcome.state !== "waiting") return undefined;
    count(`desk: ${kind}`);
    if (document) count(typeOf(document));
    return outcome;
  }

  const money = (amount = euros(1 + random(5_000))) => ({ amount, currency: "EUR", date: today() });
  const customers = (debtor = "Erika Mustermann") => ({
    debtor,
    creditor: "Astrid Lind",
    to: stockholm,
    priority: "NORM",
  });

  async function payBank(from: string, to: string, amount?: string) {
    const terms = money(amount);
    const outcome = await order(from, "pay-bank", { ...terms, to, priority: "NORM" });
    return (
      outcome && {
        ...terms,
        settlementDate: terms.date,
        type: "pacs.009",
        from,
        to,
        uetr: outcome.uetr,
        messageId: outcome.id,
        pendingId: outcome.pendingId,
      }
    );
  }

  async function refusedRecall() {
    const terms = money();
    const paid = await order(frankfurt, "pay", { ...terms, ...customers() });
    if (paid?.state !== "done") return;
    const payment = { ...terms, type: "pacs.008", from: frankfurt, to: stockholm, uetr: paid.uetr };
    await order(stockholm, "confirm", { payment });
    await order(frankfurt, "recall", { payment, reason: "DUPL" });
    await order(stockholm, "defer-recall", { payment });
    await order(stockholm, "refuse-recall", { payment, reason: "CUST" });
  }

  async function returned() {
    const payment = await payBank(stockholm, frankfurt);
    if (payment)
      await order(frankfurt, "return", {
        payment: { ...payment, messageId: undefined },
        reason: "AC04",
        amount: payment.amount,
        date: today(),
      });
  }

  async function queued() {
    const payment = await payBank(newYork, frankfurt, uncovered);
    if (payment?.pendingId) await order(newYork, "move", { payment, place: "end" });
    if (payment) await order(newYork, "recall", { payment, reason: "DUPL" });
    // One that an interrupted stretch has left would block the queue. A gateway may still list the one just cancelled.
    const { payments } = await target.bank(newYork).get("/pending?queue=EUR");
    for (const { amount, uetr, messageId } of payments) {
      const blocking = { type: "pacs.009", from: newYork, to: frankfurt, amount, currency: "EUR", uetr, messageId };
      if (amount === uncovered && uetr !== payment?.uetr)
        await order(newYork, "recall", { payment: blocking, reason: "DUPL" });
    }
  }

  async function liquidity() {
    const terms = money();
    await order(frankfurt, "transfer", { ...terms, toAccount: "reserve" });
    await order(frankfurt, "transfer", { ...terms, fromAccount: "reserve" });
    await order(frankfurt, "set-liquidity", { currency: "EUR", urgentReservation: terms.amount });
    for (const kind of ["fund", "defund"] as const) await order(frankfurt, kind, { ...money(), funder });
  }

  async function fourEyes() {
    for (const decision of ["approve", "reject"] as const) {
      const { pendingId } = (await order("anna", "pay", { ...money(), ...customers() })) ?? {};
      if (pendingId) await order("ben", decision, { pendingId });
    }
  }

  async function screened() {
    for (const decision of ["release", "reject"]) {
      const { pendingId } = (await order(frankfurt, "pay", { ...money(), ...customers(heldName) })) ?? {};
      if (!pendingId) continue;
      const unlessRefused = (error: unknown) =>
        error instanceof GatewayError && error.isRefusal ? error : Promise.reject(error);
      const answer = await eventually(
        () => requestDecision(deskOf("carla"), "/desk/holds", pendingId, decision).catch(unlessRefused),
        120_000,
      );
      if (answer instanceof Error) throw answer;
      count(`officer: ${decision}`);
    }
  }

  return [refusedRecall, returned, queued, liquidity, fourEyes, ...(hasScreening ? [screened] : [])];
}
