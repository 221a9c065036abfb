/** Splits DER, the encoding of certificates and revocation lists, into elements without decoding them. */

export interface DerElement {
  readonly tag: number;
  /** With its tag and length. */
  readonly whole: Buffer;
  readonly content: Buffer;
}

export const SEQUENCE = 0x30;

/** Yields the elements that follow each other in the bytes, as views. Throws at one that is cut off. */
export function* elementsOf(bytes: Buffer): Generator<DerElement, undefined> {
  for (let at = 0; at < bytes.length;) {
    const first = bytes.readUInt8(at + 1);
    const lengthBytes = first < 0x80 ? 0 : first - 0x80;
    const start = at + 2 + lengthBytes;
    const end = start + (first < 0x80 ? first : bytes.readUIntBE(at + 2, lengthBytes));
    if (end > bytes.length) throw new RangeError("an element of DER is cut off");
    yield { tag: bytes.readUInt8(at), whole: bytes.subarray(at, end), content: bytes.subarray(start, end) };
    at = end;
  }
}

/** Returns the elements in the first one of the bytes. Throws if that is no sequence, or has more than `max`. */
export function fieldsOf(bytes: Buffer, max: number): readonly DerElement[] {
  const [outer] = elementsOf(bytes);
  const fields =
    outer?.tag === SEQUENCE &&
    elementsOf(outer.content)
      .take(max + 1)
      .toArray();
  if (!fields || fields.length > max) throw new RangeError(`a sequence of at most ${max} elements was expected`);
  return fields;
}

/** Returns a sequence of these encoded elements. Throws if they have 64 KiB or more. */
export function sequenceOf(elements: readonly Buffer[]): Buffer {
  const sequence = Buffer.concat([Buffer.of(SEQUENCE, 0x82, 0, 0), ...elements]);
  sequence.writeUInt16BE(sequence.length - 4, 2);
  return sequence;
}
