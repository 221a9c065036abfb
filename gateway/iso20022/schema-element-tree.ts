/**
 * The elements of a message as a tree, with the rules of the official schema and the fields that this gateway reads. A
 * tree is built when its version is first seen; parts of which nothing is read are shared between versions.
 */
import { GREATER_THAN, isAt } from "./code-units.ts";
import { PRESENT } from "./document.ts";
import { agent, type ElementUsage, type FieldMapping } from "./field-mapping.ts";
import { messageTypeOf } from "./message-table.ts";
import type { ReasonCode } from "./reason-codes.ts";
import type { ValueType } from "./schema/simple-type-validation.ts";
import { type Particle, rootOf, typeAt } from "./schema/xsd-type-lookup.ts";

/** The schema's rules for the inside of an element. */
interface Content {
  /** Type of the element's text; undefined for an element with children. */
  readonly value: ValueType | undefined;
  readonly currency: ValueType | undefined;
  readonly children: ReadonlyMap<string, Element>;
  readonly inOrder: readonly Element[];
  /** True when exactly one of the children must be given. */
  readonly isChoice: boolean;
  /** True when any element of any namespace is allowed; it is kept unchanged. */
  readonly isOpen: boolean;
  /** By position: the next required child from there on, or the number of children when there is none. */
  readonly required: readonly number[];
}

/** An element at its place in the message. */
export interface Element {
  readonly name: string;
  /** The name's UTF-16 units, and the first of them. */
  readonly units: readonly number[];
  readonly initial: number;
  /** The tags as deliveries write them. */
  readonly start: string;
  readonly end: string;
  readonly order: number;
  readonly maxOccurs: number;
  readonly content: Content;
  readonly use: ElementUsage;
  /** Reason code for invalid text in the element. */
  readonly code: ReasonCode;
}

const UNUSED: ElementUsage = {
  role: "other",
  headerField: undefined,
  groupField: undefined,
  transactionField: undefined,
  groupCurrency: undefined,
  transactionCurrency: undefined,
  part: undefined,
  present: 0,
};

const sender: FieldMapping = { headerField: "sender" };
const organisation: FieldMapping = { children: { Id: { children: { OrgId: { children: { AnyBIC: sender } } } } } };

const HEADER: FieldMapping = {
  children: {
    Fr: { children: { FIId: agent(sender), OrgId: organisation } },
    BizMsgIdr: { headerField: "messageId" },
    MsgDefIdr: { headerField: "messageDefinition" },
    CreDt: { headerField: "creationTime" },
    Sgntr: { role: "signature" },
    CpyDplct: { headerField: "copy" },
    PssblDplct: { headerField: "possibleDuplicate" },
  },
};

const trees = new Map<string, Element>();

/** Returns the root element of a namespace: `Document` of a message, `AppHdr` of a header; undefined if unknown. */
export function treeOf(namespace: string): Element | undefined {
  const known = trees.get(namespace);
  const root = known ? undefined : rootOf(namespace);
  if (root === undefined) return known;
  const children = messageTypeOf(namespace.slice(namespace.lastIndexOf(":") + 1))?.mapping;
  const tree = children ? documentOf(elementOf(root, 0, { children })) : elementOf(root, 0, HEADER);
  trees.set(namespace, tree);
  return tree;
}

/** Returns the element that these names lead to. They are constants of the program, so the schema has them. */
export const elementAt = (root: Element, names: readonly string[]): Element =>
  names.reduce((parent, name) => parent.content.children.get(name)!, root);

/** Returns the child whose name stands at a position of `codeUnitsOf` a text, before `>` or a space. */
export function childAt({ content: { inOrder } }: Element, units: Uint16Array, at: number): Element | undefined {
  const initial = units[at];
  for (let order = 0; order < inOrder.length; order++) {
    const child = inOrder[order]!;
    if (child.initial !== initial || !isAt(units, at, child.units)) continue;
    const after = units[at + child.units.length];
    if (after === GREATER_THAN || after === 0x20) return child;
  }
  return undefined;
}

