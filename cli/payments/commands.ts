/** Commands that a bank sends to a gateway. Each command's code is loaded only when it runs. */

import { Option } from "commander";
import type { GatewayOptions } from "../cluster/find-swarm-endpoints.ts";
import { parseCount, parseDay, parseSeconds } from "../parsing/arguments.ts";
import type { ClusterCommandOptions, CommandBuilder } from "../parsing/command-builder.ts";
import { withPerson } from "../parsing/shared-options.ts";
import type { ApprovalOptions, FileOptions } from "./approvals.ts";
import type { BalanceOptions } from "./balance.ts";
import type { FindOptions } from "./find-payments.ts";
import type { DeskOptions } from "./holds.ts";
import type { SignOptions } from "./policy.ts";
import type { StatementOptions } from "./statement.ts";
import type { SubmitOptions } from "./submit.ts";
import type { CheckOptions } from "./validate-payment-files.ts";
import type { ReplayOptions } from "./webhook.ts";

/** Adds `submit` and `balance`. */
export function addPaymentCommands({ command, onGateway, withLazyCluster }: CommandBuilder): void {
  onGateway(command("submit", "Send an ISO 20022 document, such as a payment, return or recall, and show the answer."))
    .argument("<file>", "ISO 20022 document in XML, or - for standard input")
    .option("--as <bic>", "institution that sends the file; default: its instructing agent")
    .option("--today", "replace the file's settlement date by the open business day", false)
    .option("--no-wait", "return the block's outcome, without waiting for a decision or a netting cycle")
    .option("--timeout <seconds>", "how long to resend the file and to wait for settlement", parseSeconds, 60)
    .action((file: string, options: ClusterCommandOptions<SubmitOptions & GatewayOptions>) =>
      withLazyCluster(options, async (open, output) =>
        (await import("./submit.ts")).submitPayments(open, file, options, output),
      ),
    );
  onGateway(command("balance", "Show a bank's balances and limits, and what is held, queued and paid today."))
    .argument("[bic]", "BIC of the bank; default: the only bank of the client certificate")
    .option("--shares", "show what the bank uses of its shares of the ledger instead", false)
    .action((bic: string | undefined, options: ClusterCommandOptions<BalanceOptions>) =>
      withLazyCluster(options, async (open, output) =>
        (await import("./balance.ts")).showBalance(open, bic, options, output),
      ),
    );
}

/** Adds the commands of `swarm bank`. */
export function addBankCommands({ command, onGateway, withLazyCluster }: CommandBuilder): void {
  onGateway(command("check", "Check ISO 20022 documents as the gateway would, without sending them."))
    .argument("<files...>", "ISO 20022 documents in XML, or - for standard input")
    .option("--as <bic>", "institution that would send the files; default: each file's instructing agent")
    .option("--today", "replace the files' settlement dates by the open business day", false)
    .addOption(
      new Option("--offline", "check only schemas and rules, without asking a gateway; default if there is none")
        .default(false)
        .conflicts(["gateway", "swarm"]),
    )
    .action((files: readonly string[], options: ClusterCommandOptions<CheckOptions & GatewayOptions>) =>
      withLazyCluster(options, async (open, output) =>
        (await import("./validate-payment-files.ts")).checkFiles(open, files, options, output),
      ),
    );
  onGateway(command("withdraw", "Withdraw a file that has no outcome. Succeeds if it is rejected, and unpaid."))
    .argument("<file>", "the document that was sent, unchanged, or - for standard input")
    .option("--as <bic>", "institution that sent the file; default: its instructing agent")
    .option(
      "--today",
      "replace the file's settlement date by the open business day, as `swarm submit --today` did",
      false,
    )
    .option("--timeout <seconds>", "how long to try for an outcome", parseSeconds, 60)
    .action((file: string, options: ClusterCommandOptions<SubmitOptions & GatewayOptions>) =>
      withLazyCluster(options, async (open, output) =>
        (await import("./submit.ts")).submitPayments(open, file, { ...options, isWithdrawal: true }, output),
      ),
    );
  onGateway(command("payments", "Find a bank's payments, with their recalls and returns."))
    .argument("[reference]", "any reference or id that was shown of it, or a whole name, account or remittance line")
    .option("--as <bic>", "the bank; default: the only one of the client certificate")
    .option("--date <date>", "its own business day", parseDay)
    .option("--counterparty <bic>", "the other bank")
    .option("--amount <decimal>", "amount, such as 1250.00")
    .option("--currency <code>", "currency, such as EUR")
    .option("--status <code>", "status, such as RJCT or PDNG")
    .option("--reason <code>", "reason of a rejection or a return, such as AM04")
    .option("--type <message>", "message, such as pacs.009")
    .option("--entered-by <name>", "the person who entered it")
    .addOption(new Option("--direction <direction>", "default: both").choices(["sent", "received"]))
    .option("--limit <count>", "how many to show", parseCount, 50)
    .option("--after <cursor>", "continue an earlier search")
    .option("--timeout <seconds>", "how long to search further back", parseSeconds, 60)
    .action((reference: string | undefined, options: ClusterCommandOptions<FindOptions>) =>
      withLazyCluster(options, async (open, output) =>
        (await import("./find-payments.ts")).findPayments(open, reference, options, output),
      ),
    );
  onGateway(command("statement", "Fetch an account's statement (camt.053), intraday report or notifications."))
    .argument("<currency>", "currency of the account, such as EUR")
    .option("--as <bic>", "owner of the account; default: the only bank of the client certificate")
    .option("--account <name>", "name of the account; default: the main one")
    .option("--date <date>", "business date; default: the newest that has closed", parseDay)
    .addOption(new Option("--intraday", "the open day so far, as camt.052").default(false).conflicts("date"))
    .addOption(
      new Option("--after <cursor>", "the bookings after an earlier document, as camt.054").conflicts([
        "date",
        "intraday",
      ]),
    )
    .option("--no-details", "leave out names, accounts and remittance, and all references but the UETR")
    .option("-o, --out <file>", "file for the document; default: standard output")
    .option("--timeout <seconds>", "how long to wait for the whole document", parseSeconds, 1_800)
    .action((currency: string, options: ClusterCommandOptions<StatementOptions>) =>
      withLazyCluster(options, async (open, output) =>
        (await import("./statement.ts")).saveStatement(open, currency, options, output),
      ),
    );
}

