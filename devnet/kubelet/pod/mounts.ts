/** Creates a pod's files: config maps and secrets as files, claims as links to their directories. */
import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { isRecord, type ObjectId, type StoredObject } from "../../../operator/kube/object-types-and-accessors.ts";
import type { PodLayout } from "../directory-layout.ts";
import { type ContainerSpec, fileName, type PodPlan, type Projection, projectionsOf, type VolumeSpec } from "./spec.ts";

/** Objects that a pod's files come from. */
export interface VolumeSources {
  readonly configMap: (name: string) => StoredObject | undefined;
  readonly secret: (name: string) => StoredObject | undefined;
  /** Returns a token of the pod's service account. */
  readonly token: (audience: string, expirationSeconds: number) => string;
  /** Returns the directory of a claim, or why it cannot be used. */
  readonly claim: (name: string) => ClaimResult;
}

export type ClaimResult =
  | { readonly kind: "bound"; readonly id: ObjectId; readonly directory: string }
  /** `lost` means that the claim will never be usable again. */
  | { readonly kind: "unusable"; readonly message: string; readonly lost: boolean };

export type MountResult =
  | { readonly kind: "mounted" }
  /** `message` names an object that does not exist yet, or no longer exists. */
  | { readonly kind: "missing"; readonly message: string; readonly lost: boolean };

/** Prepares the pod's directory, empty at first: files of an earlier pod of the same name are removed. */
export function preparePod({ directory, root }: PodLayout, uid: string): void {
  const owner = join(directory, "uid");
  try {
    if (readFileSync(owner, "utf8") === uid) return;
  } catch {
    // The directory does not exist yet.
  }
  clearPod({ directory });
  mkdirSync(root, { recursive: true, mode: 0o700 });
  writeFileSync(owner, uid, { mode: 0o600 });
}

export function clearPod({ directory }: Pick<PodLayout, "directory">): void {
  rmSync(directory, { recursive: true, force: true });
}

/** Removes directories of pods that were deleted while no kubelet ran: they may contain files of secrets. */
export function sweepPods(pods: string, exists: (id: ObjectId) => boolean): void {
  const folders = (directory: string) =>
    existsSync(directory) ? readdirSync(directory, { withFileTypes: true }).filter((entry) => entry.isDirectory()) : [];
  for (const { name: namespace } of folders(pods))
    for (const { name } of folders(join(pods, namespace)))
      if (!exists(`${namespace}/${name}`)) clearPod({ directory: join(pods, namespace, name) });
}

/** Updates the pod's files. It may be called while the pod runs, because each file is replaced atomically. */
export function mountVolumes(plan: PodPlan, layout: PodLayout, sources: VolumeSources): MountResult {
  const directories = new Map<string, string>();
  for (const volume of plan.volumes) {
    const populated = populateVolume(volume, layout, sources);
    if (populated.kind === "missing") return populated;
    directories.set(volume.name, populated.directory);
  }
  for (const { name, mountPath } of plan.container.volumeMounts) {
    const directory = directories.get(name);
    if (directory === undefined) return missing(`no volume is named ${name}`);
    ensureSymlink(directory, join(layout.root, mountPath));
  }
  return { kind: "mounted" };
}

type PopulateResult =
  { readonly kind: "filled"; readonly directory: string } | Extract<MountResult, { kind: "missing" }>;

function populateVolume(volume: VolumeSpec, layout: PodLayout, sources: VolumeSources): PopulateResult {
  const directory = join(layout.volumes, volume.name);
  const { persistentVolumeClaim } = volume;
  if (persistentVolumeClaim) {
    const claim = sources.claim(persistentVolumeClaim.claimName);
    return claim.kind === "bound" ? { kind: "filled", directory: claim.directory } : missing(claim.message, claim.lost);
  }
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const projections = projectionsOf(volume);
  const files = new Map<string, Buffer>();
  for (const projection of projections) {
    const projected = project(projection, sources);
    if ("kind" in projected) return projected;
    for (const [file, bytes] of projected) files.set(file, bytes);
  }
  // An empty folder has no source, and keeps what the pod writes.
  if (projections.length > 0) writeFiles(directory, files);
  return { kind: "filled", directory };
}