const unitsOf = (name: string): readonly number[] => name.split("").map((unit) => unit.charCodeAt(0));

function documentOf(root: Element): Element {
  const content = { ...EMPTY, children: new Map([[root.name, root]]), inOrder: [root], required: [0, 1] };
  return { ...UNKNOWN, name: "Document", units: unitsOf("Document"), content };
}

/** Reason codes of elements whose text means more than its type says. */
const CODES: Readonly<Record<string, ReasonCode>> = {
  BIC: "RC01",
  BICFI: "RC01",
  AnyBIC: "RC01",
  BICOrBEI: "RC01",
  LEI: "BE15",
  IBAN: "AC01",
  Ctry: "BE09",
  CtryOfBirth: "BE09",
  CtryOfRes: "BE09",
  CtrlSum: "AM10",
  Ccy: "AM03",
};

function elementOf({ name, maxOccurs, type }: Particle, order: number, mapping: FieldMapping | undefined): Element {
  const { children, partOf, ...use } = mapping ?? {};
  const content = children === undefined ? sharedContent(type) : contentOf(type, children, partOf);
  return {
    name,
    units: unitsOf(name),
    initial: name.charCodeAt(0),
    start: `<${name}>`,
    end: `</${name}>`,
    order,
    maxOccurs,
    content,
    use: mapping === undefined ? UNUSED : { ...UNUSED, ...use },
    code: CODES[name] ?? codeOf(content),
  };
}

function codeOf({ value, currency }: Content): ReasonCode {
  if (currency !== undefined) return "AM12";
  return value?.kind === "date" ? "DT01" : "CH16";
}

const shared = new Map<number, Content>();

function sharedContent(type: number): Content {
  const content = shared.get(type) ?? contentOf(type, {});
  shared.set(type, content);
  return content;
}

const EMPTY = {
  value: undefined,
  currency: undefined,
  children: new Map(),
  inOrder: [],
  isChoice: false,
  isOpen: false,
  required: [0],
} as const satisfies Content;

function contentOf(
  line: number,
  mappings: Readonly<Record<string, FieldMapping>>,
  partOf?: FieldMapping["partOf"],
): Content {
  const type = typeAt(line);
  if (type.kind === "value") return { ...EMPTY, value: type.value, currency: type.currency };
  const { kind, particles } = type;
  if (particles.some(({ name }) => name === "*")) return { ...EMPTY, isOpen: true };
  const names = particles.map(({ name }) => name);
  const parts = partOf ? names.map((_, at) => partOf(names, at)) : [];
  const inOrder = particles.map((particle, order) => {
    const { name } = particle;
    const present = parts.length > 0 ? (PRESENT[name] ?? 0) : 0;
    const kept: FieldMapping = parts.length > 0 ? { part: parts[order], present } : {};
    const mapping = mappings[name];
    const isUnused = mapping === undefined && parts.length === 0;
    return elementOf(particle, order, isUnused ? undefined : { ...mapping, ...kept });
  });
  const isChoice = kind === "choice";
  return {
    ...EMPTY,
    children: new Map(inOrder.map((element) => [element.name, element])),
    inOrder,
    isChoice,
    required: isChoice ? [0, ...inOrder.map(() => inOrder.length)] : requiredFrom(particles),
  };
}

function requiredFrom(particles: readonly Particle[]): readonly number[] {
  const required = [particles.length];
  for (let at = particles.length - 1; at >= 0; at--) required.unshift(particles[at]!.minOccurs > 0 ? at : required[0]!);
  return required;
}

/** An element that is not admitted at its place; nothing below it is checked. */
export const UNKNOWN: Element = {
  name: "",
  units: [],
  initial: 0,
  start: "",
  end: "",
  order: -1,
  maxOccurs: 1,
  content: EMPTY,
  use: UNUSED,
  code: "CH17",
};
