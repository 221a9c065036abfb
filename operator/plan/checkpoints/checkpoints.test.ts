import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { failed, progressConditions, progressIn } from "../../api/progress.ts";
import { checkpoints as checkpointsSpec } from "../../api/spec/storage.ts";
import { type CheckpointAction, planCheckpoints } from "./checkpoints.ts";
import type { CheckpointSnapshot, ObservedCheckpoint, ObservedRun, RunResult } from "./input.ts";

const noon = Date.UTC(2026, 10, 23, 12, 0, 0);
const minute = 60_000;

const base: CheckpointSnapshot = {
  swarm: "demo",
  createdAt: noon - minute,
  generation: 3,
  chainId: "ab".repeat(32),
  height: 0,
  held: "",
  policy: { schedule: undefined, everyBlocks: undefined, retention: 2, maxAge: 10 * minute, verify: true },
  checkpoints: [],
  runs: [],
  conditions: [],
};
const policy = base.policy!;

const manualCheckpoint = (name: string, of: Partial<ObservedCheckpoint> = {}): ObservedCheckpoint => ({
  name,
  uid: `uid-${name}`,
  generation: 1,
  createdAt: noon,
  scheduled: false,
  deleting: false,
  verify: true,
  destination: { pvc: { size: "1Gi" } },
  status: undefined,
  ...of,
});

const run = (checkpoint: string, createdAt: number, result?: RunResult): ObservedRun => ({
  checkpoint,
  pod: `checkpoint-${checkpoint}`,
  podUid: `pod-${checkpoint}-${createdAt}`,
  deleting: false,
  abandoned: false,
  started: true,
  createdAt,
  end: result && { at: createdAt + 1_000, result },
});

const written = (height: number): NonNullable<RunResult["written"]> => ({
  chainId: base.chainId,
  height,
  epoch: 0,
  stateRoot: "cd".repeat(32),
  manifest: `manifests/${height}.json`,
  manifestDigest: "ef".repeat(32),
  chunks: 3,
  bytes: 99,
  completedAt: noon + 2_000,
});
const verification = { verifiedAt: noon + 3_000, replayedTo: 24, stateRoot: "12".repeat(32) };

const good = { written: written(16), verification };
const requested = { ...base, checkpoints: [manualCheckpoint("mine")] };

/** Performs plans on a small model, in which each run ends with the next of `results`. */
function play(start: CheckpointSnapshot, results: readonly RunResult[], steps = 40) {
  let snapshot = start;
  let now = noon;
  let done = 0;
  const log: string[] = [];
  for (let i = 0; i < steps; i++) {
    const planned = planCheckpoints(snapshot, now);
    const checkpoints = snapshot.checkpoints.map((each) => ({
      ...each,
      status: planned.statuses.get(each.name) ?? each.status,
    }));
    snapshot = { ...snapshot, checkpoints, conditions: planned.fresh ? [planned.fresh] : [] };
    for (const action of planned.actions) {
      log.push(action.kind === "start" ? `${action.command} ${action.checkpoint}` : describeAction(action));
      snapshot = applyAction(snapshot, action, now);
    }
    now += 1_000;
    const running = snapshot.runs.find(({ end }) => !end);
    if (running) {
      const result = results[done++] ?? { failure: { reason: "NoSource", message: "no source answers" } };
      snapshot = { ...snapshot, runs: [{ ...running, end: { at: now, result } }] };
    }
    now += planned.actions.length === 0 ? Math.min(planned.requeueAfterMs ?? minute, minute) : 0;
  }
  return { snapshot, log, plan: planCheckpoints(snapshot, now), now };
}

const describeAction = (action: CheckpointAction) =>
  action.kind === "create"
    ? `create ${action.name}`
    : action.kind === "delete"
      ? `delete ${action.checkpoint}`
      : action.kind;

