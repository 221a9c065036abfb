import type { Stream } from "@libp2p/interface";
import { expect, test } from "vitest";
import type { StreamProtocol } from "../../driver/io-interfaces.ts";
import { createFrameReader, encodeFrameHeader, frameHeaderLength } from "../frames.ts";
import { defaultNetworkLimits as limits } from "../limits.ts";
import { createSession, type SessionOptions } from "./session.ts";

/** A stream to a peer that takes every byte, or none (`read` is absent). */
function streamTo(read?: (bytes: Uint8Array) => void): Stream {
  const send = (bytes: Uint8Array) => {
    read?.(bytes);
    return read !== undefined;
  };
  return Object.assign(new EventTarget(), { writeBufferLength: 0, send, abort() {} }) as unknown as Stream;
}

test("while large data waits for a peer it gets no other large answers, but still small ones", async () => {
  const answers = new Map<number, string>();
  const reader = createFrameReader(1_000, ({ kind, correlation }) => void answers.set(correlation, kind));
  const urgent = streamTo((bytes) => void reader.push(bytes));
  const options: Partial<SessionOptions> = {
    limits,
    handleRequest: async () => new Uint8Array(1),
    closed() {},
  };
  const session = createSession(urgent, streamTo(), options as SessionOptions);
  for (let i = 0; i < 3; i++) void session.request("batch", new Uint8Array(7 << 20), 60_000);
  const asked: StreamProtocol[] = ["batch", "fetch-signed", "fetch-blocks", "fetch-batches", "fetch-checkpoint"];
  for (const [correlation, protocol] of asked.entries()) {
    const data = new Uint8Array(frameHeaderLength);
    encodeFrameHeader(data, { kind: "request", correlation, protocol }, 0);
    urgent.dispatchEvent(Object.assign(new Event("message"), { data }));
  }
  await expect.poll(() => answers.size).toBe(asked.length);
  const kinds = asked.map((_, correlation) => answers.get(correlation));
  expect(kinds).toEqual(["response", "response", "response", "error", "error"]);
  session.close();
});

const quiet: Partial<SessionOptions> = {
  limits,
  closed() {},
};

function arrive(at: Stream, frame: Parameters<typeof encodeFrameHeader>[1]): void {
  const data = new Uint8Array(frameHeaderLength);
  encodeFrameHeader(data, frame, 0);
  at.dispatchEvent(Object.assign(new Event("message"), { data }));
}

test("a request that a later release added is refused, and is no fault of the peer", () => {
  const answers: string[] = [];
  const reader = createFrameReader(1_000, ({ kind, payload }) => {
    answers.push(`${kind}: ${Buffer.from(payload.subarray(1))}`);
  });
  const urgent = streamTo((bytes) => void reader.push(bytes));
  const onViolation = (reason: string) => void answers.push(reason);
  const session = createSession(urgent, streamTo(), { ...quiet, onViolation } as SessionOptions);
  arrive(urgent, { kind: "request", correlation: 1, protocol: "unknown" });
  expect(answers).toEqual(["error: an unknown request"]);
  session.close();
});

test("a peer is pinged again although a ping, or the answer to it, was lost in a full queue", () => {
  const pings: number[] = [];
  let measured = 0;
  const reader = createFrameReader(1_000, ({ correlation }) => void pings.push(correlation));
  const urgent = streamTo((bytes) => void reader.push(bytes));
  const roundTrip = () => void measured++;
  const session = createSession(urgent, streamTo(), { ...quiet, roundTrip } as SessionOptions);
  for (let i = 0; i < 3; i++) session.ping();
  expect(pings).toHaveLength(3);
  arrive(urgent, { kind: "pong", correlation: pings[1] ?? 0, protocol: "none" });
  expect(measured).toBe(1);
  session.close();
});

test("a peer that sends pings and reads no answer takes little memory", () => {
  const urgent = streamTo();
  const session = createSession(urgent, streamTo(), quiet as SessionOptions);
  for (let i = 0; i < 70_000; i++) arrive(urgent, { kind: "ping", correlation: i, protocol: "none" });
  expect(session.queuedBytes, "answers piled up").toBeGreaterThan(60_000 * frameHeaderLength);
  expect(session.queuedBytes).toBeLessThanOrEqual(64 * 1024 * frameHeaderLength);
  session.close();
});
