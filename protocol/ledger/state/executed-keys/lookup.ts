import type { ColumnKeys, ExecutedKeys, KeyColumn } from "../../types.ts";

/** Returns the keys of a message's payments, which the store looks up one by one if it has no faster way. */
export function openKeyColumn(keys: ExecutedKeys, column: KeyColumn): ColumnKeys {
  const { kind, institutions, source, offset, stride } = column;
  const institution = (i: number) => institutions[i] as number;
  return (
    keys.column?.(column) ?? {
      insert: (i, height, position, detail) =>
        keys.add(kind, institution(i), source, offset + stride * i, height, position, detail),
      find: (i) => keys.find(kind, institution(i), source, offset + stride * i),
    }
  );
}
