/** Applies every file in manifests/ to a real API server with kubectl. */
import { globSync } from "node:fs";
import { join } from "node:path";
import { scenario } from "../../../testkit/scenario.ts";
import { installCrds, type Suite } from "../api/api-clients-fixture.ts";

const root = join(import.meta.dirname, "../../..");
const namespace = "examples";

export function defineManifestScenarios(suite: Suite): void {
  const { kubectl } = suite;
  scenario("the server admits every one of them", async () => {
    await kubectl(["create", "namespace", namespace]);
    await installCrds(suite);
    const files = globSync(["*.yaml", "{consortium,production}/!(terms).yaml"], { cwd: join(root, "manifests") });
    for (const file of files)
      await kubectl([
        "apply",
        "--validate=strict",
        "--dry-run=server",
        "-n",
        namespace,
        "-f",
        join(root, "manifests", file),
      ]);
    return files.join(", ");
  });
}
