/** Rules about where checkpoints and archives are kept, and about their references to `spec.objectStores`. */
import type { Rule } from "./rule.ts";

/** CEL for a list with the value of an optional field, or an empty one. */
const celIfSet = (field: string) => `(has(${field}) ? [${field}] : [])`;

/** CEL for the names among `names`, a list, that no store has. */
const celUnknown = (names: string) => `(${names}).filter(n, !self.objectStores.exists(s, s.name == n))`;

/** `unknown` is CEL for the list of unknown names in `field`. It is evaluated only if the spec has the field's group. */
function namesAreKnown(field: string, unknown: string): Rule {
  const [group] = field.split(".");
  const advice = "Add it to objectStores, or correct the name.";
  return {
    field,
    cel: `!has(self.${group}) || size(${unknown}) == 0`,
    sentence: {
      plain: `No object store has this name. ${advice}`,
      cel: `'No object store is named %s. ${advice}'.format([${unknown}[0]])`,
    },
  };
}

const nameIsKnown = (field: string) => namesAreKnown(field, celUnknown(celIfSet(`self.${field}`)));

/** `of` is CEL for one archiver's settings: `spec.archive`, or an entry of its `zones`. */
function celUnknownOfArchiver(of: string): string {
  const second = `(has(${of}.second) ? [${of}.second.objectStore, ${of}.second.keyStore] : [])`;
  return celUnknown(`${celIfSet(`${of}.destination.objectStore`)} + ${celIfSet(`${of}.keyStore`)} + ${second}`);
}

/** A rule that the main archiver and that of each zone must meet. */
const ofEveryArchiver = (celOf: (of: string) => string, sentence: string): Rule => ({
  field: "archive",
  cel: `!has(self.archive) || ((${celOf("self.archive")}) && self.archive.zones.all(z, ${celOf("z")}))`,
  sentence,
});

/** Rules in the order in which they are reported. */
export const objectStoreRules: readonly Rule[] = [
  {
    field: "checkpoints.destination",
    cel: "!has(self.checkpoints) || has(self.checkpoints.destination.pvc) != has(self.checkpoints.destination.objectStore)",
    sentence: "Set exactly one of pvc and objectStore.",
  },
  nameIsKnown("checkpoints.destination.objectStore"),
  ofEveryArchiver(
    (of) =>
      `has(${of}.destination.pvc) ? !has(${of}.destination.objectStore) : has(${of}.destination.objectStore) && has(${of}.keyStore)`,
    "Set either pvc, or objectStore together with keyStore.",
  ),
  namesAreKnown("archive", celUnknownOfArchiver("self.archive")),
  namesAreKnown(
    "archive.zones",
    `self.archive.zones.map(z, ${celUnknownOfArchiver("z")}).filter(names, size(names) > 0).map(names, names[0])`,
  ),
  ofEveryArchiver(
    (of) =>
      `!self.objectStores.exists(s, has(s.objectLock) && ((has(${of}.keyStore) && s.name == ${of}.keyStore) || (has(${of}.second) && s.name == ${of}.second.keyStore)))`,
    "Erasure deletes from a keyStore, so it must have no objectLock. Name another store.",
  ),
  ofEveryArchiver(
    // Two names may stand for one bucket, so the buckets are compared.
    (of) =>
      `!has(${of}.second) || !has(${of}.destination.objectStore) || self.objectStores.all(a, a.name != ${of}.destination.objectStore || self.objectStores.all(b, b.name != ${of}.second.objectStore || a.bucket != b.bucket))`,
    "Give second a bucket with another name than that of destination.",
  ),
  {
    field: "restoreFrom",
    cel: "!has(self.restoreFrom) || (has(self.restoreFrom.checkpoint) != has(self.restoreFrom.objectStore) && has(self.restoreFrom.objectStore) == has(self.restoreFrom.manifest))",
    sentence: "Set either checkpoint, or objectStore together with manifest.",
  },
  nameIsKnown("restoreFrom.objectStore"),
];
