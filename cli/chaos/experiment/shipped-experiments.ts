/** The files of `chaos/`. The plugin's build replaces this module by their texts. */
import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";

/** YAML texts by name, such as `pod-kill`. */
export function readShippedExperiments(): ReadonlyMap<string, string> {
  const folder = join(import.meta.dirname, "../../../chaos");
  const files = readdirSync(folder).filter((file) => file.endsWith(".yaml"));
  return new Map(files.sort().map((file) => [basename(file, ".yaml"), readFileSync(join(folder, file), "utf8")]));
}
