import { create, type DescField, type DescMessage, ScalarType, toBinary } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { AdminService, SettlementService } from "../protocol/proto/validator/v1/validator_pb.js";
import { decodeAnswer } from "./decoding.ts";

/** Returns a message in which each field is set, and each of its own lists has `length` elements. */
function filled(schema: DescMessage, length: number): Record<string, unknown> {
  function sample({ message, scalar }: DescField): unknown {
    if (message) return filled(message, 1);
    if (scalar === ScalarType.BYTES) return new Uint8Array(length);
    if (scalar === ScalarType.STRING) return "a string";
    return scalar === ScalarType.BOOL ? true : 1;
  }
  const valueFor = (field: DescField) =>
    field.fieldKind === "list" ? Array(length).fill(sample(field)) : sample(field);
  return Object.fromEntries(schema.fields.map((field) => [field.localName, valueFor(field)]));
}

const answers = new Set([...SettlementService.methods, ...AdminService.methods].map(({ output }) => output));
const withLists = [...answers].filter(({ fields }) => fields.some(({ fieldKind }) => fieldKind === "list"));

test.each(withLists)("a large $name is decoded within its bound, and refused above it", (schema) => {
  const encoded = toBinary(schema, create(schema, filled(schema, 1_000)));
  expect(Buffer.compare(toBinary(schema, decodeAnswer(schema, encoded, 8 << 20)), encoded)).toBe(0);
  expect(() => decodeAnswer(schema, encoded, 32_000)).toThrow("when decoded");
});
