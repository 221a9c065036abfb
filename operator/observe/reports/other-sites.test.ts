/** Other sites' reports come from simulated validators, and go through the real light client. */
import { setImmediate } from "node:timers/promises";
import { create } from "@bufbuild/protobuf";
import { expect, test, vi } from "vitest";
import { openLightClient } from "../../../client/light-client.ts";
import { canonicalJson } from "../../../protocol/ledger/canonical-json.ts";
import { dayMs } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { GetChainReportResponseSchema } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { startSwarm } from "../../../validator/driver/testing/swarm.ts";
import { chainReportMessage } from "../../../validator/rpc/services/to-proto.ts";
import { systemClock } from "../../kube/clock.ts";
import { createOtherSites, type RemoteSeat } from "./other-sites.ts";

const swarm = await startSwarm({ seed: 7 });
swarm.crash(0);
await swarm.until(() => swarm.status(1).finalizedHeight >= 3, 60_000);
const report = create(
  GetChainReportResponseSchema,
  chainReportMessage(await swarm.driver(1).services.chainReport(0, [])),
);
const forged = { ...report, finalization: report.finalization.with(-1, report.finalization.at(-1)! ^ 1) };

const seat = (site: string, chainReport: RemoteSeat["chainReport"]) => ({
  site,
  chainReport: vi.fn(chainReport),
  submitGovernance: async () => {},
});

async function afterRounds(rounds: number, seats: readonly RemoteSeat[], { ageMs = 0, isFollowed = false } = {}) {
  const { genesis } = swarm.chain;
  const opened = openLightClient(canonicalJson(genesis), "", {
    now: () => genesis.time + ageMs,
    sources: () => ["own"],
  });
  if (opened.kind === "invalid") throw new Error(opened.reason);
  const after = vi.fn((_: number, __: () => void) => () => {});
  const others = createOtherSites({
    ...{ clock: { ...systemClock, after }, site: "here", roundEveryMs: 1, followed: () => [], onChange: () => {} },
    lightClient: () => opened.lightClient,
    isFollowed: () => isFollowed,
  });
  others.setSeats(seats);
  for (let round = 0; round < rounds; round++) await setImmediate(after.mock.lastCall?.[1]());
  return others;
}

test("one honest seat proves who votes, among sites that forge, stall and refuse", async () => {
  const [honest, stalling] = [seat("e", async () => report), seat("b", () => new Promise(() => {}))];
  const refusing = ["c", "d", "e"].map((site) => seat(site, () => Promise.reject(new Error("refused"))));
  const seats = [seat("a", async () => forged), stalling, ...refusing, honest];
  const others = await afterRounds(3, seats);
  expect(others.view()).toMatchObject({ block: { signers: ["seat-1", "seat-2", "seat-3"] }, problem: "" });
  expect(others.recipients()).toContain(honest);
  expect(stalling.chainReport).toHaveBeenCalledTimes(1);
});

test("a forged report proves nothing, and other sites cannot renew expired trust", async () => {
  const deceived = await afterRounds(1, [seat("a", async () => forged)]);
  expect(deceived.view()).toMatchObject({ block: undefined, problem: expect.stringMatching(/^a: /) });
  expect(deceived.recipients()).toBeUndefined();
  const late = await afterRounds(2, [seat("a", async () => report)], { ageMs: 15 * dayMs });
  expect(late.view()).toMatchObject({ block: undefined, problem: expect.stringContaining("a new invitation") });
});

test("no site is asked while a validator here follows the chain", async () => {
  const other = seat("a", async () => report);
  expect((await afterRounds(2, [other], { isFollowed: true })).view()).toBeUndefined();
  expect(other.chainReport).not.toHaveBeenCalled();
});
