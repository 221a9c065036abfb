/**
 * Derives the fields of a command's JSON from the schema of whatever it reads: a swarm's status, or a gateway's response.
 *
 * Those schemas say what a server of this release writes. The command may be of another release than the server, and
 * must still show a condition or a state that it has never heard of. So a derived field keeps its source's type and
 * description, but accepts any text, and drops the fields of an object that it does not know.
 */
import { z } from "zod";

/** `Value`, with `string` in place of each set of words. */
type WithAnyText<Value> = Value extends string
  ? string
  : Value extends object
    ? { readonly [Name in keyof Value]: WithAnyText<Value[Name]> }
    : Value;

type Tolerant<Schema> =
  Schema extends z.ZodOptional<infer Inner>
    ? z.ZodOptional<z.ZodType<WithAnyText<z.output<Inner>>>>
    : z.ZodType<WithAnyText<z.output<Schema>>>;

/** Returns the schema for a whole value of `source`. */
export const tolerant = <Source extends z.ZodType>(source: Source) => relax(source) as Tolerant<Source>;

/**
 * Returns some fields of `source`, in the order of `wanted`, for use in `z.object`. A field is wanted with `true`, or
 * with a description that replaces the source's.
 */
export function fieldsOf<Shape extends Record<string, z.ZodType>, Name extends keyof Shape & string>(
  source: { readonly shape: Shape },
  wanted: Readonly<Record<Name, true | string>>,
) {
  const fields = (Object.keys(wanted) as Name[]).map((name) => {
    const description = wanted[name];
    return [name, relax(source.shape[name]!, typeof description === "string" ? description : undefined)];
  });
  return Object.fromEntries(fields) as { [Each in Name]: Tolerant<Shape[Each]> };
}

function relax(source: z.ZodType, description = source.description): z.ZodType {
  if (source instanceof z.ZodOptional) return relax(source.unwrap() as z.ZodType, description).optional();
  if (source instanceof z.ZodDefault)
    return relax(source.unwrap() as z.ZodType, description).default(source.def.defaultValue);
  const sentences = description === undefined ? [] : [description.replace(/(?<!\.)$/, ".")];
  if (source instanceof z.ZodEnum)
    sentences.push(`Known values: ${source.options.map((word) => `\`${word}\``).join(", ")}.`);
  return relaxValue(source).describe(sentences.join(" "));
}

function relaxValue(source: z.ZodType): z.ZodType {
  if (source instanceof z.ZodArray) return z.array(relax(source.element as z.ZodType));
  if (source instanceof z.ZodObject)
    return z.object(Object.fromEntries(Object.entries(source.shape).map(([name, field]) => [name, relax(field)])));
  const isText = source.def.type === "string" || source instanceof z.ZodEnum || source instanceof z.ZodLiteral;
  return isText ? z.string() : source;
}
