/** Spells and damages XML at random, and compares what the two tokenizers make of it. */
import { isDeepStrictEqual } from "node:util";
import { createCreditTransferParser } from "../iso20022/reader/parser.ts";
import { writeHeader } from "./pacs008-fixtures.ts";

/** Returns a number below its argument. */
export type Random = (below: number) => number;

const pick = <Item>(random: Random, items: readonly Item[]): Item => items[random(items.length)]!;

const XSI = 'xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"';

/** For each place in a document: what the fast tokenizer reads, and what it must leave alone, well-formed or not. */
const GRAMMAR = {
  declaration: {
    plain: ["", "\ufeff", '<?xml version="1.0"?>', "\ufeff<?xml version='1.0' encoding='utf-8' standalone='no' ?>\r\n"],
    odd: [
      ...[' <?xml version="1.0"?>', '<?xml version="1.1"?>', "<?xml?>", "\ufeff\ufeff", "<!DOCTYPE a>", "a"],
      ...['<?xml version="1.0" encoding="UTF-16"?>', '<?xml version="1.0" encoding="us-ascii"?>'],
      ...['<?xml version="1.0"encoding="UTF-8"?>', '<?xml version="1.0" standalone="no" encoding="UTF-8"?>'],
    ],
  },
  betweenTags: {
    plain: ["\n  ", "\r\n\t", "\r", " ", "<!---->", "<!-- ä - <a> & -->"],
    odd: [
      ...["<?a b?>", "<![CDATA[ ]]>", "<!-- -- -->", "<!--->", "<!-- --->", "<!--\u0001-->", "<!--\uffff-->", "<!-"],
      ...["\u00a0", "\u0085", "\f", "&#32;", "a", "<a/>", "</a>", "</>", "<", "<ä/>", "<1/>", "<q:a/>", "<a:/>"],
      ...["<xml:a/>", "<xmlns:a/>", "<a/ >", "< a/>", "<a:b:c/>", '<?xml version="1.0"?>'],
    ],
  },
  text: {
    plain: [
      "&amp;&lt;&gt;&quot;&apos;",
      "&#65;&#x4a;&#13;",
      "&#x1F600;",
      "ä日😀\ufffd",
      "]] >\"'",
      "\r\n\r\t",
      "<!-- -->",
    ],
    odd: [
      ...["]]>", "]]]>", "&", "&;", "&amp", "&AMP;", "&constructor;", "&#;", "&#X41;", "&#0;", "&#8;", "&#xb;"],
      ...["&#xD800;", "&#xDFFF;", "&#xFFFE;", "&#x110000;", "&#00000000065;", "&#6 5;", "\u0000", "\u001f", "\ufffe"],
      ...["\uffff", "<![CDATA[<&]]>", "a".repeat(3_000)],
    ],
  },
  inStartTag: {
    plain: [" ", "\r\n", ' xmlns:u="urn:u"', ` ${XSI} xsi:schemaLocation='a b'`, ' a=""', " xmlns:v='urn:v' v:b='1'"],
    odd: [
      ...[' a="1" a="2"', ' a="1"b="2"', " a", " a=1", ' a = "1"', ' a="<"', ' a=">"', ' a="&amp;"', ' a="\t\n"'],
      ...[' a="ä"', ' q:a="1"', ' xml:lang="sv"', ' xmlns=""', ' xmlns:p=""', ' xmlns:p="urn:other"', ' xmlns:p=" "'],
      ...[' xmlns:xml="urn:x"', ' xmlns:xmlns="urn:x"', ' xmlns:x="http://www.w3.org/2000/xmlns/"', ' xmlns=" urn:x"'],
      ...[' xmlns:x="http://www.w3.org/XML/1998/namespace"', ` xmlns:x="${"u".repeat(1_025)}"`, ` ${XSI} xsi:nil="1"`],
      ...[' xmlns:x="urn:x" xmlns:y="urn:x" x:a="1" y:a="2"', ' Ccy="EUR"', "/", "x", ":", " \u0001"],
    ],
  },
  inEndTag: { plain: [" ", "\r\n"], odd: ["x", "/", ' a="1"', ":", "\u00a0"] },
};

function enveloped(document: string, random: Random): string {
  const unknownHeader = writeHeader().replace("head.001.001.02", "head.001.001.99");
  const header = pick(random, ["", writeHeader(/:xsd:([\w.]+)/.exec(document)?.[1]), unknownHeader]);
  return pick(random, [`<E>${header}${document}</E>`, `<s:E xmlns:s="urn:s"><s:B>${header}${document}</s:B></s:E>`]);
}

