/** Specs whose object stores, or references to them, are wrong. */
import type { Edits, InvalidSpec } from "./invalid-spec-types.ts";

const store = (name: string) => ({ name, bucket: name, region: "eu-central-1", credentialsSecret: name });
const objectStores = [
  store("first"),
  store("second"),
  store("keys"),
  { ...store("locked"), objectLock: { days: 1 } },
  { ...store("alias"), bucket: "first" },
];
const archiver = {
  destination: { objectStore: "first" },
  keyStore: "keys",
  second: { objectStore: "second", keyStore: "keys" },
};
/** A valid spec that has every kind of reference. The second zone shows that not only the first one is checked. */
const valid: Edits = {
  "spec.objectStores": objectStores,
  "spec.checkpoints": { schedule: "0 * * * *", destination: { objectStore: "locked" } },
  "spec.archive": { ...archiver, zones: ["US", "EU"].map((name) => ({ name, ...structuredClone(archiver) })) },
  "spec.restoreFrom": { objectStore: "locked", manifest: "m.json" },
};

const refused = (name: string, edits: Edits, field: string, message: string): InvalidSpec => ({
  name,
  set: { ...valid, ...edits },
  field,
  message,
});

const unknownName = (path: string, field = path) =>
  refused(
    `an unknown store in ${path}`,
    { [path]: "frist" },
    field,
    "No object store is named frist. Add it to objectStores, or correct the name.",
  );

/** The cases of one archiver, whose settings are at `path`. An unknown name is reported at `field`. */
const ofArchiver = (path: string, field: string): readonly InvalidSpec[] => [
  ...["destination.objectStore", "keyStore", "second.objectStore", "second.keyStore"].map((reference) =>
    unknownName(`${path}.${reference}`, field),
  ),
  ...Object.entries({
    "no store for keys": { [`${path}.keyStore`]: undefined },
    "a volume and a store": { [`${path}.destination.pvc`]: {} },
  }).map(([what, edits]) =>
    refused(`${what} in ${path}`, edits, "spec.archive", "Set either pvc, or objectStore together with keyStore."),
  ),
  ...["keyStore", "second.keyStore"].map((reference) =>
    refused(
      `keys that could not be erased in ${path}.${reference}`,
      { [`${path}.${reference}`]: "locked" },
      "spec.archive",
      "Erasure deletes from a keyStore, so it must have no objectLock. Name another store.",
    ),
  ),
  ...["first", "alias"].map((name) =>
    refused(
      `the first bucket again, as ${name}, in ${path}.second`,
      { [`${path}.second.objectStore`]: name },
      "spec.archive",
      "Give second a bucket with another name than that of destination.",
    ),
  ),
];

const oneSource = "Set either checkpoint, or objectStore together with manifest.";

export const invalidObjectStores: readonly InvalidSpec[] = [
  refused(
    "a store without an address",
    { "spec.objectStores.1.region": undefined },
    "spec.objectStores.1",
    "The store has no address. Set region for AWS, or endpoint for another store.",
  ),
  {
    ...refused(
      "two stores of one name",
      { "spec.objectStores.4.name": "first" },
      "spec.objectStores",
      '"first" is listed twice. Remove one of the two.',
    ),
    server: "Duplicate value",
  },
  refused(
    "checkpoints in two places",
    { "spec.checkpoints.destination.pvc": {} },
    "spec.checkpoints.destination",
    "Set exactly one of pvc and objectStore.",
  ),
  unknownName("spec.checkpoints.destination.objectStore"),
  ...ofArchiver("spec.archive", "spec.archive"),
  ...ofArchiver("spec.archive.zones.1", "spec.archive.zones"),
  refused("a restore from nowhere", { "spec.restoreFrom": {} }, "spec.restoreFrom", oneSource),
  refused("a restore from two places", { "spec.restoreFrom.checkpoint": "one" }, "spec.restoreFrom", oneSource),
  refused("a restore without a manifest", { "spec.restoreFrom.manifest": undefined }, "spec.restoreFrom", oneSource),
  unknownName("spec.restoreFrom.objectStore"),
  refused(
    "a zone's account together with sidecars",
    {
      "spec.archive.zones.1.serviceAccountName": "archiver-eu",
      "spec.archive.podTemplate": { sidecars: [{ name: "agent", image: "agent:1" }] },
    },
    "spec.archive.zones",
    "Sidecars would get the cloud permissions of a zone's account. Remove the account or the sidecars.",
  ),
];
