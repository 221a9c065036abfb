/** Metrics that an operator exposes about its swarms. */

import { describe, expect, test } from "vitest";
import { makeAuthority } from "../lib/testing/certificates.ts";
import type { ObjectCache } from "./kube/informers.ts";
import { swarmCheckpoints, validatorSwarms } from "./kube/kinds.ts";
import { createMetrics } from "./kube/metrics.ts";
import type { Kind, StoredObject } from "./kube/object-types-and-accessors.ts";
import type { ForkCheck } from "./observe/validator-client-interface.ts";
import type { Report } from "./plan/observed-state-types.ts";
import type { Directory } from "./sites/directory.ts";
import { updateSwarmMetrics } from "./swarm-metrics.ts";

const time = "2026-01-01T00:00:00Z";
const seconds = Date.parse(time) / 1_000;
const metadata = (name: string) => ({ name, namespace: "bank", uid: name, resourceVersion: "1" });
const condition = (type: string, status: string) => ({
  type,
  status,
  reason: "Because",
  message: "",
  observedGeneration: 1,
  lastTransitionTime: time,
});

const seat = (name: string, voting: string) => ({
  name,
  region: "eu",
  power: 12,
  role: "validator",
  voting,
  identity: `${name}-g1`,
  generation: 1,
});
const status = {
  conditions: [condition("Ready", "False")],
  power: { total: 48, available: 36, fault: 15, faultBudgetLeft: 3 },
  seats: [seat("ann", "yes"), seat("bob", "unknown")],
  disruptionLock: {
    id: "restart ann",
    purpose: "restart",
    seats: ["ann"],
    identities: [],
    power: 12,
    acquiredAt: time,
  },
  rollout: { stage: "Restarting", revision: "r2", updatedSeats: 1, updatedPower: 12 },
  canary: { stage: "Watching", seats: ["ann"], revision: "r3" },
};
const checkpoint = (name: string, completedAt: string, verified: string): StoredObject => ({
  apiVersion: "validatorswarm.io/v1alpha1",
  kind: "SwarmCheckpoint",
  metadata: metadata(name),
  status: { completedAt, conditions: [condition("Complete", "True"), condition("Verified", verified)] },
});

function objectsWith(
  spec: object,
  checkpoints: readonly StoredObject[] = [],
  seats = status.seats,
  more = {},
): ObjectCache {
  const current = { ...status, seats, ...more };
  const swarm: StoredObject = { apiVersion: "v", kind: "k", metadata: metadata("one"), spec, status: current };
  const of = (kind: Kind) => (kind === validatorSwarms ? [swarm] : kind === swarmCheckpoints ? checkpoints : []);
  return { get: () => undefined, list: of, childrenOf: of, hasReached: () => true };
}

/** A report that proves the residency zones of an epoch's members. */
const proving = (epoch: number, zones: Readonly<Record<string, readonly string[]>>) => {
  const members = Object.entries(zones).map(([id, its]) => ({ id, zones: its }));
  return { sets: { kind: "verified", value: { current: { epoch, members } } } } as unknown as Report;
};

async function scrapeMetrics(
  objects: ObjectCache | undefined,
  check: ForkCheck = {},
  reports: readonly Report[] = [],
): Promise<readonly string[]> {
  const metrics = createMetrics();
  updateSwarmMetrics(metrics, objectsWith({}), { forkCheck: () => ({ forkedAt: 7, compared: 4 }), reports: () => [] });
  updateSwarmMetrics(metrics, objects, { forkCheck: () => check, reports: () => reports });
  const { text } = await metrics.scrape();
  return text
    .split("\n")
    .filter((line) =>
      /^operator_(swarm_|fork_|seat_|site_|open_|proposal_|rollout|canary|disruption|checkpoint)/.test(line),
    );
}

