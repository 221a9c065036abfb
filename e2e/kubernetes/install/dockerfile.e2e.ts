/**
 * Builds the Dockerfile's images without a container engine, and starts their programs; those of the other architecture
 * in QEMU. The base images are NOT pulled: the pinned Node from npm, and Debian's packages of the libraries
 * that its slim image has, stand in for them. The hosted workflows use the real ones. Needs root and util-linux.
 */
import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { cpSync, globSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect } from "vitest";
import { sharedFolder } from "../../../lib/testing/temporary-folder.ts";
import { listSources } from "../../../testkit/docs/clean-checkout.ts";
import { install } from "../../../testkit/programs/programs.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { root } from "../../../tools/image/bundle.ts";
import { configOf, images, mainImage } from "../../../tools/image/config.ts";
import node from "../../../tools/image/node.json" with { type: "json" };
import { architecture as own } from "../../../tools/image/oci-archive.ts";
import { filterContext, runDockerfile } from "./dockerfile-runner.ts";
import { testKeyGeneration, testLicences, testNativeModules, testPrograms } from "./image.ts";
import type { UnpackedImage } from "./minimal-container-runtime.ts";

/** `machine` is that of an ELF header. */
const platforms = {
  amd64: { machine: 62, sha256: node.sha256["linux-x64"], emulator: "qemu-x86_64-static" },
  arm64: { machine: 183, sha256: node.sha256["linux-arm64"], emulator: "qemu-aarch64-static" },
};
type Architecture = keyof typeof platforms;

const directory = sharedFolder();

function pull(reference: string, architecture: string, into: string): void {
  const known = architecture as Architecture;
  assert.match(reference, /^(node|debian):[\w.-]*bookworm[\w-]*-slim@sha256:[0-9a-f]{64}$/);
  cpSync(install(`libraries-${known}`), into, { recursive: true, verbatimSymlinks: true });
  if (!reference.startsWith("node:")) {
    for (const file of globSync("usr/lib/*/libatomic.*", { cwd: into })) rmSync(join(into, file));
    return;
  }
  const folder = install(`node-${known}`);
  expect(hash("sha256", readFileSync(join(folder, "bin/node")))).toBe(platforms[known].sha256);
  for (const file of ["bin/node", "LICENSE"]) cpSync(join(folder, file), join(into, "usr/local", file));
}

scenario("no keys or packages of a working copy reach the builder", () => {
  const local = [".swarm/kubeconfig", "operator.hex", "release.key", "node_modules/a/index.js", ".git/config"];
  expect(filterContext(readFileSync(join(root, ".dockerignore"), "utf8"), local)).toEqual([]);
});

describe.each(["amd64", "arm64"] as const)("%s", (architecture) => {
  const { machine, emulator, sha256 } = platforms[architecture];
  let stages: ReadonlyMap<string, UnpackedImage>;
  beforeAll(async () => {
    stages = await runDockerfile({ context: root, files: listSources(), architecture, directory, pull });
  });

  function runnable(name: string): UnpackedImage {
    const image = stages.get(name)!;
    if (architecture === own) return image;
    cpSync(join(install("qemu"), "usr/bin", emulator), join(image.root, "usr/local/bin", emulator));
    return { ...image, config: { ...image.config, Entrypoint: [emulator, "/usr/local/bin/node"] } };
  }

  for (const image of images) {
    scenario(`${image.name}: it is configured like a release's, and all machine code is the target's`, () => {
      const built = stages.get(image.name)!;
      const { Labels: _, ...wanted } = configOf(image);
      expect(built.config).toEqual(wanted);
      const binaries = globSync(["app/*.node", "usr/local/bin/node"], { cwd: built.root });
      expect(binaries.join()).toMatch(/(?=.*blst)(?=.*hashtree)(?=.*koffi)(?=.*bin\/node)/);
      expect(hash("sha256", readFileSync(join(built.root, "usr/local/bin/node")))).toBe(sha256);
      for (const file of binaries) expect(readFileSync(join(built.root, file)).readUInt16LE(18), file).toBe(machine);
      return `${binaries.join(", ")}; ${testLicences(image, built)}`;
    });
    // An emulated program takes long to start, and its JavaScript is the same.
    if (architecture === own)
      scenario(`${image.name}: its programs start`, () => testPrograms(image, runnable(image.name)));
    scenario(`${image.name}: its native modules load`, () => testNativeModules(runnable(image.name)));
  }

  scenario("the default target's validator makes its keys", () => {
    expect([...stages.keys()].at(-1)).toBe(mainImage.name);
    const volumes = join(directory, architecture);
    mkdirSync(volumes);
    return testKeyGeneration(runnable(mainImage.name), volumes);
  });
});
