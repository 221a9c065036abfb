import { afterAll, beforeAll, expect, test } from "vitest";
import { type ReportedFleet, startReportedFleet } from "../../../e2e/faults/operator/testing/real-validators.ts";
import { buildInstitutionTransaction } from "../../../protocol/ledger/governance/transaction.ts";
import type { MemberChange, Transaction, TransactionBody } from "../../plan/governance-transaction-types.ts";
import { maxLearnerLag } from "../../plan/membership/governed-changes.ts";
import type { Report, ValidatorSet } from "../../plan/observed-state-types.ts";

const limit = 120_000;
const regions = ["eu-west", "us-east", "ap-south", "eu-north"];
const first = regions.map((region) => `quickstart-${region}-0-g1`);
const second = "quickstart-eu-west-0-g2";
const fifth = "quickstart-eu-west-1-g1";
let swarm: ReportedFleet;

beforeAll(async () => {
  swarm = await startReportedFleet(24_300 + (process.pid % 500) * 10);
}, limit);
afterAll(() => swarm?.close(), limit);

const certified = ({ sets }: Report) => (sets.kind === "verified" ? sets.value.current : undefined);

/** The set of an epoch, once all these identities have shown it. */
const epochOf = (epoch: number, identities: readonly string[]): Promise<ValidatorSet> =>
  swarm.until(() => {
    const sets = identities.map((identity) => {
      const report = swarm.reporters.report(identity);
      return report && certified(report);
    });
    return sets.every((set) => set?.epoch === epoch) ? sets[0] : undefined;
  });

const admit = (seat: string, learner: string, peerKey: string): TransactionBody => ({
  kind: "change-learners",
  admit: [{ seat, learner, peerKey }],
  dismiss: [],
});
const transaction = (epoch: number, body: TransactionBody): Transaction => ({
  id: `${epoch} ${body.kind}`,
  epoch,
  body,
});

const outcomeOf = (id: string) =>
  swarm.until(() => {
    const { outcomes } = swarm.report(first[1]!);
    return outcomes.kind === "verified" ? outcomes.value.find((each) => each.id === id) : undefined;
  });

/** The set's members, in the form of a membership change. */
const membersOf = (set: ValidatorSet): MemberChange[] =>
  set.members.map(({ id, power, region, zones, blsKey, peerKey }) => {
    return { id, power, region, zones, keys: { blsKey, peerKey }, proofOfPossession: undefined };
  });

test("before genesis only statuses and keys are reported; with it, everything is proven", {
  timeout: limit,
}, async () => {
  const [one] = await swarm.until(() => {
    const reports = swarm.reporters.reports();
    return reports.length === 4 && reports.every(({ keys }) => keys.kind === "verified") ? reports : undefined;
  });
  expect(one).toMatchObject({ role: "validator", voting: true, height: { kind: "unverified" } });
  expect(swarm.reporters.setGenesis("{}")).toContain("genesis.chainName");
  expect(swarm.reporters.setGenesis(swarm.genesis)).toBe("");
  const set = await epochOf(0, first);
  expect(set.members.map(({ id, managed }) => [id, managed])).toEqual(
    regions.map((region) => [`quickstart-${region}-0`, true]),
  );
  expect(set.parameters["checkpointInterval"]).toBe(200);
  await swarm.until(() => swarm.reporters.reports().every(({ liveMembers }) => liveMembers.length === 4) || undefined);
  const report = swarm.report(first[0]!);
  expect(report).toMatchObject({ identity: first[0], podUid: `uid of ${first[0]}`, root: { kind: "verified" } });
  expect(Math.abs(Date.now() - report.observedAt)).toBeLessThan(15_000);
});

