/**
 * The API server's state: objects in their newest version, one version counter, and the latest changes, which serve
 * watches and pages of lists. A change is published once it is durable; nothing is answered before that.
 */

import { createEmitter } from "../../lib/emitter.ts";
import { type AppendResult, type Journal, openJournal } from "./journal.ts";
import { isObject, type JsonObject, objectAt, parseJson, stringAt } from "./json.ts";
import { type FieldOwners, ownersFromJson, ownersToJson } from "./managed-fields.ts";
import type { Resource } from "./resources.ts";

export interface Entry {
  readonly resource: Resource;
  /** "" for cluster-scoped objects. */
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly version: number;
  readonly object: JsonObject;
  readonly owners: FieldOwners;
  /** Size of the object's JSON. */
  readonly bytes: number;
}

export interface Change {
  readonly version: number;
  readonly type: "ADDED" | "MODIFIED" | "DELETED";
  readonly entry: Entry;
  readonly previous: Entry | undefined;
  /** The object's JSON. */
  readonly text: string;
}

/** A state to be stored, which has no resourceVersion yet. */
export type Draft = Omit<Entry, "uid" | "version" | "bytes">;

export interface Store {
  /** Returns the newest version, published or not. */
  readonly version: () => number;
  /** Returns the newest version that watches may see. */
  readonly published: () => number;
  /** Returns the version after which all changes are still known. */
  readonly oldest: () => number;
  readonly get: (resource: Resource, namespace: string, name: string) => Entry | undefined;
  readonly getByUid: (uid: string) => Entry | undefined;
  /** Lists entries by namespace and name; undefined: all namespaces. */
  readonly list: (resource: Resource, namespace: string | undefined) => readonly Entry[];
  /** Lists entries as of a version; undefined when its state is no longer known. */
  readonly listAt: (resource: Resource, namespace: string | undefined, version: number) => readonly Entry[] | undefined;
  /** Returns the change that made a version, which must be known and published. */
  readonly change: (version: number) => Change;
  readonly put: (draft: Draft) => Entry;
  /** Removes an object; returns its last state, with the version of the deletion. */
  readonly remove: (draft: Draft) => Entry;
  /** Resolves when everything done so far is durable; undefined when it already is. */
  readonly whenDurable: () => Promise<AppendResult> | undefined;
  /** Returns why nothing can be stored any more; undefined while it can. */
  readonly failure: () => string | undefined;
  readonly stats: () => { readonly objects: number; readonly bytes: number; readonly historyBytes: number };
  /** Called after each publication. */
  readonly onPublished: (listener: () => void) => () => void;
  /** Called for each change at once, before it is durable. */
  readonly onChange: (listener: (change: Change) => void) => () => void;
  /** Drops the change history up to a published version, by default the newest. */
  readonly compact: (upTo?: number) => void;
  readonly close: () => Promise<void>;
}

export interface StoreOptions {
  /** Absent: objects are kept in memory only. */
  readonly directory: string | undefined;
  readonly resources: readonly Resource[];
  readonly historyChanges: number;
  readonly historyBytes: number;
  readonly compactBytes: number | undefined;
  readonly onFailure: (message: string) => void;
}

export type OpenedStore =
  | { readonly kind: "open"; readonly store: Store; readonly tornBytes: number }
  | { readonly kind: "failed"; readonly message: string };

/** Changes that become durable together. */
interface Batch {
  readonly done: Promise<AppendResult>;
  version: number;
}

interface Collection {
  readonly entries: Map<string, Entry>;
  sorted: readonly Entry[] | undefined;
}

const format = 1;
const keyOf = (namespace: string, name: string) => `${namespace}/${name}`;
const compareEntries = (a: Entry, b: Entry) => {
  const [left, right] = [keyOf(a.namespace, a.name), keyOf(b.namespace, b.name)];
  return left < right ? -1 : left > right ? 1 : 0;
};

/** Versions start above 0, because 0 means any version in requests. */
const firstVersion = 1;

