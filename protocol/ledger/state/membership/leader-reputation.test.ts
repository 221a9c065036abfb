import { expect, test } from "vitest";
import { electLeader } from "../../../consensus/leader-election.ts";
import { testConfig } from "../../../consensus/testing/cluster.ts";
import { seatIndex, view } from "../../../consensus/types.ts";
import { signAction, testChain } from "../../testing/chain.ts";
import { applyStandings, currentStandings, demotedIn, minChangeIntervalMs } from "./leader-reputation.ts";

type Report = (leader: number, reporter: number) => number | undefined;

function reportingChain() {
  const chain = testChain();
  const changes: number[] = [];
  let at = 0;
  function run(blocks: number, report: Report, { mute = -1, minutes = 1 } = {}) {
    for (let i = 0; i < blocks; i++) {
      const { epochConfig, executed } = chain.ledger;
      const leaderOf = (n: number) => electLeader(epochConfig, view(n));
      const parentView = view(at++);
      while (leaderOf(at) === mute) at++;
      const header = { parentView, proposer: leaderOf(at), turnDelay: report(leaderOf(at - 1), leaderOf(at)) };
      chain.execute([], {}, { view: at, header, minutes, closing: executed.closesEpoch === true });
      if (!executed.closesEpoch) continue;
      at = 0;
      changes.push(chain.ledger.epochConfig.anchor.time);
    }
    return chain.ledger.epochConfig.demoted ?? [];
  }
  return { chain, run, changes, standings: () => currentStandings(chain.ledger.state) };
}

const slowLast: Report = (leader) => (leader === 3 ? 101 : 100);

test("a slow leader is demoted, keeps its power across a checkpoint, and recovers", () => {
  const { chain, run, standings, changes } = reportingChain();
  const { members } = chain.ledger.epochConfig;
  expect(run(128, slowLast)).toEqual([3]);
  chain.reopen();
  expect(chain.ledger.epochConfig).toMatchObject({ members, demoted: [3] });
  expect(standings()).toEqual([{ id: members[3]?.id, score: 0, reason: "slow", demoted: true }]);
  expect(run(1_500, () => 1)).toEqual([]);
  expect(changes).toHaveLength(2);
});

test("a view without a block counts only if it is reported", () => {
  const { run, standings } = reportingChain();
  expect(run(128, () => undefined, { mute: 2 })).toEqual([]);
  expect(run(128, () => 1, { mute: 2 })).toEqual([2]);
  expect(standings()).toMatchObject([{ reason: "missed" }]);
});

test("a leader's reports on itself do not count", () => {
  const { run, standings } = reportingChain();
  run(128, (leader, reporter) => (leader === reporter ? 500 : undefined));
  expect(standings()).toEqual([]);
});

test("no leader is demoted when all are slow", () => {
  expect(reportingChain().run(200, () => 500)).toEqual([]);
});

test("changes are rate-limited", () => {
  const { run, standings } = reportingChain();
  expect(run(128, slowLast, { minutes: 0 })).toEqual([3]);
  expect(run(1_500, () => 1, { minutes: 0 })).toEqual([3]);
  expect(standings()[0]?.score).toBeGreaterThanOrEqual(50);
  expect(run(2, () => 1, { minutes: minChangeIntervalMs / 60_000 })).toEqual([]);
});

test("governance turns reputation off", () => {
  const { chain, run, standings } = reportingChain();
  expect(run(128, slowLast, { minutes: 0 })).toEqual([3]);
  const off = signAction(chain, { kind: "set-parameters", parameters: { reputationMargin: 0 } });
  chain.execute([], { governance: [off] }, { closing: true });
  expect(run(128, slowLast)).toEqual([]);
  expect(standings()).toEqual([]);
});

test("at most F power is demoted or convicted, the worst first", () => {
  const config = testConfig({ powers: [1, 2, 1, 3, 3] });
  const standings = [20, 0, 10, 30, 40, 0].map(
    (score, seat) => ({ id: `seat-${seat}`, score, reason: "slow", demoted: true }) as const,
  );
  const demoted = (...offenders: string[]) => [
    ...demotedIn(
      applyStandings({ set: { ...config, offenders, standings: [] }, reputation: { standings, changedAt: 0 } }, 1).set,
    ),
  ];
  expect(demoted()).toEqual(["seat-1", "seat-2"]);
  expect(demoted("seat-1")).toEqual(["seat-2"]);
});

test("a demoted seat of four leads about one view in 97", () => {
  const config = { ...testConfig({ powers: [1, 1, 1, 1] }), demoted: [seatIndex(1)] };
  const turns = Array.from({ length: 9_700 }, (_, i) => electLeader(config, view(i))).filter((seat) => seat === 1);
  expect(Math.abs(turns.length - 100)).toBeLessThan(30);
});