function applyAction(snapshot: CheckpointSnapshot, action: CheckpointAction, now: number): CheckpointSnapshot {
  const { checkpoints, runs } = snapshot;
  switch (action.kind) {
    case "create":
      return {
        ...snapshot,
        checkpoints: [...checkpoints, manualCheckpoint(action.name, { scheduled: true, createdAt: now })],
      };
    case "start":
      return { ...snapshot, runs: [...runs, run(action.checkpoint, now)] };
    case "end":
      return { ...snapshot, runs: runs.filter(({ podUid }) => podUid !== action.podUid) };
    case "delete":
      return { ...snapshot, checkpoints: checkpoints.filter(({ uid }) => uid !== action.uid) };
  }
}

const minutesOfCreation = ({ checkpoints }: CheckpointSnapshot) =>
  checkpoints.map(({ createdAt }) => Math.floor((createdAt - noon) / minute));

const conditionsOf = (snapshot: CheckpointSnapshot, name: string) =>
  snapshot.checkpoints
    .find((each) => each.name === name)
    ?.status?.conditions.filter(({ type }) => !(type in progressConditions))
    .map(({ type, status, reason }) => `${type}=${status} ${reason}`);

describe("on demand", () => {
  test("a manual checkpoint is written and verified, and its pod is deleted", () => {
    const { log, snapshot, plan } = play(requested, [good]);
    expect(log).toEqual(["take mine", "end"]);
    expect(conditionsOf(snapshot, "mine")).toEqual(["Complete=True Written", "Verified=True Restored"]);
    expect(plan.last).toMatchObject({ name: "mine", verified: true });
    expect(plan.actions).toEqual([]);
  });

  test("a run that reaches no validator is retried, up to five attempts", () => {
    const { log, snapshot } = play(requested, []);
    expect(log.filter((each) => each === "take mine")).toHaveLength(5);
    expect(conditionsOf(snapshot, "mine")?.[0]).toBe("Complete=False NoSource");
  });

  test("a run whose pod is gone without a result has failed, the last one too", () => {
    let mine = manualCheckpoint("mine");
    const plan = (...runs: readonly ObservedRun[]) => {
      const { statuses, actions } = planCheckpoints({ ...base, checkpoints: [mine], runs }, noon);
      mine = { ...mine, status: statuses.get("mine") ?? mine.status };
      return [mine.status?.conditions[0]?.reason, ...actions.map(({ kind }) => kind)];
    };
    expect(plan()).toEqual(["Pending", "start"]);
    for (let attempt = 1; attempt <= 5; attempt++) {
      expect(plan(run("mine", noon + attempt * minute))).toEqual(["Running"]);
      expect(plan()).toEqual(attempt < 5 ? ["RunFailed", "start"] : ["RunFailed"]);
    }
  });

  test("a run may take hours for a large ledger, a pod that does not start may not", () => {
    const later = (started: boolean) => {
      const runs = [{ ...run("mine", noon), started }];
      return planCheckpoints({ ...requested, runs }, noon + 120 * minute).actions;
    };
    expect(later(true)).toEqual([]);
    expect(later(false)).toMatchObject([{ kind: "end" }]);
  });

  test("a pod that is being deleted is waited for, unless its node does not answer", () => {
    const actions = (abandoned: boolean) => {
      const runs = [{ ...run("mine", noon), deleting: true, abandoned }];
      return planCheckpoints({ ...requested, runs }, noon).actions;
    };
    expect(actions(false)).toEqual([]);
    expect(actions(true)).toMatchObject([{ kind: "end" }]);
  });

  test("written but not restorable: a verdict is final, and a transient failure is retried without rewriting", () => {
    const forged = { written: written(16), failure: { reason: "RootMismatch", message: "another root" } };
    const verdict = play(requested, [forged]);
    expect(verdict.log).toEqual(["take mine", "end"]);
    expect(conditionsOf(verdict.snapshot, "mine")).toEqual(["Complete=True Written", "Verified=False RootMismatch"]);
    const full = { written: written(16), failure: { reason: "ScratchFailed", message: "no space" } };
    const obstacle = play(requested, [full, { verification }]);
    expect(obstacle.log).toEqual(["take mine", "end", "verify mine", "end"]);
    expect(conditionsOf(obstacle.snapshot, "mine")?.[1]).toBe("Verified=True Restored");
  });

  test("without a destination it says so, and nothing is started; nor while the swarm is held", () => {
    const nowhere = play({ ...base, checkpoints: [manualCheckpoint("mine", { destination: undefined })] }, []);
    expect(nowhere.log).toEqual([]);
    expect(conditionsOf(nowhere.snapshot, "mine")?.[0]).toBe("Complete=False NoDestination");
    expect(play({ ...requested, held: "the swarm hibernates" }, []).log).toEqual([]);
  });

  test("one run at a time, oldest first", () => {
    const two = [manualCheckpoint("younger", { createdAt: noon + 5 }), manualCheckpoint("older")];
    expect(play({ ...base, checkpoints: two }, [good, good]).log).toEqual(["take older", "end", "take younger", "end"]);
  });
});

