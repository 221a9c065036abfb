/** Start tags as both tokenizers report them, with their namespaces resolved. */

interface Name {
  /** With its prefix, as written. */
  readonly name: string;
  /** Empty without one. */
  readonly prefix: string;
  readonly local: string;
  /** Empty outside any namespace. */
  readonly uri: string;
}

export interface Tag extends Name {
  readonly isSelfClosing: boolean;
}

export interface Attribute extends Name {
  readonly value: string;
}

/** How an amount's tag usually ends. It is sticky. */
export const CURRENCY = / Ccy="[A-Z]{3}">/y;

export const NO_ATTRIBUTES: readonly Attribute[] = [];

/** Returns the prefix that an attribute declares, empty for the default namespace; undefined for any other attribute. */
export function declaredPrefix({ name, prefix, local }: Omit<Name, "uri">): string | undefined {
  if (name === "xmlns") return "";
  return prefix === "xmlns" ? local : undefined;
}
