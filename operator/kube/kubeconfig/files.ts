/** Reads kubeconfig files, and merges them by kubectl's rules. */
import { readFileSync } from "node:fs";
import { dirname, resolve, sep } from "node:path";
import { parseAllDocuments } from "yaml";
import { arrayAt, isRecord, type JsonRecord, textAt } from "../object-types-and-accessors.ts";

/** A configuration that cannot be used. The message quotes no credentials. */
export class KubeconfigError extends Error {}

/** A cluster, user or context. */
export interface Entry {
  /** The file that defines it. */
  readonly file: string;
  /** As in the file, with absolute paths. */
  readonly fields: JsonRecord;
}

export interface Kubeconfig {
  /** "" if no file names one. */
  readonly currentContext: string;
  readonly clusters: ReadonlyMap<string, Entry>;
  readonly users: ReadonlyMap<string, Entry>;
  readonly contexts: ReadonlyMap<string, Entry>;
}

/** The first file that defines a name provides the whole entry. Throws `KubeconfigError`. */
export function readKubeconfigs(files: readonly string[]): Kubeconfig {
  const documents = files.map((file) => ({ file, document: readDocument(file) }));
  function entriesOf(kind: "cluster" | "user" | "context"): ReadonlyMap<string, Entry> {
    const entries = new Map<string, Entry>();
    for (const { file, document } of documents)
      for (const item of arrayAt(document, `${kind}s`).filter(isRecord)) {
        const name = textAt(item, "name");
        const fields = isRecord(item[kind]) ? item[kind] : {};
        if (!entries.has(name)) entries.set(name, { file, fields: resolvePaths(fields, dirname(file)) });
      }
    return entries;
  }
  return {
    currentContext: documents.map(({ document }) => textAt(document, "current-context")).find(Boolean) ?? "",
    clusters: entriesOf("cluster"),
    users: entriesOf("user"),
    contexts: entriesOf("context"),
  };
}

function readDocument(file: string): unknown {
  const [first] = parseAllDocuments(readText(file), { merge: true, uniqueKeys: false });
  // The parser's message would quote the file.
  const [line] = first?.errors.map(({ linePos }) => linePos?.[0].line ?? 1) ?? [];
  if (line !== undefined) throw new KubeconfigError(`${file} cannot be read: line ${line} is no valid YAML.`);
  try {
    const document: unknown = first?.toJS() ?? {};
    if (isRecord(document)) return document;
  } catch {
    // An alias without an anchor.
  }
  throw new KubeconfigError(`${file} cannot be read: it is no kubeconfig.`);
}

/** Throws `KubeconfigError`. */
export function readText(file: string): string {
  try {
    return readFileSync(file, "utf8");
  } catch (error) {
    throw new KubeconfigError(`${file} cannot be read: ${(error as NodeJS.ErrnoException).code}.`);
  }
}

/** Returns the PEM text of a field such as `client-key`, from its file or its `-data`; undefined without either. */
export function readPem(fields: JsonRecord, name: string): string | undefined {
  const data = textAt(fields, `${name}-data`);
  if (data !== "") return Buffer.from(data, "base64").toString("utf8");
  const file = textAt(fields, name);
  return file === "" ? undefined : readText(file);
}

/** kubectl reads YAML 1.1, which has more words for true. */
export const isTrue = (value: unknown): boolean => /^(true|y|yes|on)$/i.test(String(value));

const pathFields = ["certificate-authority", "client-certificate", "client-key", "tokenFile"];

/** Paths are relative to the file that names them. A command without a separator is looked up in the PATH. */
function resolvePaths(fields: JsonRecord, folder: string): JsonRecord {
  const resolved: Record<string, unknown> = { ...fields };
  for (const name of pathFields)
    if (textAt(fields, name) !== "") resolved[name] = resolve(folder, textAt(fields, name));
  const { exec } = fields;
  if (isRecord(exec) && textAt(exec, "command").includes(sep))
    resolved["exec"] = { ...exec, command: resolve(folder, textAt(exec, "command")) };
  return resolved;
}
