/** Denial-of-service attacks by unauthorized clients and by banks. Dropped connections are reopened immediately. */

import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { connect as connectHttp2 } from "node:http2";
import { request } from "node:https";
import { connect, type Socket } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { connect as connectTls } from "node:tls";
import type { LARGE_FILES } from "../../../gateway/testing/large-files.ts";
import type { Issued } from "../../../lib/testing/certificates.ts";
import { AdminService } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { expectStep } from "./attack-steps.ts";
import {
  type Attack,
  abortHandshakes,
  buildAttackerFile,
  type Connection,
  holdConnections,
  holdSecuredConnections,
  host,
  recordClientHello,
  rejectedFiles,
  retryAfterMs,
  settlingFiles,
  unreadTimeoutMs,
} from "./attack-tools.ts";
import { grpcAttacks } from "./grpc-attacks.ts";
import { banks, type Target } from "./target.ts";

/** Legitimate load rather than an attack: it competes for CPU, so other payments' tail latency grows. */
export const LARGEST_FILES = "a bank's largest files, which settle";

export const attacks: Readonly<Record<string, Attack>> = {
  "silent connections to every port of a validator": ({ validators: [first] }) =>
    Promise.all(
      [first!.rpc, first!.metrics, first!.p2p].map((port) => holdConnections(100, () => connect(port, host))),
    ),
  "2,100 silent connections to the gateway": ({ gateway }) =>
    holdConnections(2_100, () => connect(gateway.clients, host)),
  "256 silent and idle connections where gateways reach a validator": ({ validators: [first], ca, certificates }) =>
    Promise.all([
      holdConnections(128, () => connect(first!.rpc, host)),
      holdConnections(128, () => connectHttp2(`https://${host}:${first!.rpc}`, { ca, ...certificates.attacker })),
    ]),
  "connections that end in the middle of a handshake": async ({ validators: [first], gateway }) => {
    const hello = await recordClientHello();
    await Promise.all([
      abortHandshakes(first!.rpc, hello),
      abortHandshakes(gateway.clients, hello),
      abortHandshakes(first!.p2p, "\x13/multistream/1.0.0\n\x0b/tls/1.0.0\n"),
    ]);
  },
  "a bank's huge files": async (target) => {
    const half = rejectedFiles.length / 2;
    void uploadForever(target, rejectedFiles);
    void uploadForever(target, [...rejectedFiles.slice(half), ...rejectedFiles.slice(0, half)]);
  },
  "a bank's slow uploads and huge files": async (target) => {
    for (let i = 0; i < 16; i++) void slowUpload(target);
    void uploadForever(target, rejectedFiles);
  },
  "a bank's idle feed readers": (target) => {
    const following = expectStep("feeds followed");
    const path = `/institutions/${banks.attacker}/feed?follow=true`;
    const follow = () =>
      request({ ...clientOf(target), path })
        .on("response", (response) => response.pause().statusCode === 200 && following())
        .end();
    return holdConnections(256, follow, retryAfterMs);
  },
  "clients that never read their responses": async (target) => {
    const { validators, gateway, ca, certificates } = target;
    const scrape = () => {
      const socket = connect(validators[0]!.metrics, host);
      // A socket that is not read does not notice that the server closed it.
      socket.setTimeout(unreadTimeoutMs, () => socket.destroy());
      return pipelineRequests(socket, "/metrics", 8);
    };
    await holdConnections(100, scrape, retryAfterMs);
    const file = buildAttackerFile(settlingFiles[0]!, maxFileBytes / 3, "UNREAD");
    const [answer] = (await once(startUpload(target).end(file), "response")) as [IncomingMessage];
    answer.resume();
    if (answer.statusCode !== 200) throw new Error(`the file whose report is to stay unread got ${answer.statusCode}`);
    const dial = () => {
      const socket = connectTls({ host, port: gateway.clients, ca, ...certificates.attacker });
      return pipelineRequests(socket, "/messages/UNREAD", 8);
    };
    await holdSecuredConnections(2_048, dial, "secureConnect", retryAfterMs);
  },
  "unauthorized certificates that occupy watch slots": async ({ validators, ca, certificates }) => {
    const answered = expectStep("watch calls answered", 64);
    const dial = (rpc: number) => openStatusWatch(rpc, ca, certificates.stranger, answered);
    // No slot is occupied before the handshakes, and the attacker's half of them runs on the swarm's cores.
    await Promise.all(validators.map(({ rpc }) => holdSecuredConnections(64, () => dial(rpc), "connect")));
  },
  ...grpcAttacks,
  // Runs last, because its payments keep settling after the uploads stop.
  [LARGEST_FILES]: async (target) => void uploadForever(target, settlingFiles, [202], { prefer: "respond-async" }),
};

/** Pipelines `count` requests and never reads the responses. */
function pipelineRequests(socket: Socket, path: string, count: number): Connection {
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

const startUpload = (target: Target, headers = {}) =>
  request({
    ...clientOf(target),
    method: "POST",
    path: "/iso20022",
    headers: { "content-type": "application/xml", ...headers },
  }).on("error", () => {});

/** Just below the largest file that gateways accept, bytes. */
const maxFileBytes = 60 * 1024 * 1024;

/** Statuses that refuse a file for its content or for the bank's quota, and not for the request's path or caller. */
const refusals = [400, 413, 422, 429];

/** Uploads files of these kinds in turn. One must be answered with one of `statuses`. */
async function uploadForever(
  target: Target,
  kinds: readonly (typeof LARGE_FILES)[string][],
  statuses = refusals,
  headers = {},
): Promise<never> {
  const processed = expectStep("large files answered");
  for (let at = 0; ; at++) {
    const file = buildAttackerFile(kinds[at % kinds.length]!, maxFileBytes, `ILL-${process.pid}-${at}`);
    const sent = startUpload(target, headers);
    const closed = new Promise((resolve) => sent.once("close", resolve));
    sent.on("response", (response) => statuses.includes(response.resume().statusCode ?? 0) && processed());
    sent.end(file);
    await closed;
  }
}

/** Uploads a byte now and then, until the connection is cut off. */
async function slowUpload(target: Target): Promise<never> {
  const written = expectStep("slow uploads begun");
  for (;;) {
    const sent = startUpload(target);
    while (!sent.destroyed) {
      sent.write("<", (error) => error || written());
      await delay(1_000);
    }
  }
}

function openStatusWatch(rpc: number, ca: string, certificate: Issued, onAnswer: () => void): Connection {
  const session = connectHttp2(`https://${host}:${rpc}`, { ca, ...certificate });
  const path = `/${AdminService.typeName}/${AdminService.method.watchStatus.name}`;
  const body = Buffer.from([0, 0, 0, 0, 0]);
  session.on("connect", () => {
    const headers = { ":method": "POST", ":path": path, "content-type": "application/connect+proto" };
    session
      .request(headers)
      .on("response", (answer) => answer[":status"] !== 404 && onAnswer())
      .on("error", () => {})
      .resume()
      .end(body);
  });
  return session;
}
