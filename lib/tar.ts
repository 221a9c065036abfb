import { dirname } from "node:path";
import { createSync, WriteEntry } from "tar";

interface TarFile {
  readonly path: string;
  readonly contents: Uint8Array;
  readonly executable?: boolean;
}

/** Writes a tar archive owned by root, without dates, folders before their content: the same files, the same bytes. */
export function buildTar(files: readonly TarFile[]): Uint8Array {
  const owner = { uid: 0, gid: 0, mtime: new Date(0) };
  const folders = new Set(files.flatMap(({ path }) => parentsOf(path)));
  return Buffer.concat([
    ...createSync({}, [
      ...[...folders].sort().map((path) => new WriteEntry({ ...owner, path, type: "Directory", mode: 0o755 })),
      ...files.map(
        ({ path, contents, executable }) =>
          new WriteEntry({ ...owner, path, mode: executable ? 0o755 : 0o644 }, contents),
      ),
    ]),
  ]);
}

function parentsOf(path: string): readonly string[] {
  const parent = dirname(path);
  return parent === "." ? [] : [...parentsOf(parent), `${parent}/`];
}
