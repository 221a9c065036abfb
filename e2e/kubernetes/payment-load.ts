/**
 * A bank's client outside the cluster: sends files through the gateways, and remembers each accepted one until it has
 * settled.
 */

import { randomUUID } from "node:crypto";
import { Agent, request } from "node:https";
import { setTimeout as delay } from "node:timers/promises";
import { type Contract, parseContract } from "../../gateway/testing/openapi-client.ts";
import { writeFile } from "../../gateway/testing/pacs008-fixtures.ts";
import { scaledNow } from "../../lib/testing/cpu-speed-clock.ts";
import type { IssuedCertificate } from "../../operator/certificates/authority.ts";
import { gatewayHost } from "./production-manifest-fixture.ts";

export interface PaymentsOptions {
  /** Addresses of gateways, `address:port`; any may be down. */
  readonly gateways: readonly string[];
  /** PEM. */
  readonly ca: string;
  readonly client: IssuedCertificate;
  readonly intervalMs: number;
  readonly paymentsPerFile: number;
  /** BIC of the sending institution. */
  readonly from: string;
}

export interface Payments {
  /** Number of files accepted so far. */
  readonly accepted: () => number;
  /** Resolves, with their number, when every file accepted until now has settled. Rejects when one does not in time. */
  readonly waitForSettlement: () => Promise<number>;
  /** Stops sending; resolves when no request is under way. */
  readonly stop: () => Promise<void>;
}

interface GatewayResponse {
  /** HTTP status; 0 without an answer. */
  readonly status: number;
  readonly type: string;
  readonly text: string;
}

const requestTimeoutMs = 10_000;
const submitTimeoutMs = 180_000;
const settleTimeoutMs = 120_000;
/** Number of simultaneous status requests. */
const lookupConcurrency = 8;

export function startPayments(options: PaymentsOptions): Payments {
  const { gateways, ca, client, intervalMs, paymentsPerFile, from } = options;
  const agent = new Agent({ keepAlive: true, ca, cert: client.certificate, key: client.key, servername: gatewayHost });
  const open = new Map<string, string>();
  const inFlight = new Set<Promise<void>>();
  let accepted = 0;
  let stopped = false;
  let failure: Error | undefined;

  const call = (attempt: number, method: string, path: string, body?: string) =>
    sendChecked(agent, gateways[attempt % gateways.length] ?? "", method, path, body);

  async function submit(n: number): Promise<void> {
    const messageId = randomUUID().replaceAll("-", "");
    const uetrs = Array.from({ length: paymentsPerFile }, () => randomUUID());
    const now = new Date().toISOString();
    const date = now.slice(0, 10);
    const payments = uetrs.map((uetr) => ({ uetr, amount: "1.00", date, debtorAgent: from }));
    const body = writeFile({ messageId, creationTime: now, instructingAgent: from, payments });
    const until = scaledNow() + submitTimeoutMs;
    for (let attempt = n; scaledNow() < until; attempt++) {
      const { status, text } = await call(attempt, "POST", "/iso20022", body);
      if (status === 202) {
        open.set(messageId, uetrs.at(-1) ?? "");
        accepted++;
        return;
      }
      // Without an answer, without a quorum or with a full queue, the same bytes go to the next gateway.
      if (status !== 0 && status !== 429 && status < 500) throw new Error(`a file was refused: ${status} ${text}`);
      await delay(100);
    }
    throw new Error(`no gateway accepted a file within ${submitTimeoutMs} ms`);
  }

  const submitting = (async () => {
    const began = performance.now();
    for (let n = 0; !stopped; n++) {
      const one: Promise<void> = submit(n)
        .catch((error: Error) => {
          failure ??= error;
        })
        .finally(() => inFlight.delete(one));
      inFlight.add(one);
      await delay(Math.max(0, began + (n + 1) * intervalMs - performance.now()));
    }
  })();

  async function pollUntilSettled([messageId, uetr]: readonly [string, string], until: number): Promise<void> {
    let last = "";
    for (let attempt = 0; scaledNow() < until; attempt++) {
      const { status, text } = await call(attempt, "GET", `/payments/${uetr}`);
      last = `${status} ${text}`;
      const paymentStatus = status === 200 ? JSON.parse(text).status : undefined;
      if (paymentStatus === "ACSC") return void open.delete(messageId);
      if (paymentStatus === "RJCT") break;
      await delay(100);
    }
    throw new Error(`${messageId} was accepted and is not settled: ${last}`);
  }

  return {
    accepted: () => accepted,
    async waitForSettlement() {
      const now = [...open];
      const until = scaledNow() + settleTimeoutMs;
      const rows = Array.from({ length: lookupConcurrency }, (_, row) =>
        now.filter((__, i) => i % lookupConcurrency === row),
      );
      await Promise.all(
        rows.map(async (row) => {
          for (const each of row) await pollUntilSettled(each, until);
        }),
      );
      if (failure) throw failure;
      return now.length;
    },
    async stop() {
      stopped = true;
      await submitting;
      await Promise.all(inFlight);
      agent.destroy();
    },
  };
}

let contract: Contract | undefined;

/** Rejects for a JSON response that violates the OpenAPI document. */
async function sendChecked(agent: Agent, gateway: string, method: string, path: string, body?: string) {
  if (!contract) {
    const document = await sendRequest(agent, gateway, "GET", "/openapi.json");
    if (document.status !== 200) return document;
    contract = parseContract(document.text);
  }
  const response = await sendRequest(agent, gateway, method, path, body);
  if (response.type.includes("json")) contract(method, path, response.status, response.type)(response.text);
  return response;
}

function sendRequest(agent: Agent, gateway: string, method: string, path: string, body = ""): Promise<GatewayResponse> {
  const { promise, resolve } = Promise.withResolvers<GatewayResponse>();
  const headers = { "content-type": "application/xml", accept: "application/json" };
  const call = request(`https://${gateway}${path}`, { agent, method, headers, timeout: requestTimeoutMs });
  const none = () => resolve({ status: 0, type: "", text: "no answer" });
  call.on("error", none);
  call.on("timeout", () => call.destroy());
  call.on("response", (response) => {
    const type = response.headers["content-type"] ?? "";
    let text = "";
    response.on("data", (chunk) => (text += chunk));
    response.on("end", () => resolve({ status: response.statusCode ?? 0, type, text }));
    response.on("error", none);
  });
  call.end(body);
  return promise;
}
