import { expect, test } from "vitest";
import type { SwarmCheckpointStatus } from "../api/swarm-checkpoint.ts";
import {
  describeRecoveryPoint,
  findRecoveryPoint,
  hasArchiveVolume,
  hasReplayableArchive,
  type RecoveryInput,
} from "./recovery-point.ts";

// In these tests block N has the time N seconds, and it is second 1,000.
const condition = (type: "Complete" | "Verified", status: "True" | "False") =>
  ({ type, status, reason: "", message: "", observedGeneration: 1, lastTransitionTime: "" }) as const;
const store = { bucket: "backup", prefix: "", region: "here" };
const checkpoint = (height: number, verified: "True" | "False" = "True", chainId = "ours") => ({
  destination: { s3: store },
  status: {
    observedGeneration: 1,
    attempts: 1,
    chainId,
    destination: { s3: store },
    height,
    blockTime: new Date(1_000 * height).toISOString(),
    conditions: [condition("Complete", "True"), condition("Verified", verified)],
  } satisfies SwarmCheckpointStatus,
});
const afterChange = (change: object) => ({
  checkpoints: [{ ...checkpoint(100), destination: { s3: { ...store, ...change } } }],
});
const witness = (height: number, { changedHeight = 1_000, firstHeight = 1, problem = "" } = {}) => ({
  role: "validator" as const,
  blockTime: 1e6,
  changedHeight,
  archive: { height, firstHeight, time: 1_000 * height, problem, pending: false },
});
const all = (...settings: Parameters<typeof witness>) => Array.from({ length: 4 }, () => witness(...settings));
const status = { chainId: "ours", seats: all(0) };
const never = Number.POSITIVE_INFINITY;

test.each<[string, Partial<RecoveryInput>, string, number]>([
  ["the archive continues a checkpoint", {}, "Archive", 40],
  ["there is no archive", { hasArchive: false }, "Checkpoint", 900],
  [
    "the chain has been idle since the archive's last block",
    { reports: all(200, { changedHeight: 200 }) },
    "Archive",
    0,
  ],
  [
    "it has been idle since the checkpoint",
    { hasArchive: false, reports: all(0, { changedHeight: 90 }) },
    "Checkpoint",
    0,
  ],
  ["one payment is not archived, long ago", { reports: all(200, { changedHeight: 201 }) }, "Archive", 800],
  ["a checkpoint is newer than the archive", { checkpoints: [checkpoint(100), checkpoint(990)] }, "Archive", 10],
  ["the archive begins right after the checkpoint", { reports: all(960, { firstHeight: 101 }) }, "Archive", 40],
  ["it begins later", { reports: all(960, { firstHeight: 102 }) }, "None", never],
  ["the checkpoint failed its test", { checkpoints: [checkpoint(100, "False")] }, "None", never],
  ["it is another chain's", { checkpoints: [checkpoint(100, "True", "earlier")] }, "None", never],
  ["the checkpoints' bucket has changed", afterChange({ bucket: "new" }), "None", never],
  ["their prefix has", afterChange({ prefix: "new/" }), "None", never],
  ["their endpoint has", afterChange({ endpoint: "https://new.example" }), "None", never],
  ["only their credentials have", afterChange({ credentialsSecret: "new" }), "Archive", 40],
  ["no archiver has reported", { reports: all(0) }, "Unknown", never],
  ["one of two buckets fails", { reports: all(960, { problem: "away" }) }, "Archive", 40],
  ["a bucket keeps pace with a volume", { hasVolume: true }, "Archive", 40],
  ["that bucket may have failed", { hasVolume: true, reports: all(960, { problem: "away" }) }, "Unknown", never],
  ["half of the validators are silent", { reports: all(960).slice(2) }, "Unknown", never],
  ["one validator flatters", { reports: [witness(1_000), ...all(960).slice(1)] }, "Archive", 40],
  ["one validator alarms", { reports: [witness(0), ...all(960).slice(1)] }, "Archive", 40],
])("the recovery point when %s", (_, changes, basis, seconds) => {
  const usual = { status, hasArchive: true, hasVolume: false, reports: all(960), checkpoints: [checkpoint(100)] };
  expect(findRecoveryPoint({ ...usual, ...changes })).toEqual({ basis, seconds });
});

test("only an archive in a bucket counts", () => {
  const [volume, bucket] = [{ pvc: {} }, { objectStore: "one" }];
  const archives = [
    undefined,
    { destination: volume },
    { destination: bucket },
    { destination: volume, second: bucket },
  ];
  expect(archives.map((archive) => hasReplayableArchive({ archive }))).toEqual([false, false, true, true]);
  expect(archives.map((archive) => hasArchiveVolume({ archive }))).toEqual([false, true, false, true]);
});

test("the status rounds up, rests during an archiver's round, and gives no number for what is unknown", () => {
  const shown = (seconds: number) => describeRecoveryPoint({ basis: "Archive", seconds }).seconds;
  expect([0, 1, 70, 121, 1_801, 3_601].map(shown)).toEqual([0, 120, 120, 300, 3_600, 7_200]);
  expect(describeRecoveryPoint({ basis: "Unknown", seconds: never })).not.toHaveProperty("seconds");
});
