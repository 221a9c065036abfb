import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { expect, test } from "vitest";
import { bundlePrograms, root } from "./bundle.ts";
import { programs } from "./layers.ts";
import { collectLicences } from "./licences.ts";

test("every bundled package has its licence text, even if it ships none", async () => {
  const { packages } = await bundlePrograms(programs);
  const text = collectLicences(packages, []);
  for (const name of ["validator-swarm", "node", "@bufbuild/protobuf", "libp2p", "saxes", "zod"])
    expect(text).toMatch(new RegExp(`^${name} [0-9]`, "m"));
  for (const terms of ["V8", "Copyright 2008 Google Inc.", "Isaac Z. Schlueter"]) expect(text).toContain(terms);
  expect(text).not.toContain("export function");
});

test("a package without a licence fails the build", () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "package-"));
  writeFileSync(join(folder.path, "package.json"), JSON.stringify({ name: "mute", version: "1.0.0", license: "MIT" }));
  expect(() => collectLicences([relative(root, folder.path)], [])).toThrow("mute");
});
