/** The operator's light client against a pod that holds three retired keys. */
import { create } from "@bufbuild/protobuf";
import { beforeAll, expect, test } from "vitest";
import { supersedes } from "../operator/sites/anchor.ts";
import { encodeAnchor } from "../protocol/ledger/proofs/trust-anchor.ts";
import { GetChainReportResponseSchema } from "../protocol/proto/validator/v1/validator_pb.js";
import {
  advanceToEpoch,
  dayMs,
  type History,
  startForgedHistory,
  startRealHistory,
} from "../validator/driver/testing/retired-keys.ts";
import { chainReportMessage } from "../validator/rpc/services/to-proto.ts";
import { openLightClient } from "./light-client.ts";

let real: History;
let forged: History;
/** A forged header of epoch 0, above the height at which that epoch ended. */
let continued: Awaited<ReturnType<typeof reportOf>>;

const reportOf = async ({ services }: History, from = 0) =>
  create(GetChainReportResponseSchema, chainReportMessage(await services().chainReport(from, [])));

beforeAll(async () => {
  [real, forged] = [await startRealHistory(), await startForgedHistory()];
  await forged.passBlocks(real.services().status().finalizedHeight);
  continued = await reportOf(forged);
  await advanceToEpoch(forged, 5);
  await real.skip(400 * dayMs);
});

function open(day: number, anchor = "") {
  const { genesis } = real.swarm.chain;
  const options = {
    now: () => genesis.time + day * dayMs,
    sources: () => ["a", "a2", "b", "c", "d"],
    seatOf: (pod: string) => pod[0]!,
  };
  const opened = openLightClient(JSON.stringify(genesis), anchor, options);
  if (opened.kind === "invalid") throw new Error(opened.reason);
  const client = opened.lightClient;
  const ask = async (pod: string, history: History) =>
    client.verifyReport(await reportOf(history, client.trustedEpoch(pod)), [], pod).kind;
  return { client, ask };
}

test("after genesis has expired, one pod's signatures prove nothing, and two of four that agree restore trust", async () => {
  expect(await open(1).ask("a", forged)).toBe("proven");
  const { client, ask } = open(401);
  expect([await ask("a", forged), await ask("a2", forged), await ask("b", real)]).toEqual(Array(3).fill("nothing"));
  expect([await ask("c", real), await ask("b", real), await ask("a", forged)]).toEqual(["proven", "proven", "refused"]);
  expect(client.anchor()).toBe(encodeAnchor("test", await real.anchor()));
});

test("a chain that has stood still for longer than the trusting period is still observed", async () => {
  const { ask } = open(500);
  expect([await ask("a", real), await ask("b", real), await ask("a", real)]).toEqual(["nothing", "proven", "proven"]);
});

test("a restarted operator goes on from the published anchor", async () => {
  const { ask } = open(401, encodeAnchor("test", await real.anchor()));
  expect([await ask("a", forged), await ask("b", real)]).toEqual(["refused", "proven"]);
});

test("an epoch that has ended cannot be continued, and a date in the future extends no trust", async () => {
  expect(open(1).client.verifyReport(continued, []).kind).toBe("proven");
  const { client, ask } = open(1);
  await ask("b", real);
  expect(client.verifyReport(continued, [])).toMatchObject({ reason: "its header continues epoch 0, which has ended" });
  expect(Date.parse(JSON.parse(client.anchor()).time)).toBe(real.swarm.chain.genesis.time + dayMs);
});

test("the anchor is published when it is missing, an hour old or of other keys, and never moves back", async () => {
  const anchor = await real.anchor();
  const after = (ms: number, { set } = anchor) =>
    encodeAnchor("test", { ...anchor, set, height: anchor.height + ms, time: anchor.time + ms });
  const otherKeys = await forged.anchor();
  expect(supersedes(after(0), "")).toBe(true);
  const next = [after(3_600_000), after(1, otherKeys), after(1), after(-1, otherKeys), ""];
  expect(next.map((each) => supersedes(each, after(0)))).toEqual([true, true, false, false, false]);
});