test("audit trails that the store did not get, and old checkpoints that stay, are in the statuses", () => {
  const failure = { reason: "TrailRefused", message: "demo-eu-0-g1 now gives another file" };
  const trails = (result: RunResult) => {
    const { snapshot, plan } = play(requested, [{ ...good, ...result }], 3);
    return [conditionsOf(snapshot, "mine")?.[2], plan.fresh?.status, plan.fresh?.reason];
  };
  expect(trails({ failure })).toEqual(["TrailsStored=False TrailRefused", "False", "TrailRefused"]);
  expect(trails({ archived: { trails: 4, files: 0, bytes: 0 } })).toEqual([
    "TrailsStored=True Stored",
    "True",
    "Fresh",
  ]);
  // After the trails only old checkpoints are left to be removed.
  expect(trails({ archived: { trails: 4, files: 0, bytes: 0 }, failure })).toEqual([
    "TrailsStored=True Stored",
    "False",
    "NotPruned",
  ]);
});

test("while the store is down, failed checkpoints replace each other but never a written one", () => {
  const results = [16, 24].map((height) => ({ written: written(height), verification }));
  const { log, snapshot } = play({ ...base, policy: { ...policy, schedule: "* * * * *" } }, results, 200);
  expect(log.some((each) => each.startsWith("delete "))).toBe(true);
  expect(snapshot.checkpoints.filter(({ status }) => status?.manifest !== undefined)).toHaveLength(2);
  expect(snapshot.checkpoints.length).toBeLessThanOrEqual(5);
});

describe("a restored chain", () => {
  const restored = { ...base, hadCheckpoint: true, height: 16, policy: { ...policy, schedule: "0 0 1 1 *" } };
  const created = (log: readonly string[]) => log.filter((each) => each.startsWith("create "));

  test("gets one checkpoint as soon as it runs, whatever the schedule", () => {
    for (const waiting of [
      { height: 0 },
      { held: "the swarm is paused" },
      { policy: undefined },
      { hadCheckpoint: false },
    ])
      expect(planCheckpoints({ ...restored, ...waiting }, noon).actions).toEqual([]);
    const { log, plan } = play(restored, [good]);
    expect([created(log), plan.last?.verified]).toEqual([["create demo-extra-1"], true]);
  });

  test("a later plan that does not see that one yet asks for the same name", () => {
    const [first, repeated] = [minute - 1, minute].map((ms) => planCheckpoints(restored, noon + ms).actions);
    expect(first).toMatchObject([{ kind: "create" }]);
    expect(repeated).toEqual(first);
  });

  test("tries again after ten minutes if that one is given up", () => {
    const failures = Array.from({ length: 5 }, () => ({ failure: { reason: "NoSource", message: "none" } }));
    const { log, plan, snapshot } = play(restored, [...failures, good], 80);
    expect(created(log)).toEqual(["create demo-extra-1", "create demo-extra-2"]);
    expect(minutesOfCreation(snapshot)).toEqual([0, 10]);
    expect(plan.last?.verified).toBe(true);
  });
});

