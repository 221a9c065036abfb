/**
 * Parses Prometheus' text format as prom-client writes it: one sample per line, `name{labels} value`. The text comes
 * from a validator and is not trusted: one that breaks the format or is too long is refused as a whole.
 */

export interface Sample {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

export type Exposition =
  | { readonly kind: "samples"; readonly samples: readonly Sample[] }
  | { readonly kind: "refused"; readonly reason: string };

/** Maximum lines in one response; a validator in a swarm of a hundred seats has a few thousand. */
const maxLines = 20_000;
const line = /^([a-zA-Z_:][a-zA-Z0-9_:]*)(?:\{(.*)\})? (\S+)(?: -?\d+)?$/s;
const label = /([a-zA-Z_][a-zA-Z0-9_]*)="((?:[^"\\]|\\["\\n])*)",?/y;

/** Returns the samples of the wanted metrics; of other lines only the names are read. */
export function parseExposition(text: string, wanted: ReadonlySet<string>): Exposition {
  const lines = text.split("\n");
  if (lines.length > maxLines) return { kind: "refused", reason: `more than ${maxLines} lines` };
  const samples: Sample[] = [];
  for (const [i, each] of lines.entries()) {
    const name = /^[^{ #]*/.exec(each)?.[0] ?? "";
    if (!wanted.has(name)) continue;
    const sample = parseSample(each);
    if (!sample) return { kind: "refused", reason: `line ${i + 1} is no sample` };
    samples.push(sample);
  }
  return { kind: "samples", samples };
}

function parseSample(text: string): Sample | undefined {
  const [, name, inBraces = "", number = ""] = line.exec(text) ?? [];
  const value = parseFiniteNumber(number);
  const labels = parseLabels(inBraces);
  return name === undefined || value === undefined || !labels ? undefined : { name, labels, value };
}

/** Undefined unless the text is a finite number; no count or time is infinite. */
export function parseFiniteNumber(text: string): number | undefined {
  const value = text.trim() === "" ? Number.NaN : Number(text);
  return Number.isFinite(value) ? value : undefined;
}

function parseLabels(text: string): Readonly<Record<string, string>> | undefined {
  const labels: Record<string, string> = Object.create(null);
  label.lastIndex = 0;
  while (label.lastIndex < text.length) {
    const [, name, value] = label.exec(text) ?? [];
    if (name === undefined || value === undefined) return undefined;
    labels[name] = value.replaceAll(/\\(["\\n])/g, (_, escaped: string) => (escaped === "n" ? "\n" : escaped));
  }
  return labels;
}
