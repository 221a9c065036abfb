/** kubectl's flags for choosing a server and an identity. Their values are the fields of `AccessOptions`. */
import { type Command, InvalidArgumentError, Option } from "commander";

const collect = (text: string, before: readonly string[] = []) => [...before, text];

/** Returns ms. A bare number means seconds. */
function parseTimeout(text: string): number {
  const units: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };
  const duration = /^\d+$/.test(text) ? `${text}s` : text;
  const parts = [...duration.matchAll(/(\d+(?:\.\d+)?)(ms|s|m|h)/g)];
  if (parts.length === 0 || parts.map(([part]) => part).join("") !== duration)
    throw new InvalidArgumentError("Use a duration such as 30s.");
  return parts.reduce((sum, [, count, unit = ""]) => sum + Number(count) * (units[unit] ?? 0), 0);
}

/** Adds the flags, which the help only lists. Call it last: some commands have an `--as` of their own, for a bank. */
export function addKubectlFlags(command: Command): void {
  const isAsTaken = command.options.some(({ long }) => long === "--as");
  const asUser = new Option(isAsTaken ? "--as-user <name>" : "--as <name>", "user to act as");
  asUser.attributeName = () => "asUser";
  const options = [
    asUser,
    new Option("--as-group <name>", "group to act as; repeatable").argParser(collect),
    new Option("--as-uid <uid>", "UID to act as"),
    new Option("--cluster <name>", "cluster in the kubeconfig"),
    new Option("--user <name>", "user in the kubeconfig"),
    new Option("-s, --server <url>", "URL of the API server"),
    new Option("--token <token>", "bearer token for the API server"),
    new Option("--client-certificate <file>", "client certificate for the API server"),
    new Option("--client-key <file>", "private key of that certificate"),
    new Option("--certificate-authority <file>", "authority of the API server"),
    new Option("--tls-server-name <name>", "name in the API server's certificate"),
    new Option("--insecure-skip-tls-verify", "accept any certificate of the API server"),
    new Option("--request-timeout <duration>", "time limit of each request").argParser(parseTimeout),
  ];
  for (const option of options) command.addOption(option.hideHelp());
  // An optional value would swallow the next argument, so each spelling is a flag of its own.
  for (const insecureSkipTlsVerify of [true, false]) {
    const spelled = new Option(`--insecure-skip-tls-verify=${insecureSkipTlsVerify}`, "the same with a value");
    command.addOption(spelled.implies({ insecureSkipTlsVerify }).hideHelp());
  }
  const listed = `${asUser.long}, --user, --cluster, --server, --token`;
  command.addHelpText("after", `\nkubectl's other flags for the connection work too, such as ${listed}.`);
}