/** Adds the commands of `swarm bank approvals`. */
export function addApprovalCommands({ command, onGateway, withLazyCluster }: CommandBuilder): void {
  const asPerson = (name: string, description: string) => withPerson(onGateway(command(name, description)));
  const load = () => import("./approvals.ts");
  asPerson("list", "Show the entries that wait for approval.")
    .option("--message-id <id>", "only those of the file with this MsgId")
    .option("--details", "also their parties, accounts, references and remittance")
    .action((options: ClusterCommandOptions<ApprovalOptions>) =>
      withLazyCluster(options, async (open, output) => (await load()).listApprovals(open, options, output)),
    );
  const actions = {
    approve: "Approve another person's entry. Unless screening holds it, it then settles, waits or fails.",
    reject: "Reject an entry.",
    decision: "Show who entered a payment, who approved or rejected it, and when.",
  };
  for (const [action, description] of Object.entries(actions))
    asPerson(action, description)
      .argument("<id>", "id of the entry, from `swarm bank approvals list`")
      .action((id: string, options: ClusterCommandOptions<DeskOptions>) =>
        withLazyCluster(options, async (open, output) => (await load()).actOnEntry(open, id, action, options, output)),
      );
  const onFile = {
    approve: asPerson("approve-file", "Approve the entries of a file that you have listed.").requiredOption(
      "--up-to-block <height>",
      "the file's last block in `swarm bank approvals list`; later entries with its MsgId are not approved",
    ),
    reject: asPerson("reject-file", "Reject all entries of a file that wait."),
  };
  for (const [action, each] of Object.entries(onFile))
    each
      .argument("<message-id>", "the file's MsgId")
      .action((id: string, options: ClusterCommandOptions<FileOptions>) =>
        withLazyCluster(options, async (open, output) => (await load()).actOnFile(open, id, action, options, output)),
      );
}

/** Adds the commands of `swarm bank funding`. */
export function addFunderCommands({ command, onGateway, withLazyCluster }: CommandBuilder): void {
  const asFunder = (name: string, description: string) => withPerson(onGateway(command(name, description)));
  const load = () => import("./funding.ts");
  asFunder("list", "Show the requests to fund or defund that wait for you.").action(
    (options: ClusterCommandOptions<DeskOptions>) =>
      withLazyCluster(options, async (open, output) => (await load()).listRequests(open, options, output)),
  );
  const verbs = {
    confirm: "Confirm a request. Once no second person is needed, it is booked, unless it is above your limit.",
    refuse: "Refuse a request.",
  };
  for (const [verb, description] of Object.entries(verbs))
    asFunder(verb, description)
      .argument("<id>", "id of the request, from `swarm bank funding list`")
      .action((id: string, options: ClusterCommandOptions<DeskOptions>) =>
        withLazyCluster(options, async (open, output) => (await load()).decideRequest(open, id, verb, options, output)),
      );
}

