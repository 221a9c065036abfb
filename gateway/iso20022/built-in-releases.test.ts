import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { BUILT_IN_RELEASES } from "./built-in-releases.ts";

test("every built-in release is in the docs, with its source", () => {
  const page = (name: string) => readFileSync(join(import.meta.dirname, `../../docs/integration/${name}.md`), "utf8");
  const [payments, profiles] = [page("gateway"), page("messages")];
  for (const { release, source } of BUILT_IN_RELEASES.payments) expect(payments).toContain(`${release}: ${source}`);
  for (const { release, source } of BUILT_IN_RELEASES.profiles) expect(profiles).toContain(`${release}: ${source}`);
});
