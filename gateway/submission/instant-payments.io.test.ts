/** Instant payments settle by their scheme's deadline, or never. */
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { SubmitResponse_Outcome as Outcome } from "../../protocol/proto/validator/v1/validator_pb.js";
import { acceptAndDrop } from "../../testkit/virtual-time/lying-proxy.ts";
import { harness, until } from "../testing/harness.ts";
import { writeFile } from "../testing/pacs008-fixtures.ts";

const accepted = Date.now();
const it = harness({ time: accepted, startsGateway: false });
const deadline = accepted + 10_000;
const type = "<PmtTpInf><LclInstrm><Cd>INST</Cd></LclInstrm></PmtTpInf>";
const file = (messageId = "FILE-1") =>
  writeFile({ messageId, creationTime: new Date(accepted).toISOString() }).replace("</PmtId>", `</PmtId>${type}`);

const statusesIn = (xml: string) =>
  [...xml.matchAll(/<TxSts>(\w+)<|<Rsn><Cd>(\w+)</g)].map(([, ...found]) => found.join(""));

/** Starts another gateway of the same banks, whose clock shows `now`. */
async function startOther(now: number, more: Record<string, unknown> = {}): Promise<void> {
  await it.restart(more, undefined, () => now);
}

beforeEach(() => startOther(accepted));

test.each(["its bank's key", "a delegate's"])(
  "under %s, one that no block takes does not settle after its deadline, and its resend is rejected",
  async (key) => {
    const signer = key === "a delegate's" ? { delegateKeyFile: join(it.folder, "delegate") } : {};
    await startOther(accepted, signer);
    it.swarm.scriptAll(acceptAndDrop);
    expect((await it.submit(file())).status).toBe(202);
    await it.stop();
    it.swarm.scripts.clear();
    const { message, private: content } = it.swarm.submissions[0]!;
    await it.swarm.pass(deadline + 1);
    await it.start(signer, undefined, () => deadline + 1);
    expect((await it.get("/messages/FILE-1")).status).toBe(404);
    expect(await it.feedOf("QSWADEFFXXX", "", "reports")).toEqual([]);
    expect(statusesIn(await (await it.post(file())).text())).toEqual(["RJCT", "TM01"]);

    await it.swarm.validator.services.submit(message, content, "");
    await it.settle(deadline + 2);
    expect(await it.feedOf("QSWDSESSXXX")).toEqual([]);
    const reports = await it.feedOf("QSWADEFFXXX", "", "reports");
    expect(reports.map(({ xml }) => statusesIn(xml))).toEqual([["RJCT", "TM01"]]);
  },
);

test("retried at another gateway after its deadline, it is late only once the chain has passed the deadline", async () => {
  await it.submit(file());
  await it.swarm.pass(deadline - 1);
  await startOther(deadline + 1);
  expect((await it.post(file())).status).toBe(503);
  expect((await it.post(file("OTHER"))).status).toBe(503);
  await it.settle(deadline);
  expect(statusesIn(await (await it.post(file())).text())).toEqual(["RJCT", "TM01"]);
});

test("retried after settling in time, it is never reported as late", async () => {
  await it.submit(file());
  await it.swarm.settle(deadline - 1);
  await startOther(deadline + 1);
  await until(() => it.settledHeight() === 1);
  expect((await it.post(file())).status).toBe(200);
  expect(await it.statusOf()).toMatchObject({ status: "ACSC" });
  expect(statusesIn(await (await it.post(file("OTHER"))).text())).toEqual(["RJCT", "DU03"]);
});

test("a refusal by a validator whose clock is ahead is not final; if all refuse, the chain decides", async () => {
  const late = { submit: () => ({ outcome: Outcome.REFUSED, reasonCode: "TM01", reason: "the message has expired" }) };
  const seats = it.swarm.validators.map(({ seat }) => seat);
  for (const seat of seats) it.swarm.scripts.set(seat, late);
  expect((await it.post(file())).status).toBe(503);
  it.swarm.scripts.delete(seats.at(-1)!);
  expect((await it.post(file())).status).toBe(200);
});
