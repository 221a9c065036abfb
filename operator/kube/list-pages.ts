/** Lists a collection page by page, as one consistent state. */
import { type ApiClient, type ApiFailure, createFailure } from "./api-client.ts";
import type { Kind, StoredObject } from "./object-types-and-accessors.ts";
import { arrayAt, isRecord, pathOf, readObject, textAt } from "./object-types-and-accessors.ts";

/** Choice of objects in a collection, with selectors as in kubectl. */
export interface Selection {
  readonly kind: Kind;
  /** Undefined for all namespaces and for cluster-scoped kinds. */
  readonly namespace?: string | undefined;
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
}

export interface ListOptions {
  readonly api: ApiClient;
  readonly selection: Selection;
  /** Number of objects in a page; 0 asks for all of them at once. */
  readonly pageSize: number;
  /** Time limit of each page in ms. */
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
}

export type ListResult =
  | {
      readonly kind: "listed";
      readonly objects: readonly StoredObject[];
      /** Version from which a watch continues. */
      readonly resourceVersion: string;
      readonly pages: number;
    }
  | { readonly kind: "failed"; readonly failure: ApiFailure; readonly pages: number };

/** Limit for a server that never ends its list: 5 million objects at 500 a page. */
const maxPages = 10_000;

/**
 * Lists a collection. All pages show the state at the time of the first one. The request names no resourceVersion, so
 * the server answers with the newest state agreed in etcd instead of an older one from a cache, and a list never goes
 * back in time.
 *
 * Fails with status 410 when the server forgot that state between two pages, or answers with a page of another state:
 * changes between the two states would be missing from both the list and the watch that follows it. Fails too when an
 * entry cannot be read, because leaving it out would mean that the object is gone.
 */
export async function listPages({ api, selection, pageSize, deadlineMs, signal }: ListOptions): Promise<ListResult> {
  const { kind, namespace, labelSelector, fieldSelector } = selection;
  const objects: StoredObject[] = [];
  let version: string | undefined;
  let token: string | undefined;
  for (let pages = 1; pages <= maxPages; pages++) {
    const answer = await api.request({
      method: "GET",
      path: pathOf(kind, namespace),
      query: { labelSelector, fieldSelector, limit: pageSize === 0 ? undefined : pageSize, continue: token },
      signal,
      deadlineMs,
    });
    if (answer.kind === "failed") return { ...answer, pages };
    const { body } = answer;
    const metadata = isRecord(body["metadata"]) ? body["metadata"] : {};
    const versionHere = textAt(metadata, "resourceVersion");
    if (!Array.isArray(body["items"]) || versionHere === "") return malformed(pages, "the response is not a list");
    version ??= versionHere;
    if (version !== versionHere) {
      const message = `a page of the state at ${versionHere} in a list of the state at ${version}`;
      return malformed(pages, message, { status: 410, reason: "Expired" });
    }
    for (const item of arrayAt(body, "items")) {
      const object = readObject(kind, item);
      if (!object) return malformed(pages, "a list item is not an object");
      objects.push(object);
    }
    const next = textAt(metadata, "continue") || undefined;
    if (next === undefined) return { kind: "listed", objects, resourceVersion: version, pages };
    if (next === token) return malformed(pages, "the list repeats its continue token");
    token = next;
  }
  return malformed(maxPages, `a list of more than ${maxPages} pages`);
}

function malformed(pages: number, message: string, details?: Pick<ApiFailure, "status" | "reason">): ListResult {
  return { kind: "failed", failure: { ...createFailure("malformed", message), ...details }, pages };
}