describe("metrics of swarms", () => {
  test("report the status and the newest verified checkpoint", async () => {
    const later = "2026-01-02T00:00:00Z";
    const lines = await scrapeMetrics(
      objectsWith({}, [
        checkpoint("old", "2025-12-31T00:00:00Z", "True"),
        checkpoint("good", time, "True"),
        checkpoint("new", later, "False"),
      ]),
    );
    expect(lines).toEqual([
      'operator_swarm_power{swarm="bank/one",state="total"} 48',
      'operator_swarm_power{swarm="bank/one",state="quorum"} 33',
      'operator_swarm_power{swarm="bank/one",state="available"} 36',
      'operator_seat_power{swarm="bank/one",seat="ann",region="eu",voting="yes"} 12',
      'operator_seat_power{swarm="bank/one",seat="bob",region="eu",voting="unknown"} 12',
      'operator_swarm_condition{swarm="bank/one",condition="Ready",status="False",reason="Because"} 1',
      'operator_rollout_stage{swarm="bank/one",stage="Restarting"} 1',
      'operator_rollout_seats{swarm="bank/one",state="total"} 2',
      'operator_rollout_seats{swarm="bank/one",state="updated"} 1',
      'operator_rollout_updated_power{swarm="bank/one"} 12',
      'operator_canary_stage{swarm="bank/one",stage="Watching"} 1',
      `operator_disruption_started_timestamp_seconds{swarm="bank/one",purpose="restart"} ${seconds}`,
      `operator_checkpoint_timestamp_seconds{swarm="bank/one"} ${seconds}`,
    ]);
  });

  test("report how many seats a residency zone can still lose, unless it can never spare one", async () => {
    // The spec also names a zone that the chain does not have. One validator still reports a former set.
    const spec = { regions: [{ name: "eu", zones: ["EU", "UK"] }] };
    const eu = ["EU"];
    const reports = [proving(1, { ann: ["FR"] }), proving(2, { ann: eu, bob: eu, cyd: eu, dan: ["EU", "CH"] })];
    const others = ["bob", "cyd", "dan"].map((name) => seat(name, "yes"));
    const spare = async (ann: string) => {
      const lines = await scrapeMetrics(objectsWith(spec, [], [seat("ann", ann), ...others]), undefined, reports);
      return lines.filter((line) => line.startsWith("operator_swarm_spare_seats"));
    };
    expect(await spare("yes")).toEqual(['operator_swarm_spare_seats{swarm="bank/one",zone="EU"} 1']);
    expect(await spare("no")).toEqual(['operator_swarm_spare_seats{swarm="bank/one",zone="EU"} 0']);
  });

  test("report sites and open proposals, but nothing that would page a site that awaits its admission", async () => {
    const sites = [{ name: "oslo", own: false, weight: 12, power: 12, seats: 1, voting: "no", protocolVersion: 2 }];
    const proposals = [{ id: "ab", summary: "", expiresAt: "2026-01-01T00:00:00Z", approvals: [], document: "" }];
    const governance = { threshold: 2, keys: [], proposals };
    expect(await scrapeMetrics(objectsWith({}, [], [], { sites, governance }))).toEqual(
      expect.arrayContaining([
        'operator_site_power{swarm="bank/one",site="oslo",voting="no"} 12',
        'operator_site_protocol_version{swarm="bank/one",site="oslo"} 2',
        'operator_open_proposals{swarm="bank/one"} 1',
        'operator_proposal_expiry_timestamp_seconds{swarm="bank/one"} 1767225600',
      ]),
    );
    const conditions = [{ ...condition("Ready", "False"), reason: "AwaitingAdmission" }];
    expect((await scrapeMetrics(objectsWith({}, [], [], { sites, conditions }))).join()).not.toMatch(
      /(swarm|site)_power/,
    );
  });

  test("expect neither votes nor checkpoints from a hibernated swarm, so no alert fires", async () => {
    const lines = await scrapeMetrics(objectsWith({ hibernate: true }));
    expect(lines.filter((line) => /^operator_(swarm|seat)_/.test(line))).toEqual([]);
  });

  test("report the height of a fork", async () => {
    const unchecked = 'operator_fork_check_compared{swarm="bank/one"} 1';
    expect(await scrapeMetrics(objectsWith({}), { compared: 1 })).toContain(unchecked);
    expect(await scrapeMetrics(objectsWith({ hibernate: true }), { compared: 1 })).not.toContain(unchecked);
    expect(await scrapeMetrics(objectsWith({}), { forkedAt: 812 })).toContain(
      'operator_swarm_forked_height{swarm="bank/one"} 812',
    );
  });

  test("are exported only by the leader", async () => {
    expect(await scrapeMetrics(undefined)).toEqual([]);
  });
});