describe("when the destination changes", () => {
  const yearly = { ...base, hadCheckpoint: true, height: 16, policy: { ...policy, schedule: "0 0 1 1 *" } };
  const bucket = { s3: { bucket: "new", prefix: "", region: "here" } };
  const moved = (snapshot: CheckpointSnapshot) => ({
    ...snapshot,
    checkpoints: snapshot.checkpoints.map((each) => ({ ...each, destination: bucket })),
  });

  test("a checkpoint is taken at once, and the swarm is not fresh without it", () => {
    const { snapshot } = play(yearly, [good], 5);
    expect(planCheckpoints(snapshot, noon + minute)).toMatchObject({ actions: [], fresh: { status: "True" } });
    const { actions, fresh, statuses } = planCheckpoints(moved(snapshot), noon + minute - 1);
    expect(actions).toMatchObject([{ kind: "create", name: "demo-extra-2" }]);
    expect([fresh?.reason, statuses.size]).toEqual(["NoCheckpointYet", 0]);
  });

  test("a run that is under way keeps the one that it began with, and a further try gets the new one", () => {
    const recorded = (result: RunResult) => {
      const { snapshot } = play(requested, [result], 1);
      return play(moved(snapshot), [good]).snapshot.checkpoints[0]?.status?.destination;
    };
    expect(recorded(good)).toEqual({ pvc: { size: "1Gi" } });
    expect(recorded({ failure: { reason: "StoreUnavailable", message: "away" } })).toEqual(bucket);
  });

  test("after a change back, the store that did not work is no longer reported", () => {
    const before = play(yearly, [good], 5).snapshot;
    const mistaken = manualCheckpoint("mistaken", { scheduled: true, createdAt: noon + minute, destination: bucket });
    const failure = { reason: "StoreUnavailable", message: "no such bucket" };
    const runs = [run("mistaken", noon + minute, { failure })];
    const away = { ...before, checkpoints: [...moved(before).checkpoints, mistaken], runs };
    const { fresh, statuses } = planCheckpoints(away, noon + 2 * minute);
    expect(fresh?.reason).toBe("StoreUnreachable");
    const givenUp = { scheduled: true, status: { ...statuses.get("mistaken")!, attempts: 5 } };
    const back = { ...before, checkpoints: [...before.checkpoints, manualCheckpoint("mistaken", givenUp)] };
    expect(planCheckpoints(back, noon + 3 * minute).fresh?.status).toBe("True");
  });

  test("those that fail their test are replaced ever more seldom", () => {
    const forged = { written: written(16), failure: { reason: "RootMismatch", message: "another root" } };
    const keeping = { ...yearly, policy: { ...yearly.policy, retention: 10 } };
    const { snapshot } = play(keeping, Array(10).fill(forged), 100);
    expect(minutesOfCreation(snapshot)).toEqual([0, 20, 60]);
  });
});

