import * as fc from "fast-check";

const firstSurrogate = 0xd800;
const surrogates = 0x800;

/**
 * Any Unicode character, as the `unit` of `fc.string`. The library's own unit `binary` draws the same, but first spends
 * seconds on a table of all of them.
 */
export const anyCodePoint = fc.integer({ min: 0, max: 0x10ffff - surrogates }).map(
  (index) => String.fromCodePoint(index < firstSurrogate ? index : index + surrogates),
  (character) => {
    if (typeof character !== "string" || [...character].length !== 1) throw new Error("not one character");
    const code = character.codePointAt(0)!;
    return code < firstSurrogate ? code : code - surrogates;
  },
);
