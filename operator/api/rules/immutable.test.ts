/** Rules compare some immutable fields entry by entry, so a field that is added to an entry could be forgotten. */
import { isDeepStrictEqual } from "node:util";
import { expect, test } from "vitest";
import { kinds } from "../crd/definitions.ts";
import { fieldsOf } from "../crd/reference-docs.ts";
import { type Validation, withDefaults } from "../crd/structural-schema.ts";
import { spec as specSchema } from "../spec/spec.ts";
import { parameterClasses } from "../spec-change-effects.ts";
import { findViolations } from "../testing/crd-violations.ts";
import { fullSpec } from "../testing/full-swarm.ts";
import { withEdits } from "../testing/invalid-specs.ts";
import { variationsOf } from "../testing/single-field-variations.ts";
import type { Problem } from "../validation-errors.ts";
import { checkChange } from "../validator-swarm.ts";
import type { SwarmVersion } from "./swarm-rules.ts";

const { schema } = kinds[0]!;
const key = "ab".repeat(32);
const full = withEdits(
  { metadata: { name: "full" }, spec: fullSpec, status: { chainId: key } },
  {
    "spec.genesis.institutions": [
      {
        bic: "QSWADEFFXXX",
        name: "A",
        lei: "506700GE1G29325QX363",
        secondReference: "TxId",
        zone: "EU",
        home: "p1",
        approveEntries: true,
        approveReleases: true,
        latePayments: "next-day",
        key,
        access: {
          authorities: [{ name: "ca", certificate: "-----BEGIN CERTIFICATE-----AAAA-----END CERTIFICATE-----" }],
          principals: [{ name: "a", roles: ["read", "pay"], subjects: ["CN=a"], keys: [key] }],
        },
        reachableParties: ["KLNBDE33XXX", "KLNBDE34XXX"],
      },
      { bic: "QSWBUS33XXX" },
    ],
    "spec.genesis.accounts.1": {
      institution: "QSWADEFFXXX",
      currency: "EUR",
      name: "a",
      confirmInstant: true,
      queue: true,
      funding: true,
    },
    "spec.genesis.delegate.decides": true,
    "spec.storage.wrappingKeySecretName": "wrapping",
    "spec.genesis.delegate.limits": [
      { currency: "EUR", payment: "1", day: "2" },
      { currency: "USD", payment: "1" },
    ],
    "spec.genesis.governance.keys": [key, "cd".repeat(32)],
  },
) as { readonly spec: Readonly<Record<string, unknown>>; readonly status: SwarmVersion["status"] };

/** The definition with its rules about changes alone. */
const changesOnly: typeof schema = JSON.parse(
  JSON.stringify(schema, (name, value) =>
    name === "x-kubernetes-validations" ? value.filter(({ rule }: Validation) => rule.includes("oldSelf")) : value,
  ),
);

const fixed = (problems: readonly Problem[]) =>
  problems.flatMap(({ field, message }) => (message.startsWith("This cannot change") ? [field] : []));

const immutable = parameterClasses.filter((row) => row.class === "immutable").map(({ field }) => `spec.${field}`);

/** The immutable fields that differ, and those that the CRD and the offline tools refuse once the chain has started. */
function refusedBy(now: typeof full, before: typeof full) {
  const [after, earlier] = [now, before].map(({ spec, status }) => ({ spec: specSchema.parse(spec), status }));
  return {
    changed: immutable.filter((field) => !isDeepStrictEqual(valueAt(after, field), valueAt(earlier, field))),
    server: fixed(findViolations(changesOnly, withDefaults(schema, now), withDefaults(schema, before))),
    offline: fixed(checkChange(after!, earlier!)),
  };
}

const valueAt = (value: unknown, path: string) =>
  path.split(".").reduce<unknown>((holder, name) => Object(holder)[name], value);

test("an edit of an immutable field is refused exactly if it changes the field's value", () => {
  const refused = new Set<string>();
  const disagreements: unknown[] = [];
  const all = immutable.flatMap((field) => variationsOf(valueAt(full, field), field));
  for (const { path, values } of all) {
    const versions = values
      .map((value) => withEdits(full, { [path]: value }) as typeof full)
      .filter(({ spec }) => specSchema.safeParse(spec).success);
    for (const [i, now] of versions.slice(1).entries()) {
      const before = versions[i]!;
      const { changed, server, offline } = refusedBy(now, before);
      if (!isDeepStrictEqual([server, offline], [changed, changed]))
        disagreements.push({ path, before: valueAt(before, path), now: valueAt(now, path), server, offline });
      if (offline.length > 0) refused.add(path.replaceAll(/\.\d+/g, "[]"));
    }
  }
  expect(disagreements).toEqual([]);
  // Each of the fields has a change that is refused.
  const fields = fieldsOf(schema.properties!["spec"]!).flatMap((each) =>
    each.schema.type === "object" ? [] : [`spec.${each.path}`],
  );
  const covered = fields.filter((path) => immutable.some((field) => path === field || path.startsWith(`${field}.`)));
  expect(covered.length).toBeGreaterThan(20);
  expect(covered.filter((path) => !refused.has(path))).toEqual([]);
});
