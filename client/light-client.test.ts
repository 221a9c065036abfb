import { clone, create } from "@bufbuild/protobuf";
import * as fc from "fast-check";
import { beforeAll, describe, expect, test } from "vitest";
import { certifiedSets } from "../operator/observe/reports/validator-set-for-planner.ts";
import { decodeHeader } from "../protocol/codec/block.ts";
import {
  type GetChainReportResponse,
  GetChainReportResponseSchema,
} from "../protocol/proto/validator/v1/validator_pb.js";
import { type SimulatedChain, startSimulatedChain } from "../testkit/virtual-time/validators.ts";
import { clockOf } from "../validator/driver/testing/trust-anchor.ts";
import { type LightClient, openLightClient as open } from "./light-client.ts";

let chain: SimulatedChain;
let answer: GetChainReportResponse;
/** A report from the first epoch after that of genesis. */
let early: GetChainReportResponse;

beforeAll(async () => {
  chain = await startSimulatedChain(51, 1);
  early = await chain.answer(0, 0);
  await chain.pass(3);
  answer = await chain.answer(0, 0);
});

const openLightClient = (document: string) =>
  open(document, "", { now: () => clockOf(chain.swarm).now, sources: () => [] });

function fresh(document = chain.genesis): LightClient {
  const opened = openLightClient(document);
  if (opened.kind === "invalid") throw new Error(opened.reason);
  return opened.lightClient;
}

const changed = (change: (copy: GetChainReportResponse) => void): GetChainReportResponse => {
  const copy = clone(GetChainReportResponseSchema, answer);
  change(copy);
  return copy;
};
const flipped = (bytes: Uint8Array, at: number) => bytes.with(at % bytes.length, bytes[at % bytes.length]! ^ 1);

describe("what a report proves", () => {
  test("leads from genesis to the epoch under way, without the epochs between when their members sign", () => {
    const known = fresh();
    expect(answer.handovers.length).toBeGreaterThan(0);
    const examined = known.verifyReport(answer, []);
    expect(examined).toMatchObject({ kind: "proven", header: { epoch: 3 } });
    expect(known.newest.config.epoch).toBe(3);
    expect(known.governance()?.governance).toMatchObject({ threshold: 1 });
    const sets = certifiedSets(known.newest, known, "00");
    expect(sets).toMatchObject({ current: { epoch: 3, learners: [], degradedRegions: [] }, pending: undefined });
    expect(sets.current.members.map(({ id }) => id)).toEqual(["seat-0", "seat-1", "seat-2", "seat-3"]);
  });

  test("is followed as far as it leads, and from there the next time", () => {
    const known = fresh();
    const part = { ...answer, handovers: early.handovers };
    expect(known.verifyReport(part, [])).toEqual({ kind: "nothing" });
    expect(known.newest.config.epoch).toBe(1);
    expect(known.verifyReport(answer, [])).toMatchObject({ kind: "proven" });
  });

  test("is verified once per header, whichever validator sends it", async () => {
    const known = fresh();
    for (const node of [0, 0, 0]) known.verifyReport(await chain.answer(node, known.newest.config.epoch), []);
    expect(known.checked()).toBe(1);
  });

  test("proves nothing for another chain or without the handovers", () => {
    const other = JSON.stringify({ ...JSON.parse(chain.genesis), chainName: "other" });
    expect(fresh(other).verifyReport(answer, [])).toEqual({
      kind: "refused",
      reason: "its header is of another chain",
    });
    const lost = { ...answer, handovers: [] };
    expect(fresh().verifyReport(lost, [])).toEqual({ kind: "nothing" });
    expect(fresh().verifyReport(create(GetChainReportResponseSchema), [])).toEqual({ kind: "nothing" });
  });

  test("governance and coverage are ignored unless proven under the state root", () => {
    const known = fresh();
    const wrong = changed((copy) => {
      copy.governance = flipped(answer.governance, answer.governance.length - 3);
      copy.coverage = flipped(answer.coverage, 0);
    });
    expect(known.verifyReport(wrong, [])).toMatchObject({ kind: "proven" });
    expect(known.governance()).toBeUndefined();
    expect(known.coverage()).toEqual({ modeSeq: 0, degraded: [] });
  });
});

test("any tampered header, finalization or handover is rejected without throwing", async () => {
  const header = decodeHeader(answer.header);
  if (header.kind === "refused") throw new Error("the header is none");
  const part = fc.constantFrom("header", "finalization", "handover");
  const how = fc.constantFrom("flip", "cut", "grow", "empty");
  await fc.assert(
    fc.property(part, how, fc.nat(8_192), (which, change, at) => {
      const apply = (bytes: Uint8Array): Uint8Array => {
        if (change === "flip") return flipped(bytes, at);
        if (change === "cut") return bytes.slice(0, at % bytes.length);
        return change === "grow" ? Buffer.concat([bytes, Buffer.alloc(1 + (at % 8))]) : new Uint8Array(0);
      };
      const copy = changed((each) => {
        if (which === "handover") each.handovers = each.handovers.map(apply);
        else each[which] = apply(each[which]);
      });
      const known = fresh();
      const examined = known.verifyReport(copy, []);
      expect(examined.kind).not.toBe("proven");
      if (which !== "handover") return;
      expect(known.newest.config.epoch).toBe(0);
    }),
    { numRuns: 60 },
  );
});

test("a malformed genesis, or one without valid proofs of possession, is not a trust anchor", () => {
  expect(openLightClient("no document").kind).toBe("invalid");
  const document = JSON.parse(chain.genesis);
  const [first, second, ...others] = document.members;
  const stolen = { ...second, proofOfPossession: first.proofOfPossession };
  expect(openLightClient(JSON.stringify({ ...document, members: [first, stolen, ...others] }))).toEqual({
    kind: "invalid",
    reason: "seat-1 does not prove that it holds its key",
  });
});
