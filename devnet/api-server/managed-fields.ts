/** Field ownership for server-side apply: who owns which field, and which owners conflict with a write. */

import { type Json, type JsonObject, sameJson } from "./json.ts";
import { systemFields } from "./metadata.ts";
import { type Fields, formatPath, type Path } from "./structured-merge.ts";

/** An entry of an object's managed fields. A manager has one per operation and subresource. */
export interface FieldOwner {
  readonly manager: string;
  readonly operation: "Apply" | "Update";
  /** "" for the object itself. */
  readonly subresource: string;
  readonly apiVersion: string;
  /** Time of the owner's last change, RFC 3339. */
  readonly time: string;
  readonly paths: ReadonlySet<Path>;
}

export type FieldOwners = readonly FieldOwner[];

/** The manager, operation and subresource of a write. */
export type FieldManager = Omit<FieldOwner, "paths">;

const unmanagedPaths = new Set([
  "apiVersion",
  "kind",
  ...[...systemFields, "managedFields", "selfLink"].map((name) => `metadata\u007f${name}`),
]);

/** True for fields that managers can own: all but the identity and the fields that the server sets. */
export const isOwnable = (path: Path) => !unmanagedPaths.has(path);

const isSameManager = (owner: FieldManager, other: FieldManager) =>
  owner.manager === other.manager && owner.operation === other.operation && owner.subresource === other.subresource;

export function ownedBy(owners: FieldOwners, writer: FieldManager): ReadonlySet<Path> {
  return owners.find((owner) => isSameManager(owner, writer))?.paths ?? new Set();
}

export interface OwnershipConflict {
  readonly path: Path;
  readonly owner: FieldOwner;
}

/** Returns the fields of other owners that an apply would change. */
export function findConflicts(
  wanted: Fields,
  current: Fields,
  owners: FieldOwners,
  writer: FieldManager,
): OwnershipConflict[] {
  const found: OwnershipConflict[] = [];
  for (const [path, value] of wanted) {
    if (sameJson(current.get(path), value)) continue;
    for (const owner of owners) if (!isSameManager(owner, writer) && owner.paths.has(path)) found.push({ path, owner });
  }
  return found;
}

/** Words a conflict as the real server does; the operator reads the manager's name from this message. */
export function conflictCause({ path, owner }: OwnershipConflict): JsonObject {
  const { manager, operation, subresource, apiVersion } = owner;
  const through = subresource === "" ? "" : ` with subresource ${JSON.stringify(subresource)}`;
  const how = operation === "Update" ? ` using ${apiVersion}` : "";
  return {
    reason: "FieldManagerConflict",
    message: `conflict with ${JSON.stringify(manager)}${through}${how}`,
    field: formatPath(path),
  };
}

/** Returns the owners after an apply: the writer owns exactly `wanted`, and is the sole owner of `forced`. */
export function ownersAfterApply(
  owners: FieldOwners,
  writer: FieldManager,
  wanted: Iterable<Path>,
  forced: ReadonlySet<Path>,
): FieldOwners {
  const paths = new Set(wanted);
  const before = owners.find((owner) => isSameManager(owner, writer));
  const unchanged = before !== undefined && sameSet(before.paths, paths);
  const others = owners
    .filter((owner) => !isSameManager(owner, writer))
    .map((owner) => withoutPaths(owner, (path) => forced.has(path)));
  const mine = unchanged ? before : { ...writer, paths };
  return [...others, mine].filter(({ paths: left }) => left.size > 0);
}

/**
 * Returns the owners after any other write: changed fields belong to the writer alone, removed ones lose all owners.
 */
export function ownersAfterUpdate(
  owners: FieldOwners,
  writer: FieldManager,
  before: Fields,
  after: Fields,
): FieldOwners {
  const touched = new Set<Path>();
  for (const [path, value] of after) if (isOwnable(path) && !sameJson(before.get(path), value)) touched.add(path);
  const hasRemovals = before.keys().some((path) => !after.has(path));
  if (touched.size === 0 && !hasRemovals) return owners;
  const mine = owners.find((owner) => isSameManager(owner, writer));
  const others = owners
    .filter((owner) => owner !== mine)
    .map((owner) => withoutPaths(owner, (path) => touched.has(path) || !after.has(path)));
  const kept = [...(mine?.paths ?? [])].filter((path) => after.has(path));
  const paths = new Set([...kept, ...touched]);
  const own = mine !== undefined && touched.size === 0 ? { ...mine, paths } : { ...writer, paths };
  return [...others, own].filter(({ paths: left }) => left.size > 0);
}

function withoutPaths(owner: FieldOwner, drops: (path: Path) => boolean): FieldOwner {
  const paths = new Set([...owner.paths].filter((path) => !drops(path)));
  return paths.size === owner.paths.size ? owner : { ...owner, paths };
}

function sameSet(a: ReadonlySet<Path>, b: ReadonlySet<Path>): boolean {
  return a.size === b.size && [...a].every((path) => b.has(path));
}

/** Converts owners for the journal. */
export function ownersToJson(owners: FieldOwners): Json {
  return owners.map(({ paths, ...owner }) => ({ ...owner, paths: [...paths] }));
}

/** Reads the result of `ownersToJson`. */
export function ownersFromJson(value: Json | undefined): FieldOwners {
  const entries = (value ?? []) as readonly (FieldManager & { readonly paths: readonly Path[] })[];
  return entries.map(({ paths, ...owner }) => ({ ...owner, paths: new Set(paths) }));
}
