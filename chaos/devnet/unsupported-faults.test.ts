/** Experiments that are refused, by name, before anything starts. */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { type Experiment, readExperiments } from "../../cli/chaos/experiment/parser.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { validateForDevnet } from "./injector.ts";

const directory = join(import.meta.dirname, "..");

function read(file: string): Experiment {
  const found = readExperiments([file]);
  if (found.kind === "invalid") throw new Error(found.problems.join("\n"));
  return found.experiments[0]!;
}

/** Validation errors of a manifest after replacing `search` with `replacement`. */
function refusalsWith(name: string, search: string, replacement: string): readonly string[] {
  const scratch = temporaryFolder();
  const text = readFileSync(join(directory, `${name}.yaml`), "utf8");
  expect(text).toContain(search);
  writeFileSync(join(scratch, "changed.yaml"), text.replaceAll(search, replacement));
  return validateForDevnet(read(join(scratch, "changed.yaml")));
}

test("the devnet rejects the stress manifests and no others", () => {
  const files = readdirSync(directory).filter((name) => name.endsWith(".yaml"));
  const refused = files.filter((name) => validateForDevnet(read(join(directory, name))).length > 0);
  expect(refused).toEqual(["cpu-stress.yaml", "memory-stress.yaml"]);
});

test("reports network faults that the links do not support", () => {
  expect(refusalsWith("delay", "{ latency: 150ms }", "{ latency: 150ms, jitter: 5ms }")).toEqual([
    "NetworkChaos delay: delay.jitter is not supported on the devnet.",
  ]);
  expect(refusalsWith("region-partition", "action: partition", "action: loss")[0]).toMatch(/have no loss such as this/);
});

test("reports a fault without a duration, an unsupported selector and a missing step", () => {
  expect(refusalsWith("region-partition", "  duration: 20s", "")[0]).toMatch(/says no duration/);
  expect(refusalsWith("pod-kill", "labelSelectors:", "fieldSelectors:")[0]).toMatch(/know no fieldSelectors/);
  expect(refusalsWith("far-and-dead", "children: [far, dead]", "children: [far, gone]")).toEqual([
    "There is no template gone.",
  ]);
  expect(refusalsWith("far-and-dead", "children: [settle-in, kill]", "children: [both]")).toEqual([
    "Template both is among its own children.",
  ]);
});
