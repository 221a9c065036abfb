import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test, vi } from "vitest";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { install } from "./programs.ts";
import { cacheDirectory, cached } from "./source.ts";

beforeEach(() => {
  const home = temporaryFolder();
  vi.stubEnv("XDG_CACHE_HOME", home);
  const progress = vi.spyOn(console, "error").mockReturnValue();
  return () => {
    progress.mockRestore();
    vi.unstubAllEnvs();
  };
});

const writing = (file: string) => (folder: string) => writeFileSync(join(folder, file), "");

test("a program is installed once for each version", () => {
  cached("tool", "1", writing("first"));
  expect(readdirSync(cached("tool", "1", writing("again")))).toEqual(["first"]);
  expect(readdirSync(cached("tool", "2", writing("second")))).toEqual(["second"]);
});

test("of two installations at once, the one that ends first is kept", () => {
  const folder = cached("tool", "1", (staging) => {
    writing("slow")(staging);
    cached("tool", "1", writing("quick"));
  });
  expect(readdirSync(folder)).toEqual(["quick"]);
  expect(readdirSync(cacheDirectory())).toHaveLength(1);
});

test("a missing package manager is named, and nothing is left in the cache", () => {
  vi.stubEnv("PATH", cacheDirectory());
  expect(() => install("helm")).toThrow("micromamba is not in PATH: install it");
  expect(readdirSync(cacheDirectory())).toEqual([]);
});