test("a learner is admitted, catches up and takes the seat", { timeout: limit }, async () => {
  const { governor } = swarm;
  const seat = "quickstart-eu-west-0";
  const keys = await swarm.start(second, seat);
  const admission = transaction(0, admit(seat, second, keys.peerKey));
  expect(await governor.submit({ ...admission, epoch: 1 })).toMatchObject({ kind: "other-epoch" });
  expect(await governor.submit(admission)).toMatchObject({ kind: "submitted" });
  const set = await epochOf(1, first);
  expect(set.learners).toEqual([{ id: second, peerKey: keys.peerKey }]);
  expect(await outcomeOf(admission.id)).toMatchObject({ outcome: "granted" });

  await swarm.until(() => {
    const { role, height } = swarm.report(second);
    const newest = swarm.report(first[1]!).height;
    if (role !== "learner" || height.kind !== "verified" || newest.kind !== "verified") return undefined;
    return height.value >= newest.value - maxLearnerLag || undefined;
  });
  const currentKey = set.members[0]!.blsKey;
  const rotation = transaction(1, { kind: "rotate-seat", seat, currentKey, keys });
  expect(await governor.submit(rotation)).toMatchObject({ kind: "submitted" });
  const rotated = await epochOf(2, [...first.slice(1), second]);
  expect(rotated.members[0]).toMatchObject({ id: seat, blsKey: keys.blsKey });
  expect(rotated.learners).toEqual([]);
  await swarm.until(() => {
    const { role, voting, liveMembers } = swarm.report(second);
    return (role === "validator" && voting && liveMembers.includes(seat)) || undefined;
  });
});

test("four seats become five, and a change above F is refused with the chain's sentence", {
  timeout: limit,
}, async () => {
  const { governor } = swarm;
  const seat = "quickstart-eu-west-1";
  const keys = await swarm.start(fifth, seat);
  const admission = transaction(2, admit(seat, fifth, keys.peerKey));
  expect(await governor.submit(admission)).toMatchObject({ kind: "submitted" });
  const voters = [second, ...first.slice(1)];
  const before = await epochOf(3, voters);
  expect(before.learners.map(({ id }) => id)).toEqual([fifth]);

  const newcomer = { id: seat, power: 12, region: "eu-west", zones: [], keys };
  const joins = (proofOfPossession: string | undefined) =>
    transaction(3, {
      kind: "set-members",
      members: [...membersOf(before), { ...newcomer, proofOfPossession }],
      requiredRegions: before.requiredRegions,
    });
  expect(await governor.submit(joins(undefined))).toMatchObject({ kind: "not-possible" });
  // Validators take it only while they see all four vote, so it is resubmitted as the planner would. If only one
  // takes it, it may end the epoch without ever counting as submitted.
  await expect
    .poll(() => governor.submit(joins(keys.proofOfPossession)), { interval: 1_000, timeout: 15_000 })
    .toMatchObject({ kind: expect.stringMatching(/submitted|other-epoch/) });
  const five = await epochOf(4, [...voters, fifth]);
  expect(five.members.map(({ power }) => power)).toEqual([12, 12, 12, 12, 12]);
  await swarm.until(() => swarm.report(second).liveMembers.includes(seat) || undefined);

  const members = membersOf(five).slice(0, 3);
  const shrink = transaction(4, { kind: "set-members", members, requiredRegions: { "eu-west": 1 } });
  // The change ends no epoch.
  expect(await governor.submit(shrink)).toMatchObject({
    kind: "not-taken",
    message: expect.stringContaining("the change would move 24 power, above F = 11"),
  });
});

test("a user's transaction that validators refuse has their reason after one submission", async () => {
  const { governor, reporters } = swarm;
  const action = { kind: "delegate-institution", bic: "NONEDEFFXXX", signedAt: Date.now() } as const;
  const { bytes } = buildInstitutionTransaction(reporters.lightClient()!.chainId, action, () => new Uint8Array(64));
  expect((await governor.relay([{ id: "1", bytes }]))[0]).toMatchObject({
    outcome: "Refused",
    message: "Validators refuse the transaction: NONEDEFFXXX is unknown or suspended.",
  });
  await governor.relay([]);
});

test("an idle swarm costs only its statuses", { timeout: limit }, async () => {
  const { fleet, reporters } = swarm;
  await swarm.stop(first[0]!);
  const settled = () =>
    reporters.reports().every((report) => report.liveMembers.length === 5 && certified(report)?.epoch === 4);
  await swarm.until(() => settled() || undefined);
  const height = () => fleet.view.state.seats()[1]!.status!.finalizedHeight;
  const [notified, checked, then] = [swarm.changes.length, reporters.lightClient()!.checked(), height()];
  await fleet.view.state.waitUntil(() => height() >= then + 8);
  // Eight blocks bring nothing that a planner acts on, and no certificate is checked after the current round.
  expect(swarm.changes.slice(notified)).toEqual([]);
  expect(reporters.lightClient()!.checked()).toBeLessThanOrEqual(checked + reporters.reports().length);
});
