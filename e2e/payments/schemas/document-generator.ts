/** Documents of any shape that the gateway's tables admit, which together cover every type of every version. */

import { TYPES } from "../../../gateway/iso20022/schema/generated-xsd-tables.ts";
import { type Particle, rootOf, typeAt } from "../../../gateway/iso20022/schema/xsd-type-lookup.ts";

const lines = TYPES.trim().split("\n");
const UETR = "7d3c5a10-0000-4000-8000-000000000001";
/** Sample texts for the possible formats; the first that fits is used. */
const SAMPLES = [
  ...["EUR", "DE", "12", "QSWADEFFXXX", "DE89370400440532013000", "QSWADEFFXXX000000054", "+49-691234", UETR],
  ...[
    "abcd",
    "0123456789ABCDEF".repeat(4),
    "2026-12-21T10:00:00Z",
    "2026-12-21",
    "10:00:00",
    "2026",
    "2026-12",
    "true",
    "QUJD",
  ],
];

/** Writes a document; `random` returns numbers below its argument. */
export function generateDocument(message: string, random: (below: number) => number): string {
  const namespace = `urn:iso:std:iso:20022:tech:xsd:${message}`;
  const root = rootOf(namespace)!;
  return `<Document xmlns="${namespace}">${generateElement(root, random, 0)}</Document>`;
}

function generateElement({ name, type }: Particle, random: (below: number) => number, depth: number): string {
  if (name === "*") return '<o:Own xmlns:o="urn:own" o:a="1">1<Plain/></o:Own>';
  const content = typeAt(type);
  if (content.kind === "value") {
    const currency = content.currency === undefined ? "" : ' Ccy="EUR"';
    return `<${name}${currency}>${sampleOf(type)}</${name}>`;
  }
  const { kind, particles } = content;
  const chosen = kind === "choice" ? [particles[random(particles.length)]!] : particles;
  const children = chosen.flatMap((particle) => {
    const isPresent = particle.minOccurs > 0 || kind === "choice" || random(3 + depth) === 0;
    const times = isPresent ? 1 + random(Math.min(2, particle.maxOccurs)) : 0;
    return Array.from({ length: times }, () => generateElement(particle, random, depth + 1));
  });
  return `<${name}>${children.join("")}</${name}>`;
}

function sampleOf(type: number): string {
  const [kind, ...facets] = lines[type]!.split(" ");
  if (kind === "amount") return sampleOf(Number(facets[0]));
  if (kind === "codes") return facets[0]!;
  if (kind === "decimal") return "12";
  const content = typeAt(type);
  return SAMPLES.find((sample) => content.kind === "value" && content.value.admits(sample)) ?? "x";
}
