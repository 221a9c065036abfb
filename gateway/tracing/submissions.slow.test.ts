/** A trace changes nothing about a file's outcome. */
import { Code } from "@connectrpc/connect";
import { beforeEach, describe, expect, test } from "vitest";
import { recordSpans } from "../../lib/testing/recorded-spans.ts";
import { decodePrivatePayload } from "../../protocol/codec/private-payload.ts";
import { failWith } from "../../testkit/virtual-time/lying-proxy.ts";
import { MAX_TRACED_PAYMENTS, readPrivateFields } from "../iso20022/private-fields.ts";
import { asSender, harness, statusesIn } from "../testing/harness.ts";
import { longestRemittance, type TestPayment, uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";
import { newTrace } from "../testing/traces.ts";

let recorded: ReturnType<typeof recordSpans>;
let hasCollector: boolean;
beforeEach(() => {
  recorded = recordSpans();
  hasCollector = true;
});
const it = harness({ spans: () => (hasCollector ? recorded.spans : undefined) });

const fileOf = (payments: readonly TestPayment[] = [{}]) =>
  writeFile({ creationTime: new Date().toISOString(), payments });
const post = (file: string, traceparent?: string) =>
  it.post(file, { ...asSender, ...(traceparent && { traceparent }) });
const sampled = () => newTrace().traceparent;

function submittedFields(at: number) {
  const items = decodePrivatePayload(it.swarm.submissions.at(at)!.private);
  return items.kind === "ok" ? items.value.map(({ content }) => readPrivateFields(content)!) : [];
}

describe.each([
  ["another trace", sampled(), sampled()],
  ["no trace", sampled(), undefined],
  ["the first trace", undefined, sampled()],
])("a resend with %s", (_, first, second) => {
  test("is the same file at another gateway", async () => {
    const file = fileOf([{}, {}]);
    await post(file, first);
    await it.settle();
    await it.restart();
    expect((await post(file, second)).status).toBe(200);
    expect(await it.statusOf()).toMatchObject({ status: "ACSC" });
    expect(await it.feedOf("QSWDSESSXXX")).toMatchObject([{ uetrs: [uetrAt(1), uetrAt(2)] }]);
  });

  test("settles if the first attempt has failed", async () => {
    const file = fileOf();
    it.swarm.scriptAll({ submit: failWith("stopping", Code.Unavailable) });
    expect((await post(file, first)).status).toBe(503);
    it.swarm.scripts.clear();
    await it.restart();
    expect((await post(file, second)).status).toBe(200);
    expect(await it.statusOf()).toMatchObject({ status: "ACSC" });
  });
});

test("only a file's first payments are traced, and it is cut where an untraced copy is", async () => {
  const large = new Array(2).fill({ after: longestRemittance });
  const file = fileOf([...large, ...new Array(1_500).fill({})]);
  expect((await post(file, sampled())).status).toBe(200);
  const marked = [0, 1].map((part) => submittedFields(part).filter(({ traceparent }) => traceparent).length);
  expect(marked).toEqual([MAX_TRACED_PAYMENTS, 0]);
  expect(recorded.ended()).toHaveLength(1 + 2 * MAX_TRACED_PAYMENTS);
  await it.restart();
  expect((await post(file)).status).toBe(200);
  expect(await it.statusOf()).toMatchObject({ status: "ACSC" });
});

test("payments beyond the traced ones get their own answers, and no span speaks of them", async () => {
  const traced = new Array(MAX_TRACED_PAYMENTS).fill({});
  const [refused, paid] = [uetrAt(MAX_TRACED_PAYMENTS + 1), uetrAt(MAX_TRACED_PAYMENTS + 2)];
  const answer = await post(fileOf([...traced, { currency: "SEK" }, {}]), sampled());
  expect(await statusesIn(answer)).toMatch(/^(ACSC )+AM03 ACSC$/);
  expect((await it.statusOf()).payments.slice(-2)).toMatchObject([{ status: "RJCT" }, { status: "ACSC" }]);
  expect((await it.feedOf("QSWDSESSXXX")).flatMap(({ uetrs }) => uetrs).at(-1)).toBe(paid);
  const spans = JSON.stringify(recorded.ended().map(({ attributes }) => attributes));
  expect(spans).toContain(uetrAt(MAX_TRACED_PAYMENTS));
  expect(spans).not.toMatch(new RegExp(`${refused}|${paid}|RJCT|AM03`));
});

test.each([
  ["a malformed traceparent", "Erika Mustermann", true],
  ["an unsampled traceparent", newTrace("00").traceparent, true],
  ["no collector", sampled(), false],
])("with %s, a payment settles and carries no trace", async (_, traceparent, isOn) => {
  hasCollector = isOn;
  await it.restart();
  expect((await post(fileOf(), traceparent)).status).toBe(200);
  await it.settle();
  expect(submittedFields(0)[0]).not.toHaveProperty("traceparent");
  expect((await it.feedOf("QSWDSESSXXX"))[0]).not.toHaveProperty("traceparent");
  expect(recorded.ended()).toEqual([]);
});
