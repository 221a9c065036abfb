/** A bank that sends payments over HTTP and gRPC in turn, and measures each until that transport reports it settled. */

import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { connect } from "node:http2";
import { request } from "node:https";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { openFeed, openSubmission } from "../../../gateway/testing/grpc-client.ts";
import { parseContract } from "../../../gateway/testing/openapi-client.ts";
import { scaledNow, sleepScaled, withHangLimit } from "../../../lib/testing/cpu-speed-clock.ts";
import { Feed, Outcome } from "../../../protocol/proto/gateway/v1/gateway_pb.js";
import { paymentFile } from "../../../testkit/bank/payments.ts";
import { banks, type Target } from "./target.ts";

export interface Payments {
  /**
   * Sends payments for `forMs`, waits until all have settled, and returns their latencies. All in ms of scaled time.
   */
  readonly send: (forMs: number) => Promise<readonly number[]>;
  readonly close: () => void;
}

/** Ten payments a second. */
const intervalMs = 100;
/** Time for the last payments to settle. */
const settleTimeoutMs = 60_000;

/** Each `submit` opens a new connection, so that an attack which blocks new connections is noticed. */
interface Transport {
  /** Rejects unless the document is accepted. */
  readonly submit: (xml: string) => Promise<void>;
  readonly close: () => void;
}

type OpenTransport = (
  target: Target,
  onReport: (uetr: string, xml: string) => void,
  fail: (error: Error) => void,
) => Promise<Transport>;

const openHttp: OpenTransport = async ({ gateway, ca, certificates }, onReport, fail) => {
  const at = { host: "127.0.0.1", port: gateway.clients, agent: false as const, ca, ...certificates.payer };
  const path = `/institutions/${banks.payer}/reports`;
  const [document] = await once(request({ ...at, path: "/openapi.json" }).end(), "response");
  const contract = parseContract(await text(document));
  const follow = request({ ...at, path: `${path}?follow=true` }).end();
  follow.on("error", fail);
  const [reports] = (await once(follow, "response")) as [IncomingMessage];
  reports.on("error", fail).once("close", () => fail(new Error("the reports ended")));
  const checkReport = contract("GET", path, reports.statusCode ?? 0, reports.headers["content-type"] ?? "");
  const lines = createInterface(reports).on("error", fail);
  lines.on("line", (line) => {
    if (line === "") return;
    checkReport(line);
    const { uetrs, xml } = JSON.parse(line);
    onReport(uetrs[0], xml);
  });
  async function submit(body: string): Promise<void> {
    const post = request({ ...at, method: "POST", path: "/iso20022", headers: { "content-type": "application/xml" } });
    const [answer] = (await once(post.end(body), "response")) as [IncomingMessage];
    answer.resume();
    if (answer.statusCode !== 200) throw new Error(`a payment was refused: ${answer.statusCode}`);
  }
  return { submit, close: () => void follow.destroy() };
};

const openGrpc: OpenTransport = async ({ gateway, ca, certificates }, onReport, fail) => {
  const dial = () => connect(`https://127.0.0.1:${gateway.grpc}`, { ca, ...certificates.payer }).on("error", fail);
  const following = dial();
  const reports = openFeed(following, Feed.REPORTS);
  while (!(await reports.next()).caughtUp);
  async function follow(): Promise<never> {
    for (;;)
      for (const { uetrs, xml } of (await reports.next()).entries) onReport(uetrs[0]!, Buffer.from(xml).toString());
  }
  follow().catch(fail);
  async function submit(xml: string): Promise<void> {
    const session = dial();
    const { outcome } = await openSubmission(session).ask({ xml });
    session.destroy();
    if (outcome !== Outcome.ACCEPTED) throw new Error(`a payment was refused: ${Outcome[outcome]}`);
  }
  return { submit, close: () => following.destroy() };
};

export async function openPayments(target: Target): Promise<Payments> {
  /** Unsettled payments by transport and UETR. */
  const open = new Map<string, { readonly sent: number; readonly settled: (ms: number) => void }>();
  const broken = Promise.withResolvers<never>();
  broken.promise.catch(() => {});

  const onReport = (via: number) => (uetr: string, xml: string) => {
    if (!xml.includes("<GrpSts>ACSC</GrpSts>")) broken.reject(new Error(`a payment did not settle: ${xml}`));
    const payment = open.get(`${via} ${uetr}`);
    open.delete(`${via} ${uetr}`);
    payment?.settled(scaledNow() - payment.sent);
  };
  const transports = await Promise.all(
    [openHttp, openGrpc].map((start, via) => start(target, onReport(via), broken.reject)),
  );

  /** Resolves when the payment has settled; rejects when it is refused. */
  async function pay(via: number): Promise<number> {
    const { uetrs, xml } = paymentFile(banks.payer, banks.payee);
    const { promise, resolve } = Promise.withResolvers<number>();
    open.set(`${via} ${uetrs[0]}`, { sent: scaledNow(), settled: resolve });
    await transports[via]!.submit(xml);
    return promise;
  }

  return {
    async send(forMs) {
      const sent: Promise<number>[] = [];
      for (const until = scaledNow() + forMs; scaledNow() < until; await sleepScaled(intervalMs)) {
        const payment = pay(sent.length % transports.length);
        payment.catch(broken.reject);
        sent.push(payment);
      }
      const late = () => `${open.size} of ${sent.length} payments have not settled`;
      return withHangLimit(settleTimeoutMs, late, Promise.race([Promise.all(sent), broken.promise]));
    },
    close() {
      for (const each of transports) each.close();
    },
  };
}
