/**
 * Storage of the faulty API server: objects, a version counter, and a history that serves watches until it is
 * compacted. Operations return the status code and body of the HTTP answer.
 */
import {
  conflictsOf,
  type Fields,
  fieldsOf,
  formatPath,
  isBelow,
  isObject,
  type Json,
  type JsonObject,
  type Owners,
  type Path,
  sameJson,
  withField,
} from "./field-ownership.ts";

export interface ObjectPath {
  /** `group/version/plural`. */
  readonly resource: string;
  readonly namespace: string | undefined;
  readonly name: string;
}

export interface Reply {
  readonly status: number;
  readonly body: JsonObject;
}

export interface HistoryEntry {
  readonly version: number;
  readonly path: ObjectPath;
  readonly type: "ADDED" | "MODIFIED" | "DELETED";
  readonly object: JsonObject;
}

export interface ObjectStorage {
  readonly version: () => number;
  /** Returns the oldest version from which a watch can start. */
  readonly oldest: () => number;
  readonly list: (resource: string, namespace: string | undefined) => readonly JsonObject[];
  readonly get: (path: ObjectPath) => Reply;
  readonly create: (path: ObjectPath, value: JsonObject, manager: string) => Reply;
  readonly replace: (path: ObjectPath, value: JsonObject, manager: string) => Reply;
  readonly merge: (path: ObjectPath, patch: JsonObject, manager: string) => Reply;
  readonly apply: (path: ObjectPath, value: JsonObject, manager: string, how: ApplyOptions) => Reply;
  readonly remove: (path: ObjectPath, preconditions: JsonObject) => Reply;
  /** Returns the answer to an operation without storing its changes, as in a dry run. */
  readonly dryRun: (act: () => Reply) => Reply;
  readonly since: (version: number) => readonly HistoryEntry[];
  /** Forgets the whole history. */
  readonly compact: () => void;
  /** Goes back to an empty, older state, as after the restore of an old backup. */
  readonly restore: () => void;
  readonly onEntry: (listener: (entry: HistoryEntry) => void) => () => void;
}

export interface ApplyOptions {
  readonly force: boolean;
  readonly status: boolean;
}

interface Entry {
  readonly path: ObjectPath;
  readonly value: JsonObject;
  readonly owners: Owners;
}

/** Builds a refusal with a `Status` body. */
export function statusReply(code: number, reason: string, message: string, details: JsonObject = {}): Reply {
  const body = { kind: "Status", apiVersion: "v1", status: "Failure", code, reason, message, details };
  return { status: code, body };
}

const firstVersion = 100;

/** Like the real server, tracks the fields that a manager updates separately from those that it applies. */
const updateOf = (manager: string) => `${manager}\u0000Update`;

const idOf = ({ resource, namespace = "", name }: ObjectPath) => `${resource}|${namespace}|${name}`;
const metaOf = (value: JsonObject): JsonObject => (isObject(value["metadata"]) ? value["metadata"] : {});
const specOf = ({ metadata: _, status: __, ...rest }: JsonObject): JsonObject => rest;

function checkPreconditions(path: ObjectPath, entry: Entry, metadata: JsonObject): Reply | undefined {
  for (const field of ["uid", "resourceVersion"]) {
    const asked = metadata[field];
    if (asked !== undefined && asked !== metaOf(entry.value)[field])
      return statusReply(409, "Conflict", `Precondition failed: ${field} of ${path.name} is another`);
  }
  return undefined;
}

const missing = ({ name }: ObjectPath) => statusReply(404, "NotFound", `"${name}" not found`);

