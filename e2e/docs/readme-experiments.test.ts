import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { readExperiments } from "../../cli/chaos/experiment/parser.ts";
import { describeMismatch, retarget } from "../../cli/chaos/experiment/retarget.ts";

const read = (path: string) => readFileSync(join(import.meta.dirname, "../..", path), "utf8");
const readme = read("README.md");

test.each([
  ["pod-kill", read("manifests/trial.yaml")],
  ["region-partition", /```yaml\n(.*?)```/s.exec(readme)![1]!],
])("the README's command for %s fits the swarm that it names", (name, manifest) => {
  const { metadata, spec } = parse(manifest);
  const swarm: string = metadata.name;
  expect(readme).toContain(`\`kubectl swarm chaos ${name} --swarm ${swarm}\``);
  const found = readExperiments([name]);
  assert(found.kind === "read");
  const experiment = retarget(found.experiments[0]!, { swarm, isNamed: true, regions: new Map() });
  const regions = spec.regions.map((region: { name: string }) => region.name);
  expect(describeMismatch(experiment, swarm, regions, () => [])).toBe("");
});
