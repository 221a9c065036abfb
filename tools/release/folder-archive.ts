/** Archives folders of the repository, such as the Helm chart, without dates: the same files give the same bytes. */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import { gzipSync } from "node:zlib";
import { buildTar } from "../../lib/tar.ts";
import { root } from "../image/bundle.ts";
import type { ImageFile } from "../image/config.ts";

/** `folder` is relative to the repository's root; in the archive it has only its last name. */
export const archiveFolder = (folder: string): Uint8Array =>
  gzipSync(buildTar(readFilesRecursively(join(root, folder), basename(folder))));

/** Links are replaced by their targets: the chart's definitions and dashboards are elsewhere in the repository. */
function readFilesRecursively(directory: string, path: string): readonly ImageFile[] {
  return readdirSync(directory)
    .toSorted()
    .flatMap((name) => {
      const [from, to] = [join(directory, name), `${path}/${name}`];
      return statSync(from).isDirectory()
        ? readFilesRecursively(from, to)
        : [{ path: to, contents: readFileSync(from), executable: false }];
    });
}
