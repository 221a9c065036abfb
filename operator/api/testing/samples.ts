/** The sample manifests, for tests and benchmarks. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

const manifests = join(import.meta.dirname, "../../../manifests");

/** Returns the YAML of a sample with several clusters: its terms, and each site's manifest by name. */
export function readSites(sample: "consortium" | "production", folder = manifests) {
  const read = (file: string) => readFileSync(join(folder, sample, file), "utf8");
  const files = readdirSync(join(folder, sample)).filter((file) => file !== "terms.yaml");
  return { terms: read("terms.yaml"), sites: new Map(files.map((file) => [file.replace(".yaml", ""), read(file)])) };
}

/** Returns the YAML of a sample. */
export const readSample = (name: string, folder = manifests): string =>
  readFileSync(join(folder, `${name}.yaml`), "utf8");
