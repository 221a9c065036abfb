import { entriesSync, type ReadEntrySync } from "tar";
import { expect, test } from "vitest";
import { type ImageFile, type Layers, mainImage } from "./config.ts";
import { buildImageArchive } from "./oci-archive.ts";

const file = (path: string, text: string, executable = false): ImageFile => ({
  path,
  contents: Buffer.from(text),
  executable,
});
const layers: Layers = {
  runtime: [file("usr/local/bin/node", "node", true), file("etc/nsswitch.conf", "hosts: files dns\n")],
  programs: [file("app/operator.mjs", "0")],
};

/** Returns the entries of a tar archive by path, in the archive's order. */
function read(archive: Uint8Array) {
  const found = new Map<string, { readonly entry: ReadEntrySync; readonly contents: Uint8Array }>();
  for (const entry of entriesSync(archive)) found.set(entry.path, { entry, contents: entry.bytes() });
  return found;
}

const json = (contents: Uint8Array = new Uint8Array()) => JSON.parse(Buffer.from(contents).toString());

test("layers hold root-owned, world-readable files without dates, each folder before its content", () => {
  const archive = read(buildImageArchive(mainImage, layers).bytes);
  const blob = (digest: string) => archive.get(`blobs/${digest.replace(":", "/")}`)?.contents ?? new Uint8Array();
  const index = json(archive.get("index.json")?.contents);
  const manifest = json(blob(index.manifests[0].digest));
  const runtime = read(blob(manifest.layers[0].digest));
  expect([...runtime.keys()]).toEqual([
    "etc/",
    "usr/",
    "usr/local/",
    "usr/local/bin/",
    "usr/local/bin/node",
    "etc/nsswitch.conf",
  ]);
  expect(runtime.get("usr/local/bin/node")?.entry).toMatchObject({ mode: 0o755, uid: 0, gid: 0, mtime: new Date(0) });
  expect(runtime.get("etc/nsswitch.conf")?.entry).toMatchObject({ mode: 0o644 });
  expect(json(blob(manifest.config.digest)).config.User).toBe("65532:65532");
});

test("the digest follows the content: a changed program changes only the programs layer", () => {
  const first = buildImageArchive(mainImage, layers);
  const next = buildImageArchive(mainImage, { ...layers, programs: [file("app/operator.mjs", "1")] });
  expect(buildImageArchive(mainImage, layers).digest).toBe(first.digest);
  expect(next.digest).not.toBe(first.digest);
  const names = [first, next].map(({ bytes }) => [...read(bytes).keys()]);
  const shared = names[0]?.filter((name) => /^blobs.sha256../.test(name) && names[1]?.includes(name));
  expect(shared).toHaveLength(1);
});
