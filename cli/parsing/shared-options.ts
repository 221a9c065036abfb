/** Options that the commands of several folders share. */
import { type Command, Option } from "commander";
import { collectUrls, parsePerson, trustingPeriodOption } from "./arguments.ts";

/** Adds the options that say who acts at a gateway. */
export const withPerson = (target: Command) =>
  target
    .option("--as <bic>", "your bank; default: the only one of your certificate")
    .addOption(
      new Option("--person <name>", "on the devnet, which asks for no certificate: your name in the bank's policy")
        .argParser(parsePerson)
        .conflicts("cert"),
    );

/** Adds the options with which a command reaches validators without the API server. */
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

/** Adds the options that say what a verification trusts. */
export const withTrust = (target: Command) =>
  target
    .addOption(
      new Option("--anchor <file>", "trust anchor; default: the swarm's, from the API server").conflicts("genesis"),
    )
    .option("--genesis <file>", "genesis document, which is an anchor for the chain's first trusting period")
    .option(...trustingPeriodOption);

/** Adds the argument and option of a command that verifies a saved proof. */
export const withProofToVerify = (command: Command): Command =>
  command
    .argument("<file>", "file with the proof, or - for standard input")
    .option(
      "--sealed",
      "also require a chain of post-quantum seals from the anchor; the default anchor is then genesis",
    );
