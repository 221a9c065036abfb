/** `node testkit/programs/main.ts [NAME…]`: builds the named programs, or all of them, and prints their paths. */
import { buildPrograms, programNames } from "./build-third-party-binaries.ts";

const args = process.argv.slice(2);
const unknown = args.filter((word) => !programNames.some((name) => name === word));
if (unknown.length > 0) {
  console.error(`There is no ${unknown.join(", ")}. There are ${programNames.join(", ")}.`);
  process.exit(2);
}
const wanted = args.length === 0 ? programNames : programNames.filter((name) => args.includes(name));
for (const path of Object.values(await buildPrograms(wanted, console.error))) console.log(path);