describe("by the clock and by count", () => {
  test("a missed schedule makes one, for its last moment", () => {
    const start = { ...base, createdAt: noon - 60 * minute, policy: { ...policy, schedule: "*/10 * * * *" } };
    const { actions } = planCheckpoints(start, noon + 3 * minute);
    expect(actions).toMatchObject([{ kind: "create", name: "demo-20261123t120000z" }]);
  });

  test("every admitted schedule can be planned", async () => {
    const number = fc.nat(62);
    const range = fc.tuple(number, number).map((ends) => ends.join("-"));
    const start = fc.oneof(fc.constant("*"), number.map(String), range);
    const part = fc.oneof(
      start,
      fc.tuple(start, number).map((step) => step.join("/")),
    );
    const field = fc.array(part, { minLength: 1, maxLength: 2 }).map((parts) => parts.join(","));
    const schedules = fc
      .tuple(field, field, fc.constantFrom("*", "30", "*/31"), fc.constantFrom("*", "2", "*/12"), field)
      .map((fields) => fields.join(" "))
      .filter((schedule) => checkpointsSpec.shape.schedule.safeParse(schedule).success);
    await fc.assert(
      fc.property(schedules, (schedule) => void planCheckpoints({ ...base, policy: { ...policy, schedule } }, noon)),
    );
    const sixHourly = { ...base, createdAt: noon - 720 * minute, policy: { ...policy, schedule: "0 0/6 * * *" } };
    expect(planCheckpoints(sixHourly, noon + 3 * minute).actions).toMatchObject([{ name: "demo-20261123t120000z" }]);
  });

  test("every so many blocks, and none while the last one is still to be written", () => {
    const start = { ...base, height: 350, policy: { ...policy, everyBlocks: 100 } };
    expect(planCheckpoints(start, noon).actions).toMatchObject([{ kind: "create", name: "demo-h300" }]);
    const waiting = { ...start, checkpoints: [manualCheckpoint("demo-h200", { scheduled: true })] };
    expect(planCheckpoints(waiting, noon).actions).toMatchObject([{ kind: "start", checkpoint: "demo-h200" }]);
  });

  test("after as many seconds if the chain rests", () => {
    const resting = { ...base, height: 20, policy: { ...policy, everyBlocks: 100 } };
    expect(planCheckpoints(resting, noon + 39_000).actions).toEqual([]);
    expect(planCheckpoints(resting, noon + 45_000).actions).toMatchObject([{ name: "demo-20261123t120040z" }]);
  });
});

describe("retention and freshness", () => {
  const complete = (name: string, height: number, at: number, verified: boolean) =>
    manualCheckpoint(name, {
      scheduled: true,
      createdAt: at,
      status: {
        observedGeneration: 1,
        attempts: 1,
        chainId: base.chainId,
        destination: { pvc: { size: "1Gi" } },
        height,
        completedAt: new Date(at).toISOString(),
        conditions: [condition("Complete", true), condition("Verified", verified)],
      },
    });
  const condition = (type: "Complete" | "Verified", holds: boolean) => ({
    type,
    status: holds ? ("True" as const) : ("False" as const),
    reason: holds ? "Done" : "RootMismatch",
    message: "",
    observedGeneration: 1,
    lastTransitionTime: new Date(noon).toISOString(),
  });

  test("those of a chain before the restoration neither stop new ones nor count for them, and stay", () => {
    const other = { chainId: "cd".repeat(32) };
    const old = [900, 800, 700].map((height) => complete(`demo-h${height}`, height, noon - minute, true));
    const checkpoints = old.map((each) => ({ ...each, status: { ...each.status!, ...other } }));
    const start = { ...base, height: 350, policy: { ...policy, everyBlocks: 100 }, checkpoints };
    const planned = planCheckpoints(start, noon);
    expect(planned.actions).toMatchObject([{ kind: "create", name: "demo-h300" }]);
    expect([planned.last, planned.fresh?.reason]).toEqual([undefined, "NoCheckpointYet"]);
    // The name is taken by the other chain's.
    expect(planCheckpoints({ ...start, height: 850 }, noon).actions).toEqual([]);
  });

  test("the last verified one is never deleted, whatever comes after it", async () => {
    await fc.assert(
      fc.property(fc.array(fc.boolean(), { maxLength: 12 }), fc.integer({ min: 1, max: 5 }), (verified, retention) => {
        const checkpoints = verified.map((each, i) => complete(`c${i}`, 8 * (i + 1), noon + i * minute, each));
        const { actions } = planCheckpoints(
          { ...base, policy: { ...policy, retention }, checkpoints },
          noon + 60 * minute,
        );
        const gone = new Set(actions.flatMap((action) => (action.kind === "delete" ? [action.checkpoint] : [])));
        const last = verified.lastIndexOf(true);
        expect(gone.has(`c${last}`)).toBe(false);
        const left = checkpoints.filter(({ name }) => !gone.has(name)).length;
        expect(left).toBeLessThanOrEqual(Math.min(checkpoints.length, retention + 1));
        expect(left).toBeGreaterThanOrEqual(Math.min(checkpoints.length, retention));
      }),
    );
  });

  test("fresh by the newest verified one, not by one that is only written", () => {
    const freshAt = (now: number, ...checkpoints: readonly ObservedCheckpoint[]) =>
      planCheckpoints({ ...base, checkpoints }, now).fresh;
    expect([noon, noon + 10 * minute].map((now) => freshAt(now)?.status)).toEqual(["Unknown", "False"]);
    expect(freshAt(noon, complete("a", 8, noon, true))).toMatchObject({ status: "True" });
    expect(
      freshAt(noon + 11 * minute, complete("a", 8, noon, true), complete("b", 16, noon + 10 * minute, false)),
    ).toMatchObject({
      status: "False",
      reason: "TooOld",
    });
    // One that cannot be restored is reported before the last good one is too old.
    expect(freshAt(noon, complete("a", 8, noon, true), complete("b", 16, noon, false))).toMatchObject({
      status: "False",
      reason: "RootMismatch",
    });
    expect(planCheckpoints({ ...base, policy: undefined }, noon).fresh).toBeUndefined();
  });
});

