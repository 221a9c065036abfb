/** Prometheus' own test runner plays made-up series to the shipped rules. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { install } from "../../../testkit/programs/programs.ts";
import { scenario } from "../../../testkit/scenario.ts";

scenario("every alert fires in its fault, and not before", async () => {
  const output = execFileSync(install("promtool"), ["test", "rules", join(import.meta.dirname, "alerts.test.yaml")]);
  return output.toString().trim().split("\n").at(-1)?.trim() ?? "";
});
