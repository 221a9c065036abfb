/**
 * Kills the leader under 100 messages a second: the longest pause in commits, and the latency while the leader
 * stays down.
 */

import { percentiles } from "../../testkit/statistics.ts";
import type { Sample } from "../load/generator-ipc-messages.ts";
import { type Figure, type Measurement, onFreshChain } from "./figure.ts";
import { assertAllSettled, withoutSamples } from "./saturation.ts";

const perSecond = 100;
/**
 * Number of validators whose settlements are followed: F + 1 of them survive, whichever is killed. More would distort
 * the measurement.
 */
const watched = 3;
/** The healthy swarm's latency is measured in the last seconds before the kill. */
const healthyMs = 5_000;
/**
 * Fixed, and longer than for other figures: a swarm that is not warm yet would make the time after the kill look
 * better.
 */
const warmupMs = 10_000 + healthyMs;
const deadMs = 20_000;

export const leaderKill: Figure = {
  name: "leader-kill",
  title: `the leader is killed under ${perSecond} messages/s`,
  async run(context) {
    return onFreshChain(context, { watch: watched, finality: true }, async (chain, load) => {
      await load.prepare(((warmupMs + deadMs) / 1000) * perSecond + 1, 1);
      let victim: Promise<string> | undefined;
      const measuring = () => {
        victim = chain.killLeader();
      };
      const result = await load.run({ kind: "open", perSecond, warmupMs, measureMs: deadMs }, { measuring });
      assertAllSettled(result);
      return {
        measurements: measureKillImpact(result.samples, warmupMs, deadMs),
        details: { victim: await victim, ...withoutSamples(result) },
      };
    });
  },
};

/** The effect of a kill at `killMs` of the samples' clock. */
export function measureKillImpact(samples: readonly Sample[], killMs: number, afterMs: number): readonly Measurement[] {
  const settledOf = (from: number, to: number) =>
    samples.filter(({ intended, settled }) => intended >= from && intended < to && settled >= 0);
  const healthy = settledOf(killMs - healthyMs, killMs);
  const dead = settledOf(killMs, killMs + afterMs);
  const within = (times: readonly number[]) => longestGap(times, killMs, killMs + afterMs);
  return [
    {
      name: "longest gap in commits after the kill",
      value: within(samples.map(({ final }) => final)),
      unit: "ms",
      goal: { bound: "at-most", value: 500 },
    },
    {
      name: "longest gap in settlements after the kill",
      value: within(samples.map(({ settled }) => settled)),
      unit: "ms",
    },
    ...compareLatencies("acceptance to settlement", healthy, dead, ({ accepted, settled }) =>
      Math.max(0, settled - accepted),
    ),
    // The latency for a client includes its attempts at the killed member.
    ...compareLatencies("due to settlement", healthy, dead, ({ intended, settled }) => settled - intended),
  ];
}

function compareLatencies(
  what: string,
  before: readonly Sample[],
  after: readonly Sample[],
  of: (sample: Sample) => number,
): readonly Measurement[] {
  const [healthy, dead] = [percentiles(before.map(of)), percentiles(after.map(of))];
  return [
    { name: `${what} p50 before the kill`, value: healthy.p50, unit: "ms" },
    { name: `${what} p50 in the ${deadMs / 1000} s after`, value: dead.p50, unit: "ms" },
    { name: `${what} p99 in the ${deadMs / 1000} s after`, value: dead.p99, unit: "ms" },
    {
      name: `${what} p50 after the kill against before`,
      value: dead.p50 / healthy.p50,
      unit: "×",
      goal: { bound: "at-most", value: 2 },
    },
  ];
}

/**
 * Longest time without an event that overlaps [from, to), beginning with the last event before `from`. The times are
 * unordered; -1 means never.
 */
export function longestGap(times: readonly number[], from: number, to: number): number {
  const sorted = times.filter((time) => time >= 0).sort((a, b) => a - b);
  let longest = 0;
  let previous = sorted.findLast((time) => time <= from) ?? from;
  for (const time of sorted) {
    if (time <= from) continue;
    longest = Math.max(longest, time - previous);
    if (time >= to) return longest;
    previous = time;
  }
  return Math.max(longest, to - previous);
}
