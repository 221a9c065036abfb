/** Observes the signs of a symptom in a swarm, period by period. */
import { createMutex } from "../../../lib/async/mutex.ts";
import { sleep } from "../../../lib/async/sleep.ts";
import { isMeasure, type Symptom } from "../experiment/symptom.ts";
import type { TargetSwarm } from "../target-swarm.ts";
import type { Observation } from "./evaluation.ts";
import { createEventProbe } from "./event-probe.ts";
import { createMeasureProbe } from "./measure-probes.ts";

export interface SymptomWatch extends AsyncDisposable {
  /** Returns what was observed since the start or the last call. */
  readonly endPeriod: () => Promise<Observation>;
}

const pollMs = 1_000;

/** Resolves when the first period has begun. */
export async function watchSymptom(subject: TargetSwarm, symptom: Symptom | undefined): Promise<SymptomWatch> {
  const closing = new AbortController();
  const { signal } = closing;
  const names = [...new Set(symptom?.required.flat().map(({ name }) => name))];
  const events = names.filter((name) => !isMeasure(name));
  const probes = [
    ...(events.length > 0 ? [createEventProbe(subject, events, signal)] : []),
    ...names.filter(isMeasure).map((measure) => createMeasureProbe(subject, measure, signal)),
  ];
  const mutex = createMutex();
  const poll = () => mutex(() => Promise.all(probes.map((probe) => probe.poll())));

  async function keepPolling(): Promise<void> {
    await sleep(pollMs, signal);
    while (!signal.aborted) {
      await poll();
      await sleep(pollMs, signal);
    }
  }

  await poll();
  const polling = keepPolling();
  return {
    async endPeriod() {
      await poll();
      return new Map(probes.flatMap((probe) => probe.endPeriod()));
    },
    async [Symbol.asyncDispose]() {
      closing.abort();
      await polling;
    },
  };
}
