/** Experiments that are refused, by name, before anything starts. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { type Experiment, readExperiments } from "../experiment.ts";
import { machineRefusals } from "./injector.ts";

const directory = join(import.meta.dirname, "../..");

function read(file: string): Experiment {
  const found = readExperiments([file]);
  if (found.kind === "invalid") throw new Error(found.problems.join("\n"));
  return found.experiments[0]!;
}

/** Refusals of a manifest in which `instead` replaces `that`. */
function refusalsWith(name: string, that: string, instead: string): readonly string[] {
  const place = mkdtempSync(join(tmpdir(), "refusals-"));
  const text = readFileSync(join(directory, `${name}.yaml`), "utf8");
  expect(text).toContain(that);
  writeFileSync(join(place, "changed.yaml"), text.replaceAll(that, instead));
  try {
    return machineRefusals(read(join(place, "changed.yaml")));
  } finally {
    rmSync(place, { recursive: true });
  }
}

test("of the manifests a machine refuses those that stress it, and no other", () => {
  const files = readdirSync(directory).filter((name) => name.endsWith(".yaml"));
  const refused = files.filter((name) => machineRefusals(read(join(directory, name))).length > 0);
  expect(refused).toEqual(["cpu-stress.yaml", "memory-stress.yaml"]);
});

test("what the links do not do is named", () => {
  expect(refusalsWith("delay", "{ latency: 150ms }", "{ latency: 150ms, jitter: 5ms }")).toEqual([
    "NetworkChaos delay: delay.jitter has no meaning on one machine.",
  ]);
  expect(refusalsWith("region-partition", "action: partition", "action: loss")[0]).toMatch(/have no loss such as this/);
});

test("so are a fault without an end, a selector that is not gone by, and a step that is not there", () => {
  expect(refusalsWith("region-partition", "  duration: 20s", "")[0]).toMatch(/says no duration/);
  expect(refusalsWith("pod-kill", "labelSelectors:", "fieldSelectors:")[0]).toMatch(/know no fieldSelectors/);
  expect(refusalsWith("far-and-dead", "children: [far, dead]", "children: [far, gone]")).toEqual([
    "There is no template gone.",
  ]);
  expect(refusalsWith("far-and-dead", "children: [settle-in, kill]", "children: [both]")).toEqual([
    "Template both is among its own children.",
  ]);
});
