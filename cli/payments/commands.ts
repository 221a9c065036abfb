/** Commands on payments and their proofs. Each command's code is loaded only when it runs. */

import { type Command, Option } from "commander";
import type { GatewayOptions } from "../cluster/find-swarm-endpoints.ts";
import type { TrustOptions } from "../cluster/trusted-chain.ts";
import {
  collectUrls,
  parseCount,
  parseDay,
  parseFingerprint,
  parseName,
  parseSeconds,
  parseUrl,
  trustingPeriodOption,
} from "../parsing/arguments.ts";
import type { ClusterCommandOptions, CommandBuilder } from "../parsing/command-builder.ts";
import { withProofToVerify } from "../parsing/command-builder.ts";
import type { BalanceOptions } from "./balance.ts";
import type { ProofOptions } from "./fetch-proof-command.ts";
import type { FindOptions } from "./find-payments.ts";
import type { DeskOptions } from "./holds.ts";
import type { RefreshOptions } from "./refresh-proof.ts";
import type { StatementOptions } from "./statement.ts";
import type { SubmitOptions } from "./submit.ts";
import type { AnchorOptions } from "./trust-anchor-commands.ts";
import type { CheckOptions } from "./validate-payment-files.ts";
import type { VerifyArchiveOptions } from "./verify-archive.ts";
import type { VerifyChainOptions } from "./verify-chain.ts";
import type { ReplayOptions } from "./webhook.ts";

/** Adds `submit` and `balance`. */
export function addPaymentCommands({ command, onGateway, withLazyCluster }: CommandBuilder): void {
  onGateway(command("submit", "Send an ISO 20022 document, such as a payment, return or recall, and show the answer."))
    .argument("<file>", "ISO 20022 document in XML, or - for standard input")
    .option("--as <bic>", "institution that sends the file; default: its instructing agent")
    .option("--today", "replace the file's settlement date by today's", false)
    .option("--no-wait", "return once the payments are accepted, before they are settled")
    .option("--timeout <seconds>", "how long to wait for settlement", parseSeconds, 60)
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
    .option("--today", "replace the files' settlement dates by today's", false)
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
  onGateway(command("payments", "Find a bank's payments, with their recalls and returns."))
    .argument("[reference]", "UETR, TxId, EndToEndId, InstrId, RtrId or MsgId")
    .option("--as <bic>", "the bank; default: the only one of the client certificate")
    .option("--date <date>", "business date", parseDay)
    .option("--counterparty <bic>", "the other bank")
    .option("--amount <decimal>", "amount, such as 1250.00")
    .option("--currency <code>", "currency, such as EUR")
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
    release: "Release a held payment, which then settles, waits or fails like any other.",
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
  ofBank("replay", "Push a feed again from a cursor. A cursor ahead of the webhook skips entries.")
    .requiredOption("--from <cursor>", "cursor of that feed; 0 for its oldest entry")
    .option("--feed <name>", "name of the feed, from `swarm bank webhook status`", "feed")
    .action((bic: string, options: ClusterCommandOptions<ReplayOptions>) =>
      withLazyCluster(options, async (open, output) =>
        (await import("./webhook.ts")).replayWebhook(open, bic, options, output),
      ),
    );
}

export const onValidators = (target: Command) =>
  target
    .addOption(
      new Option("--validator <urls...>", "RPC addresses of validators; default: the swarm's")
        .argParser(collectUrls)
        .conflicts("swarm"),
    )
    .option("--cert <file>", "client certificate for the validators, PEM")
    .option("--key <file>", "private key of the client certificate, PEM")
    .option("--ca <file>", "certificate authority of the validators, PEM");

export const withTrust = (target: Command) =>
  target
    .addOption(
      new Option("--anchor <file>", "trust anchor; default: the swarm's, from the API server").conflicts("genesis"),
    )
    .option("--genesis <file>", "genesis document, which is an anchor for the chain's first trusting period")
    .option(...trustingPeriodOption);

