import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { readTree } from "./verify/tree.ts";

const root = join(import.meta.dirname, "..");
const files = [...readTree(root).keys()];
const read = (file: string) => readFileSync(join(root, file), "utf8");

/** The anchor that a link uses for a heading. */
const anchor = (heading: string) =>
  heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, "")
    .trim()
    .replaceAll(" ", "-");

function hasSection(page: string, section: string): boolean {
  const headings = read(page).replaceAll(/^```[\s\S]*?^```/gm, "");
  return [...headings.matchAll(/^#+ (.+)$/gm)].some(([, heading = ""]) => anchor(heading) === section);
}

test("links between pages lead to a page, and to a section that it has", () => {
  const broken = files
    .filter((file) => file.endsWith(".md"))
    .flatMap((file) =>
      [...read(file).matchAll(/\]\((?!\w+:)([^)#\s]*)(?:#([^)\s]+))?\)/g)]
        .filter(([, path = "", section]) => {
          const page = path === "" ? file : join(dirname(file), path);
          return !existsSync(join(root, page)) || (section !== undefined && !hasSection(page, section));
        })
        .map(([link]) => `${file}: ${link}`),
    );
  expect(broken).toEqual([]);
});

test("links lead from the README to every page", () => {
  const pages = files.filter((file) => file.endsWith(".md"));
  const reached = new Set(["README.md"]);
  // The loop also visits the pages that it adds.
  for (const page of reached)
    for (const [, path = ""] of read(page).matchAll(/\]\(([\w./-]+\.md)[#)]/g)) {
      const target = join(dirname(page), path);
      if (pages.includes(target)) reached.add(target);
    }
  expect(pages.filter((page) => !reached.has(page))).toEqual([]);
});

test("pages that the code refers to exist", () => {
  const missing = files
    .filter((file) => /\.(ts|proto)$/.test(file) && !file.endsWith(".test.ts"))
    .flatMap((file) =>
      [...read(file).matchAll(/(?<![\w./-])[\w/-]+\.md\b/g)]
        .filter(([page]) => !["", "docs", dirname(file)].some((folder) => existsSync(join(root, folder, page))))
        .map(([page]) => `${file}: ${page}`),
    );
  expect(missing).toEqual([]);
});
