import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { expect, test } from "vitest";
import { bundle, root } from "./bundle.ts";
import { programs } from "./layers.ts";
import { licences } from "./licences.ts";

test("every package in the programs has its terms, also where it brings no text of them", async () => {
  const { packages } = await bundle(programs);
  const text = licences(packages, []);
  for (const name of ["validator-swarm", "node", "@bufbuild/protobuf", "libp2p", "saxes", "zod"])
    expect(text).toMatch(new RegExp(`^${name} [0-9]`, "m"));
  for (const terms of ["V8", "Copyright 2008 Google Inc.", "Isaac Z. Schlueter"]) expect(text).toContain(terms);
  expect(text).not.toContain("export function");
});

test("a package without terms makes no image", () => {
  const folder = mkdtempSync(join(tmpdir(), "package-"));
  try {
    writeFileSync(join(folder, "package.json"), JSON.stringify({ name: "mute", version: "1.0.0", license: "MIT" }));
    expect(() => licences([relative(root, folder)], [])).toThrow("mute");
  } finally {
    rmSync(folder, { recursive: true });
  }
});