describe("the progress of a checkpoint", () => {
  const progressOf = (change: Partial<CheckpointSnapshot>) =>
    progressIn(planCheckpoints({ ...requested, ...change }, noon).statuses.get("mine")?.conditions ?? []);
  const noImage = failed("ImagePullBackOff", "No such image.");

  test("names what it waits for", () => {
    const waiting = { runs: [run("mine", noon)], checkpointInterval: 1_000 };
    expect(progressOf(waiting)?.message).toContain("due by height 1000");
    expect(progressOf({ ...waiting, height: 1_000 })?.message).not.toContain("1000");
    expect(progressOf({ held: "the swarm is paused" })?.message).toContain("the swarm is paused");
  });

  test("is current only once it is verified, and has failed only when it is not tried again", () => {
    const after = (result: RunResult) => progressOf({ runs: [run("mine", noon, result)] })?.state;
    const refused = (reason: string) => ({ written: written(16), failure: { reason, message: "No." } });
    expect([good, refused("StoreFailed"), refused("Corrupted")].map(after)).toEqual([
      "Current",
      "InProgress",
      "Failed",
    ]);
  });

  test("quotes why its run cannot start, and so does the swarm", () => {
    const runs = [{ ...run("mine", noon), started: false, obstacle: noImage }];
    for (const change of [{ runs }, { refusal: noImage }]) {
      expect(progressOf(change)).toEqual(noImage);
      const { fresh } = planCheckpoints({ ...requested, ...change }, noon);
      expect(fresh).toMatchObject({ status: "False", message: noImage.message });
    }
  });
});

test("a scheduled run that cannot use its store says so on the swarm, until a later one has written", () => {
  const failure = { reason: "StoreUnavailable", message: "bucket backup: the proxy refuses" } as const;
  let snapshot: CheckpointSnapshot = { ...base, checkpoints: [manualCheckpoint("hourly", { scheduled: true })] };
  function freshAfter(current: ObservedRun) {
    const { statuses, fresh } = planCheckpoints({ ...snapshot, runs: [current] }, current.createdAt + 2_000);
    const checkpoints = snapshot.checkpoints.map((each) => ({
      ...each,
      status: statuses.get(each.name) ?? each.status,
    }));
    snapshot = { ...snapshot, checkpoints, conditions: fresh ? [fresh] : [] };
    return fresh;
  }
  const unreachable = {
    status: "False",
    reason: "StoreUnreachable",
    message: "The pod of checkpoint hourly cannot use its store: bucket backup: the proxy refuses.",
  };
  expect(freshAfter(run("hourly", noon, { failure }))).toMatchObject(unreachable);
  expect(freshAfter(run("hourly", noon + minute))).toMatchObject(unreachable);
  expect(freshAfter(run("hourly", noon + minute, good))).toMatchObject({ status: "True" });
});