/** Adds the commands of `swarm bank holds`. */
export function addHoldCommands({ command, onGateway, withLazyCluster }: CommandBuilder): void {
  const onDesk = (name: string, description: string) =>
    onGateway(command(name, description)).option(
      "--as <bic>",
      "the desk's bank; default: the only one of the officer's certificate",
    );
  onDesk("list", "Show the held payments, and the participants that screening did not clear.").action(
    (options: ClusterCommandOptions<DeskOptions>) =>
      withLazyCluster(options, async (open, output) => (await import("./holds.ts")).listHolds(open, options, output)),
  );
  const actions = {
    release: "Release a held payment. Once nobody else is needed, it settles, waits or fails like any other.",
    reject: "Reject a held payment.",
    decision: "Show who released or rejected a payment, and when.",
  };
  for (const [action, description] of Object.entries(actions))
    onDesk(action, description)
      .argument("<id>", "id of the hold, from `swarm bank holds list`")
      .action((id: string, options: ClusterCommandOptions<DeskOptions>) =>
        withLazyCluster(options, async (open, output) =>
          (await import("./holds.ts")).actOnHold(open, id, action, options, output),
        ),
      );
}

/** Adds the commands of `swarm bank policy`. */
export function addPolicyCommands({ command, onGateway, withLazyCluster }: CommandBuilder): void {
  onGateway(command("show", "Show who acts for a bank, its controls, and the changes of them that wait."))
    .argument("<bic>", "the bank")
    .action((bic: string, options: ClusterCommandOptions<GatewayOptions>) =>
      withLazyCluster(options, async (open, output) =>
        (await import("./policy.ts")).showPolicy(open, bic, options, output),
      ),
    );
  const signed = (name: string, description: string) =>
    onGateway(command(name, description))
      .requiredOption("--sign <key>", "the bank's key: a file, or a reference to a key in a device")
      .option("--print", "only print the signed order", false);
  type Source = Parameters<typeof import("./policy.ts").orderPolicy>[1];
  const order = (source: Source, options: ClusterCommandOptions<SignOptions>) =>
    withLazyCluster(options, async (open, output) =>
      (await import("./policy.ts")).orderPolicy(open, source, options, output),
    );
  signed("order", "Sign and send a change of a bank's access or controls.")
    .requiredOption("-f, --filename <file>", "YAML with the change, or - for standard input")
    .action((options) => order({ filename: options.filename }, options));
  signed("revoke", "End the access of systems, people or authorities, at every gateway within seconds.")
    .argument("<bic>", "the bank")
    .argument("<names...>", "their names, from `swarm bank policy show`")
    .option("--serial <hex...>", "end only their certificates with these serial numbers")
    .action((bic, names, options) => {
      const serials = options.serial?.map((serial: string) => serial.replaceAll(":", "").toUpperCase());
      return order({ kind: "revoke-access", bic, names, ...(serials && { serials }) }, options);
    });
  signed("cancel", "Cancel announced changes of controls.")
    .argument("<bic>", "the bank")
    .argument("<controls...>", "their names, from `swarm bank policy show`")
    .action((bic, controls, options) => order({ kind: "cancel-changes", bic, controls }, options));
}

/** Adds the commands of `swarm bank webhook`. */
export function addWebhookCommands({ command, onGateway, withLazyCluster }: CommandBuilder): void {
  const ofBank = (name: string, description: string) =>
    onGateway(command(name, description)).argument("<bic>", "the bank");
  ofBank("status", "Show a webhook's backlog, cursors and last errors.").action(
    (bic: string, options: ClusterCommandOptions<GatewayOptions>) =>
      withLazyCluster(options, async (open, output) =>
        (await import("./webhook.ts")).showWebhook(open, bic, options, output),
      ),
  );
  ofBank(
    "replay",
    "Start a stopped webhook at a cursor, or push a feed again. A cursor ahead of the webhook skips entries.",
  )
    .requiredOption("--from <cursor>", "cursor of that feed; 0 for its oldest entry")
    .option("--feed <name>", "name of the feed, from `swarm bank webhook status`", "feed")
    .action((bic: string, options: ClusterCommandOptions<ReplayOptions>) =>
      withLazyCluster(options, async (open, output) =>
        (await import("./webhook.ts")).replayWebhook(open, bic, options, output),
      ),
    );
}
