/** The pods' programs as one file each, which starts in a third of the time that its sources take. */
import { createHash } from "node:crypto";
import {
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
} from "node:fs";
import { join } from "node:path";
import { bundleInto, root } from "../tools/image/bundle.ts";

const names = ["validator", "gateway", "checkpoint", "archiver"] as const;
/** Everything that the import rules let these programs contain. */
const inputs = ["{lib,protocol,client,validator,gateway}/**/*.*", "package{,-lock}.json", "tools/image/bundle.ts"];
const cache = join(root, ".cache/bundles");
const keepUnusedMs = 86_400_000;

/** Returns the files by container name. They are built once for each content of the sources. */
export async function bundledPrograms(): Promise<Readonly<Record<(typeof names)[number], string>>> {
  const directory = join(cache, digestOfSources());
  if (!existsSync(directory)) await build(directory);
  utimesSync(directory, new Date(), new Date());
  return {
    validator: join(directory, "validator.mjs"),
    gateway: join(directory, "gateway.mjs"),
    checkpoint: join(directory, "checkpoint.mjs"),
    archiver: join(directory, "archiver.mjs"),
  };
}

/** Returns the directory where Node keeps its compiled code for the processes of all test swarms. */
export async function sharedCompileCache(): Promise<string> {
  return join((await bundledPrograms()).validator, "../compiled");
}

function digestOfSources(): string {
  const hash = createHash("sha256");
  for (const file of globSync(inputs, { cwd: root }).sort()) {
    const path = join(root, file);
    if (!/\.(test\.ts|md)$/.test(file) && statSync(path).isFile()) hash.update(file).update(readFileSync(path));
  }
  return hash.digest("hex").slice(0, 16);
}

async function build(directory: string): Promise<void> {
  mkdirSync(cache, { recursive: true });
  for (const name of readdirSync(cache)) {
    const found = statSync(join(cache, name), { throwIfNoEntry: false });
    if (found && found.mtimeMs < Date.now() - keepUnusedMs) rmSync(join(cache, name), { recursive: true, force: true });
  }
  const draft = mkdtempSync(`${directory}-`);
  try {
    await bundleInto(draft, names);
    renameSync(draft, directory);
  } catch (error) {
    rmSync(draft, { recursive: true });
    // Another process may have built the same meanwhile.
    if (!existsSync(directory)) throw error;
  }
}
