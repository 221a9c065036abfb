import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";

const root = join(import.meta.dirname, "..");
const pages = execFileSync("git", ["ls-files", "*.md"], { cwd: root, encoding: "utf8" })
  .trim()
  .split("\n")
  .filter((page) => existsSync(join(root, page)));
const read = (page: string) => readFileSync(join(root, page), "utf8");

test("the written pages have at most 100,000 words, as `wc -w` counts them", () => {
  const written = pages.map(read).filter((text) => !text.startsWith("<!-- Made by"));
  expect(written.join("\n").match(/\S+/g)?.length).toBeLessThanOrEqual(100_000);
});

test("links lead from the README to every page", () => {
  const reached = new Set(["README.md"]);
  // The loop also visits the pages that it adds.
  for (const page of reached)
    for (const [, path = ""] of read(page).matchAll(/\]\(([\w./-]+\.md)[#)]/g)) {
      const target = join(dirname(page), path);
      if (pages.includes(target)) reached.add(target);
    }
  expect(pages.filter((page) => !reached.has(page))).toEqual([]);
});
