/** Tests each rule as one member sees it. `npx vitest run stories -u` rewrites the stories; review the difference. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { tell } from "./testing/story.ts";

const folder = join(import.meta.dirname, "stories");

test.each(readdirSync(folder))("%s", async (name) => {
  const story = join(folder, name);
  await expect(tell(readFileSync(story, "utf8"))).toMatchFileSnapshot(story);
});
