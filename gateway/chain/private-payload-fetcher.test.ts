/** Payments of a block are fetched together, from any validators that serve them correctly. */
import { Code, ConnectError } from "@connectrpc/connect";
import { expect, test } from "vitest";
import type { Validator } from "../../client/validator-pool.ts";
import { bytesEqual, toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { hashEntry } from "../../protocol/codec/payment-bundle.ts";
import { entryLength, writeRecord } from "../../protocol/codec/payment-message.ts";
import { encodePrivatePayload, privateLeaf } from "../../protocol/codec/private-payload.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import type { GetPrivateResponse } from "../../protocol/proto/validator/v1/validator_pb.js";
import { fetchMessages } from "./private-payload-fetcher.ts";

const payments = Array.from({ length: 5 }, (_, amount) => {
  const item = { salt: new Uint8Array(16), content: Buffer.from(`payment ${amount}`) };
  const entry = new Uint8Array(entryLength);
  const commitment = privateLeaf(item, sha256);
  const accounts = { debtor: 0, creditor: 1, amount, currency: 978, valueDate: 0 };
  writeRecord(entry, 0, { uetr: new Uint8Array(16), ...accounts, commitment });
  return { message: hashEntry(entry), height: 1, signed: entry, content: encodePrivatePayload([item]) };
});
type Payment = (typeof payments)[number];

const requestSizes: number[] = [];
function validator(seat: string, serve: (held: readonly Payment[]) => readonly Payment[]): Validator {
  const getPrivate = async ({ messages }: { readonly messages: readonly Uint8Array[] }) => {
    requestSizes.push(messages.length);
    const served = serve(payments.filter(({ message }) => messages.some((name) => bytesEqual(name, message))));
    if (served.length === 0) throw new ConnectError("none of it here", Code.NotFound);
    return { contents: served.map(({ content }) => content), signed: served.map(({ signed }) => signed) };
  };
  return { seat, client: { getPrivate: getPrivate as unknown as () => Promise<GetPrivateResponse> } as never };
}

async function fetchFrom(...validators: readonly Validator[]) {
  requestSizes.length = 0;
  const { opened, absentAt } = await fetchMessages(validators, payments, 1_000);
  const contents = payments.map(({ message }) => opened.get(toHex(message))?.items?.[0]?.content);
  return { contents: contents.map((content) => content && Buffer.from(content).toString()), absentAt: [...absentAt] };
}
const honest = validator("honest", (held) => held);
const all = payments.map((_, at) => `payment ${at}`);

test("one request fetches all; messages that do not fit the response are requested again, even one at a time", async () => {
  expect((await fetchFrom(validator("a", (held) => held))).contents).toEqual(all);
  expect(requestSizes).toEqual([5]);
  expect((await fetchFrom(validator("a", (held) => held.slice(-1)))).contents).toEqual(all);
  expect(requestSizes).toEqual([5, 4, 3, 2, 1]);
});

test("messages that a validator has passed over are asked for last", async () => {
  const requests: number[][] = [];
  // It has only the payments 1, 3 and 4, and time for one in each answer.
  async function getPrivate({ messages }: { readonly messages: readonly Uint8Array[] }) {
    requests.push(messages.map((name) => payments.findIndex(({ message }) => bytesEqual(name, message))));
    const served = payments[requests.at(-1)!.find((at) => at !== 0 && at !== 2) ?? -1];
    if (served === undefined) throw new ConnectError("none of it here", Code.NotFound);
    return { contents: [served.content], signed: [served.signed] };
  }
  const { contents } = await fetchFrom({ seat: "a", client: { getPrivate } as never });
  expect(contents).toEqual([undefined, all[1], undefined, all[3], all[4]]);
  expect(requests.map((one) => one.join(""))).toEqual(["01234", "2340", "402", "02"]);
});

test("a seat with two validators denies a message only if both do", async () => {
  const [away, empty] = [Code.Unavailable, Code.NotFound].map((code) =>
    validator("a", () => {
      throw new ConnectError("none of it here", code);
    }),
  );
  expect((await fetchFrom(away!, empty!)).absentAt).toEqual([]);
  expect((await fetchFrom(empty!, empty!)).absentAt).toEqual(["a"]);
});

test("a missing or forged message is fetched from another validator; seats that deny the rest are listed", async () => {
  const [first, second] = payments as [Payment, Payment];
  const forging = validator("forging", (held) =>
    held.map((one) => (one === first ? { ...one, content: second.content } : one)),
  );
  const lacking = validator("lacking", (held) => held.filter((one) => one !== second && one !== first));
  expect(await fetchFrom(forging, lacking)).toEqual({ contents: [undefined, ...all.slice(1)], absentAt: ["lacking"] });
  expect((await fetchFrom(lacking, forging, honest)).contents).toEqual(all);
});

test("only one request waits for an unresponsive validator: later ones try the others first", async () => {
  const silent = validator("silent", () => {
    throw new ConnectError("no answer", Code.DeadlineExceeded);
  });
  for (const requests of [2, 1]) {
    expect((await fetchFrom(silent, honest)).contents).toEqual(all);
    expect(requestSizes).toHaveLength(requests);
  }
});
