import { join } from "node:path";
import { expect, test } from "vitest";
import { auditPackages } from "./npm.ts";
import { npmAdvisories, serveAdvisories } from "./testing/advisories.ts";

const advisory = (severity: string) => ({
  [npmAdvisories]: {
    yaml: [{ id: 1, url: "https://example.org/1", title: "reads too much", severity, vulnerable_versions: "*" }],
  },
});

test.each([
  ["a severe vulnerability", "failed", advisory("high"), "high: yaml: reads too much"],
  ["a lesser vulnerability", "passed", advisory("low"), "low: yaml: reads too much"],
  ["a registry without advisories", "skipped", {}, "Nothing was checked"],
])("with %s the audit is reported as %s", async (_, kind, answers, detail) => {
  await using registry = await serveAdvisories(answers);
  const audit = await auditPackages(join(import.meta.dirname, "../.."), { ...process.env, ...registry.env });
  expect(audit).toMatchObject({ kind, detail: expect.stringContaining(detail) });
});
