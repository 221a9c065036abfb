/** Commands on payments and their proofs. Each command's code is loaded only when it runs. */
import { Option } from "commander";
import type { GatewayOptions } from "../cluster/find-swarm-endpoints.ts";
import { collectUrls, parseName, parseSeconds } from "../parsing/arguments.ts";
import type { ClusterCommandOptions, CommandBuilder } from "../parsing/command-builder.ts";
import type { ProofOptions } from "./fetch-proof-command.ts";
import type { SubmitOptions } from "./submit.ts";
import type { CheckOptions } from "./validate-payment-files.ts";
import type { VerifyChainOptions } from "./verify-chain.ts";
import type { VerifyOptions } from "./verify-proof.ts";

/** Adds the commands that use a gateway. */
export function addPaymentCommands({ command, onGateway, withLazyCluster }: CommandBuilder): void {
  onGateway(command("submit", "Send a pacs.008 file to the gateway and show the pacs.002 that answers it."))
    .argument("<file>", "pacs.008 file in XML, or - for standard input")
    .option("--as <bic>", "institution that sends the file; default: its instructing agent")
    .option("--today", "replace the file's settlement date by today's", false)
    .option("--no-wait", "return once the payments are accepted, before they are settled")
    .option("--timeout <seconds>", "how long to wait for settlement", parseSeconds, 60)
    .action((file: string, options: ClusterCommandOptions<SubmitOptions & GatewayOptions>) =>
      withLazyCluster(options, async (open, output) =>
        (await import("./submit.ts")).submitPayments(open, file, options, output),
      ),
    );
  onGateway(command("check", "Check pacs.008 files as the gateway would, without sending them."))
    .argument("<files...>", "pacs.008 files in XML, or - for standard input")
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
  onGateway(command("balance", "Show a bank's balances and limits, and what it has paid today."))
    .argument("[bic]", "BIC of the bank; default: the only bank of the client certificate")
    .action((bic: string | undefined, options: ClusterCommandOptions<GatewayOptions>) =>
      withLazyCluster(options, async (open, output) =>
        (await import("./balance.ts")).showBalance(open, bic, options, output),
      ),
    );
}

/** Adds the commands on proofs. */
export function addProofCommands({ command, onCluster, onSwarm, withLazyCluster }: CommandBuilder): void {
  onSwarm(command("proof", "Fetch the proof that a payment settled."))
    .argument("<uetr>", "UETR of the payment")
    .option("-o, --out <file>", "file for the proof, - for standard output; default: UETR.proof")
    .addOption(
      new Option("--validator <urls...>", "RPC addresses of a cluster's validators")
        .argParser(collectUrls)
        .conflicts("swarm"),
    )
    .action((uetr: string, options: ClusterCommandOptions<ProofOptions>) =>
      withLazyCluster(options, async (open, output) =>
        (await import("./fetch-proof-command.ts")).showProof(open, uetr, options, output),
      ),
    );
  onSwarm(command("verify-proof", "Verify a proof offline, from the genesis document alone."))
    .argument("<file>", "file with the proof, or - for standard input")
    .option("--genesis <file>", "trusted genesis document; default: the swarm's, from the API server")
    .action((file: string, options: ClusterCommandOptions<VerifyOptions>) =>
      withLazyCluster(options, async (open, output) =>
        (await import("./verify-proof.ts")).verifyProofFile(open, file, options, output),
      ),
    );
  onCluster(command("verify-chain", "Check whether the chain has forked: compare the final blocks of all validators."))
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
