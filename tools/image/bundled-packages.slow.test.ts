/** What each program brings into its image: a scanner reports all of it for every pod that runs the image. */
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { isBuiltin } from "node:module";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { type Bundle, bundlePrograms, root } from "./bundle.ts";
import { extensionsImage, images, mainImage } from "./config.ts";
import { collectLicences } from "./licences.ts";
import { packagedNode } from "./node-and-shared-libraries.ts";

const bundles = new Map<string, Bundle>();
beforeAll(async () => {
  for (const program of new Set(images.flatMap(({ programs }) => programs)))
    bundles.set(program, await bundlePrograms([program]));
}, 120_000);

/** Names without the platform, such as `@chainsafe/blst` for `@chainsafe/blst-linux-x64-gnu`. */
function packagesIn(programs: readonly string[]): readonly string[] {
  const folders = programs.flatMap((program) => bundles.get(program)!.packages);
  const names = folders.map((folder) => folder.replace(/.*node_modules\/|-(linux|darwin)-.*/g, ""));
  return [...new Set(names)].sort();
}

test("each program has the packages of bundled-packages.txt; accept a change with `vitest -u`", async () => {
  const lines = [...bundles.keys()].flatMap((program) => packagesIn([program]).map((name) => `${program} ${name}\n`));
  await expect(lines.join("")).toMatchFileSnapshot("bundled-packages.txt");
});

test.each(["@platformatic/kafka", "pg", "@hyperledger/fabric-gateway", "fabric-shim", "@grpc/grpc-js"])(
  "only the extensions have %s",
  (name) => {
    expect(packagesIn(extensionsImage.programs)).toContain(name);
    expect(packagesIn(mainImage.programs)).not.toContain(name);
  },
);

test("no program loads a package that its bundle lacks, except those that it can do without", () => {
  const scripts = [...bundles.values()].flatMap(({ files }) => files.filter(({ name }) => name.endsWith(".mjs")));
  // esbuild numbers the `require` that a module has made for itself, and leaves its calls as they are.
  const calls = scripts.flatMap(({ contents }) => [
    ...String(Buffer.from(contents)).matchAll(/\brequire\d+\("([^"]+)"\)/g),
  ]);
  const lacking = calls.map(([, name]) => name!).filter((name) => !isBuiltin(name));
  expect([...new Set(lacking)].sort()).toEqual(["@node-rs/crc32"]);
});

test("a validator has no client of a cloud, a database or Kubernetes", () => {
  expect(packagesIn(["validator"]).filter((name) => /^@(aws|smithy|kubernetes|electric-sql)/.test(name))).toEqual([]);
});

test.each(images)("$name has the files that its programs start or import", ({ programs }) => {
  const files = programs.flatMap((program) => bundles.get(program)!.files);
  const named = files
    .filter(({ name }) => name.endsWith(".mjs"))
    .flatMap(({ contents }) => [
      ...Buffer.from(contents)
        .toString()
        .matchAll(/"(?:\.\/)?(\w[\w-]*\.mjs)"/g),
    ])
    .map(([, name]) => name);
  expect(named).toContain("keys.mjs");
  expect(files.map(({ name }) => name)).toEqual(expect.arrayContaining(named));
});

test("every bundled package has its licence text, even if it ships none", () => {
  const packages = [...new Set([...bundles.values()].flatMap((bundle) => bundle.packages))];
  const text = collectLicences({ node: packagedNode, packages });
  for (const name of ["validator-swarm", "node", "@bufbuild/protobuf", "libp2p", "saxes", "zod"])
    expect(text).toMatch(new RegExp(`^${name} [0-9]`, "m"));
  for (const terms of ["V8", "Copyright 2008 Google Inc.", "Isaac Z. Schlueter"]) expect(text).toContain(terms);
  expect(text).not.toContain("export function");
});

test("a package without a licence fails the build", () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "package-"));
  writeFileSync(join(folder.path, "package.json"), JSON.stringify({ name: "mute", version: "1.0.0", license: "MIT" }));
  expect(() => collectLicences({ node: packagedNode, packages: [relative(root, folder.path)] })).toThrow("mute");
});
