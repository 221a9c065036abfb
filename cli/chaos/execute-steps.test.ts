import { expect, test } from "vitest";
import { executeSteps } from "./execute-steps.ts";
import { readExperiments } from "./experiment/parser.ts";
import type { FaultInjector } from "./injector-interface.ts";

const read = readExperiments(["rolling-partition"]);
if (read.kind === "invalid") throw new Error(read.problems.join("\n"));
const [experiment] = read.experiments;

/** A fault injector that records which faults are injected and removed. */
function recordingInjector(injected: (name: string) => void) {
  const notes: string[] = [];
  const injector: FaultInjector = {
    name: "notes",
    validate: async () => [],
    async inject({ name }) {
      notes.push(name);
      injected(name);
      return { description: `did ${name}`, end: async () => void notes.push(`end of ${name}`) };
    },
  };
  return { notes, injector };
}

test("an interrupt removes the active fault and skips the remaining ones", async () => {
  const stop = new AbortController();
  const { notes, injector } = recordingInjector(() => stop.abort());
  const reported: string[] = [];
  await executeSteps(injector, experiment!, (what) => void reported.push(what), stop.signal);
  expect(notes).toEqual(["lose-us-east", "end of lose-us-east"]);
  expect(reported).toEqual(["did lose-us-east"]);
});

test("a failed injection ends the experiment with the injector's error", async () => {
  const { notes, injector } = recordingInjector(() => {
    throw new Error("no pod matches");
  });
  const { signal } = new AbortController();
  await expect(executeSteps(injector, experiment!, () => {}, signal)).rejects.toThrow("no pod matches");
  expect(notes).toEqual(["lose-us-east"]);
});
