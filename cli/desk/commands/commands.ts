/** Declares a desk's commands. Each command's code is loaded only when it runs. */
import { Argument, type Command, InvalidArgumentError, Option, type OptionValues } from "commander";
import type { ExitCode } from "../../output/exit-codes.ts";
import type { Output } from "../../output/output.ts";
import { parseCount, parseDay, parsePort, parseSeconds } from "../../parsing/arguments.ts";
import type { ClusterCommandOptions, CommandBuilder } from "../../parsing/command-builder.ts";
import { withPerson } from "../../parsing/shared-options.ts";
import type { Desk } from "../actions/perform.ts";
import type { Session } from "../actions/session.ts";
import { priorityNames, reasons } from "../actions/vocabulary.ts";
import type { DeskOptions } from "./on-desk.ts";
import type { Draft, SendOptions } from "./send-order.ts";

const upper = (text: string) => text.toUpperCase();
const parseDate = (text: string) => new Date(parseDay(text)).toISOString().slice(0, 10);
const parseThreshold = (text: string) => (text === "none" ? { value: null } : { value: text });

function parsePriority(text: string): string {
  const [code] = Object.entries(priorityNames).find((names) => names.includes(text)) ?? [];
  if (code === undefined) throw new InvalidArgumentError("Use urgent, high or normal.");
  return code;
}

const listOf = (codes: Readonly<Record<string, string>>) =>
  Object.entries(codes)
    .map((pair) => pair.join(" "))
    .join(", ");

const transfers = ["pacs.008", "pacs.009"];
const all = [...transfers, "pacs.004"];

/** Returns the helpers with which the commands below are declared. */
function declarers({ command, onGateway, withLazyCluster }: CommandBuilder) {
  const atDesk = (name: string, description: string) => withPerson(onGateway(command(name, description)));

  const run = (options: OptionValues, use: (desk: Desk, output: Output, session: Session) => Promise<ExitCode>) =>
    withLazyCluster(options as ClusterCommandOptions, async (open, output) =>
      (await import("./on-desk.ts")).onDesk(open, options as DeskOptions, output, (desk, session) =>
        use(desk, output, session),
      ),
    );

  const order = (name: string, description: string) =>
    atDesk(name, description)
      .option("--id <id>", "id of the order, which is executed at most once however often you send it; default: new")
      .option("--timeout <seconds>", "how long to resend it while the gateway is busy", parseSeconds, 60);

  const send = (options: OptionValues, draft: Draft) =>
    run(options, async (desk, output) =>
      (await import("./send-order.ts")).sendOrder(desk, draft, options as SendOptions, output),
    );

  const onPayment = (name: string, description: string) =>
    order(name, description)
      .argument("<reference>", "UETR of the payment, its id in `swarm bank queue`, or any other of its references")
      .option("--on <date>", "business date of the payment, if its reference is old or not unique", parseDate)
      .option("--counterparty <bic>", "the other bank, if the reference is not unique", upper)
      .addOption(new Option("--type <message>", "the payment's message, if a cover has its UETR").choices(all));

  return { atDesk, run, order, send, onPayment };
}

function wantedBy(reference: string, direction: "sent" | "received", types: string[], options: OptionValues) {
  const { on, counterparty, type } = options;
  return { reference, direction, types: type ? [type] : types, on, counterparty };
}

const withDate = (target: Command) =>
  target.option("--date <date>", "day on which to settle; default: the open business day", parseDate);

const withMoney = (target: Command) =>
  withDate(target)
    .argument("<amount>", "amount, such as 1250.00")
    .argument("<currency>", "currency, such as EUR", upper)
    .option("--reference <text>", "your reference, which statements show (EndToEndId); default: the order's id");

const example = (text: string) => `\nExample:\n  swarm bank ${text}`;