test("metrics of a rolling update count only the seats that are held here, and none once it has ended", async () => {
  const seats = [...status.seats, { ...seat("oslo", "yes"), identity: "" }, { ...seat("new", "no"), role: "learner" }];
  expect(await scrapeMetrics(objectsWith({}, [], seats))).toContain(
    'operator_rollout_seats{swarm="bank/one",state="total"} 2',
  );
  const rollout = { ...status.rollout, stage: "Idle" };
  expect((await scrapeMetrics(objectsWith({}, [], seats, { rollout }))).join()).not.toContain("rollout_seats");
});

test("metrics report what a blue-green rollout waits for, its fleets, and the progress of its slowest green", async () => {
  const seats = [
    { seat: "ann", blue: "ann-g1", green: "ann-g2", holder: "green" },
    { seat: "bob", blue: "bob-g1", green: "bob-g2", holder: "blue" },
  ];
  const rollout = { ...status.rollout, stage: "Shadowing", waitingReason: "Shadowing", startedSeats: 2, seats };
  const shadowing = (identity: string, blocks: number, payments: number) =>
    ({ identity, sets: {}, shadow: { kind: "verified", value: { blocks, payments } } }) as unknown as Report;
  const scrape = async (reports: readonly Report[], more = {}) => {
    const spec = { rollout: { shadow: { minBlocks: 50, minPayments: 10_000 } } };
    const objects = objectsWith(spec, [], status.seats, { rollout: { ...rollout, ...more } });
    const lines = await scrapeMetrics(objects, {}, reports);
    return lines
      .filter((line) => line.startsWith("operator_rollout"))
      .map((line) => line.replace('swarm="bank/one",', ""));
  };
  const reports = [shadowing("ann-g2", 30, 200), shadowing("bob-g2", 20, 300), shadowing("ann-g1", 1, 1)];
  expect(await scrape(reports)).toEqual(
    expect.arrayContaining([
      'operator_rollout_waiting{reason="Shadowing"} 1',
      'operator_rollout_seats{state="total"} 2',
      'operator_rollout_seats{state="started"} 2',
      'operator_rollout_seats{state="updated"} 1',
      'operator_rollout_shadow_blocks{state="matched"} 20',
      'operator_rollout_shadow_blocks{state="required"} 50',
      'operator_rollout_shadow_payments{state="matched"} 200',
      'operator_rollout_shadow_payments{state="required"} 10000',
      'operator_rollout_identity_power{identity="ann-g1",fleet="blue"} 0',
      'operator_rollout_identity_power{identity="ann-g2",fleet="green"} 12',
      'operator_rollout_identity_power{identity="bob-g1",fleet="blue"} 12',
    ]),
  );
  expect((await scrape(reports.slice(0, 1))).join()).not.toContain("matched");
  expect(await scrape([], { stage: "Promoting", shadowedBlocks: 55, shadowedPayments: 10_100 })).toContain(
    'operator_rollout_shadow_blocks{state="matched"} 55',
  );
});

test("metrics name both releases of a rollout, and the current one twice without", async () => {
  const releasesWith = async (names: object) => {
    const objects = objectsWith({}, [], status.seats, { release: "1.0", rollout: { ...status.rollout, ...names } });
    return (await scrapeMetrics(objects)).filter((line) => line.startsWith("operator_rollout_releases"));
  };
  const series = (from: string, to: string) => [
    `operator_rollout_releases{swarm="bank/one",from="${from}",to="${to}"} 1`,
  ];
  expect(await releasesWith({ fromRelease: "0.9", toRelease: "1.1" })).toEqual(series("0.9", "1.1"));
  expect(await releasesWith({ stage: "Idle" })).toEqual(series("1.0", "1.0"));
});

test("each site's authority has a deadline", async () => {
  const { certificate } = await makeAuthority();
  const profile = { authorities: [Buffer.from(certificate.rawData).toString("base64")] };
  const directory = () => ({ sites: [{ name: "north", profile }] }) as unknown as Directory;
  const metrics = createMetrics();
  updateSwarmMetrics(metrics, objectsWith({}), { forkCheck: () => ({}), reports: () => [], directory });
  const series = `kind="site-authority",party="north",name="authorities[0]",stage="expiry"}`;
  expect((await metrics.scrape()).text).toContain(`${series} ${certificate.notAfter.getTime() / 1_000}`);
});
