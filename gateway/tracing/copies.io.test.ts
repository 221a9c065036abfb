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

const statuses = async () => statusesIn(await it.get("/messages/FILE-1", undefined, { accept: "application/xml" }));
const uetrsIn = async (feed: "feed" | "requests") =>
  (await it.feedOf("QSWDSESSXXX", "", feed)).flatMap(({ uetrs }) => uetrs);

async function switchTo(volume: string, more = {}, now = Date.now) {
  await it.restart({ dataDir: join(it.folder, volume), ...more }, undefined, now);
  await it.caughtUp();
}

function fileAt(time: number, dates = [time, time]): string {
  const payments = dates.map((date) => ({ date: utcDayOf(date) }));
  return writeFile({ creationTime: new Date(time).toISOString(), payments });
}

/** Archives the chain, and has validators forget it. Starts the first gateway again at this time. */
async function returnAfterWindow(time: number) {
  const archived = it.swarm.validator.services.horizon();
  const { settings } = await it.swarm.startArchive();
  it.swarm.validator.keptFrom = archived.height + 1;
  it.swarm.validator.forgetUpTo(archived);
  await it.swarm.pass(time);
  await switchTo("data", settings, () => time);
}

function createSender(isTraced: boolean) {
  async function send(file: string, query = "") {
    const { traceparent } = newTrace(isTraced ? "01" : "00");
    const response = await it.post(file, { ...asSender, traceparent }, query);
    return `${response.status} ${await statusesIn(response)}`;
  }

  /** The first gateway accepts the file, which its validator loses. */
  async function lose(file: string) {
    it.swarm.scriptAll(acceptAndDrop);
    expect(await send(file)).toMatch(/^202/);
    it.swarm.scripts.clear();
  }

  /** Another gateway's copy is executed while the first is down. */
  async function overtake(file: string) {
    await lose(file);
    await switchTo("other");
    await send(file);
    await it.settle();
    const sent = new Set(it.swarm.submissions.map(({ message }) => Buffer.from(message).toString("hex")));
    expect(sent.size).toBe(isTraced ? 2 : 1);
  }

  return { send, lose, overtake };
}

describe.each([
  ["untraced", false],
  ["traced", true],
])("%s copies", (_, isTraced) => {
  const { send, lose, overtake } = createSender(isTraced);

  test.each(["own key", "bundle"])("of a hold that race for a block are held and paid once (%s)", async (route) => {
    const signer = route === "bundle" && { delegateKeyFile: join(it.folder, "delegate") };
    const settings = { submitTimeoutMs: 60_000, ...signer };
    const file = writeHeld({ payments: [{ amount: "1.00" }] });
    await switchTo("data", settings);
    expect(await send(file)).toBe("202 ACTC");
    await switchTo("other", settings);
    let lookups = 0;
    it.swarm.scriptAll({ getMessage: (_, truth) => truth().finally(() => lookups++) });
    let answer: string | undefined;
    const answered = send(file).then((one) => {
      answer = one;
    });
    // The copy has met the first at the validator, and has asked every seat for an outcome that does not exist yet.
    const hasAsked = () => it.swarm.submissions.length > 1 && lookups >= 2 * it.swarm.validators.length;
    await until(() => answer !== undefined || hasAsked());
    await it.settle();
    await answered;
    expect([answer, await statuses(), await uetrsIn("requests")]).toEqual(["202 ACTC", "PDNG", [uetrAt(1)]]);
    await it.swarm.decide(it.swarm.pending()[0]!, "accept");
    await it.settle();
    for (const volume of ["other", "data"]) {
      await switchTo(volume, settings);
      expect([await send(file, "?wait=30"), await uetrsIn("feed")]).toEqual(["200 ACSC", [uetrAt(1)]]);
    }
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
    await switchTo("other");
    await send(fileAt(Date.now()));
    await it.settle();
    it.swarm.validator.forgetUpTo(it.swarm.validator.services.horizon());
    await it.swarm.pass(later);
    await switchTo("data", {}, () => later);
    await lose(fileAt(later));
    await it.stop();
    await it.swarm.pass(later);
    await returnAfterWindow(later + 150 * HOUR);
    expect(await statuses()).toBe("ACTC NARR ACTC NARR");
  });

  test("share their scheduled payments when the block is gone and there is no archive", async () => {
    const now = Date.now();
    await overtake(fileAt(now, [now, now + 72 * HOUR, now + 72 * HOUR]));
    await it.stop();
    await it.swarm.decide(it.swarm.pending()[1]!, "cancel");
    await it.swarm.settle();
    await it.swarm.pass(now + HOUR);
    await it.swarm.validator.retainPayloads();
    await it.swarm.prune(now + 2 * HOUR);
    await switchTo("data", {}, () => now + 2 * HOUR);
    expect(await statuses()).toBe("ACSC PDNG DS02");
    await it.settle(now + 72 * HOUR);
    expect(await statuses()).toBe("ACSC ACSC DS02");
  });
});