/** Adds the commands of `swarm bank` that pay, and manage what waits. */
export function addQueueCommands(builder: CommandBuilder): void {
  const { atDesk, run, order, send, onPayment } = declarers(builder);
  withMoney(
    order("pay", "Pay another bank for a customer (pacs.008), or on the bank's own account (pacs.009).").argument(
      "<bic>",
      "the bank that is paid",
      upper,
    ),
  )
    .option("--debtor <name>", "the customer who pays")
    .option("--debtor-account <number>", "their IBAN or other account number")
    .option("--creditor <name>", "the customer who is paid")
    .option("--creditor-account <number>", "their IBAN or other account number")
    .addOption(
      new Option("--interbank", "pay the bank itself, without customers").conflicts([
        "debtor",
        "debtorAccount",
        "creditor",
        "creditorAccount",
      ]),
    )
    .option("--remittance <text>", "what the payment is for")
    .option("--priority <priority>", "urgent, high or normal; default: normal", parsePriority)
    .addHelpText("after", example('pay QSWDSESSXXX 1250.00 EUR --debtor "Rheingau GmbH" --creditor "Norrby AB"'))
    .action((to: string, amount: string, currency: string, options, command: Command) => {
      const {
        date,
        reference,
        remittance,
        priority = "NORM",
        debtor,
        debtorAccount,
        creditor,
        creditorAccount,
      } = options;
      const terms = { to, amount, currency, date, reference, remittance, priority };
      if (options.interbank) return send(options, { kind: "pay-bank", ...terms });
      if (!debtor || !creditor) command.error("Name the customers with --debtor and --creditor, or add --interbank.");
      return send(options, { kind: "pay", ...terms, debtor, debtorAccount, creditor, creditorAccount });
    });
  atDesk("queue", "List the payments that wait, and why each does.")
    .argument("[currency]", "only the queue of this currency, in its order; default: all that waits", upper)
    .option("--limit <count>", "how many to show", parseCount, 50)
    .option("--after <cursor>", "continue an earlier list")
    .action((currency: string | undefined, options) =>
      run(options, async (desk, output) => (await import("./lists.ts")).listQueue(desk, currency, options, output)),
    );
  onPayment("move", "Change the priority of a waiting payment, or its place in the queue (camt.007).")
    .alias("reprioritise")
    .option("--priority <priority>", "urgent, high or normal", parsePriority)
    .addOption(new Option("--to <place>", "its place among the payments of its priority").choices(["front", "end"]))
    .addHelpText("after", example("move INVOICE-7 --priority urgent --to front"))
    .action((reference: string, options, command: Command) => {
      const { priority, to: place } = options;
      if (!priority && !place) command.error("Give --priority, --to, or both.");
      return send(options, { kind: "move", wanted: wantedBy(reference, "sent", all, options), priority, place });
    });
  onPayment("cancel", "Cancel a payment that still waits (camt.056).")
    .option("--reason <code>", "why, as for `swarm bank recall`", upper, "CUST")
    .action((reference: string, options) => {
      const wanted = wantedBy(reference, "sent", all, options);
      return send(options, { kind: "recall", wanted, mustWait: true, reason: options.reason });
    });
}

/** Adds the commands of `swarm bank` that follow up a settled payment. */
export function addFollowUpCommands(builder: CommandBuilder): void {
  const { atDesk, run, send, onPayment } = declarers(builder);
  const returning = (name: string, description: string) =>
    withDate(onPayment(name, description)).option(
      "--amount <decimal>",
      "how much to return; default: all that is left",
    );
  const received = (reference: string, options: OptionValues) => wantedBy(reference, "received", transfers, options);

  returning("return", "Send a payment that you have received back, in whole or in part (pacs.004).")
    .requiredOption("--reason <code>", `ISO 20022 reason, such as ${listOf(reasons.return)}`, upper)
    .addHelpText("after", example("return INVOICE-7 --reason AC04"))
    .action((reference: string, options) => {
      const { reason, amount, date } = options;
      return send(options, { kind: "return", wanted: received(reference, options), reason, amount, date });
    });
  onPayment("recall", "Ask the other bank to send a payment back, or cancel it if it still waits (camt.056).")
    .requiredOption("--reason <code>", `ISO 20022 reason, such as ${listOf(reasons.recall)}`, upper)
    .action((reference: string, options) =>
      send(options, {
        kind: "recall",
        wanted: wantedBy(reference, "sent", transfers, options),
        reason: options.reason,
      }),
    );
  atDesk("recalls", "List the recalls that are not finished, with their deadlines.")
    .addOption(new Option("--direction <direction>", "default: both").choices(["sent", "received"]))
    .option("--overdue", "only those whose deadline has passed")
    .option("--limit <count>", "how many to show", parseCount, 50)
    .option("--after <cursor>", "continue an earlier list")
    .action((options) =>
      run(options, async (desk, output) => (await import("./lists.ts")).listRecalls(desk, options, output)),
    );
  returning("answer", "Answer a recall: accept it and return the money (pacs.004), or refuse or defer it (camt.029).")
    .addArgument(
      new Argument("<answer>", "`defer` says that an answer will follow").choices(["accept", "refuse", "defer"]),
    )
    .option("--reason <code>", `why you refuse, such as ${listOf(reasons.refusal)}`, upper)
    .addHelpText("after", example("answer INVOICE-7 refuse --reason CUST"))
    .action((reference: string, answer: string, options, command: Command) => {
      const { reason, amount, date } = options;
      const wanted = received(reference, options);
      if ((answer === "refuse") !== Boolean(reason))
        command.error("A refusal needs --reason, and no other answer has one.");
      if (answer === "accept") return send(options, { kind: "return", wanted, reason: "FOCR", amount, date });
      if (amount || date) command.error("Only `accept` has --amount and --date.");
      return send(options, reason ? { kind: "refuse-recall", wanted, reason } : { kind: "defer-recall", wanted });
    });
  onPayment("confirm", "Tell the payer's bank that you have credited your customer (pacs.002 ACCC).").action(
    (reference: string, options) => send(options, { kind: "confirm", wanted: received(reference, options) }),
  );
  atDesk("reconcile", "Check that a statement adds up, has no gap, and continues the one before it.")
    .argument("<currency>", "currency of the account, such as EUR", upper)
    .option("--account <name>", "name of the account; default: the main one")
    .option("--date <date>", "a closed business day; default: the open one so far", parseDate)
    .action((currency: string, options) =>
      run(options, async (desk, output) =>
        (await import("./lists.ts")).showReconciled(desk, currency, options, output),
      ),
    );
}

