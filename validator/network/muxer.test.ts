import type { Stream } from "@libp2p/interface";
import { multiaddrConnectionPair } from "@libp2p/utils";
import { expect, test } from "vitest";
import { createMuxer, skipUnobservedEvents } from "./muxer.ts";

/** Returns two ends of one stream, and a function that counts the receiver's writes to the connection. */
async function streamPair(): Promise<{ outbound: Stream; inbound: Stream; answers: () => number }> {
  const [left, right] = multiaddrConnectionPair();
  const factory = createMuxer();
  const [client, server] = [factory.createStreamMuxer(left), factory.createStreamMuxer(right)];
  let answers = 0;
  left.addEventListener("message", () => {
    answers++;
  });
  const arrived = new Promise<Stream>((resolve) =>
    server.addEventListener("stream", ({ detail }) => resolve(detail), { once: true }),
  );
  const outbound = await client.createStream();
  outbound.send(Buffer.of(0));
  return { outbound, inbound: await arrived, answers: () => answers };
}

function received(stream: Stream, bytes: number): Promise<void> {
  let left = bytes;
  return new Promise((resolve) =>
    stream.addEventListener("message", ({ data }) => {
      left -= data.byteLength;
      if (left <= 0) resolve();
    }),
  );
}

test("small messages are not answered one by one", async () => {
  const { outbound, inbound, answers } = await streamPair();
  const all = received(inbound, 1_000 * 100);
  for (let i = 0; i < 1_000; i++) outbound.send(Buffer.alloc(100, i));
  await all;
  expect(answers()).toBeLessThan(5);
});

test("many windows' worth passes while the sender keeps the window full", async () => {
  const { outbound, inbound } = await streamPair();
  const megabyte = Buffer.alloc(1024 * 1024);
  const all = received(inbound, 40 * megabyte.length);
  for (let i = 0; i < 40; i++)
    if (!outbound.send(megabyte))
      await new Promise((resolve) => outbound.addEventListener("drain", resolve, { once: true }));
  await all;
});

// Messages this large spend the read budget, so the stream is paused just when its window is due to be renewed.
test.each([
  { protocol: "", header: [] },
  { protocol: "/meshsub/1.2.0", header: [0x80, 0x80, 0x10] },
  { protocol: "/validator-swarm/bulk", header: [0, 0, 4, 0] },
])("many windows' worth passes on a stream of the protocol $protocol", async ({ protocol, header }) => {
  const { outbound, inbound } = await streamPair();
  await received(inbound, 1);
  inbound.protocol = protocol;
  const message = Buffer.concat([Buffer.from(header), Buffer.alloc(256 * 1024)]);
  for (let i = 0; i < 160; i++) {
    const arrived = received(inbound, message.length);
    outbound.send(message);
    await arrived;
  }
});

test("a sent message dispatches an event only if there is a listener", async () => {
  const { outbound } = await streamPair();
  const events: string[] = [];
  const dispatch = outbound.dispatchEvent.bind(outbound);
  outbound.dispatchEvent = (event) => {
    events.push(event.type);
    return dispatch(event);
  };
  skipUnobservedEvents(outbound).send(Buffer.of(1));
  expect(events).toEqual([]);
  let isIdle = false;
  outbound.addEventListener("idle", () => {
    isIdle = true;
  });
  outbound.send(Buffer.of(2));
  expect([events, isIdle]).toEqual([["idle"], true]);
});

test("a gossip message that comes byte by byte reaches its reader in few pieces", async () => {
  const [left, right] = multiaddrConnectionPair();
  const sizes: number[] = [];
  const server = createMuxer().createStreamMuxer(right);
  const all = new Promise<void>((resolve) =>
    server.addEventListener("stream", ({ detail }) => {
      detail.protocol = "/meshsub/1.2.0";
      detail.addEventListener("message", ({ data }) => void sizes.push(data.byteLength));
      void received(detail, 5_002).then(resolve);
    }),
  );
  // Its length, 5,000, is in the first two bytes. Each byte is a frame of the first stream, which the first frame opens.
  const frames = [0x88, 0x27, ...new Uint8Array(5_000)].map((byte, i) => {
    const frame = Buffer.alloc(13, byte);
    frame.writeUInt32BE(i === 0 ? 1 : 0, 0);
    frame.writeUInt32BE(1, 4);
    frame.writeUInt32BE(1, 8);
    return frame;
  });
  left.send(Buffer.concat(frames));
  await all;
  expect(sizes).toEqual([4_096, 906]);
});

test("a frame that claims more than the window ends the connection before its bytes come", async () => {
  const [left, right] = multiaddrConnectionPair();
  createMuxer().createStreamMuxer(right);
  const arrived = new Promise((resolve) => right.addEventListener("message", resolve, { once: true }));
  const header = Buffer.alloc(12);
  header.writeUInt32BE(1, 4);
  header.writeUInt32BE(4 * 1024 * 1024 + 1, 8);
  left.send(header);
  await arrived;
  expect(right.status).toBe("aborted");
});

test("a connection ends once its peer has left 16 MiB unread", () => {
  const [, right] = multiaddrConnectionPair();
  createMuxer().createStreamMuxer(right);
  // The first megabyte is on its way, and the others wait.
  for (let i = 0; i < 17; i++) right.send(new Uint8Array(1024 * 1024));
  expect(right.status).toBe("open");
  right.send(new Uint8Array(1024 * 1024));
  expect(right.status).toBe("aborted");
});

test("answers that a peer does not read wait together, and come in order once it reads", async () => {
  const [left, right] = multiaddrConnectionPair();
  createMuxer().createStreamMuxer(right);
  const [first, answers] = [Buffer.alloc(1024 * 1024), Array.from({ length: 600 }, (_, i) => Buffer.alloc(12, i))];
  const sent = [first, ...answers, Buffer.alloc(100, 1), Buffer.alloc(12, 2)];
  const pieces: Uint8Array[] = [];
  const all = new Promise<void>((resolve) => {
    let missing = Buffer.concat(sent).length;
    left.addEventListener("message", ({ data }) => {
      for (const piece of data instanceof Uint8Array ? [data] : data) pieces.push(piece);
      missing -= data.byteLength;
      if (missing === 0) resolve();
    });
  });
  for (const bytes of sent) right.send(bytes);
  await all;
  expect(pieces.length).toBeLessThan(40);
  expect(Buffer.concat(pieces).equals(Buffer.concat(sent))).toBe(true);
});
