/** Changes one thing in a document: drops, doubles, swaps or renames elements, or inserts unusual texts. */

const TEXTS = [
  "",
  " ",
  "x".repeat(36),
  "x".repeat(141),
  "😀".repeat(35),
  "00012.340",
  "-0.00",
  "-1",
  "+5",
  ".5",
  "5.",
  "1e2",
  "1234567890123456789",
  "0.123456",
  " 7 ",
  "2026-02-29",
  "2028-02-29",
  "2026-12-21Z",
  "2026-12-21+14:01",
  "2026-12-21T24:00:00",
  "2026-12-21T24:00:01",
  "2026-12-21T10:00:00.123456789+01:00",
  "2026-12-21T10:00",
  "0000-01-01",
  "true",
  "SHAR",
  " SHAR",
  "Eur",
  "DE",
  "QSWDSESS",
  "QSWDSESSXX",
  "<Nm>x</Nm>",
  "a<!-- b -->c",
  "&amp;",
];

interface ElementRange {
  readonly start: number;
  readonly end: number;
}

/** Returns the document with one change; `random` returns numbers below its argument. */
export function mutateDocument(document: string, random: (below: number) => number): string {
  const elements = findElements(document);
  const pick = (): ElementRange => elements[random(elements.length)]!;
  const one = pick();
  const text = document.slice(one.start, one.end);
  const replace = (part: ElementRange, by: string): string =>
    document.slice(0, part.start) + by + document.slice(part.end);
  switch (random(7)) {
    case 0:
      return replace(one, "");
    case 1:
      return replace(one, text + text);
    case 2: {
      const next = elements.find(({ start }) => start >= one.end);
      if (next === undefined) return replace(one, "");
      const between = document.slice(one.end, next.start);
      return (
        document.slice(0, one.start) + document.slice(next.start, next.end) + between + text + document.slice(next.end)
      );
    }
    case 3:
      return replace(one, text.replace(/^<\w+/, "<Own").replace(/\w+>$/, "Own>"));
    case 4: {
      const other = pick();
      return replace(one, document.slice(other.start, other.end));
    }
    case 5:
      return replace(one, text.replace(/>/, [' a="1">', ' Ccy="EUR">', ' xml:lang="de">', ">x"][random(4)]!));
    default:
      return replace(
        one,
        text.replace(/>[^<]*<\/(\w+)>$/, (_, name: string) => `>${TEXTS[random(TEXTS.length)]}</${name}>`),
      );
  }
}

/** Every element below the message's root. */
function findElements(document: string): readonly ElementRange[] {
  const open: number[] = [];
  const parts: ElementRange[] = [];
  for (const { 0: tag, index } of document.matchAll(/<(\/?)\w[^>]*>/g)) {
    if (!tag.startsWith("</")) open.push(index);
    const isClosed = tag.startsWith("</") || tag.endsWith("/>");
    if (isClosed && open.length > 2) parts.push({ start: open.at(-1)!, end: index + tag.length });
    if (isClosed) open.pop();
  }
  return parts;
}