/** Adds the commands of `swarm bank liquidity`. */
export function addLiquidityCommands(builder: CommandBuilder): void {
  const { order, send } = declarers(builder);
  withMoney(order("transfer", "Move money between two of your own accounts (camt.050)."))
    .option("--from <account>", "name or IBAN of the debited account; default: the main one")
    .option("--to <account>", "name or IBAN of the credited account; default: the main one")
    .action((amount: string, currency: string, options) => {
      const { date, reference, from: fromAccount, to: toAccount } = options;
      return send(options, { kind: "transfer", amount, currency, date, reference, fromAccount, toAccount });
    });
  const funding = {
    fund: "Ask the funder to put money into your account (camt.050). It is booked once the funder confirms.",
    defund: "Ask the funder to take money out of your account (camt.050). It is held until the funder confirms.",
  };
  for (const kind of ["fund", "defund"] as const)
    withMoney(order(kind, funding[kind]))
      .option("--funder <bic>", "the funder; default: the only one of the currency", upper)
      .action((amount: string, currency: string, options) => {
        const { date, reference, funder } = options;
        return send(options, { kind, amount, currency, date, reference, funder });
      });
  const setting = (name: string, description: string) =>
    order(name, description).argument("<currency>", "currency of the account, such as EUR", upper);
  setting("reserve", "Keep money for urgent or instant payments, which no other payment can use.")
    .option("--urgent <amount>", "for urgent payments; 0 ends the reservation")
    .option("--instant <amount>", "for instant payments; 0 ends the reservation")
    .action((currency: string, options, command: Command) => {
      const { urgent: urgentReservation, instant: instantReservation } = options;
      if (!urgentReservation && !instantReservation) command.error("Give --urgent, --instant, or both.");
      return send(options, { kind: "set-liquidity", currency, urgentReservation, instantReservation });
    });
  setting("watch", "Get a notice when the balance falls below a floor, or rises above a ceiling.")
    .option("--account <name>", "name of the account; default: the main one")
    .option("--floor <amount>", "the floor, or `none`", parseThreshold)
    .option("--ceiling <amount>", "the ceiling, or `none`", parseThreshold)
    .action((currency: string, options, command: Command) => {
      const { account, floor, ceiling } = options;
      if (!floor && !ceiling) command.error("Give --floor, --ceiling, or both.");
      return send(options, { kind: "set-liquidity", currency, account, floor: floor?.value, ceiling: ceiling?.value });
    });
}

/** Adds `swarm desk`. */
export function addDeskCommand(builder: CommandBuilder): void {
  const { atDesk, run } = declarers(builder);
  atDesk("desk", "Open your bank's desk in a browser: balances, queue, recalls, approvals, search and statement.")
    .option("--port <port>", "port on 127.0.0.1; default: a free one", parsePort)
    .action((options) =>
      run(options, async (desk, output, session) =>
        (await import("./serve.ts")).serveDesk(desk, session, options.port ?? 0, output),
      ),
    );
}
