/** A bank's orders cannot keep it from deciding on instant payments, or take more memory than its quotas count. */
import { connect } from "node:http2";
import { Code } from "@connectrpc/connect";
import { expect, onTestFinished, test } from "vitest";
import { idOf } from "../../protocol/codec/pending-payment.ts";
import { Outcome } from "../../protocol/proto/gateway/v1/gateway_pb.js";
import { failWith } from "../../testkit/virtual-time/lying-proxy.ts";
import { requestIdOf } from "../chain/pending-lookup.ts";
import { openSubmission } from "../testing/grpc-client.ts";
import { asSender, harness, until } from "../testing/harness.ts";
import { writeDecision, writeHeld } from "../testing/instant-fixtures.ts";
import { fresh, said } from "../testing/other-gateways.ts";
import { uetrAt } from "../testing/pacs008-fixtures.ts";

const it = harness({ euro: { confirmInstant: true } });
const [frankfurt, stockholm] = ["QSWADEFFXXX", "QSWDSESSXXX"];
const order = (n: number) => fresh({ messageId: `F-${n}`, payments: [{ uetr: uetrAt(n), transactionId: `T-${n}` }] });

/** Stockholm pays Frankfurt. Returns the document with which Frankfurt accepts that. */
async function requestDecision(): Promise<string> {
  const payments = [{ uetr: uetrAt(9_000), debtorAgent: stockholm, creditorAgent: frankfurt }];
  await it.post(writeHeld({ instructingAgent: stockholm, payments }), { "x-institution": stockholm });
  const held = it.swarm.pending().at(-1)!;
  return writeDecision({ messageId: requestIdOf(idOf(held), held.record.valueDate) });
}

/** Takes all of Frankfurt's slots, as orders do while a validator, a screening service or a writer is slow. */
function fillSlots(): void {
  while (it.served.quotas.files.tryAcquire(frankfurt, 1));
}

const postWithoutLength = (body: string) =>
  fetch(`${it.base}/iso20022`, {
    method: "POST",
    headers: { ...asSender, "content-type": "application/xml", accept: "application/xml" },
    body: new Blob([body]).stream(),
    ...{ duplex: "half" },
  });

test.each([
  ["with", (body: string) => it.post(body)],
  ["without", postWithoutLength],
])("a decision %s a declared length is taken while orders fill every slot", async (_, post) => {
  const decision = await requestDecision();
  fillSlots();
  const disguised = order(2).replace("</Document>", "<!-- FIToFIPmtStsRpt -->$&");
  expect([(await post(order(1))).status, (await post(disguised)).status]).toEqual([429, 429]);
  expect(await said(post(decision))).toBe("200 ACSC");
  await until(() => it.served.quotas.decisions.used === 0);
});

test("a decision over gRPC passes another stream's orders that wait for a slot", async () => {
  const decision = await requestDecision();
  fillSlots();
  const session = connect(`http://127.0.0.1:${it.served.grpcPort}`);
  onTestFinished(() => session.destroy());
  const [orders, decisions] = [openSubmission(session, asSender), openSubmission(session, asSender)];
  orders.send([{ xml: order(1) }]);
  const waiting = orders.read(1);
  expect(await decisions.ask({ xml: decision })).toMatchObject({ xml: expect.stringContaining("ACSC") });
  it.served.quotas.files.release(frankfurt, 1);
  it.served.quotas.released.notify();
  expect(await waiting).toMatchObject([{ outcome: Outcome.ACCEPTED }]);
});

test("a resend that waits for the creditor's decision holds no slot", async () => {
  const file = writeHeld({});
  expect(await said(it.post(file))).toBe("200 PDNG");
  const { files, outcomes } = it.served.quotas;
  await until(() => outcomes.used === 0);
  const resent = it.post(file, asSender, "?wait=1");
  await until(() => outcomes.used > 0 && files.used === 0);
  expect(await said(resent)).toBe("200 PDNG");
});

test("a status query asks for a few of its file's parts at a time", async () => {
  let at = 0;
  const alternate = () => `<SttlmTmReq><RjctTm>23:59:5${at++ % 2}-12:00</RjctTm></SttlmTmReq><ChrgBr>`;
  const payments = Array.from({ length: 500 }, (_, n) => ({ uetr: uetrAt(n + 1) }));
  const away = failWith("away", Code.Unavailable);
  it.swarm.scriptAll({ submit: () => (it.swarm.submissions.length > 1 ? away() : undefined) });
  expect((await it.post(fresh({ payments }).replaceAll("<ChrgBr>", alternate))).status).toBe(503);
  const asked: number[] = [];
  it.swarm.scriptAll({ findMessages: ({ messageIdHashes }) => void asked.push(messageIdHashes.length) });
  expect((await it.statusOf()).status).toBe("PDNG");
  expect(Math.max(...asked)).toBe(64);
});
