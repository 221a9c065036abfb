/** Shows an approver the XML of an entry. It runs in a browser too. */
import { unescapeXml } from "../../gateway/iso20022/escape.ts";

/** Returns each text with the path of its element. Line breaks in a text could imitate further lines. */
export function readDetails(xml: string): readonly (readonly [path: string, text: string])[] {
  const path: string[] = [];
  const texts: [string, string][] = [];
  for (const [, closes, name, attributes, text] of xml.matchAll(/<(\/?)([^\s/>]+)([^>]*)>([^<]*)/g)) {
    if (closes) path.pop();
    else path.push(name!);
    const value = unescapeXml(`${text}${attributes}`).replaceAll(/\s+/g, " ").trim();
    if (value !== "") texts.push([path.join("/"), value]);
    if (attributes!.endsWith("/")) path.pop();
  }
  return texts;
}
