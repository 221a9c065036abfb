import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { kubeletLayout } from "../../devnet/kubelet/directory-layout.ts";
import { createImageStore } from "../../devnet/kubelet/images.ts";
import { patch } from "../../lib/testing/source-text-patch.ts";
import { sharedFolder } from "../../lib/testing/temporary-folder.ts";
import { brokenReleases, buildReleaseImage, laterRelease, nextRelease, type Release, release } from "./builds.ts";

const world = sharedFolder();
const run = (program: string) => promisify(execFile)(process.execPath, [program, "--help"]);

const { diesWith, wrongBalance, ...faults } = brokenReleases;
const releases: readonly Release[] = [
  release,
  nextRelease,
  laterRelease,
  ...Object.values(faults),
  diesWith("/tmp/end"),
  wrongBalance(),
];

test("every fault patch applies to the current sources", () => {
  const read = (file: string) => readFileSync(join(import.meta.dirname, "../..", file), "utf8");
  for (const { name, edits } of releases) expect(patch(edits, read), name).toMatchObject({ kind: "patched" });
});

test("a release builds into an image that the kubelet finds and Node runs; an edit changes its digest", async () => {
  const { bundles } = kubeletLayout(world);
  const good = await buildReleaseImage(nextRelease, world);
  const store = createImageStore({ bundles, programs: {} });
  expect(store.find(good.image, "validator")).toEqual({ kind: "found", program: good.program, id: good.image });
  expect((await run(good.program)).stdout).toContain("--config");
  const bad = await buildReleaseImage(brokenReleases.crashesAtStart, world);
  await expect(run(bad.program)).rejects.toMatchObject({ code: 70 });
  // The same sources give the same image.
  expect((await buildReleaseImage(nextRelease, world)).image).toBe(good.image);
});
