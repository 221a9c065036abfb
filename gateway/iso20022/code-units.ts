/**
 * Texts as arrays, for scanning. A loop over `charCodeAt` takes several times as long once it has met V8's many kinds
 * of string.
 */

export const SLASH = 0x2f;
export const LESS_THAN = 0x3c;
export const GREATER_THAN = 0x3e;

const isBigEndian = new Uint8Array(Uint16Array.of(1).buffer)[0] === 0;
const sharedBytes = Buffer.alloc(64 * 1024);
const sharedUnits = new Uint16Array(sharedBytes.buffer);

/** Returns a text's UTF-16 units and a zero after them, followed by anything. The next call overwrites them. */
export function codeUnitsOf(text: string): Uint16Array {
  const fits = text.length < sharedUnits.length;
  const units = fits ? sharedUnits : new Uint16Array(text.length + 1);
  const bytes = fits ? sharedBytes : Buffer.from(units.buffer);
  const length = bytes.write(text, "utf16le");
  if (isBigEndian) bytes.subarray(0, length).swap16();
  units[text.length] = 0;
  return units;
}

/** True if `part`, which has no zero, stands at a position up to the end of the text. */
export function isAt(units: Uint16Array, at: number, part: readonly number[]): boolean {
  for (let i = 0; i < part.length; i++) if (units[at + i] !== part[i]) return false;
  return true;
}
