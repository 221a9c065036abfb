/** Copies of a file in different traces differ in their bytes. Each must get the answers that an untraced copy gets. */
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { recordSpans } from "../../lib/testing/recorded-spans.ts";
import { utcDayOf } from "../../lib/utc-day.ts";
import { acceptAndDrop } from "../../testkit/virtual-time/lying-proxy.ts";
import { asSender, harness, statusesIn, until } from "../testing/harness.ts";
import { writeHeld } from "../testing/instant-fixtures.ts";
import { uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";
import { newTrace } from "../testing/traces.ts";

const HOUR = 3_600_000;
const it = harness({ spans: () => recordSpans().spans, euro: { confirmInstant: true } });

const statuses = async (path = "/messages/FILE-1") =>
  statusesIn(await it.get(path, undefined, { accept: "application/xml" }));
const statusesByUetr = async () =>
  (await Promise.all([1, 2].map((at) => statuses(`/payments/${uetrAt(at)}`)))).join(" ");
const uetrsIn = async (feed: "feed" | "requests") =>
  (await it.feedOf("QSWDSESSXXX", "", feed)).flatMap(({ uetrs }) => uetrs);

async function switchGateway(more = {}, now = Date.now) {
  await it.restart(more, undefined, now);
  await it.caughtUp();
}

function fileAt(time: number, dates = [time, time]): string {
  const payments = dates.map((date) => ({ date: utcDayOf(date) }));
  return writeFile({ creationTime: new Date(time).toISOString(), payments });
}

/** Archives the chain, and has validators forget it. Starts a gateway at this time. */
async function returnAfterWindow(time: number) {
  const archived = it.swarm.validator.services.horizon();
  const { settings } = await it.swarm.startArchive();
  it.swarm.validator.keptFrom = archived.height + 1;
  it.swarm.validator.forgetUpTo(archived);
  await it.swarm.pass(time);
  await switchGateway(settings, () => time);
}

function createSender(isTraced: boolean) {
  const headers = () => ({ ...asSender, traceparent: newTrace(isTraced ? "01" : "00").traceparent });
  const submit = async (file: string) => expect((await it.submit(file, headers())).status).toBe(202);

  async function send(file: string, query = "") {
    const response = await it.post(file, headers(), query);
    return `${response.status} ${await statusesIn(response)}`;
  }

  /** A validator takes the file, and loses it. */
  async function lose(file: string) {
    it.swarm.scriptAll(acceptAndDrop);
    await submit(file);
    it.swarm.scripts.clear();
  }

  /** Another gateway's copy is executed while the first is down. */
  async function overtake(file: string) {
    await lose(file);
    await switchGateway();
    await send(file);
    const sent = new Set(it.swarm.submissions.map(({ private: payload }) => Buffer.from(payload).toString("hex")));
    expect(sent.size).toBe(isTraced ? 2 : 1);
  }

  return { submit, send, lose, overtake };
}

describe.each([
  ["untraced", false],
  ["traced", true],
])("%s copies", (_, isTraced) => {
  const { submit, send, lose, overtake } = createSender(isTraced);

  test.each(["own key", "bundle"])("of a hold that race for a block are held and paid once (%s)", async (route) => {
    const signer = route === "bundle" && { delegateKeyFile: join(it.folder, "delegate") };
    const settings = { submitTimeoutMs: 60_000, ...signer };
    const file = writeHeld({ payments: [{ amount: "1.00" }] });
    await switchGateway(settings);
    await submit(file);
    it.swarm.settlesAtOnce = "none";
    await switchGateway(settings);
    const answer = send(file);
    // The copy meets the first at the validator.
    await until(() => it.swarm.submissions.length > 1);
    await it.settle();
    expect([await answer, await statuses(), await uetrsIn("requests")]).toEqual(["200 PDNG", "PDNG", [uetrAt(1)]]);
    await it.swarm.decide(it.swarm.pending()[0]!, "accept");
    await it.settle();
    expect([await send(file, "?wait=30"), await uetrsIn("feed")]).toEqual(["200 ACSC", [uetrAt(1)]]);
  });

  test("share their outcome when only the archive has it", async () => {
    const file = fileAt(Date.now());
    await overtake(file);
    await it.stop();
    await returnAfterWindow(Date.now() + 150 * HOUR);
    expect(await statuses()).toBe("ACSC ACSC");
  });

  test("do not take the outcome of an archived file that had the same id and payments a month before", async () => {
    const later = Date.now() + 30 * 24 * HOUR;
    await switchGateway();
    await send(fileAt(Date.now()));
    it.swarm.validator.forgetUpTo(it.swarm.validator.services.horizon());
    await it.swarm.pass(later);
    await switchGateway({}, () => later);
    // An archive knows the time from blocks with receipts.
    await send(writeFile({ messageId: "LATER", payments: [{ uetr: uetrAt(9), date: utcDayOf(later) }] }));
    await lose(fileAt(later));
    await it.stop();
    await returnAfterWindow(later + 150 * HOUR);
    expect(await send(fileAt(later))).toMatch(/^410/);
  });

  test("share their scheduled payments when the block is gone and there is no archive", async () => {
    const now = Date.now();
    await overtake(fileAt(now, [now, now + 72 * HOUR]));
    await it.stop();
    await it.swarm.pass(now + HOUR);
    await it.swarm.validator.retainPayloads();
    await it.swarm.prune(now + 2 * HOUR);
    await switchGateway({}, () => now + 2 * HOUR);
    expect((await it.get("/messages/FILE-1")).status).toBe(410);
    expect(await statusesByUetr()).toBe("ACSC PDNG");
    await it.settle(now + 72 * HOUR);
    expect(await statusesByUetr()).toBe("ACSC ACSC");
  });
});
