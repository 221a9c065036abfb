/** The hosted workflows cannot run here, so a linter reads them. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { runProcess } from "../../lib/testing/run-process.ts";
import { install } from "../../testkit/programs/programs.ts";

const cwd = join(import.meta.dirname, "../../.github/workflows");

test("the hosted workflows pass actionlint", async () => {
  const result = await runProcess(install("actionlint"), readdirSync(cwd), { cwd });
  expect(result).toMatchObject({ code: 0, stdout: "" });
});
