/** The Dockerfile's build step: `node tools/image/write-programs.ts DIRECTORY` writes `DIRECTORY/IMAGE/app`. */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { assert } from "../../lib/assert.ts";
import { images } from "./config.ts";
import { buildProgramsLayer } from "./programs-layer.ts";

const [, , directory] = process.argv;
assert(directory !== undefined, "the Dockerfile names a directory");

// Node and the libraries come from the base images, and Debian lists its own packages there.
const runtime = { node: { licence: join(process.execPath, "../../LICENSE") } };
for (const image of images)
  for (const { path, contents } of await buildProgramsLayer(image, runtime)) {
    const file = join(directory, image.name, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, contents);
  }
