/** Decodes one validator's answer within a bound. A message can take hundreds of times its size once it is decoded. */
import {
  create,
  type DescField,
  type DescMessage,
  fromBinary,
  type MessageShape,
  ScalarType,
} from "@bufbuild/protobuf";
import { BytesValueSchema } from "@bufbuild/protobuf/wkt";
import { Code, ConnectError } from "@connectrpc/connect";
import { scanFields } from "../lib/net/protobuf-scan.ts";

/** As the output of a method, it makes the transport return each answer's bytes as `value`. */
export const undecoded = BytesValueSchema;

/** A shorter answer takes a few MiB at most, and is not worth a second pass. */
const minScannedBytes = 8_192;

/** Approximate sizes in V8's heap, bytes. */
const heap = { object: 56, property: 8, value: 32, byteArray: 200 };

/** Throws ConnectError: RESOURCE_EXHAUSTED above about `maxHeapBytes`, INTERNAL if the answer is malformed. */
export function decodeAnswer<Schema extends DescMessage>(
  schema: Schema,
  encoded: Uint8Array,
  maxHeapBytes: number,
): MessageShape<Schema> {
  if (schema.typeName === undecoded.typeName) return create(undecoded, { value: encoded }) as never;
  let heapBytes = 0;
  function charge(field: DescField | undefined, bytes: number): void {
    heapBytes += heapBytesOf(field, bytes);
    if (heapBytes > maxHeapBytes)
      throw new ConnectError(`the answer is above ${maxHeapBytes} bytes when decoded`, Code.ResourceExhausted);
  }
  try {
    if (encoded.length >= minScannedBytes) scanFields(schema, encoded, charge);
    return fromBinary(schema, encoded, { readUnknownFields: false });
  } catch (error) {
    throw ConnectError.from(error, Code.Internal);
  }
}

/** No field is free, which bounds the time as well. */
function heapBytesOf(field: DescField | undefined, encodedBytes: number): number {
  if (field?.message) return field.message.fields.reduce((sum, each) => sum + defaultBytesOf(each), heap.object);
  if (field?.scalar === ScalarType.STRING) return heap.value + 2 * encodedBytes;
  if (field?.fieldKind !== "list") return heap.property;
  // Byte arrays are views of the answer. Each byte of a list of numbers may be an element.
  return field.scalar === ScalarType.BYTES ? heap.byteArray : heap.value * encodedBytes;
}

/** A message has each of its fields, whether it was sent or not. */
function defaultBytesOf({ fieldKind, scalar }: DescField): number {
  if (fieldKind === "list") return heap.value;
  return scalar === ScalarType.BYTES ? heap.byteArray : heap.property;
}
