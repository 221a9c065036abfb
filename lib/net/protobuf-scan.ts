/** Walks an encoded protobuf message without decoding it, so that a reader can refuse one that would fill its heap. */
import { type DescField, type DescMessage, ScalarType } from "@bufbuild/protobuf";
import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";

/** `field` is undefined if unknown. `bytes`: the size of its value. `index`: its place in its message, from 0. */
export type FieldVisitor = (field: DescField | undefined, bytes: number, index: number, parent: DescMessage) => void;

/** Visits every field, a message after its own fields. Throws on malformed input, and on maps, which no schema has. */
export function scanFields(schema: DescMessage, encoded: Uint8Array, visit: FieldVisitor): void {
  const reader = new BinaryReader(encoded);
  function scan(parent: DescMessage, end: number): void {
    for (let index = 0; reader.pos < end; index++) {
      const [number, type] = reader.tag();
      const field = fieldOf(parent, number);
      // The decoder may go by a field's declared type, and would then see other fields than this scan.
      if (!allowsWireType(field, type)) throw new RangeError(`field ${number} has wire type ${type}`);
      const start = reader.pos;
      if (field?.message) scan(field.message, reader.uint32() + reader.pos);
      else reader.skip(type);
      visit(field, reader.pos - start, index, parent);
      // After the visit, so that a list that the visitor refuses costs no time.
      if (field && isPacked(field, type)) checkPacked(encoded.subarray(start, reader.pos), wireTypeOf(field));
    }
    if (reader.pos !== end) throw new RangeError("a field is longer than its message");
  }
  scan(schema, encoded.length);
}

function fieldOf({ fields }: DescMessage, number: number): DescField | undefined {
  for (const field of fields) if (field.number === number) return field;
  return undefined;
}

/** `list` begins with its length. Throws if its last number is cut off. */
function checkPacked(list: Uint8Array, type: WireType): void {
  const reader = new BinaryReader(list);
  reader.uint32();
  while (reader.pos < list.length) reader.skip(type);
}

const isPacked = (field: DescField, type: WireType): boolean =>
  field.fieldKind === "list" && type === WireType.LengthDelimited && wireTypeOf(field) !== type;

function allowsWireType(field: DescField | undefined, type: WireType): boolean {
  if (field === undefined) return type !== WireType.StartGroup;
  return field.fieldKind !== "map" && (type === wireTypeOf(field) || isPacked(field, type));
}

function wireTypeOf({ message, scalar }: DescField): WireType {
  const { BYTES, STRING, DOUBLE, FIXED64, SFIXED64, FLOAT, FIXED32, SFIXED32 } = ScalarType;
  if (message || scalar === BYTES || scalar === STRING) return WireType.LengthDelimited;
  if (scalar === DOUBLE || scalar === FIXED64 || scalar === SFIXED64) return WireType.Bit64;
  if (scalar === FLOAT || scalar === FIXED32 || scalar === SFIXED32) return WireType.Bit32;
  return WireType.Varint;
}
