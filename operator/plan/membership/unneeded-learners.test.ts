/** Learners that the chain has, and that no seat or rollout of this operator needs. */
import { expect, test } from "vitest";
import { runningWorld, specOf } from "../model-checker/scenarios.ts";
import { keysFor, now } from "../model-checker/world.ts";
import { observe } from "../model-checker/world-to-snapshot.ts";
import type { Report, SetLearner } from "../observed-state-types.ts";
import { plan } from "../plan.ts";
import { scenarioOf } from "../testing/model.ts";

/** The report once an epoch has begun with this learner. */
function withLearner(report: Report, learner: SetLearner): Report {
  if (report.sets.kind !== "verified") return report;
  const { current } = report.sets.value;
  const epoch = current.epoch + 1;
  const value = { current: { ...current, epoch, learners: [learner] }, pending: undefined };
  return { ...report, epoch, sets: { kind: "verified", value } };
}

test("another site's learner stays", () => {
  const banks = ["bank-1", "bank-2", "bank-3"];
  const members = banks.map((id) => ({ id, power: 2, region: id, zones: [], ...keysFor(`key ${id}`) }));
  const spec = specOf([2], 1, { members });
  const seen = observe(runningWorld(scenarioOf(spec)), scenarioOf(spec));
  const isDismissed = (id: string) => {
    const reports = seen.reports.map((report) => withLearner(report, { id, peerKey: "another" }));
    return plan(spec, { ...seen, reports }, now).actions.some(({ kind }) => kind === "acquire-lock");
  };
  expect(["bank-1-g2", "s-r0-0-g7"].map(isDismissed)).toEqual([false, true]);
});

test("a name that is given a second time is admitted with its new keys, in place of the lost ones", () => {
  const spec = specOf([2, 2, 2, 2], 4);
  const seen = observe(runningWorld(scenarioOf(spec)), scenarioOf(spec));
  const [seat, name, generation, keys] = ["s-r0-0", "s-r0-0-g2", 2, keysFor("another key")] as const;
  const pods = seen.pods.map((pod) => (pod.seat === seat ? { ...pod, name, generation } : pod));
  const volumes = seen.volumes.map((volume) => (volume.seat === seat ? { ...volume, name, generation, keys } : volume));
  const reports = seen.reports.map((report): Report => {
    if (report.identity !== "s-r0-0-g1") return withLearner(report, { id: name, peerKey: "lost" });
    const claimed = { role: "learner", voting: false, sets: { kind: "absent" } } as const;
    return { ...report, ...claimed, identity: name, keys: { kind: "verified", value: keys } };
  });
  const { actions } = plan(spec, { ...seen, pods, volumes, reports }, now);
  const asked = actions.flatMap((action) => (action.kind === "acquire-lock" ? [action.claim.transaction?.body] : []));
  const admit = [{ seat, learner: name, peerKey: keys.peerKey, peerProof: keys.peerProof }];
  expect(asked).toEqual([{ kind: "change-learners", admit, dismiss: [name] }]);
});
