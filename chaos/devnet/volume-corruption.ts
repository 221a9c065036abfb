/**
 * IOChaos `mistake`: changes bytes in the files of a running pod, from outside. Chaos Mesh changes them as they are
 * written; here, files that are already written change once. Either way the damage outlasts the fault.
 */
import { randomBytes, randomInt } from "node:crypto";
import { open, readdir } from "node:fs/promises";
import { join, matchesGlob, relative } from "node:path";
import type { Fault } from "../../cli/chaos/experiment/steps.ts";
import { arrayAt, numberAt, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import { commonFields, findUnsupportedFields, type ValidateFault } from "./fault-types.ts";

const supportedFields = ["action", "mistake", "path", "methods", "volumePath", "containerNames", ...commonFields];

export const validateCorruption: ValidateFault = ({ spec }) => [
  ...(arrayAt(spec, "methods").join() === "write" ? [] : ["on one machine a mistake needs methods: [write]"]),
  ...findUnsupportedFields(spec, supportedFields),
];

/**
 * Damages each file in `directory` that the fault's `path` matches; `directory` is the real path of its `volumePath`.
 * Returns the number of changed bytes, and rejects if that is 0.
 */
export async function corruptVolume(directory: string, spec: Fault["spec"]): Promise<number> {
  const volume = textAt(spec, "volumePath");
  const pattern = textAt(spec, "path") || `${volume}/**`;
  const entries = await readdir(directory, { recursive: true, withFileTypes: true });
  const files = entries
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
    .filter((file) => matchesGlob(join(volume, relative(directory, file)), pattern));
  let changed = 0;
  for (const file of files) changed += await corruptFile(file, spec["mistake"]);
  if (changed === 0) throw new Error(`no byte of ${pattern} has changed`);
  return changed;
}

async function corruptFile(path: string, mistake: unknown): Promise<number> {
  // The process may have deleted it since the listing.
  await using file = await open(path, "r+").catch((error: NodeJS.ErrnoException) =>
    error.code === "ENOENT" ? undefined : Promise.reject(error),
  );
  const size = (await file?.stat())?.size ?? 0;
  if (!file || size === 0) return 0;
  const length = Math.min(size, numberAt(mistake, "maxLength") ?? 1);
  let changed = 0;
  for (let left = numberAt(mistake, "maxOccurrences") ?? 1; left > 0; left--) {
    const offset = randomInt(size - length + 1);
    const { buffer: original } = await file.read(Buffer.alloc(length), 0, length, offset);
    const wrong = textAt(mistake, "filling") === "zero" ? Buffer.alloc(length) : randomBytes(length);
    await file.write(wrong, 0, length, offset);
    changed += wrong.filter((byte, i) => byte !== original[i]).length;
  }
  await file.sync();
  return changed;
}
