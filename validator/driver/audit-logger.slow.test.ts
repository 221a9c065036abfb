/** What an auditor finds in a trail: the payments of a batch, and every message that a vote relied on. */
import { expect, test } from "vitest";
import { extractSearchFields } from "../../protocol/audit/search-fields.ts";
import { type AuditRecord, parseAction } from "../../protocol/audit/trail/record.ts";
import { readRecords } from "../../protocol/audit/trail/verification.ts";
import { buildBatch } from "../../protocol/codec/batch.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { decodeGossip } from "../../protocol/codec/gossip.ts";
import { strideOf } from "../../protocol/codec/payment-message.ts";
import { sampleBundle, samplePayments } from "../../protocol/codec/testing/samples.ts";
import { lateViews } from "../../protocol/consensus/parameters.ts";
import { type Certificate, epoch, seatIndex, view, zeroDigest } from "../../protocol/consensus/types.ts";
import { type AuditLoggerOptions, createAuditLogger } from "./audit-logger.ts";
import { startSwarm } from "./testing/swarm.ts";

const emptyCertificate: Certificate = {
  kind: "nullify",
  epoch: epoch(0),
  view: view(1),
  block: zeroDigest,
  signers: [seatIndex(0)],
  signature: new Uint8Array(96),
};

function createTestLogger() {
  const logged: AuditRecord[] = [];
  const trail = { logRecord: (record: AuditRecord) => logged.push(record) };
  const clock = { now: () => ({ monotonic: 0, wall: 0 }) };
  const membership = () => ({ seatOf: () => undefined });
  const state = () => ({ config: { epoch: 0, members: [] }, finalized: { view: 0 }, view: 1 });
  const options = { clock, store: { trail }, membership, state } as unknown as AuditLoggerOptions;
  return { auditLogger: createAuditLogger(options), logged };
}

test("a batch's audit record has the UETR of every payment, including those in bundles", () => {
  const { auditLogger, logged } = createTestLogger();
  const messages = [sampleBundle, samplePayments];
  auditLogger.logBatch(buildBatch(1, messages));
  const uetrs = messages.flatMap(({ header, records }) =>
    Array.from({ length: header.count }, (_, i) => {
      const at = i * strideOf(header.kind);
      return toHex(records.subarray(at, at + 16));
    }),
  );
  expect(logged.map(extractSearchFields)).toMatchObject([{ what: "batch", payments: uetrs }]);
});

test("in a flood of certificates only the first and the genuine ones are logged", () => {
  const { auditLogger, logged } = createTestLogger();
  const flood = Array.from({ length: 1_000 }, () => ({ ...emptyCertificate }));
  for (const [i, certificate] of flood.entries())
    expect(
      auditLogger.logReceived("learner", { kind: "certificate", certificate }, Buffer.of(i % 256)),
    ).toBeUndefined();
  const first = logged.length;
  expect(first).toBeLessThan(20);
  for (const genuine of [flood[0]!, flood[200]!, flood[200]!, { ...emptyCertificate }]) auditLogger.logUsed(genuine);
  expect(logged.slice(first).map(({ content }) => content[0])).toEqual([200]);
});

test("large messages are logged only once the core accepts them", () => {
  const { auditLogger, logged } = createTestLogger();
  const large = Array.from({ length: 14 }, () => ({ ...emptyCertificate }));
  for (const certificate of large)
    auditLogger.logReceived("learner", { kind: "certificate", certificate }, new Uint8Array(10 * 1024));
  expect(logged.length).toBe(1);
  auditLogger.logUsed(large[9]!);
  expect(logged.length).toBe(2);
});

test("a leader that repeats its vote before it proposes hides no proposal, and the repetitions are counted", async () => {
  const flood = 30;
  const swarm = await startSwarm({
    seed: 1,
    trails: true,
    port(_, port) {
      let held: Uint8Array | undefined;
      return {
        ...port,
        broadcast(bytes) {
          const decoded = decodeGossip(bytes);
          const { kind } = decoded.kind === "ok" ? decoded.value : { kind: "" };
          if (kind === "proposal") held = bytes;
          else for (let i = held && kind === "vote" ? flood : 1; i > 0; i--) port.broadcast(bytes);
          if (kind !== "vote" || !held) return;
          port.broadcast(held);
          held = undefined;
        },
      };
    },
  });
  // A view's count is logged `lateViews` later, and only if another member led it.
  await swarm.until(() => swarm.status(1).view > lateViews + 16, 600_000);
  const { trail } = swarm.nodes[1]!.store!;
  await trail!.publish();
  const files = new Map((await Array.fromAsync(trail!.read({ trail: "", from: 0 }))).map((file) => [file.path, file]));
  const known = new Set<string | undefined>();
  const votes = new Set<string | undefined>();
  let more = 0;
  readRecords({ read: (path) => files.get(path)?.bytes }, { from: 0, size: trail!.head!.size }, (record) => {
    const { what, block, vote } = extractSearchFields(record);
    if (what === "proposal") known.add(block);
    if (vote === "notarize" && record.direction === "sent") votes.add(block);
    const act = record.kind === "action" ? parseAction(record) : undefined;
    if (act?.act === "more-messages") more += Number(act["count"]);
  });
  expect(votes.size).toBeGreaterThan(50);
  expect(votes.difference(known)).toEqual(new Set());
  expect(more).toBeGreaterThan(flood);
});
