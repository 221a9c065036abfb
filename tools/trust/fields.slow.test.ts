/** Gives hostile values to every field of the four resources, and compares what refuses them with the table. */
import { expect, test } from "vitest";
import { makeAuthority } from "../../lib/testing/certificates.ts";
import { kinds } from "../../operator/api/crd/definitions.ts";
import { fieldsOfRow } from "./fields.ts";
import { fields } from "./table.ts";
import { hostileEdits } from "./testing/edits.ts";

const addresses = {
  store: "http://127.0.0.1:1",
  screening: "https://screening.bank.example/",
  editors: "https://editor.example",
  editorsPlain: "http://127.0.0.1:2",
};

test.each(kinds.map(({ kind }) => kind))("each field of a %s is guarded as its row says", async (kind) => {
  const edits = hostileEdits(kind, addresses, (await makeAuthority()).cert);
  const byField = Map.groupBy(edits, ({ field }) => `${kind} ${field.path}`);
  const wrong = fields.flatMap((row) =>
    fieldsOfRow(row).flatMap((field) => {
      if (!field.startsWith(`${kind} `)) return [];
      const tried = byField.get(field);
      if (!tried) return `${field} took no value: give it one in tools/trust/testing/edits.ts or resources.ts`;
      const met = new Set(tried.flatMap(({ admission }) => admission()));
      if (tried.some(({ isFixed }) => isFixed)) met.add(tried.every(({ isFixed }) => isFixed) ? "fixed" : "kept");
      // The API server takes such an edit. What gateways and archivers then do is tried in editor.slow.test.ts.
      const stated = new Set(row.guards?.filter((guard) => guard !== "controls"));
      return met.symmetricDifference(stated).size > 0
        ? `${field} is guarded by [${[...met]}], not [${[...stated]}]`
        : [];
    }),
  );
  expect(wrong).toEqual([]);
});