/** Adds the commands of `swarm proof anchor`. */
export function addAnchorCommands({ command, onSwarm, withLazyCluster, run }: CommandBuilder): void {
  const load = () => import("./trust-anchor-commands.ts");
  const onFile = (name: string, description: string) =>
    command(name, description)
      .argument("<file>", "anchor file")
      .option(...trustingPeriodOption);
  const moving = (name: string, description: string) =>
    onValidators(onSwarm(onFile(name, description)))
      .option(
        "--fingerprint <hex>",
        "fingerprint of today's validator set, from members that you trust; needed once trust has expired",
        parseFingerprint,
      )
      .option("--sealed", "follow post-quantum seals instead of BLS signatures, now and in every later update");
  moving("create", "Write an anchor file with today's validator set.")
    .option(
      "--genesis <file>",
      "trusted genesis document to start from; default: the swarm's anchor, from the API server",
    )
    .action((file: string, options: ClusterCommandOptions<AnchorOptions>) =>
      withLazyCluster(options, async (open, output) => (await load()).createAnchor(open, file, options, output)),
    );
  moving("update", "Move an anchor to today's validator set, verifying every step. Run this daily.").action(
    (file: string, options: ClusterCommandOptions<AnchorOptions>) =>
      withLazyCluster(options, async (open, output) => (await load()).updateAnchor(open, file, options, output)),
  );
  onFile("show", "Show an anchor's fingerprint and when it expires, offline.").action(
    (file: string, options: ClusterCommandOptions<TrustOptions>) =>
      run(options, async (output) => (await load()).showAnchor(file, options, output)),
  );
}

/** Adds `fetch`, `verify` and `refresh` of `swarm proof fetch`. */
export function addProofCommands({ command, onSwarm, withLazyCluster }: CommandBuilder): void {
  onValidators(onSwarm(command("fetch", "Fetch the proof that a payment settled.")))
    .argument("<uetr>", "UETR of the payment")
    .option(
      "--archive <url>",
      "URL of the archive, for payments that validators no longer keep; default: the devnet's",
      parseUrl,
    )
    .option("--from <bic>", "the sender, if several banks paid with this UETR")
    .option("-o, --out <file>", "file for the proof, - for standard output; default: UETR.proof")
    .action((uetr: string, options: ClusterCommandOptions<ProofOptions>) =>
      withLazyCluster(options, async (open, output) =>
        (await import("./fetch-proof-command.ts")).showProof(open, uetr, options, output),
      ),
    );
  withProofToVerify(withTrust(onSwarm(command("verify", "Verify a proof offline, from a trust anchor alone.")))).action(
    (file: string, options: ClusterCommandOptions<TrustOptions>) =>
      withLazyCluster(options, async (open, output) =>
        (await import("./verify-proof.ts")).verifyProofFile(open, file, options, output),
      ),
  );
  withTrust(onValidators(onSwarm(command("refresh", "Link a saved proof to a block of today's validators."))))
    .argument("<file>", "file with the proof")
    .option("--sealed", "add a post-quantum seal; one covers a payment within about a minute")
    .option("-o, --out <file>", "file for the new proof; default: the same file")
    .option(
      "--archive <url>",
      "URL of the archive, which is asked after the validators; default: the devnet's",
      parseUrl,
    )
    .action((file: string, options: ClusterCommandOptions<RefreshOptions>) =>
      withLazyCluster(options, async (open, output) =>
        (await import("./refresh-proof.ts")).refreshProofFile(open, file, options, output),
      ),
    );
}

/** Adds `swarm chain verify`. */
export function addVerifyChainCommand({ command, onCluster, withLazyCluster }: CommandBuilder): void {
  onCluster(command("verify", "Check whether the chain has forked: compare the final blocks of all validators."))
    .argument("[name]", "name of the swarm; default: the only one, or none with --member or --checkpoint", parseName)
    .addOption(
      new Option("--member <urls...>", "addresses of the metrics ports of validators that run elsewhere").argParser(
        collectUrls,
      ),
    )
    .option(
      "--checkpoint <locations...>",
      "also compare checkpoints: folders, or configurations of the checkpoint program",
    )
    .option("--genesis <file>", "trusted genesis document; default: the swarm's, from the API server")
    .action((named: string | undefined, options: ClusterCommandOptions<VerifyChainOptions>) =>
      withLazyCluster(options, async (open, output) =>
        (await import("./verify-chain.ts")).verifyChain(open, named, options, output),
      ),
    );
}

/** Adds `swarm audit verify-archive`. */
export function addVerifyArchiveCommand({ command, onSwarm, withLazyCluster }: CommandBuilder): void {
  withTrust(
    onValidators(
      onSwarm(command("verify-archive", "Read a whole archive, and name every changed, missing or truncated object.")),
    ),
  )
    .argument("<location>", "folder with the archive, or a JSON file with its `destination`")
    .option("--signer <key>", "public key that must have signed the newest head; default: as validators report")
    .addOption(new Option("--offline", "do not compare with validators, as for an old copy").conflicts("validator"))
    .action((location: string, options: ClusterCommandOptions<VerifyArchiveOptions>) =>
      withLazyCluster(options, async (open, output) =>
        (await import("./verify-archive.ts")).showArchiveVerdict(open, location, options, output),
      ),
    );
}