function project(projection: Projection, sources: VolumeSources) {
  if ("serviceAccountToken" in projection) {
    const { audience, expirationSeconds, path } = projection.serviceAccountToken;
    return [[path, Buffer.from(sources.token(audience, expirationSeconds))] as const];
  }
  const isSecret = "secret" in projection;
  const { name, items, optional } = isSecret ? projection.secret : projection.configMap;
  const found = isSecret ? sources.secret(name) : sources.configMap(name);
  if (!found && !optional) return missing(`${isSecret ? "secret" : "configmap"} "${name}" not found`);
  return chooseFiles(found, items);
}

function missing(message: string, lost = false): Extract<MountResult, { kind: "missing" }> {
  return { kind: "missing", message, lost };
}

/** Returns the files in a config map (`data`, `binaryData`) or secret (`data`, base64). Keys must be file names. */
export function contentsOf(object: StoredObject): ReadonlyMap<string, Buffer> {
  const entries = (field: string, encoding: BufferEncoding) =>
    Object.entries(isRecord(object[field]) ? object[field] : {}).flatMap(([key, value]) =>
      typeof value === "string" && fileName.safeParse(key).success
        ? [[key, Buffer.from(value, encoding)] as const]
        : [],
    );
  return new Map(
    object.kind === "Secret"
      ? [...entries("data", "base64"), ...entries("stringData", "utf8")]
      : [...entries("data", "utf8"), ...entries("binaryData", "base64")],
  );
}

function chooseFiles(
  object: StoredObject | undefined,
  items: readonly { readonly key: string; readonly path: string }[] | undefined,
): readonly (readonly [string, Buffer])[] {
  if (!object) return [];
  const contents = contentsOf(object);
  return (
    items?.flatMap(({ key, path }) => (contents.has(key) ? [[path, contents.get(key)!] as const] : [])) ?? [...contents]
  );
}

function writeFiles(directory: string, chosen: ReadonlyMap<string, Buffer>): void {
  for (const [file, bytes] of chosen) replaceFile(join(directory, file), bytes);
  for (const file of readdirSync(directory)) if (!chosen.has(file)) rmSync(join(directory, file), { force: true });
}

function replaceFile(file: string, bytes: Buffer): void {
  try {
    if (readFileSync(file).equals(bytes)) return;
  } catch {
    // There is no such file yet.
  }
  writeFileSync(`${file}~`, bytes, { mode: 0o600 });
  renameSync(`${file}~`, file);
}

/** As in Kubernetes. */
const maxTerminationMessageBytes = 4_096;

/** Returns the termination message that a process left; "" when there is none, or it cannot be read. */
export function readTerminationMessage(file: string): string {
  try {
    return readFileSync(file).subarray(0, maxTerminationMessageBytes).toString("utf8");
  } catch {
    return "";
  }
}

function ensureSymlink(target: string, at: string): void {
  if (lstatSync(at, { throwIfNoEntry: false })) return;
  mkdirSync(dirname(at), { recursive: true, mode: 0o700 });
  symlinkSync(target, at);
}

/** Returns the real path of a pod's path; undefined when it is below none of its mounts. */
function realPath(text: string, container: ContainerSpec, root: string): string | undefined {
  const below = container.volumeMounts.some(({ mountPath }) => text === mountPath || text.startsWith(`${mountPath}/`));
  return below ? join(root, text) : undefined;
}

/** Rewrites a value that is a path below a mount, also after an option: `--config=/etc/validator/config.json`. */
export function rewritePath(text: string, container: ContainerSpec, root: string): string {
  const equals = text.startsWith("-") ? text.indexOf("=") + 1 : 0;
  const real = realPath(text.slice(equals), container, root);
  return real === undefined ? text : text.slice(0, equals) + real;
}
