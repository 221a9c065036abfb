/**
 * Evaluates CEL, the language of a CRD's rules, where there is no API server to do it: in the CLI, the devnet and the
 * operator. The library is not Kubernetes' own, so this file adds the functions of Kubernetes that our rules use, and
 * the suite `kubernetes` checks that a real server gives the same answers.
 */
import { isDeepStrictEqual } from "node:util";
import { Environment } from "@marcbachmann/cel-js";
import { memoize } from "../../../lib/memoize.ts";
import { type Network, parseNetwork } from "./networks.ts";
import { compareQuantities, toMillionths } from "./quantities.ts";

/** The type `Quantity` of the Kubernetes CEL library. */
class Quantity {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

/** The type `CIDR` of that library. */
class Cidr {
  readonly network: Network;
  constructor(network: Network) {
    this.network = network;
  }
}

const environment = new Environment({
  unlistedVariablesAreDyn: true,
  homogeneousAggregateLiterals: false,
  enableOptionalTypes: true,
})
  .registerType("Quantity", { fields: {}, ctor: Quantity })
  .registerFunction("list.sum(): int", (list: bigint[]) => list.reduce((sum, each) => sum + each, 0n))
  .registerFunction("list.min(): int", (list: bigint[]) => BigInt(Math.min(...list.map(Number))))
  .registerFunction("string.format(list): string", (text: string, list: unknown[]) => {
    const values = [...list];
    return text.replaceAll(/%[ds]/g, () => formatCelValue(values.shift()));
  })
  .registerFunction("string.findAll(string): list<string>", (text: string, shape: string) => [
    ...(text.match(new RegExp(shape, "g")) ?? []),
  ])
  .registerFunction("string.replace(string, string): string", (text: string, old: string, given: string) =>
    text.replaceAll(old, given),
  )
  .registerType("CIDR", { fields: {}, ctor: Cidr })
  .registerFunction("isCIDR(string): bool", (text: string) => parseNetwork(text) !== undefined)
  .registerFunction("cidr(string): CIDR", (text: string) => {
    const network = parseNetwork(text);
    if (!network) throw new Error(`${text} is no network`);
    return new Cidr(network);
  })
  .registerFunction(
    "CIDR.masked(): CIDR",
    ({ network: { address, hostBits } }: Cidr) => new Cidr({ address: (address >> hostBits) << hostBits, hostBits }),
  )
  .registerOperator("CIDR == CIDR", (a: Cidr, b: Cidr) => isDeepStrictEqual(a.network, b.network))
  .registerFunction("isQuantity(string): bool", (text: string) => toMillionths(text) !== undefined)
  .registerFunction("quantity(string): Quantity", (text: string) => {
    if (toMillionths(text) === undefined) throw new Error(`${text} is no quantity`);
    return new Quantity(text);
  })
  .registerFunction("Quantity.compareTo(Quantity): int", (a: Quantity, b: Quantity) =>
    BigInt(compareQuantities(a.text, b.text)),
  );

/** Formats a value as `format` of the Kubernetes CEL library does. */
function formatCelValue(value: unknown): string {
  return Array.isArray(value) ? `[${value.map((each) => JSON.stringify(each)).join(", ")}]` : String(value);
}

/** Expressions come only from our source code, so this cache is bounded. */
const parse = memoize((expression: string) => environment.parse(expression));

/**
 * Evaluates an expression. Convert the variables with `toCel` first. Throws if the expression is malformed or reads an
 * absent field, which is a bug in the expression.
 */
export function evaluate(expression: string, variables: Readonly<Record<string, unknown>>): unknown {
  return parse(expression)(variables);
}

/** Whether a condition over `self` is true of a JSON value. */
export const satisfies = (value: unknown, condition: string): boolean =>
  evaluate(condition, { self: toCel(value) }) === true;

/**
 * Converts a JSON value as an API server does: whole numbers become `int`. Objects become maps, because the library
 * would take the value of a key named `constructor` for the type of a plain object.
 */
export function toCel(value: unknown): unknown {
  if (typeof value === "number") return Number.isInteger(value) ? BigInt(value) : value;
  if (Array.isArray(value)) return value.map(toCel);
  if (typeof value !== "object" || value === null) return value;
  const fields = new Map<string, unknown>();
  for (const [name, each] of Object.entries(value)) if (each !== undefined) fields.set(name, toCel(each));
  return fields;
}
