/** Rolls a new release out to seven seats under load with a green fleet, and rolls it back on request. */

import { doubleVotes } from "../../chaos/runner/votes.ts";
import type { Fleet } from "../../devnet/fleet.ts";
import { watchGaps } from "../../devnet/load/gaps.ts";
import { startLoad } from "../../devnet/load/load.ts";
import { machineTime } from "../../lib/testing/machine-speed.ts";
import type { ValidatorSwarmStatus } from "../../operator/api/validator-swarm.ts";
import { buildBundle, nextRelease } from "./bundles.ts";
import {
  allSettled,
  commitBound,
  condition,
  leastRate,
  logsOf,
  must,
  type Place,
  reached,
  say,
  startSwarm,
} from "./swarm.ts";

/** Few large files: on two cores 14 validators spend their time on messages, not on payments. */
const loadEveryMs = 800;
const paymentsPerMessage = 1_000;
const rolloutBound = 240_000;
const seats = 7;

export const blueGreen = { name: "blue-green", minutes: 2, run };

async function run(place: Place): Promise<string> {
  const { image } = await buildBundle(nextRelease, place.directory);
  const fleet = await startSwarm(place, {
    replicas: seats,
    rollout: { strategy: "BlueGreen", shadow: { minBlocks: 20, minPayments: 5_000 }, rollbackWindowSeconds: 600 },
    monitoring: { logLevel: "trace" },
  });
  try {
    const load = await startLoad(fleet, loadEveryMs, paymentsPerMessage);
    const began = machineTime();
    const gaps = watchGaps(fleet, { clock: machineTime });
    const epochs = watchEpochs(fleet);
    await fleet.change({ image });
    const promoted = await reached(
      fleet,
      "every seat is green's",
      (status) => stage(status) === "Promoted",
      rolloutBound,
    );
    const { revision = "", updatedSeats } = fleet.status()?.rollout ?? {};
    must(updatedSeats === seats, `${updatedSeats} of ${seats} seats have moved`);
    const forward = gaps.commit();
    const there = epochs();
    await say(fleet, "rollback", revision);
    const back = await reached(fleet, "every seat is blue's again", isBack, rolloutBound);
    const commit = gaps.commit();
    gaps.stop();
    await load.stop();
    const rate = (load.acknowledged.size * paymentsPerMessage) / ((machineTime() - began) / 1_000);
    await allSettled(fleet, load);
    const twice = doubleVotes(logsOf(place));
    const changes = epochs() - there;
    const figures = [
      `${Math.round(rate)} payments/s, ${load.acknowledged.size * paymentsPerMessage} settled`,
      `${seats} of ${seats} seats green after ${promoted} ms in ${there} epoch changes, longest commit gap ${forward} ms`,
      `back after ${back} ms in ${changes} epoch changes: ${Math.round(back / changes)} ms each; longest commit gap ${commit} ms`,
    ].join("\n        ");
    must(twice.length === 0, `${twice.length} double votes, first ${twice[0]}`);
    must(commit <= commitBound, `commits rested for more than ${commitBound} ms. ${figures}`);
    must(rate >= leastRate, `less than ${Math.round(leastRate)} payments/s were acknowledged. ${figures}`);
    return figures;
  } finally {
    await fleet.close();
  }
}

const stage = ({ rollout }: ValidatorSwarmStatus) => rollout?.stage;
const isBack = (status: ValidatorSwarmStatus) =>
  stage(status) === "Idle" && condition(status, "Ready")?.status === "True";

/** Returns a function that counts the epochs since now. */
function watchEpochs(fleet: Fleet): () => number {
  const first = fleet.status()?.epoch ?? 0;
  return () => (fleet.status()?.epoch ?? 0) - first;
}
