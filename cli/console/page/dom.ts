/// <reference lib="dom" />
/// <reference lib="dom.iterable" />
/** DOM helpers. Strings are inserted as text nodes and never parsed as HTML. */

type Attributes = Readonly<Record<string, string | number | undefined>>;
type Child = Node | string;

/** Creates an HTML element with attributes, such as `class`; those that are `undefined` are left out. */
export function html<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  attributes: Attributes = {},
  ...children: readonly Child[]
): HTMLElementTagNameMap[Tag] {
  return populateElement(document.createElement(tag), attributes, children);
}

/** Creates an SVG element. */
export function svg<Tag extends keyof SVGElementTagNameMap>(
  tag: Tag,
  attributes: Attributes = {},
  ...children: readonly Child[]
): SVGElementTagNameMap[Tag] {
  return populateElement(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);
}

function populateElement<Kind extends Element>(
  element: Kind,
  attributes: Attributes,
  children: readonly Child[],
): Kind {
  for (const [name, value] of Object.entries(attributes))
    if (value !== undefined) element.setAttribute(name, String(value));
  element.append(...children);
  return element;
}

/** Returns an element of `index.html`. */
export function byId<Kind extends Element>(id: string, kind: abstract new () => Kind): Kind {
  const found = document.getElementById(id);
  if (!(found instanceof kind)) throw new Error(`#${id} is missing`);
  return found;
}

/** Sets text only when it differs, which avoids a new layout and keeps selections. */
export function setText(element: Element, text: string): void {
  if (element.textContent !== text) element.textContent = text;
}
