/** The steps of the attack that this process runs. Latency measured without them would prove nothing. */

const steps: { readonly what: string; readonly times: number; seen: number }[] = [];

/** Registers a step that must happen so many times. The returned function counts one. */
export function expectStep(what: string, times = 1): () => void {
  const step = { what, times, seen: 0 };
  steps.push(step);
  return () => void step.seen++;
}

/** Describes the steps that have not happened often enough yet. */
export function missingSteps(): readonly string[] {
  if (steps.length === 0) return ["the attack has no steps"];
  return steps.filter(({ seen, times }) => seen < times).map(({ what, seen, times }) => `${what}: ${seen} of ${times}`);
}
