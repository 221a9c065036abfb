import type { ColumnIds, IdColumn, RememberedIds } from "./store.ts";

/** Returns the ids of a message's payments, which the store looks up one by one if it has no faster way. */
export function openIdColumn(ids: RememberedIds, column: IdColumn): ColumnIds {
  const { kind, institutions, source, offset, stride } = column;
  const institution = (i: number) => institutions[i] as number;
  return (
    ids.column?.(column) ?? {
      insert: (i, height, position, detail) =>
        ids.add(kind, institution(i), source, offset + stride * i, height, position, detail),
      find: (i) => ids.find(kind, institution(i), source, offset + stride * i),
    }
  );
}
