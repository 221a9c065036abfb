/** `docs/reference/cli.md`, generated from the commands and their JSON output. */
import type { Argument, Command, Option } from "commander";
import { z } from "zod";
import { outputSchemas } from "./json-outputs.ts";
import { exitMeanings } from "./output/exit-codes.ts";
import { commandsOf, nameOf } from "./parsing/command-tree.ts";
import { createProgram } from "./program.ts";

/** Path from the repository's root, and the file's content. */
export function cliDocuments(): readonly { readonly path: string; readonly content: string }[] {
  return [{ path: "docs/reference/cli.md", content: renderPage(createProgram().commands) }];
}

function renderPage(program: Command): string {
  return `<!-- Made by \`npm run generate\` from cli/. -->
# The command line: \`swarm\` and \`kubectl swarm\`

\`swarm\` manages swarms through the Kubernetes API, on this machine (\`npm start\`) and in a cluster. For Linux the plugin is [one file of a release](../operations/install.md#the-plugin). From the repository run \`npx swarm\`; \`npm link\` puts \`swarm\` into the PATH, together with \`kubectl-swarm\`, which makes it the plugin \`kubectl swarm\`, and \`kubectl_complete-swarm\`, which completes the plugin's arguments.

**Finding a command.** A first payment and the first minutes of an incident need one word, as in \`swarm submit\` and \`swarm status\`. Every other command follows the noun that it is about, as in \`swarm proof verify\`. \`--help\` after a noun lists its commands.

${renderOverview(program)}

**Which API server.** The first of these that exists: \`--kubeconfig FILE\`; \`KUBECONFIG\`; \`kubeconfig\` in \`SWARM_DIR\` (default \`.swarm\`), which the devnet writes there (used only if it leads to this machine and runs no program); \`~/.kube/config\`; the service account of the pod that \`swarm\` runs in. \`kubectl swarm\` skips the third: it uses kubectl's cluster. So does \`swarm\` with \`--context\`, \`--cluster\` or \`--server\`.

**Kubeconfigs** are read and merged by kubectl's rules, with token files, exec plugins, proxies and impersonation. For \`auth-provider: oidc\`, kubectl is run to renew the token. These flags of kubectl work too, after the command's name: \`--as\`, \`--as-group\`, \`--as-uid\`, \`--cluster\`, \`--user\`, \`--server\`, \`--token\`, \`--client-certificate\`, \`--client-key\`, \`--certificate-authority\`, \`--tls-server-name\`, \`--insecure-skip-tls-verify\` and \`--request-timeout\`. Where \`--as\` names a bank, as in \`submit\`, kubectl's is \`--as-user\`.

**Live figures.** Heights in \`swarm status\` are what validators report about themselves at the moment. In a cluster they are requested through the API server (\`get\` on \`pods/proxy\`); without that permission, or without a response, they are unknown and everything else is shown.

**Payments and proofs.** Commands that ask a gateway, validators or archivers connect directly on this machine. In a cluster they forward a port through the API server, and present a certificate of the swarm. At validators and archivers that is [the reader's](../operations/operator.md#give-people-read-access), which submits nothing and reads no names or accounts of customers. At gateways it is the trial client's, which only a swarm with \`trialKeys\` has. With \`--cert\`, \`--key\` and \`--ca\` they present yours instead, and read no Secret; a gateway with \`spec.gateway.tls\` needs that. \`--gateway\` and \`--validator\` bypass the API server. \`proof verify\` trusts the anchor of \`--anchor\` or \`--genesis\`, or else the one that the API server has, for 14 days. Fetch a proof within the duplicate window of its payment: validators find it only for so long. [Prove a payment](../integration/proofs.md) shows how to keep anchors and proofs current.

**The console.** \`console\` serves the devnet's page on 127.0.0.1 until Ctrl-C. It has no route that changes anything, so held payments are left to \`bank holds\`. The address that it prints ends in a token, which is new at each start. Without it, neither another web site nor another user of your machine can read the page.

**The desk.** \`desk\` serves [one bank's page](../integration/desk.md) in the same way, and can move money with your certificate. It and the commands of \`bank\` that give an order fix the order's id before they send it. Those commands exit with 0 once the order is accepted, even if it still waits, and with 7 if its outcome is unknown: then repeat them with \`--id\`.

**Has the chain forked?** \`chain verify\` asks every validator of the swarm for its newest final block, and validators that are ahead for their blocks at the others' heights; in a fork it finds the first blocks that differ. It verifies each certificate against the validator set that handovers lead to, from the swarm's published anchor or from genesis; blocks without proof do not count. In a cluster it asks validators through the API server, like \`status\`. With \`--genesis\` and \`--checkpoint\`, and without a name, it works offline.

**Rollouts.** \`rollout promote\`, \`pause\`, \`resume\` and \`rollback\` write an order into the annotation \`validatorswarm.io/rollout\`: \`<word> <revision> <moment>\`. Only the last order counts, and only for the current rollout.

**Colours** are used on a terminal unless \`NO_COLOR\` is set.

## Permissions
Each command needs these RBAC permissions in the namespace:

| command | permissions |
|---|---|
| \`apply\` | \`get\`, \`create\`, \`patch\` on the kinds in the files |
| \`status\` | \`get\`, \`list\` (\`--watch\`: \`watch\`) on \`validatorswarms\`; for pods and heights \`list\` (\`watch\`) on \`pods\` and \`get\` on \`pods/proxy\`; \`list\` (\`watch\`) on exports and agents to show those |
| \`scale\` | \`get\` on \`validatorswarms\`, \`patch\` on \`validatorswarms\`; \`--wait\`: \`list\`, \`watch\` |
| \`replace\` | \`list\`, \`patch\` on \`validatorswarms\` |
| \`rollout restart\`, \`hibernate\`, \`wake\`, \`chain confirm-date\` | \`get\`, \`patch\` on \`validatorswarms\` |
| \`rollout promote\`, \`rollout pause\`, \`rollout resume\`, \`rollout rollback\` | the same; \`--wait\`: \`list\`, \`watch\` |
| \`explain\` | \`get\` on \`validatorswarms\` and \`configmaps\` |
| \`logs\` | \`get\`, \`list\` on \`pods\`, \`get\` on \`pods/log\` |
| \`report\` | \`get\` on \`validatorswarms\`. It includes as much as these allow: \`list\` on the kinds of a swarm's objects and on \`events\`, \`get\` on \`pods/log\`, and the same for \`pods\` and \`deployments\` in the operator's namespace. It reads no Secret |
| \`delete\` | \`get\`, \`delete\` on \`validatorswarms\`; \`--wait\`: \`list\`, \`watch\` |
| \`site card\`, \`site invite\` | \`get\` on \`validatorswarms\` and \`configmaps\`; with \`-f\` those of \`apply\` |
| \`site join\` | \`get\` on \`validatorswarms\`; \`get\`, \`create\`, \`patch\` on \`configmaps\` |
| \`site found\` | none for cards; for manifests those of \`site card\` and \`site join\`; \`--from\`: \`get\` on \`swarmcheckpoints\`, and with a manifest \`list\` on \`validatorswarms\` |
| \`governance proposals\` | \`get\` on \`validatorswarms\`; to show what a proposal changes, here and below, \`get\` on \`configmaps\` |
| \`governance propose\`, \`governance approve\`, \`governance approve-keys\`, \`governance relay\`, \`governance order\` | \`get\`, \`list\`, \`watch\`, \`patch\` on \`validatorswarms\` |
| \`proof fetch\` | \`get\` (without \`--swarm\`: \`list\`) on \`validatorswarms\`, \`list\` on \`pods\`, \`get\` and \`create\` on \`pods/portforward\`, \`get\` on the Secret \`NAME-reader-tls\`; none with \`--validator\` |
| \`submit\`, \`balance\`, \`desk\`, \`bank\` | those of \`proof fetch\`, and without \`--cert\` also the Secret \`NAME-institutions\`; none with \`--gateway\`, \`--offline\` |
| \`netting prefund\`, \`netting notice\` | those of \`proof fetch\`, but without \`--cert\` the Secret is \`NAME-agent-tls\` |
| \`console\` | those of \`proof fetch\`; \`list\`, \`watch\` on \`validatorswarms\`, \`pods\` and \`configmaps\` |
| \`chaos\` | those of \`console\`, with the Secret \`NAME-gateway-tls\` in place of the reader's; \`get\` on \`pods/log\` and on the Secret with the banks' keys; \`create\`, \`list\`, \`watch\`, \`delete\` on the experiments' kinds in \`chaos-mesh.org\`; for \`nodeSelectors\`, \`list\` on \`nodes\`; for the symptoms \`cpu\` and \`memory\`, \`list\` on \`pods.metrics.k8s.io\`. If it may also list and execute in Chaos Mesh's daemons, it checks their kernels first |
| \`proof verify\` | \`get\` on \`configmaps\`, without \`--swarm\` \`list\` on \`validatorswarms\`; none with \`--anchor\` or \`--genesis\`, which work offline |
| \`proof refresh\`, \`proof anchor\`, and others with \`--validator\` | those of \`proof fetch\` and \`proof verify\` |
| \`chain verify\` | \`get\` on \`configmaps\` and \`pods/proxy\`, \`list\` on \`pods\`, \`get\` (without a name: \`list\`) on \`validatorswarms\` |

## Options of all commands
| | |
|---|---|
${sharedOptions(program).join("\n")}

## Exit codes
| code | meaning |
|---|---|
${exitMeanings.map(([code, meaning]) => `| ${code} | ${meaning} |`).join("\n")}

If a command does several things, the first failure decides.

## Output for programs
\`--output json\` writes one JSON document to standard output; \`logs\`, \`chaos\`, \`audit show\`, \`audit residency\` and \`status --watch\` write one per line (NDJSON). Human-readable messages go to standard error. Later versions may add fields; they never rename or remove one, or change its meaning.

${commandsOf(program).map(renderSection).join("\n")}`;
}

