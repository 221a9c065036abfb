import { create } from "@bufbuild/protobuf";
import { expect, test, vi } from "vitest";
import type { LiveStats, SwarmStats } from "../../cli/live/live-stats.ts";
import { type SeatStatus, toSeatStatus } from "../../cli/live/seat-status.ts";
import { createSeatTracker } from "../../cli/live/seat-tracker.ts";
import type { Seat } from "../../cli/live/seat-type.ts";
import { status as statusSchema } from "../../operator/api/status.ts";
import { GetStatusResponseSchema } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { SwarmObserver } from "../live-swarm-state.ts";
import { formatSummaryLine, printLine, renderDashboard, rolloutLine, showDashboard } from "./terminal-dashboard.ts";

const seat = (region: string): Seat => ({
  name: `s-${region}-0`,
  identity: `s-${region}-0-g1`,
  region,
  power: 1,
  zones: [],
});
const status = (part: Partial<SeatStatus>): SeatStatus => ({
  ...toSeatStatus(create(GetStatusResponseSchema)),
  view: 12,
  finalizedHeight: 10,
  settledHeight: 9,
  executedHeight: 9,
  stateRoot: "0123456789abcdef",
  role: "validator",
  voting: true,
  settledPayments: 26,
  degradedRegions: ["us"],
  ...part,
});
const stats: SwarmStats = {
  time: 0,
  view: 12,
  height: 10,
  settledHeight: 9,
  paymentsPerSecond: 1234.5,
  blocksPerSecond: 2.04,
  p50: 8.42,
  p99: 23.7,
  settledPayments: 26,
  votingPower: 1,
  totalPower: 2,
  faultPower: 0,
  quorum: 2,
  degradedRegions: ["us"],
};
// biome-ignore lint/suspicious/noControlCharactersInRegex: colours are not what is tested
const plain = (line: string) => line.replace(/\u001b\[\d+m/g, "");

test("non-terminal output is a single summary line", () => {
  expect(formatSummaryLine(stats)).toBe(
    "view 12  height 10  settled up to 9  finality p50 8.4 ms p99 24 ms  1235 payments/s  voting 1/2  not waiting for us",
  );
  expect(formatSummaryLine({ ...stats, p50: undefined, degradedRegions: [] })).toContain("p50 – p99 24 ms");
});

test("the dashboard shows each region's seat, and which are down and why", () => {
  const state = createSeatTracker([seat("eu"), seat("us")]);
  state.recordStatus("s-eu-0", status({}));
  state.markUnreachable("s-us-0", "connection refused");
  const endpoints = { chainId: "", gateway: "", console: "http://127.0.0.1:7401", seats: [] };
  expect(renderDashboard({ state, endpoints }, stats).map(plain)).toEqual([
    "",
    "views 12   height 10, settled up to 9   blocks/s 2.0   finality p50 8.4 ms, p99 24 ms   payments/s 1235",
    "",
    "region  settlement  seat    power  state   view  height  state root",
    "eu      required    s-eu-0      1  voting    12      10  0123456789ab",
    "us      degraded    s-us-0      1  down                                connection refused",
    "",
    expect.stringMatching(/^http:\/\/127\.0\.0\.1:7401 {2}the console/),
  ]);
});

/** Rows of a terminal after it got the text. */
function rowsOf(text: string, width: number): readonly string[] {
  const rows: string[] = [];
  let wraps = true;
  // biome-ignore lint/suspicious/noControlCharactersInRegex: they erase rows and switch wrapping
  for (const [, up, wrap, line = ""] of plain(text).matchAll(/\u001b\[(\d+)A\u001b\[0J|\u001b\[\?7([hl])|(.*)\n/g)) {
    if (up !== undefined) rows.splice(rows.length - Number(up));
    else if (wrap !== undefined) wraps = wrap === "h";
    else rows.push(line.slice(0, width), ...(wraps && line.length > width ? [line.slice(width)] : []));
  }
  return rows;
}

test("a terminal of any width shows one frame and keeps messages above it", () => {
  const state = createSeatTracker([seat("eu"), seat("us")]);
  const view = { state, endpoints: { chainId: "", gateway: "", console: "", seats: [] } };
  const opened = { view, status: () => undefined } as unknown as SwarmObserver;
  let written = "";
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  const spies = [
    vi.spyOn(console, "log").mockImplementation((line) => {
      written += `${line}\n`;
    }),
    vi.spyOn(process.stdout, "write").mockImplementation((text) => {
      written += String(text);
      return true;
    }),
  ];
  Object.defineProperty(process.stdout, "isTTY", { value: true, configurable: true });
  try {
    const stop = showDashboard(opened, { stats: () => stats } as unknown as LiveStats);
    vi.advanceTimersByTime(500);
    printLine("s-us-0 ended");
    vi.advanceTimersByTime(500);
    stop();
    printLine("ending");
  } finally {
    Reflect.deleteProperty(process.stdout, "isTTY");
    for (const spy of spies) spy.mockRestore();
    vi.useRealTimers();
  }
  const lines = renderDashboard(view, stats).map((line) => plain(line).slice(0, 80));
  expect(rowsOf(written, 80)).toEqual(["s-us-0 ended", ...lines, "ending"]);
});

test("an active or failed rollout has its own line", () => {
  const shown = (stage: string, waitingFor: string) => {
    const written = { stage, revision: "b", paused: true, updatedSeats: 1, updatedPower: 1, waitingFor };
    return rolloutLine(statusSchema.parse({ rollout: written }).rollout).map(plain);
  };
  expect(shown("Shadowing", "40 % are done.")).toEqual(["rollout Shadowing, paused: 40 % are done."]);
  expect(shown("Shadowing", "long ".repeat(99))[0]).toHaveLength("rollout ".length + 100);
  expect(shown("Idle", "")).toEqual([]);
  expect(rolloutLine(undefined)).toEqual([]);
});

test("waiting resolves on the change that satisfies it, and a root mismatch is remembered", async () => {
  const state = createSeatTracker([seat("eu"), seat("us")]);
  const both = state.waitUntil(() => state.seats().every(({ reachable }) => reachable));
  state.recordStatus("s-eu-0", status({}));
  state.recordStatus("s-us-0", status({ stateRoot: "" }));
  await both;
  expect([state.agreedHeight(), state.divergedAt()]).toEqual([0, undefined]);
  state.recordStatus("s-us-0", status({}));
  expect(state.agreedHeight()).toBe(9);
  state.recordStatus("s-us-0", status({ stateRoot: "ffff" }));
  expect(state.divergedAt()).toBe(9);
});
