/** What validators must log during an experiment. A hypothesis also holds if the fault never reached them. */
import assert from "node:assert/strict";

const lostPeer = /peer-disconnected|peer-unreachable/;
const expected: Readonly<Record<string, RegExp>> = {
  "pod-kill": lostPeer,
  "container-kill": lostPeer,
  "pod-failure": lostPeer,
  "region-partition": /region-degraded/,
  "io-fault": /disk-fault/,
  "clock-skew": /clock-step/,
};

/** Throws unless a result of `npm run chaos -- --output json` shows the symptom of its experiment. */
export function assertSymptoms({ name, symptoms }: { name: string; symptoms: readonly string[] }): void {
  assert(expected[name]?.test(symptoms.join()), `${name}: expected ${expected[name]}, validators logged [${symptoms}]`);
}
