/** Commands on proofs, trust anchors, forks and archives. Each command's code is loaded only when it runs. */
import { Option } from "commander";
import type { TrustOptions } from "../cluster/trusted-chain.ts";
import { collectUrls, parseFingerprint, parseName, parseUrl, trustingPeriodOption } from "../parsing/arguments.ts";
import type { ClusterCommandOptions, CommandBuilder } from "../parsing/command-builder.ts";
import { onValidators, withProofToVerify, withTrust } from "../parsing/shared-options.ts";
import type { ProofOptions } from "./fetch-proof-command.ts";
import type { RefreshOptions } from "./refresh-proof.ts";
import type { AnchorOptions } from "./trust-anchor-commands.ts";
import type { VerifyArchiveOptions } from "./verify-archive.ts";
import type { VerifyChainOptions } from "./verify-chain.ts";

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
  onFile("show", "Show an anchor's fingerprint and when it expires, offline.")
    .option("--metrics", "print its deadline in Prometheus' text format, for the alert RenewalDue")
    .action((file: string, options: ClusterCommandOptions<TrustOptions & { readonly metrics?: boolean }>) =>
      run(options, async (output) => (await load()).showAnchor(file, options, output)),
    );
}

/** Adds `fetch`, `verify` and `refresh` of `swarm proof fetch`. */
export function addProofCommands({ command, onSwarm, withLazyCluster }: CommandBuilder): void {
  onValidators(onSwarm(command("fetch", "Fetch the proof that a payment settled.")))
    .argument("<uetr>", "UETR of the payment or, if it has none of its own, its paymentId")
    .option(
      "--archive <url>",
      "URL of the archive, for payments that validators no longer keep; default: the devnet's",
      parseUrl,
    )
    .option("--from <bic>", "the sender, if several banks paid with this UETR")
    .addOption(
      new Option(
        "--type <message>",
        "tells a cover from its pacs.008; default: the first of these that has settled",
      ).choices(["pacs.008", "pacs.009", "camt.050"]),
    )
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
