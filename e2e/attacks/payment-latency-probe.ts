/** A bank that sends one payment after the other and measures each from its POST to the report that it has settled. */

import { randomUUID } from "node:crypto";
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { createInterface } from "node:readline";
import { writeFile } from "../../gateway/testing/pacs008-fixtures.ts";
import { scaledNow, sleepScaled, withScaledTimeout } from "../../lib/testing/cpu-speed-clock.ts";
import { fetchContract } from "../gateways/bank-client.ts";
import { banks, type Target } from "./mtls-swarm-fixture.ts";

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

export async function openPayments({ gateway, ca, certificates }: Target): Promise<Payments> {
  // Each call opens a new connection, so that an attack which blocks new connections is noticed.
  const at = { host: "127.0.0.1", port: gateway.clients, agent: false as const, ca, ...certificates.payer };
  /** Unsettled payments by UETR. */
  const open = new Map<string, { readonly sent: number; readonly settled: (ms: number) => void }>();
  const broken = Promise.withResolvers<never>();
  broken.promise.catch(() => {});

  const path = `/institutions/${banks.payer}/reports`;
  const contract = await fetchContract(at);
  const follow = request({ ...at, path: `${path}?follow=true` }).end();
  follow.on("error", broken.reject);
  const [reports] = (await once(follow, "response")) as [IncomingMessage];
  reports.on("error", broken.reject).once("close", () => broken.reject(new Error("the reports ended")));
  const checkReport = contract("GET", path, reports.statusCode ?? 0, reports.headers["content-type"] ?? "");
  const lines = createInterface(reports).on("error", broken.reject);
  lines.on("line", (line) => {
    if (line === "") return;
    checkReport(line);
    const { uetrs, xml } = JSON.parse(line);
    const [uetr] = uetrs;
    if (!xml.includes("<GrpSts>ACSC</GrpSts>")) broken.reject(new Error(`a payment did not settle: ${xml}`));
    const payment = open.get(uetr);
    open.delete(uetr);
    payment?.settled(scaledNow() - payment.sent);
  });

  /** Resolves when the payment has settled; rejects when it is refused. */
  async function pay(): Promise<number> {
    const uetr = randomUUID();
    const now = new Date().toISOString();
    const body = writeFile({
      messageId: uetr.replaceAll("-", ""),
      creationTime: now,
      payments: [{ uetr, amount: "1.00", date: now.slice(0, 10) }],
    });
    const { promise, resolve } = Promise.withResolvers<number>();
    open.set(uetr, { sent: scaledNow(), settled: resolve });
    const post = request({ ...at, method: "POST", path: "/iso20022", headers: { "content-type": "application/xml" } });
    const [answer] = (await once(post.end(body), "response")) as [IncomingMessage];
    answer.resume();
    if (answer.statusCode !== 202) throw new Error(`a payment was refused: ${answer.statusCode}`);
    return promise;
  }

  return {
    async send(forMs) {
      const sent: Promise<number>[] = [];
      for (const until = scaledNow() + forMs; scaledNow() < until; await sleepScaled(intervalMs)) {
        const payment = pay();
        payment.catch(broken.reject);
        sent.push(payment);
      }
      const late = () => `${open.size} of ${sent.length} payments have not settled`;
      return withScaledTimeout(settleTimeoutMs, late, Promise.race([Promise.all(sent), broken.promise]));
    },
    close: () => void follow.destroy(),
  };
}