export async function openStore(options: StoreOptions): Promise<OpenedStore> {
  const { directory, resources, historyChanges, historyBytes, compactBytes, onFailure } = options;
  const known = new Map(resources.map((resource) => [resource.id, resource]));
  const collections = new Map<Resource, Collection>(
    resources.map((resource) => [resource, { entries: new Map(), sorted: undefined }]),
  );
  const byUid = new Map<string, Entry>();
  const publications = createEmitter();
  const changes = createEmitter<[Change]>();
  let history: Change[] = [];
  let version = firstVersion;
  let published = firstVersion;
  let oldest = firstVersion;
  let bytes = 0;
  let heldBytes = 0;
  let batch: Batch | undefined;
  let failure: string | undefined;

  const collectionOf = (resource: Resource) => collections.get(resource)!;
  const get: Store["get"] = (resource, namespace, name) => collectionOf(resource).entries.get(keyOf(namespace, name));

  function indexEntry(entry: Entry): void {
    const collection = collectionOf(entry.resource);
    const key = keyOf(entry.namespace, entry.name);
    const before = collection.entries.get(key);
    bytes += entry.bytes - (before?.bytes ?? 0);
    if (before) byUid.delete(before.uid);
    collection.entries.set(key, entry);
    byUid.set(entry.uid, entry);
    collection.sorted = undefined;
  }

  function unindexEntry(entry: Entry): void {
    const collection = collectionOf(entry.resource);
    const key = keyOf(entry.namespace, entry.name);
    const before = collection.entries.get(key);
    if (!before) return;
    bytes -= before.bytes;
    collection.entries.delete(key);
    byUid.delete(before.uid);
    collection.sorted = undefined;
  }

  function* snapshot(): Iterable<string> {
    // Entries never change, so copied lists stay valid while they are written slowly.
    const all = [...collections.values()].map(({ entries }) => [...entries.values()]);
    const at = version;
    yield JSON.stringify({ format, version: at });
    for (const entries of all)
      for (const entry of entries) yield encodeRecord(entry, JSON.stringify(entry.object), true);
  }

  /** Applies a record; returns an error message if it is unusable. */
  function replay(text: string): string | undefined {
    const record = parseJson(text);
    if (!isObject(record)) return "a record that is no object";
    if ("format" in record) {
      if (record["format"] !== format) return `format ${String(record["format"])} is none that this release reads`;
      version = Number(record["version"]);
      return undefined;
    }
    const resource = known.get(stringAt(record, "r"));
    if (!resource) return `objects of ${stringAt(record, "r")} are none that this release knows`;
    const [namespace, name] = [stringAt(record, "ns"), stringAt(record, "n")];
    const object = objectAt(record, "o");
    const before = get(resource, namespace, name);
    const owners = "w" in record ? ownersFromJson(record["w"]) : (before?.owners ?? []);
    const uid = stringAt(objectAt(object, "metadata"), "uid");
    const recordVersion = Number(record["v"]);
    const entry = { resource, namespace, name, uid, object, owners, version: recordVersion, bytes: text.length };
    if (record["d"] === true) unindexEntry(entry);
    else indexEntry(entry);
    version = Math.max(version, recordVersion);
    return undefined;
  }

  const fail = (message: string) => {
    failure = message;
    onFailure(message);
  };
  const journalOptions = { onRecord: replay, snapshot, onFailure: fail, compactBytes };
  const opened = directory === undefined ? undefined : await openJournal({ ...journalOptions, directory });
  if (opened?.kind === "failed") return opened;
  const journal: Journal = opened?.journal ?? createMemoryJournal();
  published = version;
  oldest = version;

  function record(type: Change["type"], draft: Draft): Entry {
    const before = get(draft.resource, draft.namespace, draft.name);
    version++;
    const metadata = { ...objectAt(draft.object, "metadata"), resourceVersion: String(version) };
    const object = { ...draft.object, metadata };
    const text = JSON.stringify(object);
    const entry: Entry = { ...draft, object, version, uid: stringAt(metadata, "uid"), bytes: text.length };
    if (type === "DELETED") unindexEntry(entry);
    else indexEntry(entry);
    const change: Change = { version, type, entry, previous: before, text };
    history.push(change);
    heldBytes += change.text.length;
    const done = journal.append(encodeRecord(entry, text, entry.owners !== before?.owners, type === "DELETED"));
    if (batch?.done === done) batch.version = version;
    else {
      const begun = { done, version };
      batch = begun;
      void done.then((durable) => publishBatch(begun, durable));
    }
    changes.emit(change);
    return entry;
  }

  function publishBatch(synced: Batch, durable: AppendResult): void {
    if (batch === synced) batch = undefined;
    if (durable.kind === "failed") {
      failure ??= durable.message;
      return;
    }
    published = synced.version;
    // Trimmed only when an eighth too long, since shortening a long list at each change would be slow.
    if (history.length > historyChanges * 1.125 || heldBytes > historyBytes * 1.125) trim();
    publications.emit();
  }

  /** Drops the changes up to a version and those beyond the limits, if they are published. */
  function trim(upTo = 0): void {
    let drop = 0;
    while (
      history.length > drop &&
      history[drop]!.version <= published &&
      (history[drop]!.version <= upTo || history.length - drop > historyChanges || heldBytes > historyBytes)
    ) {
      heldBytes -= history[drop]!.text.length;
      oldest = history[drop]!.version;
      drop++;
    }
    history = history.slice(drop);
  }

  function list(resource: Resource, namespace: string | undefined): readonly Entry[] {
    const collection = collectionOf(resource);
    collection.sorted ??= [...collection.entries.values()].sort(compareEntries);
    return inNamespace(collection.sorted, namespace);
  }

  const store: Store = {
    version: () => version,
    published: () => published,
    oldest: () => oldest,
    get,
    getByUid: (uid) => byUid.get(uid),
    list,
    listAt(resource, namespace, at) {
      if (at < oldest || at > version) return undefined;
      if (at === version) return list(resource, namespace);
      // Undoes the changes after that version, newest first.
      const then = new Map(collectionOf(resource).entries);
      for (let back = history.length - 1; back >= 0 && history[back]!.version > at; back--) {
        const { entry, previous } = history[back]!;
        if (entry.resource !== resource) continue;
        if (previous) then.set(keyOf(entry.namespace, entry.name), previous);
        else then.delete(keyOf(entry.namespace, entry.name));
      }
      return inNamespace([...then.values()].sort(compareEntries), namespace);
    },
    change: (at) => history[at - oldest - 1]!,
    put: (draft) => record(get(draft.resource, draft.namespace, draft.name) ? "MODIFIED" : "ADDED", draft),
    remove: (draft) => record("DELETED", draft),
    whenDurable: () => batch?.done,
    failure: () => failure,
    stats: () => ({ objects: byUid.size, bytes, historyBytes: heldBytes }),
    onPublished: publications.subscribe,
    onChange: changes.subscribe,
    compact(upTo = published) {
      trim(upTo);
      publications.emit();
    },
    close: () => journal.close(),
  };
  return { kind: "open", store, tornBytes: opened?.tornBytes ?? 0 };
}

