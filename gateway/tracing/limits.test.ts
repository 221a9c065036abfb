import { create } from "@bufbuild/protobuf";
import { expect, onTestFinished, test, vi } from "vitest";
import { recordSpans } from "../../lib/testing/recorded-spans.ts";
import { parseTraceparent } from "../../lib/tracing/traceparent.ts";
import { messageIdHash } from "../../protocol/codec/payment-message.ts";
import { pendingId } from "../../protocol/codec/pending-payment.ts";
import { MessageOutcomeSchema, SettledBlockSchema } from "../../protocol/proto/validator/v1/validator_pb.js";
import { HELD } from "../chain/message-outcome.ts";
import { RecentBlocks } from "../chain/recent-blocks.ts";
import { MAX_TRACED_PAYMENTS, readPrivateFields } from "../iso20022/private-fields.ts";
import { parseCreditTransfer } from "../iso20022/reader/parser.ts";
import { createMetrics } from "../runtime/metrics.ts";
import { uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";
import { newTrace } from "../testing/traces.ts";
import { BookingSpans, MAX_FOLLOWED } from "./bookings.ts";
import { withTrace } from "./deliveries.ts";
import { TRACE_RATES } from "./limits.ts";
import { createTracing } from "./tracing.ts";

const { traceparent } = newTrace();
const parent = parseTraceparent(traceparent)!;

function startTracing() {
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const { spans, ended } = recordSpans();
  const metrics = createMetrics();
  const scopeOf = () => expect.unreachable();
  return { ...createTracing(spans, { metrics, recent: new RecentBlocks(), scopeOf }), ended, metrics };
}

/** An entry whose sender has written these fields into every private item. */
function entryOf(from: string, number: number, payments = 1, written: object = { traceparent }) {
  const item = { version: "pacs.008.001.08", messageId: "M", paymentType: "", terms: "", parties: "", ...written };
  const fields = readPrivateFields(Buffer.from(JSON.stringify(item)));
  expect(fields).toBeDefined();
  const entry = { kind: "pacs.008", messageId: from + number, from, height: 1, settled: "2026-01-01T00:00:00Z" };
  return withTrace(entry, new Array(payments).fill({ uetr: uetrAt(number), fields }));
}

test("a bank that samples everything uses up only its own limit, which refills", async () => {
  const { files, metrics } = startTracing();
  const parsed = parseCreditTransfer(Buffer.from(writeFile()));
  const transfer = parsed.kind === "parsed" ? parsed.transfer : expect.unreachable();
  const countTraced = (bic: string) =>
    Array.from({ length: 1_000 }).filter(() => files.start({ bic, secondReference: "TxId" }, parent, transfer)).length;
  expect([countTraced("A"), countTraced("A"), countTraced("B")]).toEqual([500, 0, 500]);
  vi.advanceTimersByTime(1_000);
  expect(countTraced("A")).toBe(50);
  expect((await metrics.scrape()).text).toContain('gateway_trace_limited_payments_total{bic="A",stage="file"} 2450');
});

test("a feed that is read again, and a webhook that keeps failing, add no spans", () => {
  const { deliveries, ended } = startTracing();
  for (let round = 0; round < 10; round++) {
    deliveries.delivered("R", "page", [entryOf("A", 1)]);
    deliveries.posted("R", entryOf("A", 1), "failed");
  }
  deliveries.posted("R", entryOf("A", 1), "answered");
  expect(ended().map(({ attributes }) => attributes["outcome"])).toEqual(["delivered", "failed", "delivered"]);
});

test("another site that marks 200,000 payments takes no spans from other senders or readers", () => {
  const { deliveries, ended } = startTracing();
  const flood = Array.from({ length: 200 }, (_, at) => entryOf("A", at, 1_000));
  deliveries.delivered("R", "page", flood);
  expect(ended()).toHaveLength(TRACE_RATES.delivery.burst);
  deliveries.delivered("R", "page", [entryOf("B", 1)]);
  deliveries.delivered("S", "page", flood.slice(0, 1));
  expect(ended()).toHaveLength(TRACE_RATES.delivery.burst + 1 + MAX_TRACED_PAYMENTS);
});

test("what another site writes into a private item reaches neither a span nor a header", () => {
  for (const written of [null, {}, "Erika", `${traceparent}\r\nx: y`, newTrace("00").traceparent])
    expect(entryOf("A", 1, 1, { traceparent: written })).not.toHaveProperty("trace");
  const entry = entryOf("A", 1, 1, { traceparent: `01${traceparent.slice(2)}-Erika`, statedUetr: "Erika" });
  expect(entry).toMatchObject({ trace: { traceparent, payments: [{ uetr: uetrAt(1) }] } });
});

test("a bank's pending payments displace only its own", () => {
  const { spans, ended } = recordSpans();
  const recent = new RecentBlocks();
  const bookings = new BookingSpans(spans, recent);
  function book(sender: number, number: number) {
    const message = messageIdHash(`${sender}/${number}`);
    const outcome = create(MessageOutcomeSchema, { institution: sender, message, reasons: Uint8Array.of(HELD) });
    bookings.booked({ kind: "settled", height: 1, time: 0, outcome }, [{ uetr: uetrAt(sender), parent, since: 0 }]);
    return { payment: { sender, id: pendingId(message, 0) } };
  }
  const resolutions = [book(1, 0), ...Array.from({ length: 2 * MAX_FOLLOWED }, (_, at) => book(2, at))];
  recent.publish(create(SettledBlockSchema, { height: 2n, resolutions }));
  const ends = ended().slice(resolutions.length);
  expect(ends).toHaveLength(1 + MAX_FOLLOWED);
  expect(ends[0]?.attributes).toMatchObject({ "payment.uetr": uetrAt(1), "payment.outcome": "settled" });
});
