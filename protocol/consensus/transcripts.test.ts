/**
 * Tests each rule as one member sees it. `npx vitest run transcripts -u` rewrites the transcripts; review the
 * difference.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { runTranscript } from "./testing/transcript.ts";

const folder = join(import.meta.dirname, "transcripts");

test.each(readdirSync(folder))("%s", async (name) => {
  const path = join(folder, name);
  await expect(runTranscript(readFileSync(path, "utf8"))).toMatchFileSnapshot(path);
});
