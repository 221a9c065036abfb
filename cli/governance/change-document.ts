/**
 * Parses changes that people write for `swarm governance propose` and `swarm governance order`: the action of a governance transaction (docs/operations/governance.md),
 * with amounts in major units.
 */
import { parse, stringify } from "yaml";
import { formatMinorUnits } from "../../gateway/iso20022/money.ts";
import { minorUnits } from "../../operator/api/spec/amounts.ts";
import { issueToProblems } from "../../operator/api/validation-errors.ts";
import { isRecord, type JsonRecord, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import { currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import { moneySettings } from "../../protocol/ledger/state/accounts/settings.ts";
import { type Action, type ActionDocument, actionSchema } from "../../protocol/ledger/state/governance/action.ts";
import { keyProofSchema } from "../../protocol/ledger/state/governance/key-proof.ts";
import { readInput } from "../client/read-file.ts";
import { type Failed, failed } from "../cluster/api-error-messages.ts";
import { exitCodes } from "../output/exit-codes.ts";

const kinds: readonly string[] = actionSchema.options.map(({ shape }) => shape.kind.value);

type Change = { readonly kind: "change"; readonly action: Action } | Failed;

export interface ChangeOptions {
  /** YAML file with the change. */
  readonly filename?: string;
  /** `BIC:CURRENCY` or `BIC:CURRENCY:BALANCE`. */
  readonly account?: readonly string[];
  readonly threshold?: number;
  /** Files with one proof of a governance key each. */
  readonly proof?: readonly string[];
}

const usageError = (reason: string) => failed(exitCodes.usage, reason);

/** Whether a link may trust another chain depends on the hub and all its shards, and a ledger sees only itself. */
const uncheckedLink = usageError(
  "trusting: Replacing a link's chain unchecked could credit money twice. Run: swarm link renew HUB --sign KEY",
);

/** Reads the change that a command line names: `admit CARD`, `expel SITE`, `cancel ID`, or a file. */
export function readProposedChange(words: readonly string[], options: ChangeOptions): Change {
  const change = readNamedChange(words, options);
  if (change.kind === "change" && change.action.kind === "set-link" && change.action.trusting) return uncheckedLink;
  return change.kind === "change" && options.proof ? withProofs(change.action, options.proof) : change;
}

function withProofs(action: Action, files: readonly string[]): Change {
  if (action.kind !== "set-governance" && action.kind !== "change-site")
    return usageError("--proof belongs to set-governance or change-site.");
  const proofs = [...(action.proofs ?? [])];
  for (const file of files) {
    const proof = keyProofSchema.safeParse(readInput(file)?.toString("utf8").trim()).data;
    if (!proof) return usageError(`${file} cannot be read, or is not what \`swarm key prove\` has printed.`);
    proofs.push(proof);
  }
  return { kind: "change", action: { ...action, proofs } };
}

function readNamedChange(words: readonly string[], { filename, account, threshold }: ChangeOptions): Change {
  const [verb, subject = ""] = words;
  if (filename !== undefined && !verb && !account && threshold === undefined) return withYaml(filename, readChange);
  const isShort = filename === undefined && words.length === 2;
  if (isShort && verb === "expel" && !account) return readChange({ kind: "expel-site", site: subject, threshold });
  if (isShort && verb === "cancel" && !account && threshold === undefined)
    return readChange({ kind: "cancel-proposal", proposal: subject });
  if (!isShort || verb !== "admit")
    return usageError(
      "Name one change: admit CARD [--account …] [--threshold N], expel SITE [--threshold N], cancel ID, or -f FILE.",
    );
  const accounts = account?.map((each) => {
    const [institution, currency, ...balance] = each.split(":");
    return { institution, currency, openingBalance: balance.join(":") || "0" };
  });
  return withYaml(subject, (card) => readChange({ kind: "admit-site", card, accounts, threshold }));
}

/** Reads a YAML file with a list of changes. */
export const readChangeList = (file: string) =>
  withYaml(file, (documents) => {
    if (!Array.isArray(documents)) return usageError(`${file} must hold a list of changes.`);
    const actions: Action[] = [];
    for (const [i, document] of documents.entries()) {
      const change = readChange(document);
      if (change.kind === "failed") return usageError(`${file}, change ${i + 1}: ${change.reason}`);
      actions.push(change.action);
    }
    return { kind: "changes", actions } as const;
  });

function withYaml<Result>(file: string, use: (document: unknown) => Result): Result | Failed {
  const text = readInput(file)?.toString("utf8");
  if (text === undefined) return usageError(`${file} cannot be read.`);
  let document: unknown;
  try {
    document = parse(text, { maxAliasCount: 100 });
  } catch (error) {
    return usageError(`${file} is not valid YAML: ${error instanceof Error ? error.message.split("\n")[0] : error}`);
  }
  return use(document);
}

export function readChange(document: unknown): Change {
  if (!isRecord(document) || !kinds.includes(textAt(document, "kind")))
    return usageError(`kind: Must be one of ${kinds.join(", ")}.`);
  // A card is signed as it is, with amounts in minor units.
  const { card, ...written } = document;
  const inexact: string[] = [];
  const converted = mapAmounts(written, (amount, digits) => {
    const isAmount = digits !== undefined && /^\d{1,15}(\.\d+)?$/.test(amount);
    const minor = isAmount ? minorUnits(amount, digits) : undefined;
    if (minor === undefined) inexact.push(amount);
    return minor ?? "0";
  });
  if (inexact.length > 0)
    return usageError(`${inexact.join(", ")}: Must be an amount of the currency, such as 25000000.00.`);
  const parsed = actionSchema.safeParse(card === undefined ? converted : { ...converted, card }, { reportInput: true });
  if (parsed.success) return { kind: "change", action: parsed.data };
  const problems = parsed.error.issues.flatMap(issueToProblems).map(({ field, message }) => `${field}: ${message}`);
  return usageError(problems.join("\n"));
}

/** The action as YAML, to show to those who sign it. */
export const formatChange = (action: ActionDocument): string =>
  stringify(mapAmounts(action, (amount, digits = 0) => formatMinorUnits(BigInt(amount), digits))).trimEnd();

const amountFields = new Set([
  "amount",
  "openingBalance",
  // A delegate's limits have the same names as an account's.
  ...moneySettings,
  "exemptToday",
  "paymentLimit",
  "cycleLimit",
  "withdraw",
]);

/** Replaces every amount, at any depth. `digits` are the decimals of the currency beside or above it. */
function mapAmounts(
  value: JsonRecord,
  write: (amount: string, digits: number | undefined) => string,
  outer?: number,
): JsonRecord {
  const digits = currencyOf(textAt(value, "currency"))?.digits ?? outer;
  const rewritten = (field: unknown): unknown => {
    if (Array.isArray(field)) return field.map(rewritten);
    return isRecord(field) ? mapAmounts(field, write, digits) : field;
  };
  return Object.fromEntries(
    Object.entries(value).map(([name, field]) => [
      name,
      amountFields.has(name) ? write(String(field), digits) : rewritten(field),
    ]),
  );
}
