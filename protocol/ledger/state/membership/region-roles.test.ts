import { expect, test } from "vitest";
import { electLeader, turnsBetween } from "../../../consensus/leader-election.ts";
import { testConfig } from "../../../consensus/testing/cluster.ts";
import { seatIndex, view } from "../../../consensus/types.ts";
import { foundConsortium } from "../../testing/consortium.ts";
import { currentStandings } from "./leader-reputation.ts";
import { preferredSeats } from "./region-roles.ts";

interface Run {
  /** Seats whose views have no block. */
  readonly mute?: readonly number[];
  /** Returns the delay that a leader reports on the one before it, ms. */
  readonly report?: (leader: number) => number;
  /** Time between two blocks. */
  readonly seconds?: number;
}

/** Sites a to d with a seat each, of which a is the primary and b the secondary. */
function chainWithRoles() {
  const consortium = foundConsortium();
  const { chain, govern } = consortium;
  govern({ kind: "set-members", roles: { primary: "a", secondary: "b" } });
  let at = 0;
  function run(blocks: number, { mute = [], report = () => 1, seconds = 1 }: Run = {}) {
    for (let i = 0; i < blocks; i++) {
      const { epochConfig, executed } = chain.ledger;
      const leaderOf = (n: number) => electLeader(epochConfig, view(n));
      const parentView = view(at++);
      while (mute.includes(leaderOf(at))) at++;
      const header = { parentView, proposer: leaderOf(at), turnDelay: report(leaderOf(at - 1)) };
      chain.execute([], {}, { view: at, header, minutes: seconds / 60, closing: executed.closesEpoch === true });
      if (executed.closesEpoch) at = 0;
    }
    return chain.ledger.epochConfig.preferred;
  }
  return { ...consortium, run, transact: consortium.run };
}

test.each([0, 5])("one preferred seat leads seven views, and any other the eighth, after %i earlier draws", (drawn) => {
  const config = { ...testConfig({ powers: [1, 1, 1, 1, 1] }), preferred: [0, 1].map(seatIndex), drawn };
  const convicted = { ...config, convicted: [seatIndex(4)] };
  const cycles = Array.from({ length: 40 }, (_, n) =>
    Array.from({ length: 8 }, (__, i) => electLeader(convicted, view(8 * (n + 1) - drawn + i))),
  );
  for (const cycle of cycles) expect(new Set(cycle.slice(0, 7)).size).toBe(1);
  expect(new Set(cycles.map((cycle) => cycle[0]))).toEqual(new Set([0, 1]));
  expect(new Set(cycles.map((cycle) => cycle[7]))).toEqual(new Set([2, 3]));
  expect([6, 7, 8, 14, 15].map((n) => turnsBetween(config, 8 - drawn, 8 - drawn + n))).toEqual([0, 1, 2, 2, 3]);
});

test("a primary with all seats that may lead is not preferred", () => {
  const members = testConfig({ powers: [1, 1, 1] }).members.map((each, i) => ({ ...each, region: i ? "a" : "b" }));
  const set = { members, offenders: [], roles: { primary: "a" } };
  expect(preferredSeats(set)).toEqual(members.slice(1));
  expect(preferredSeats({ ...set, offenders: [members[0]!.id] })).toEqual([]);
});

test("the lead passes to the secondary, then to nobody, survives a checkpoint, and returns", () => {
  const { chain, run } = chainWithRoles();
  expect(run(40)).toEqual([0]);
  expect(run(4, { mute: [0] })).toEqual([1]);
  chain.reopen();
  expect(run(40, { mute: [0, 1] })).toBeUndefined();
  expect(run(200)).toEqual([0]);
  expect(chain.ledger.state.set.absent).toBeUndefined();
});

test("a primary that fails again waits twice as long, at most five minutes", () => {
  const { chain, run } = chainWithRoles();
  const holds = Array.from({ length: 6 }, () => {
    expect(run(40, { mute: [0], seconds: 0.01 })).toEqual([1]);
    expect(run(80, { seconds: 0.01 })).toEqual([1]);
    // It returns with its next block, and is drawn for only one eighth view in three.
    expect(run(240, { seconds: 10 })).toEqual([0]);
    return chain.ledger.state.attendance?.holdMs;
  });
  expect(holds).toEqual([15_000, 30_000, 60_000, 120_000, 240_000, 300_000]);
});

test("a slow primary is demoted although it blames all others, and recovers", () => {
  const { chain, run } = chainWithRoles();
  expect(run(100, { report: () => 500 })).toEqual([1]);
  expect(currentStandings(chain.ledger.state).filter(({ demoted }) => demoted)).toMatchObject([{ id: "a-0" }]);
  expect(run(400)).toEqual([0]);
});

test("among several sites only governance changes the roles", () => {
  const { ledger, transact, bySite, govern } = chainWithRoles();
  for (const roles of [{ primary: "d" }, null])
    expect(transact(bySite("d", { kind: "set-seats", site: "d", roles }, "owner"))).toContain(
      "only the governance set",
    );
  expect(govern({ kind: "set-members", members: [] })).toBe("");
  expect(ledger.epochConfig.preferred).toEqual([0]);
  expect(govern({ kind: "set-members", roles: null })).toBe("");
  expect(ledger.epochConfig.preferred).toBeUndefined();
});
