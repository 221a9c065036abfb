/** What the attacks on both transports share. */
import { type EventEmitter, once } from "node:events";
import { connect, type Socket } from "node:net";
import { duplexPair } from "node:stream";
import { setTimeout as delay } from "node:timers/promises";
import { connect as connectTls } from "node:tls";
import { LARGE_FILES } from "../../../gateway/testing/large-files.ts";
import { expectStep } from "./attack-steps.ts";
import { banks, type Target } from "./target.ts";

export const host = "127.0.0.1";
/** Delays before reconnecting, before retrying a throttled request, and before abandoning unread responses. */
const reconnectDelayMs = 20;
export const retryAfterMs = 1_000;
export const unreadTimeoutMs = 10_000;

/** Large files of which some payments settle; the others are refused. */
const settlingKinds = new Set([
  "payments",
  "payments with all the details there is room for",
  "payments with the longest remittance",
  "payments of which every other is refused",
  "payments without a reference",
  "deadlines, another for each payment",
]);
export const settlingFiles = [...settlingKinds].map((kind) => LARGE_FILES[kind]!);
export const rejectedFiles = Object.keys(LARGE_FILES).flatMap((kind) =>
  settlingKinds.has(kind) ? [] : LARGE_FILES[kind]!,
);

/** Resolves when the attack is in full effect. */
export type Attack = (target: Target) => Promise<unknown>;

export type Connection = EventEmitter;

/** Keeps that many connections open at all times. */
export async function holdConnections(
  count: number,
  dial: () => Connection,
  delayMs = reconnectDelayMs,
): Promise<void> {
  const connected = expectStep("connections made", count);
  const openConnection = () => {
    const connection = dial();
    connection.on("error", () => {});
    // A request connects through its socket.
    connection.once("connect", connected).once("socket", (socket: Socket) => socket.once("connect", connected));
    connection.once("close", () => setTimeout(openConnection, delayMs));
  };
  for (let i = 0; i < count; i++) {
    openConnection();
    // Without pauses a burst would only fill the port's backlog.
    if (i % 50 === 49) await delay(reconnectDelayMs);
  }
}

/** Like `holdConnections`, and resolves once the first connections have ended their handshakes with this event. */
export async function holdSecuredConnections(
  count: number,
  dial: () => Connection,
  event: "secureConnect" | "connect",
  delayMs?: number,
): Promise<void> {
  const handshakes: Promise<unknown>[] = [];
  const dialWatched = () => {
    const connection = dial();
    if (handshakes.length < count) handshakes.push(once(connection, event).catch(() => {}));
    return connection;
  };
  await holdConnections(count, dialWatched, delayMs);
  await Promise.all(handshakes);
}

/** Returns the first message of a TLS client. A TLS socket takes over its TCP socket, which then emits no data. */
export async function recordClientHello(): Promise<Buffer> {
  const [socket, server] = duplexPair();
  const client = connectTls({ socket });
  const [hello] = await once(server, "data");
  client.destroy();
  return hello;
}

export const buildAttackerFile = (make: (typeof LARGE_FILES)[string], bytes: number, messageId: string): Buffer =>
  Buffer.from(make(bytes, messageId).toString().replaceAll(banks.payer, banks.attacker));

export const abortHandshakes = (port: number, hello: string | Buffer) => {
  const answered = expectStep(`handshakes aborted on port ${port}`, 8);
  return holdConnections(8, () => {
    const socket = connect(port, host);
    socket.write(hello);
    // The server has answered the hello and waits for the rest of the handshake.
    return socket.once("data", answered).once("data", () => socket.resetAndDestroy());
  });
};
