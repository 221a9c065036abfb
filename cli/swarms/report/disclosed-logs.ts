/**
 * Decides which parts of a log may leave the bank. The programs are written to log no payment data, but an error can
 * quote a bank's document or its server's answer. So only listed fields keep their values.
 */
import { tryParseJson } from "../../../lib/json.ts";
import { isRecord, type JsonRecord } from "../../../operator/kube/object-types-and-accessors.ts";
import { discloseCodes, discloseSentence, omitted, type Vocabulary } from "./disclosed-text.ts";

const numberField =
  /^(time|height|epoch|view|from|to|first|last|members|batches|cycle|status|code|offset|version|transitions|milliseconds|[a-z0-9]+(Ms|Port))$/;
const wordField =
  /^(level|name|seat|peer|leader|signer|region|vote|fault|source|method|feed|bic|institution|signal|version|swarm|action|identity|result|reason|collection|during|failure)$/;
const word = /^[A-Za-z0-9][A-Za-z0-9./-]{0,127}$/;
/** Names of events and reasons, and versions. Other words stay only if the report shows them anyway. */
const fixedWord = /^([a-z]+(-[a-z]+)*|([A-Z][a-z]+)+|SIG[A-Z]+|[A-Z]{6}[A-Z0-9]{5}|\d+\.\d+\.\d+)$/;

/** `isOperator`: the operator never sees a payment, so its explanations stay too. */
function discloseField(field: string, value: unknown, vocabulary: Vocabulary, isOperator: boolean): unknown {
  if (typeof value === "boolean") return value;
  if (typeof value === "number") return numberField.test(field) ? value : omitted;
  if (typeof value !== "string") return discloseCodes(JSON.stringify(value));
  const isFixed = word.test(value) && fixedWord.test(value) && !vocabulary.withheld.has(value);
  if (field === "event") return isFixed ? value : discloseSentence(value, vocabulary);
  if (wordField.test(field) && (isFixed || vocabulary.shown.has(value))) return value;
  if (isOperator && (field === "why" || field === "problem")) return discloseSentence(value, vocabulary);
  if (field === "stack") return (value.match(/(?<=^ +at .*\/)[\w-]+\.m?[jt]s:\d+:\d+/gm) ?? []).join(" ");
  return discloseCodes(value);
}

/**
 * Returns a line of JSON; undefined for one of the operator about another swarm. `operatorOf`: this swarm as
 * `NAMESPACE/NAME`, if the log is the operator's.
 */
export function discloseLogLine(line: string, vocabulary: Vocabulary, operatorOf?: string): string | undefined {
  const parsed = tryParseJson(line);
  if (!isRecord(parsed)) return JSON.stringify({ text: discloseCodes(line) });
  const { swarm, ...rest } = parsed;
  if (operatorOf !== undefined && swarm !== undefined && swarm !== operatorOf) return undefined;
  // A library that has no message for an error logs the error's own.
  const fields: JsonRecord =
    isRecord(rest["err"]) && rest["err"]["message"] === rest["event"] ? { ...rest, event: "error" } : rest;
  const disclosed = Object.entries(fields)
    .filter(([field]) => /^[a-z][A-Za-z0-9]{0,31}$/.test(field))
    .map(([field, value]) => [field, discloseField(field, value, vocabulary, operatorOf !== undefined)]);
  return JSON.stringify(Object.fromEntries(disclosed));
}
