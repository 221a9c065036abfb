/** A settled message is delivered unless every validator that may hold it says that it does not. */
import { Code, ConnectError } from "@connectrpc/connect";
import { expect, test } from "vitest";
import { hashEntry } from "../../protocol/codec/payment-bundle.ts";
import { entryLength } from "../../protocol/codec/payment-message.ts";
import type { MessageOutcome } from "../../protocol/proto/validator/v1/validator_pb.js";
import { readDirectory } from "../chain/participant-directory.ts";
import { testDirectory } from "../testing/fake-swarm.ts";
import { createMessageFetcher } from "./message-fetcher.ts";

const entry = new Uint8Array(entryLength);
const outcome = { message: hashEntry(entry), settled: 1, rejected: 0 } as MessageOutcome;
/** Seat d alone is in a residency zone. */
const directory = readDirectory(testDirectory());

/** Fetches the message from validators that each fail their n-th request with the given error, or else serve it. */
async function search(answer: (seat: string, request: number) => Code | undefined, awaitsZones = false) {
  const lost: string[] = [];
  const waiting: number[] = [];
  const validators = ["a", "b", "c", "d"].map((seat) => {
    let request = 0;
    const getPrivate = async () => {
      const code = answer(seat, ++request);
      if (code !== undefined) throw new ConnectError("not served", code);
      return { signed: [entry], contents: [new Uint8Array()] };
    };
    return { seat, client: { getPrivate } as never };
  });
  const { signal } = new AbortController();
  const options = { validators, directory: () => directory, submitTimeoutMs: 1_000, retryMs: 0, signal };
  const onLost = (message: string) => void lost.push(message);
  const onWaiting = (messages: number) => void waiting.push(messages);
  const [opened] = await createMessageFetcher({ ...options, awaitsZones, onLost, onWaiting }).acquire([outcome], 1n);
  return { isFound: typeof opened === "object", lost: lost.length, waiting };
}

test("a message is found however long all validators are unreachable", async () => {
  const found = await search((_, request) => (request <= 61 ? Code.Unavailable : undefined));
  expect(found).toEqual({ isFound: true, lost: 0, waiting: [1] });
});

test.each([true, false])("seats outside a residency zone cannot deny its payments (awaited: %s)", async (awaits) => {
  const found = await search((seat, request) => {
    if (seat !== "d") return Code.NotFound;
    return request <= 10 ? Code.Unavailable : undefined;
  }, awaits);
  expect(found).toEqual({ isFound: awaits, lost: 0, waiting: [] });
});

test("a message is lost once its possible holders deny it, even if other validators are unreachable", async () => {
  const found = await search((seat) => (seat === "a" ? Code.Unavailable : Code.NotFound));
  expect(found).toEqual({ isFound: false, lost: 1, waiting: [] });
});
