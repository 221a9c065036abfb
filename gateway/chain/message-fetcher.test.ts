/** A settled message is delivered unless every validator that may hold it says that it does not. */
import { setTimeout as delay } from "node:timers/promises";
import { Code, ConnectError } from "@connectrpc/connect";
import { expect, test } from "vitest";
import { hashEntry } from "../../protocol/codec/payment-bundle.ts";
import { entryLength } from "../../protocol/codec/payment-message.ts";
import type { MessageOutcome } from "../../protocol/proto/validator/v1/validator_pb.js";
import { testDirectory } from "../testing/directory-fixture.ts";
import { fetchSettled, groupMessages } from "./message-fetcher.ts";
import { readDirectory } from "./participant-directory.ts";

const entry = new Uint8Array(entryLength);
const outcome = { message: hashEntry(entry), settled: 1, rejected: 0 } as MessageOutcome;
/** Seat d alone is in a residency zone. */
const directory = readDirectory(testDirectory());

/** Fetches the message from validators that each fail their n-th request with the given error, or else serve it. */
async function search(answer: (seat: string, request: number) => Code | undefined, changes: object = {}, options = {}) {
  const validators = ["a", "b", "c", "d"].map((seat) => {
    let request = 0;
    const getPrivate = async (_: unknown, { timeoutMs }: { readonly timeoutMs: number }) => {
      const code = answer(seat, ++request);
      if (code === Code.DeadlineExceeded) await delay(timeoutMs);
      if (code !== undefined) throw new ConnectError("not served", code);
      return { signed: [entry], contents: [new Uint8Array()] };
    };
    return { seat, client: { getPrivate } as never };
  });
  const signal = AbortSignal.timeout(40_000);
  const scope = { validators, directory, institution: 0, timeoutMs: 1_000, ...changes };
  const [found] = (await fetchSettled(() => scope, [{ outcome, height: 1 }], signal, {
    retryMs: 0,
    ...options,
  }))!.values();
  return typeof found === "object" ? "found" : found;
}

test("a message is found however long all validators are unreachable", async () => {
  expect(await search((_, request) => (request <= 61 ? Code.Unavailable : undefined))).toBe("found");
});

test("seats outside a residency zone cannot deny its payments", async () => {
  expect(await search((seat) => (seat === "d" ? Code.Unavailable : Code.NotFound))).toBe("delayed");
});

test("a reader of requests waits briefly for a zone that hangs, and asks again until it answers", async () => {
  const hangs = (request: number) => (request <= 5 ? Code.DeadlineExceeded : undefined);
  const answer = (seat: string, request: number) => (seat === "d" ? hangs(request) : Code.NotFound);
  expect(await search(answer, { timeoutMs: 600_000 }, { patienceMs: 20, retryMs: 5, awaitsZone: true })).toBe("found");
});

test("a message is gone once its possible holders deny it, even if other validators are unreachable", async () => {
  expect(await search((seat) => (seat === "a" ? Code.Unavailable : Code.NotFound))).toBe("erased");
});

test("a zone's holders do not block the feed by changing their answers", async () => {
  const answer = (seat: string, request: number) => (seat === "da"[request % 2] ? Code.Unavailable : Code.NotFound);
  expect(await search(answer)).toBe("delayed");
});

test("nor by denying a message while they keep the archive waiting for it", async () => {
  const getPrivate = () => Promise.reject(new ConnectError("behind", Code.Unavailable, { "settled-height": "0" }));
  expect(await search(() => Code.NotFound, { archives: [{ seat: "archive", client: { getPrivate } }] })).toBe(
    "delayed",
  );
});

test("another site's slow seats delay a payload that a third site serves by a second, however many they are", async () => {
  const remote = (seat: string, getPrivate: () => Promise<unknown>) => ({
    seat,
    isRemote: true,
    client: { getPrivate },
  });
  const validators = [
    ...Array.from({ length: 16 }, () => remote("a", () => new Promise(() => {}))),
    remote("b", async () => ({ signed: [entry], contents: [new Uint8Array()] })),
  ];
  expect(await search(() => undefined, { validators })).toBe("found");
});

test("a group ends with its last allowed block", () => {
  const one = { ...outcome, reasons: new Uint8Array() };
  const items = [1, 1, 2, 2, 3, 4, 4, 5].map((origin) => ({ outcome: one, origin }));
  const groups = groupMessages(items, 100, 2).map(({ group }) => group.map(({ origin }) => origin).join());
  expect(groups).toEqual(["1,1,2,2", "3,4,4", "5"]);
});
