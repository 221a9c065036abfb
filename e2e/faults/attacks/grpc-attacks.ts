/** Attacks on the gateway's gRPC port: those on its HTTP port in their gRPC form, and those that HTTP/2 adds. */
import { type ClientHttp2Session, connect as connectHttp2 } from "node:http2";
import { connect } from "node:net";
import { connect as connectTls } from "node:tls";
import { Code } from "@connectrpc/connect";
import { encodeEnvelope } from "@connectrpc/connect/protocol";
import { frameDocuments, openFeed, openSubmission } from "../../../gateway/testing/grpc-client.ts";
import { DocumentService, Feed } from "../../../protocol/proto/gateway/v1/gateway_pb.js";
import { expectStep } from "./attack-steps.ts";
import {
  type Attack,
  abortHandshakes,
  buildAttackerFile,
  holdConnections,
  host,
  recordClientHello,
  rejectedFiles,
  retryAfterMs,
} from "./attack-tools.ts";
import type { Target } from "./target.ts";

/** Just below the largest message that gateways accept, bytes. */
const maxMessageBytes = 4_000_000;
const emptyDocuments = frameDocuments(Array(1_000).fill({ xml: "" }));

export const grpcAttacks: Readonly<Record<string, Attack>> = {
  "gRPC: silent, aborted and unauthorized connections": async (target) => {
    const denied = expectStep("calls denied", 64);
    await holdConnections(64, () => {
      const session = dial(target, "stranger");
      void openFeed(session, Feed.REPORTS).status.then((code) => code === Code.PermissionDenied && denied());
      return session;
    });
    await abortHandshakes(target.gateway.grpc, await recordClientHello());
    await holdConnections(1_000, () => connect(target.gateway.grpc, host), retryAfterMs);
  },
  "gRPC: a bank's huge, tiny and amplifying messages": async (target) => {
    const huge = rejectedFiles
      .map((kind, at) => frameDocuments([{ xml: buildAttackerFile(kind, maxMessageBytes, `ILL-${at}`).toString() }]))
      .filter(({ length }) => length < 2 ** 22);
    const session = dial(target);
    flood(session, huge).on("data", expectStep("huge documents answered"));
    flood(session, [emptyDocuments]).on("data", expectStep("empty documents answered"));
    flood(session, [Buffer.alloc(50_000)]).on("drain", expectStep("empty messages sent"));
    const amplifying = encodeEnvelope(0, Buffer.alloc(maxMessageBytes, "0a00", "hex"));
    const refused = expectStep("messages of two million documents refused");
    setInterval(async () => {
      const { stream, status } = openSubmission(session);
      stream.resume().end(amplifying);
      if ((await status) === Code.ResourceExhausted) refused();
    }, retryAfterMs);
  },
  "gRPC: a bank's slow messages, idle feeds and unread results": async (target) => {
    const [opened, refused] = [expectStep("calls opened", 64), expectStep("calls above the quota refused")];
    const announced = encodeEnvelope(0, Buffer.alloc(maxMessageBytes)).subarray(0, 5);
    await holdConnections(32, () => {
      const session = dial(target, "attacker", 0);
      flood(session, [emptyDocuments]).on("response", opened);
      const slow = openSubmission(session).stream.on("response", opened);
      slow.write(announced);
      setInterval(() => slow.writable && slow.write("<"), 1_000);
      for (let i = 0; i < 6; i++)
        void openFeed(session, Feed.DELIVERIES).status.then((code) => code === Code.ResourceExhausted && refused());
      return session;
    });
  },
  "gRPC: rapid resets, and floods of PING, SETTINGS and CONTINUATION frames": async ({ gateway, ca, certificates }) => {
    for (const [name, frameAt] of Object.entries(frameFloods)) {
      const frames = Buffer.concat([PREFACE, ...Array.from({ length: 20_000 }, (_, at) => frameAt(at))]);
      const [answered, cut] = [expectStep(`${name}: connections accepted`), expectStep(`${name}: connections cut`)];
      const open = () => {
        const socket = connectTls({ host, port: gateway.grpc, ca, ...certificates.attacker, ALPNProtocols: ["h2"] });
        socket.once("data", answered).once("data", () => socket.write(frames));
        return socket.resume().on("close", cut);
      };
      await holdConnections(1, open, retryAfterMs / 4);
    }
  },
};

function dial(
  { gateway, ca, certificates }: Target,
  as: "attacker" | "stranger" = "attacker",
  initialWindowSize = 65_535,
) {
  return connectHttp2(`https://${host}:${gateway.grpc}`, {
    ca,
    ...certificates[as],
    maxSessionMemory: 100,
    settings: { initialWindowSize },
  });
}

/** Sends these bytes in turn, as fast as the gateway reads them. */
function flood(session: ClientHttp2Session, pieces: readonly Uint8Array[]) {
  const { stream } = openSubmission(session);
  let at = 0;
  const fill = () => {
    while (stream.writable && stream.write(pieces[at++ % pieces.length]));
  };
  fill();
  return stream.on("drain", fill);
}

/** RFC 9113, section 6. */
const FRAME = { headers: 1, reset: 3, settings: 4, ping: 6, continuation: 9 };
const END_HEADERS = 4;

function frame(type: number, flags: number, stream: number, payload: Uint8Array = Buffer.alloc(0)): Buffer {
  const head = Buffer.from([0, 0, payload.length, type, flags, 0, 0, 0, 0]);
  head.writeUInt32BE(stream, 5);
  return Buffer.concat([head, payload]);
}

const PREFACE = Buffer.concat([Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"), frame(FRAME.settings, 0, 0)]);

/** HPACK literals without indexing (RFC 7541, section 6.2.2). */
const callHeaders = Buffer.from(
  Object.entries({
    ":method": "POST",
    ":scheme": "https",
    ":authority": host,
    ":path": `/${DocumentService.typeName}/SubmitDocuments`,
    "content-type": "application/grpc",
  }).flatMap(([name, value]) => [0, name.length, ...Buffer.from(name), value.length, ...Buffer.from(value)]),
);

const frameFloods: Readonly<Record<string, (at: number) => Buffer>> = {
  "rapid reset": (at) =>
    at % 2 === 0
      ? frame(FRAME.headers, END_HEADERS, at + 1, callHeaders)
      : frame(FRAME.reset, 0, at, Buffer.of(0, 0, 0, 8)),
  PING: () => frame(FRAME.ping, 0, 0, Buffer.alloc(8)),
  SETTINGS: () => frame(FRAME.settings, 0, 0),
  CONTINUATION: (at) => (at === 0 ? frame(FRAME.headers, 0, 1, callHeaders) : frame(FRAME.continuation, 0, 1)),
};
