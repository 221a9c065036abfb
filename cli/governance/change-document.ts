/**
 * Parses changes that people write for `swarm govern`: the action of a governance transaction (docs/operations/governance.md),
 * with amounts in major units.
 */
import { parse, stringify } from "yaml";
import { formatMinorUnits } from "../../gateway/iso20022/money.ts";
import { minorUnits } from "../../operator/api/spec/amounts.ts";
import { issueToProblems } from "../../operator/api/validation-errors.ts";
import { isRecord, type JsonRecord, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import { currencyOf } from "../../protocol/ledger/currencies.ts";
import { type ActionDocument, actionSchema } from "../../protocol/ledger/governance-transaction.ts";
import { type Failed, failed } from "../cluster/api-error-messages.ts";
import { exitCodes } from "../output/exit-codes.ts";

const fieldsByKind = new Map(actionSchema.options.map(({ shape }) => [shape.kind.value as string, Object.keys(shape)]));

/** Reads YAML. `epoch` is the current one, for an action that has to name it and does not. */
export function readChange(
  text: string,
  epoch: number,
): { readonly kind: "change"; readonly action: ActionDocument } | Failed {
  const usageError = (reason: string) => failed(exitCodes.usage, reason);
  let document: unknown;
  try {
    document = parse(text, { maxAliasCount: 100 });
  } catch (error) {
    return usageError(`The change is not valid YAML: ${error instanceof Error ? error.message.split("\n")[0] : error}`);
  }
  const fields = fieldsByKind.get(textAt(document, "kind"));
  if (!isRecord(document) || !fields) return usageError(`kind: Must be one of ${[...fieldsByKind.keys()].join(", ")}.`);
  const dated = fields.includes("epoch") ? { epoch, ...document } : document;
  const inexact: string[] = [];
  const converted = mapAmounts(dated, (amount, digits) => {
    const isAmount = digits !== undefined && /^\d{1,15}(\.\d+)?$/.test(amount);
    const minor = isAmount ? minorUnits(amount, digits) : undefined;
    if (minor === undefined) inexact.push(amount);
    return minor ?? "0";
  });
  if (inexact.length > 0)
    return usageError(`${inexact.join(", ")}: Must be an amount of the currency, such as 25000000.00.`);
  const parsed = actionSchema.safeParse(converted, { reportInput: true });
  if (parsed.success) return { kind: "change", action: parsed.data };
  const problems = parsed.error.issues.flatMap(issueToProblems).map(({ field, message }) => `${field}: ${message}`);
  return usageError(problems.join("\n"));
}

/** The action as YAML, to show to those who sign it. */
export const formatChange = (action: ActionDocument): string =>
  stringify(mapAmounts(action, (amount, digits = 0) => formatMinorUnits(BigInt(amount), digits))).trimEnd();

const amountFields = new Set(["amount", "openingBalance", "debitCap", "perPaymentLimit", "perDayLimit", "exemptToday"]);

/** Replaces every amount, at any depth. `digits` are the decimals of the currency beside it. */
function mapAmounts(value: JsonRecord, write: (amount: string, digits: number | undefined) => string): JsonRecord {
  const digits = currencyOf(textAt(value, "currency"))?.digits;
  const rewritten = (field: unknown): unknown => {
    if (Array.isArray(field)) return field.map(rewritten);
    return isRecord(field) ? mapAmounts(field, write) : field;
  };
  return Object.fromEntries(
    Object.entries(value).map(([name, field]) => [
      name,
      amountFields.has(name) ? write(String(field), digits) : rewritten(field),
    ]),
  );
}