/** Spells a well-formed document in another way, which may change its values. `isOdd` adds about one oddity. */
export function respell(document: string, random: Random, isOdd: boolean): string {
  let xml = document.replace(/^<\?xml.*?\?>/, "");
  if (random(3) === 0 && !xml.includes("AppHdr")) xml = enveloped(xml, random);
  if (random(3) === 0) xml = xml.replace(/<(\/?)(?=\w+[ />])(?!E>)/g, "<$1p:").replaceAll("xmlns=", "xmlns:p=");
  if (random(4) === 0) xml = xml.replaceAll('"', "'");
  const tokens = xml.match(/<!--.*?-->|<[^>]*>|[^<]+/gs) ?? [];
  const rarity = pick(random, [2, 20, 200]);
  const some = (place: keyof typeof GRAMMAR, oneIn = rarity, oddIn = 2 * tokens.length): string => {
    if (isOdd && random(oddIn) === 0) return pick(random, GRAMMAR[place].odd);
    return random(oneIn) === 0 ? pick(random, GRAMMAR[place].plain) : "";
  };
  const spelled = tokens.map((token) => {
    if (token.startsWith("</")) return `${token.slice(0, -1)}${some("inEndTag")}>${some("betweenTags")}`;
    if (/^<\w.*[^/]>$/s.test(token)) return `${token.slice(0, -1)}${some("inStartTag", 5 * rarity)}>`;
    return token.startsWith("<") || token.trim() === ""
      ? token
      : token + some("text", 2 * rarity, 1 + (tokens.length >> 2));
  });
  return some("declaration", 1, 10) + some("betweenTags", 2, 20) + spelled.join("") + some("betweenTags", 2, 20);
}

/** Changes, removes or repeats some bytes, or cuts off the end. */
export function damage(bytes: Buffer, random: Random): Buffer {
  const at = random(bytes.length);
  const [before, after] = [bytes.subarray(0, at), bytes.subarray(at)];
  const markup = Buffer.from(pick(random, [..."<>/&;:=\"' -!]"]));
  const variants = [
    [before, Buffer.of(random(256)), after.subarray(1)],
    [before, markup, after.subarray(random(2))],
    [before, after.subarray(1 + random(60))],
    [before, bytes.subarray(random(bytes.length)).subarray(0, random(60)), after],
    [before],
  ];
  return Buffer.concat(pick(random, variants));
}

/** Makes a document so long before its root that the general tokenizer has to go on where the fast one stops. */
export const padded = (xml: string): string => xml.replace(/^\ufeff?(?:<\?xml.*?\?>)?/, `$&${" ".repeat(17 * 1024)}`);

/** Parses in random chunks with each tokenizer first, and returns which ones read it. Throws if the results differ. */
export function compareTokenizers(bytes: Buffer, random: Random): "fast" | "general" | "both" {
  const limits = { maxBytes: random(50) === 0 ? random(bytes.length + 1) : 2 ** 26, maxTransactions: 2 + random(20) };
  const fast = createCreditTransferParser(limits);
  const general = createCreditTransferParser(limits, "general");
  const longest = pick(random, [8, 300, 4_096, 2 ** 20]);
  for (let at = 0, length = 0; at < bytes.length; at += length) {
    // Tiny chunks of padding would only cost time.
    length = bytes.toString("latin1", at, at + 512) === " ".repeat(512) ? 512 : 1 + random(longest);
    for (const parser of [fast, general]) parser.push(bytes.subarray(at, at + length));
  }
  const results = [fast.end(), general.end()];
  if (isDeepStrictEqual(results[0], results[1])) return fast.readBy;
  const shown = [bytes.toString().replace(/ {999,}/, "…"), ...results].map((one) => JSON.stringify(one));
  throw new Error(`the tokenizers differ:\n${shown.join("\n")}`);
}

/** Compares the tokenizers on a plain spelling of a document, an odd one and a damaged one, some of them padded. */
export function compareSpellings(document: string, random: Random) {
  const bytesOf = (isOdd: boolean): Buffer => {
    const xml = respell(document, random, isOdd);
    return Buffer.from(random(3) === 0 ? padded(xml) : xml);
  };
  const damaged = damage(Buffer.from(respell(document, random, false)), random);
  return {
    plain: compareTokenizers(bytesOf(false), random),
    odd: compareTokenizers(bytesOf(true), random),
    damaged: compareTokenizers(random(2) ? damaged : Buffer.concat([Buffer.alloc(17 * 1024, " "), damaged]), random),
  };
}