/** Returns a table of the first words, with links to the sections of the commands under each. */
function renderOverview(program: Command): string {
  const link = (command: Command, label: string) => `[${label}](#${nameOf(command).replaceAll(" ", "-")})`;
  const rows = program.commands.map((first) => {
    const inner = commandsOf(first).map((each) => link(each, nameOf(each).slice(first.name().length + 1)));
    const word = `\`${first.name()}\``;
    return `| ${inner.length === 0 ? link(first, word) : word} | ${first.description()} | ${inner.join(", ")} |`;
  });
  return ["| first word | purpose | commands |", "|---|---|---|", ...rows].join("\n");
}

function renderSection(command: Command): string {
  const name = nameOf(command);
  const schema = Object.entries(outputSchemas).find(([word]) => word === name)?.[1];
  return `## ${name}
${command.description()}

\`\`\`
${["swarm", name, ...command.registeredArguments.map(argumentName), ...requiredFlags(command), ...optionsPlaceholder(command)].join(" ")}
\`\`\`
${renderInputs(command)}${schema === undefined ? "" : `\nJSON:\n\n| field | type | meaning |\n|---|---|---|\n${rowsOf(schema).join("\n")}\n`}`;
}

const argumentName = (argument: Argument) => (argument.required ? `<${argument.name()}>` : `[${argument.name()}]`);
const requiredFlags = ({ options }: Command) =>
  options.filter(({ mandatory }) => mandatory).map(({ flags }) => flags.replace(/^-\w, /, ""));