export function createObjectStorage(): ObjectStorage {
  const objects = new Map<string, Entry>();
  const listeners = new Set<(entry: HistoryEntry) => void>();
  let history: HistoryEntry[] = [];
  let version = firstVersion;
  let oldest = version;
  let uids = 0;
  let isDryRun = false;

  function record(type: HistoryEntry["type"], path: ObjectPath, value: JsonObject, owners: Owners): JsonObject {
    // Like the real server, a dry run does not advance the version.
    if (isDryRun) return value;
    version++;
    const object = { ...value, metadata: { ...metaOf(value), resourceVersion: String(version) } };
    if (type === "DELETED") objects.delete(idOf(path));
    else objects.set(idOf(path), { path, value: object, owners });
    const entry = { version, path, type, object };
    history.push(entry);
    for (const listener of listeners) listener(entry);
    return object;
  }

  function storeNew(path: ObjectPath, value: JsonObject, manager: string): Reply {
    const { name, namespace } = path;
    const metadata = {
      ...metaOf(value),
      name,
      ...(namespace === undefined ? {} : { namespace }),
      uid: `uid-${++uids}`,
      generation: 1,
      creationTimestamp: "2030-01-01T00:00:00Z",
    };
    const owners = new Map([[manager, new Set(fieldsOf(value).keys())]]);
    return { status: 201, body: record("ADDED", path, { ...value, metadata }, owners) };
  }

  /** Stores a new state of an object if it differs; removes a deleted object that has no finalizer left. */
  function storeUpdate({ path, value: old }: Entry, next: JsonObject, owners: Owners): Reply {
    const metadata = metaOf(next);
    if (metadata["deletionTimestamp"] !== undefined && finalizersOf(next).length === 0)
      return { status: 200, body: record("DELETED", path, next, owners) };
    const fresh = { ...next, metadata: { ...metadata, resourceVersion: metaOf(old)["resourceVersion"] ?? null } };
    if (sameJson(old, fresh)) {
      if (!isDryRun) objects.set(idOf(path), { path, value: old, owners });
      return { status: 200, body: old };
    }
    const generation = Number(metaOf(old)["generation"]) + (sameJson(specOf(old), specOf(next)) ? 0 : 1);
    return { status: 200, body: record("MODIFIED", path, { ...next, metadata: { ...metadata, generation } }, owners) };
  }

  /** Changes an object by other means than an apply; the manager becomes the owner of the fields that it changed. */
  function update(path: ObjectPath, body: JsonObject, manager: string, change: (old: JsonObject) => JsonObject): Reply {
    const entry = objects.get(idOf(path));
    if (!entry) return missing(path);
    const refused = checkPreconditions(path, entry, metaOf(body));
    if (refused) return refused;
    const next = change(entry.value);
    const [before, after] = [fieldsOf(entry.value), fieldsOf(next)];
    const touched = [...after].filter(([at, value]) => !sameJson(before.get(at), value)).map(([at]) => at);
    const owned = [...(entry.owners.get(updateOf(manager)) ?? []), ...touched];
    return storeUpdate(entry, next, assign(entry.owners, updateOf(manager), owned, touched, after));
  }

  return {
    version: () => version,
    oldest: () => oldest,
    list: (resource, namespace) =>
      [...objects.values()]
        .filter(({ path }) => path.resource === resource && (namespace === undefined || path.namespace === namespace))
        .sort((a, b) => (idOf(a.path) < idOf(b.path) ? -1 : 1))
        .map(({ value }) => value),
    get: (path) => {
      const entry = objects.get(idOf(path));
      return entry ? { status: 200, body: entry.value } : missing(path);
    },
    create: (path, value, manager) =>
      objects.has(idOf(path))
        ? statusReply(409, "AlreadyExists", `"${path.name}" already exists`)
        : storeNew(path, value, updateOf(manager)),

    replace: (path, value, manager) =>
      update(path, value, manager, (old) => ({ ...value, metadata: { ...metaOf(old), ...metaOf(value) } })),
    merge: (path, patch, manager) => update(path, patch, manager, (old) => mergePatch(old, patch)),

    apply(path, value, manager, { force, status }) {
      const entry = objects.get(idOf(path));
      const { uid, name } = metaOf(value);
      if (name !== path.name) return statusReply(400, "BadRequest", "the name in the object is another");
      if (!entry && status) return missing(path);
      if (!entry && uid !== undefined)
        return statusReply(409, "Conflict", `uid mismatch: "${path.name}" does not exist`);
      if (!entry) return storeNew(path, value, manager);
      const refused = checkPreconditions(path, entry, metaOf(value));
      if (refused) return refused;

      const mine = (at: Path) => isBelow(at, "status") === status;
      const wanted = new Map([...fieldsOf(value)].filter(([at]) => mine(at)));
      const current = fieldsOf(entry.value);
      const conflicts = force ? [] : conflictsOf(wanted, current, entry.owners, manager);
      if (conflicts.length > 0) {
        const causes = conflicts.map(({ path: at, manager: other }) => ({
          reason: "FieldManagerConflict",
          message: `conflict with "${other.split("\u0000")[0]}" using v1`,
          field: formatPath(at),
        }));
        return statusReply(409, "Conflict", `Apply failed with ${causes.length} conflicts`, { causes });
      }
      const before = [...(entry.owners.get(manager) ?? [])];
      const taken = force
        ? [...wanted].filter(([at, field]) => !sameJson(current.get(at), field)).map(([at]) => at)
        : [];
      const kept = [...wanted.keys(), ...before.filter((at) => !mine(at))];
      const owners = assign(entry.owners, manager, kept, taken);
      let next = entry.value;
      for (const [at, field] of wanted) next = withField(next, at, field);
      for (const at of before)
        if (mine(at) && !wanted.has(at) && ![...owners.values()].some((paths) => paths.has(at)))
          next = withField(next, at, undefined);
      return storeUpdate(entry, next, owners);
    },

    remove(path, preconditions) {
      const entry = objects.get(idOf(path));
      if (!entry) return missing(path);
      const refused = checkPreconditions(path, entry, preconditions);
      if (refused) return refused;
      if (finalizersOf(entry.value).length === 0)
        return { status: 200, body: record("DELETED", path, entry.value, entry.owners) };
      const metadata = { deletionTimestamp: "2030-01-01T00:00:00Z", ...metaOf(entry.value) };
      return storeUpdate(entry, { ...entry.value, metadata }, entry.owners);
    },

    dryRun(act) {
      isDryRun = true;
      try {
        return act();
      } finally {
        isDryRun = false;
      }
    },
    since: (from) => history.filter((entry) => entry.version > from),
    compact() {
      oldest = version;
      history = [];
    },
    restore() {
      objects.clear();
      history = [];
      version = firstVersion - 10;
      oldest = version;
    },
    onEntry(listener) {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
  };
}

/**
 * Gives a manager exactly the given paths, and takes those in `taken` from all others. With `alive`, paths that no
 * longer exist are dropped.
 */
function assign(
  owners: Owners,
  manager: string,
  paths: readonly Path[],
  taken: readonly Path[],
  alive?: Fields,
): Owners {
  const next = new Map<string, ReadonlySet<Path>>();
  for (const [other, theirs] of owners)
    if (other !== manager) next.set(other, new Set([...theirs].filter((path) => !taken.includes(path))));
  next.set(manager, new Set(alive ? paths.filter((path) => alive.has(path)) : paths));
  return next;
}

function finalizersOf(value: JsonObject): readonly Json[] {
  const { finalizers } = metaOf(value);
  return Array.isArray(finalizers) ? finalizers : [];
}

/** Applies a JSON merge patch (RFC 7386). */
function mergePatch(value: JsonObject, patch: JsonObject): JsonObject {
  let next = value;
  for (const [name, field] of Object.entries(patch)) {
    const { [name]: old, ...others } = next;
    if (field === null) next = others;
    else next = { ...next, [name]: isObject(field) ? mergePatch(isObject(old) ? old : {}, field) : field };
  }
  return next;
}