function inNamespace(entries: readonly Entry[], namespace: string | undefined): readonly Entry[] {
  return namespace === undefined ? entries : entries.filter((entry) => entry.namespace === namespace);
}

/** Writes a record as one line, without owners if they are the same as in the record before. */
function encodeRecord(entry: Entry, object: string, withOwners: boolean, deleted = false) {
  const { resource, namespace, name, version, owners } = entry;
  const head = `{"v":${version},"r":"${resource.id}","ns":${JSON.stringify(namespace)},"n":${JSON.stringify(name)}`;
  // The state of a deleted object is never read again.
  if (deleted) return `${head},"d":true}`;
  return `${head}${withOwners ? `,"w":${JSON.stringify(ownersToJson(owners))}` : ""},"o":${object}}`;
}

/**
 * A journal without a disk. Changes of one turn of the event loop are published together in a later turn, as with a
 * disk: a caller that writes without a pause would otherwise starve all timers, including that of its own lease.
 */
function createMemoryJournal(): Journal {
  let batch: Promise<AppendResult> | undefined;
  return {
    append() {
      batch ??= new Promise((resolve) => {
        setImmediate(() => {
          batch = undefined;
          resolve({ kind: "durable" });
        });
      });
      return batch;
    },
    close: () => Promise.resolve(),
  };
}
