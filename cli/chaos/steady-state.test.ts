import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { LiveSwarm } from "../live/observer.ts";
import type { SeatStatus } from "../live/seat-status.ts";
import { createSeatTracker } from "../live/seat-tracker.ts";
import { awaitSteadyState, unhealthyReason } from "./steady-state.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const healthy = { notReady: "", degradedRegions: [], stateRoot: "", executedHeight: 1 } as unknown as SeatStatus;

function swarmOfTwo() {
  const seats = ["ann", "bob"].map((name) => ({ name, identity: name, region: name, power: 1, zones: [] }));
  const state = createSeatTracker(seats);
  for (const { name } of seats) state.recordStatus(name, healthy);
  return { swarm: { spec: { replicas: 2 } }, state } as unknown as LiveSwarm;
}
const { signal } = new AbortController();

test("a swarm is healthy when every seat is reachable and ready, and no region is degraded", () => {
  const view = swarmOfTwo();
  expect(unhealthyReason(view)).toBe("");
  view.state.recordStatus("ann", { ...healthy, degradedRegions: ["bob"] });
  expect(unhealthyReason(view)).toBe("bob degraded");
  view.state.recordStatus("ann", { ...healthy, notReady: "catching up" });
  expect(unhealthyReason(view)).toBe("ann: catching up");
  view.state.markUnreachable("ann", "reset");
  expect(unhealthyReason(view)).toBe("ann does not answer: reset");
});

test("a corrupt volume and a failing archive are unhealthy, although every seat votes", () => {
  const view = swarmOfTwo();
  view.state.recordStatus("ann", { ...healthy, storageCorrupt: true });
  expect(unhealthyReason(view)).toBe("ann: its volume is corrupt");
  view.state.recordStatus("ann", { ...healthy, archiveProblem: "EIO" });
  expect(unhealthyReason(view)).toBe("the archive: EIO");
});

test("recovery from a delayed effect is measured from the end of the fault", async () => {
  const view = swarmOfTwo();
  const recovery = awaitSteadyState(view, 60_000, signal);
  await vi.advanceTimersByTimeAsync(1_000);
  view.state.markUnreachable("ann", "reset");
  await vi.advanceTimersByTimeAsync(5_000);
  view.state.recordStatus("ann", healthy);
  await vi.advanceTimersByTimeAsync(3_000);
  expect(await recovery).toEqual({ kind: "healthy", ms: 6_000 });
});

test("reports what did not recover in time", async () => {
  const view = swarmOfTwo();
  view.state.markUnreachable("bob", "refused");
  const recovery = awaitSteadyState(view, 10_000, signal);
  await vi.advanceTimersByTimeAsync(10_000);
  expect(await recovery).toEqual({ kind: "late", reason: "bob does not answer: refused" });
});

test("a swarm that recovers at the deadline still gets its stabilization window", async () => {
  const view = swarmOfTwo();
  view.state.markUnreachable("bob", "refused");
  const recovery = awaitSteadyState(view, 10_000, signal);
  await vi.advanceTimersByTimeAsync(9_000);
  view.state.recordStatus("bob", healthy);
  await vi.advanceTimersByTimeAsync(3_000);
  expect(await recovery).toEqual({ kind: "healthy", ms: 9_000 });
});