const optionsPlaceholder = ({ options }: Command) => (options.some(({ mandatory }) => !mandatory) ? ["[options]"] : []);

/** Options that every command shares, or every command that uses an API server. */
const shared = new Set(["output", "json", "kubeconfig", "context", "namespace", "swarm"]);

function sharedOptions(program: Command): readonly string[] {
  const all = commandsOf(program)
    .flatMap(({ options }) => options)
    .filter((option) => shared.has(option.attributeName()));
  return [...new Set(all.map(optionRow))];
}

function renderInputs({ registeredArguments, options }: Command): string {
  const rows = [
    ...registeredArguments.map(argumentRow),
    ...options.filter((option) => !option.hidden && !shared.has(option.attributeName())).map(optionRow),
  ];
  return rows.length === 0 ? "" : `\n| | |\n|---|---|\n${rows.join("\n")}\n`;
}

const cell = (text: string) => text.replaceAll("|", "\\|");

function argumentRow(argument: Argument): string {
  const choices = argument.argChoices ? `: ${argument.argChoices.join(", ")}` : "";
  return `| \`${cell(argument.name())}\` | ${cell(argument.description + choices)} |`;
}

function optionRow({ flags, description, mandatory, defaultValue, argChoices }: Option): string {
  const notes = [
    ...(argChoices ? [argChoices.join(" or ")] : []),
    ...(mandatory ? ["needed"] : []),
    ...(defaultValue === undefined || typeof defaultValue === "boolean" ? [] : [`default ${defaultValue}`]),
  ];
  return `| \`${cell(flags)}\` | ${cell(description)}${notes.length > 0 ? ` (${notes.join("; ")})` : ""} |`;
}

/** The subset of JSON Schema that zod emits for these schemas. */
interface Schema {
  readonly type?: string;
  readonly description?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly items?: Schema;
  readonly enum?: readonly string[];
  readonly anyOf?: readonly Schema[];
}

function rowsOf(schema: z.ZodType): readonly string[] {
  return fieldsOf(z.toJSONSchema(schema) as Schema, "");
}

function fieldsOf({ properties = {}, required = [] }: Schema, prefix: string): readonly string[] {
  return Object.entries(properties).flatMap(([name, field]) => {
    const path = `${prefix}${name}`;
    const { value, nullable } = unwrapNullable(field);
    const type = `${typeOf(value)}${nullable ? " or null" : ""}${required.includes(name) ? "" : ", optional"}`;
    const row = `| \`${path}\` | ${type} | ${cell(field.description ?? value.description ?? "")} |`;
    const inner = value.items ? fieldsOf(value.items, `${path}[].`) : fieldsOf(value, `${path}.`);
    return [row, ...inner];
  });
}

function unwrapNullable(field: Schema): { readonly value: Schema; readonly nullable: boolean } {
  const others = field.anyOf?.filter(({ type }) => type !== "null") ?? [];
  const [only] = others;
  return only ? { value: only, nullable: true } : { value: field, nullable: false };
}

function typeOf({ type, items, enum: words }: Schema): string {
  if (words) return words.map((word) => `\`${word}\``).join(", ");
  if (type === "array") return items?.properties ? "list" : `list of ${items ? typeOf(items) : "values"}`;
  return type === "string" ? "text" : (type ?? "");
}
