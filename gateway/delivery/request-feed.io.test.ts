import { Code, ConnectError } from "@connectrpc/connect";
import { expect, onTestFinished, test } from "vitest";
import { recordBound } from "../../testkit/bounds.ts";
import { BANKS } from "../testing/directory-fixture.ts";
import { harness, serveGateway, until } from "../testing/harness.ts";
import { writeHeld } from "../testing/instant-fixtures.ts";
import { uetrAt } from "../testing/pacs008-fixtures.ts";

const it = harness({ euro: { confirmInstant: true } });
const [honest, hostile, , payee] = BANKS;

/** Settles a block with the holds `first`, of the hostile sender, and `first + 1`, from the gateway at this port. */
async function holdPair(first: number, port: number): Promise<void> {
  for (const [at, bic] of [hostile, honest].entries()) {
    const payments = [{ uetr: uetrAt(first + at), debtorAgent: bic }];
    const file = writeHeld({ messageId: `F-${first}`, instructingAgent: bic, payments });
    const headers = { "x-institution": bic, "content-type": "application/xml", prefer: "respond-async" };
    const request = { method: "POST", headers, body: file };
    expect((await fetch(`http://127.0.0.1:${port}/iso20022`, request)).status).toBe(202);
  }
  await it.settle();
}

test.for(["hang", "are withheld"])("a sender whose payloads %s delays only its own requests", async (fault) => {
  const [back, stop] = [Promise.withResolvers<void>(), new AbortController()];
  onTestFinished(() => stop.abort());
  it.swarm.forgePrivate = async (content, seat) => {
    if (!Buffer.from(content).includes(hostile)) return content;
    if (fault === "hang") return back.promise.then(() => content);
    throw new ConnectError("withheld", seat === "d" ? Code.Unavailable : Code.NotFound);
  };
  // A gateway fetches nothing that it has sent itself.
  const sending = await serveGateway(it.gateway.config);
  onTestFinished(sending.close);
  await until(() => sending.gateway.notReady() === undefined);
  it.swarm.settlesAtOnce = "none";
  const streamed: string[] = [];
  void (async () => {
    for await (const event of it.gateway.readFeed(3, "requests", { cursor: 0n }, stop.signal))
      if (event.kind === "entries") streamed.push(...event.entries.flatMap(({ uetrs }) => uetrs));
  })();
  let from = "0";
  async function poll(query: string) {
    const entries = await it.feedOf(payee, `?from=${from}&${query}`, "requests");
    from = entries.at(-1)?.cursor ?? from;
    return entries.flatMap(({ uetrs }) => uetrs);
  }
  for (const first of [1, 3, 5]) {
    await holdPair(first, sending.port);
    const start = performance.now();
    expect(await poll("wait=5")).toEqual([uetrAt(first + 1)]);
    await until(() => streamed.includes(uetrAt(first + 1)));
    recordBound("components/request-beside-hung-sender", performance.now() - start);
  }

  it.swarm.forgePrivate = undefined;
  back.resolve();
  for (const late of [1, 3, 5]) expect(await poll("wait=5&limit=1")).toEqual([uetrAt(late)]);
  expect(await poll("wait=0")).toEqual([]);
  await until(() => streamed.length >= 6);
  expect(streamed).toEqual([2, 4, 6, 1, 3, 5].map(uetrAt));
});

test("requests overtake another sender's burst, in a stream and in pages, and each comes once", async () => {
  async function hold(bic: string, uetrs: readonly string[]): Promise<void> {
    const payments = uetrs.map((uetr) => ({ uetr, debtorAgent: bic, amount: "0.01" }));
    const file = writeHeld({ messageId: uetrs[0]!.slice(-8), instructingAgent: bic, payments });
    expect((await it.submit(file, { "x-institution": bic })).status).toBe(202);
    await it.settle();
  }
  const [first = "", second = "", ...burst] = Array.from({ length: 602 }, (_, at) => uetrAt(at + 1));
  await hold(hostile, burst);
  await hold(honest, [first]);
  const page = await it.feedOf(payee, "?wait=5&limit=1", "requests");
  expect(page[0]!.uetrs).toEqual([first]);
  const rest = await it.feedOf(payee, `?wait=5&from=${page[0]!.cursor}`, "requests");
  expect(rest.flatMap(({ uetrs }) => uetrs)).toEqual(burst);

  const streamed: string[] = [];
  for await (const event of it.gateway.readFeed(3, "requests", { cursor: 0n }, new AbortController().signal)) {
    if (event.kind !== "entries") continue;
    streamed.push(...event.entries.flatMap(({ uetrs }) => uetrs));
    if (streamed.length === 257) await hold(honest, [second]);
    if (streamed.length >= 602) break;
  }
  expect(streamed).toEqual([first, ...burst.toSpliced(256, 0, second)]);
});
