/** Attacks by strangers and by banks. A connection that is cut off is opened again at once. */

import { type EventEmitter, once } from "node:events";
import type { IncomingMessage } from "node:http";
import { connect as connectHttp2 } from "node:http2";
import { request } from "node:https";
import { connect, type Socket } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { connect as connectTls } from "node:tls";
import { LARGE_FILES } from "../../gateway/testing/large-files.ts";
import type { Issued } from "../../lib/testing/certificates.ts";
import { AdminService } from "../../protocol/proto/validator/v1/validator_pb.js";
import { banks, type Target } from "./swarm.ts";

const host = "127.0.0.1";
/**
 * Pauses before a connection that was cut off is opened again, before a request that has to come later is repeated, and
 * before answers that nobody reads are given up, ms.
 */
const returnMs = 20;
const toldMs = 1_000;
const unreadMs = 10_000;

/** Large files of which some payments settle; the others are refused. */
const settling = new Set([
  "payments",
  "payments with all the details there is room for",
  "payments with the longest remittance",
  "payments of which every other is refused",
  "payments without a reference",
  "deadlines, another for each payment",
]);
const settled = [...settling].map((kind) => LARGE_FILES[kind]!);
const refused = Object.keys(LARGE_FILES).flatMap((kind) => (settling.has(kind) ? [] : LARGE_FILES[kind]!));

/** Resolves when the attack is in full effect. */
type Attack = (target: Target) => Promise<unknown>;

/** This is use, not an attack: these payments need the processors as much as the others, whose tail so grows. */
export const LARGEST_FILES = "a bank's largest files, which settle";

export const attacks: Readonly<Record<string, Attack>> = {
  "silent connections to every port of a validator": ({ validators: [first] }) =>
    Promise.all([first!.rpc, first!.metrics, first!.p2p].map((port) => hold(100, () => connect(port, host)))),
  "2,100 silent connections to the gateway": ({ gateway }) => hold(2_100, () => connect(gateway.clients, host)),
  "256 silent and idle connections where gateways reach a validator": ({ validators: [first], ca, certificates }) =>
    Promise.all([
      hold(128, () => connect(first!.rpc, host)),
      hold(128, () => connectHttp2(`https://${host}:${first!.rpc}`, { ca, ...certificates.attacker })),
    ]),
  "connections that end in the middle of a handshake": async ({ validators: [first], gateway, ca }) => {
    const handshake = (port: number) => () => {
      const socket = connect(port, host);
      // The server has answered the hello and waits for the rest of the handshake.
      socket.once("data", () => socket.resetAndDestroy());
      connectTls({ socket, ca }).on("error", () => {});
      return socket;
    };
    const negotiation = () => {
      const socket = connect(first!.p2p, host);
      socket.write("\x13/multistream/1.0.0\n\x0b/tls/1.0.0\n");
      return socket.once("data", () => socket.resetAndDestroy());
    };
    await Promise.all([handshake(first!.rpc), handshake(gateway.clients), negotiation].map((dial) => hold(8, dial)));
  },
  "a bank's huge files": async (target) => {
    const half = refused.length / 2;
    void uploadForEver(target, refused);
    void uploadForEver(target, [...refused.slice(half), ...refused.slice(0, half)]);
  },
  "a bank's slow uploads and huge files": async (target) => {
    for (let i = 0; i < 16; i++) void slowUpload(target);
    void uploadForEver(target, refused);
  },
  "a bank's idle feed readers": (target) =>
    hold(
      256,
      () => {
        const path = `/institutions/${banks.attacker}/feed?follow=true`;
        return request({ ...clientOf(target), path })
          .on("response", (response) => response.pause())
          .end();
      },
      toldMs,
    ),
  "clients that ask and do not read": async (target) => {
    const { validators, gateway, ca, certificates } = target;
    const scrape = () => {
      const socket = connect(validators[0]!.metrics, host);
      // Whoever does not read does not notice either that the connection was cut off.
      socket.setTimeout(unreadMs, () => socket.destroy());
      return ask(socket, "/metrics", 8);
    };
    await hold(100, scrape, toldMs);
    const file = fileOf(settled[0]!, largest / 3, "UNREAD");
    const [answer] = (await once(upload(target).end(file), "response")) as [IncomingMessage];
    answer.resume();
    const secured: Promise<unknown>[] = [];
    const dial = () => {
      const socket = connectTls({ host, port: gateway.clients, ca, ...certificates.attacker });
      secured.push(once(socket, "secureConnect").catch(() => {}));
      return ask(socket, "/messages/UNREAD", 8);
    };
    await hold(2_048, dial, toldMs);
    await Promise.all(secured);
  },
  "a stranger's certificate in watchers' places": async ({ validators, ca, certificates }) => {
    await Promise.all(validators.map(({ rpc }) => hold(64, () => watch(rpc, ca, certificates.stranger))));
  },
  // Last, because payments still settle when the files end.
  [LARGEST_FILES]: async (target) => void uploadForEver(target, settled),
};

type Held = EventEmitter;

/** Keeps that many connections open at all times. */
async function hold(count: number, dial: () => Held, pauseMs = returnMs): Promise<void> {
  const one = () => {
    const held = dial();
    held.on("error", () => {});
    held.once("close", () => setTimeout(one, pauseMs));
  };
  for (let i = 0; i < count; i++) {
    one();
    // Without pauses a burst would only fill the port's backlog.
    if (i % 50 === 49) await delay(returnMs);
  }
}

/** Sends that many requests at once and reads no answer. */
function ask(socket: Socket, path: string, count: number): Held {
  socket.write(`GET ${path} HTTP/1.1\r\nHost: swarm\r\nAccept: application/xml\r\n\r\n`.repeat(count));
  return socket.pause();
}

const clientOf = ({ gateway, ca, certificates }: Target) => ({
  host,
  port: gateway.clients,
  agent: false as const,
  ca,
  ...certificates.attacker,
});

const upload = (target: Target) =>
  request({
    ...clientOf(target),
    method: "POST",
    path: "/iso20022",
    headers: { "content-type": "application/xml" },
  }).on("error", () => {});

/** Just below the largest file that gateways accept, bytes. */
const largest = 60 * 1024 * 1024;

const fileOf = (make: (typeof LARGE_FILES)[string], bytes: number, messageId: string): Buffer =>
  Buffer.from(make(bytes, messageId).toString().replaceAll(banks.payer, banks.attacker));

async function uploadForEver(target: Target, kinds: readonly (typeof LARGE_FILES)[string][]): Promise<never> {
  for (let at = 0; ; at++) {
    const file = fileOf(kinds[at % kinds.length]!, largest, `ILL-${process.pid}-${at}`);
    const sent = upload(target);
    const over = new Promise((resolve) => sent.once("close", resolve));
    sent.on("response", (response) => response.resume());
    sent.end(file);
    await over;
  }
}

/** Uploads a byte now and then, until the connection is cut off. */
async function slowUpload(target: Target): Promise<never> {
  for (;;) {
    const sent = upload(target);
    while (!sent.destroyed) {
      sent.write("<");
      await delay(1_000);
    }
  }
}

function watch(rpc: number, ca: string, who: Issued): Held {
  const session = connectHttp2(`https://${host}:${rpc}`, { ca, ...who });
  const path = `/${AdminService.typeName}/${AdminService.method.watchStatus.name}`;
  const body = Buffer.from([0, 0, 0, 0, 0]);
  session.on("connect", () => {
    const headers = { ":method": "POST", ":path": path, "content-type": "application/connect+proto" };
    session
      .request(headers)
      .on("error", () => {})
      .resume()
      .end(body);
  });
  return session;
}
