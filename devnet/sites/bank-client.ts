/** A bank at its own gateway: it pays, and follows its reports and deliveries across restarts of the gateway. */
import { randomUUID } from "node:crypto";
import { setMaxListeners } from "node:events";
import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { sleep } from "../../lib/async/sleep.ts";
import type { DevnetSite } from "./site.ts";

export interface BankClient {
  readonly bic: string;
  /** Pays 1.00, and resends until a block has executed it. Returns the UETR; rejects unless it is accepted. */
  readonly pay: (creditor: string) => Promise<string>;
  /** Resolves with the final status of a payment that this bank sent: `ACSC` or `RJCT`. */
  readonly report: (uetr: string) => Promise<string>;
  /** Resolves with the feed's entry once it has the pacs.008 of a payment to this bank, with the customers' details. */
  readonly delivery: (uetr: string) => Promise<string>;
  readonly close: () => void;
}

const retryMs = 200;
const template = readFileSync(join(import.meta.dirname, "../../manifests/samples/first-payment.xml"), "utf8");

function documentOf(debtor: string, creditor: string, uetr: string, currency: string): string {
  const now = new Date().toISOString();
  return template
    .replaceAll("FIRST-PAYMENT", uetr.slice(4))
    .replace(/(?<=<UETR>)[^<]*/, uetr)
    .replace(/(?<=<CreDtTm>)[^<]*/, now)
    .replace(/(?<=<IntrBkSttlmDt>)[^<]*/, now.slice(0, 10))
    .replace(/(?<="EUR">)[^<]*/, "1.00")
    .replace('"EUR"', `"${currency}"`)
    .replace(/(?<=<DbtrAgt>.*<BICFI>)[^<]*/, debtor)
    .replace(/(?<=<CdtrAgt>.*<BICFI>)[^<]*/, creditor);
}

/** Connects as the site's first bank. It remembers every payment, so it suits demonstrations and tests only. */
export function connectBank(site: Pick<DevnetSite, "gateway">, currency = "EUR"): BankClient {
  const { bic, url, tls } = site.gateway();
  const closing = new AbortController();
  const { signal } = closing;
  setMaxListeners(0, signal);
  const agent = new Agent({ keepAlive: true, ...tls });
  const send = (path: string, body?: string) =>
    new Promise<IncomingMessage>((resolve, reject) => {
      const post = body !== undefined && { method: "POST", headers: { "content-type": "application/xml" } };
      request(`${url}${path}`, { agent, ...post }, resolve)
        .on("error", reject)
        .end(body);
    });

  function follow(feed: string, resultOf: (line: string) => string | undefined) {
    const results = new Map<string, PromiseWithResolvers<string>>();
    const resultFor = (uetr: string) => results.get(uetr) ?? results.set(uetr, Promise.withResolvers()).get(uetr)!;
    let from = "";
    async function read(): Promise<void> {
      for await (const line of createInterface(await send(`/institutions/${bic}/${feed}?follow=true${from}`))) {
        const { cursor, uetrs = [] } = JSON.parse(line || "{}");
        if (cursor) from = `&from=${encodeURIComponent(cursor)}`;
        const result = resultOf(line);
        if (result) for (const uetr of uetrs) resultFor(uetr).resolve(result);
      }
    }
    void (async () => {
      for (; !signal.aborted; await sleep(retryMs, signal)) await read().catch(() => {});
    })();
    return (uetr: string) => resultFor(uetr).promise;
  }

  return {
    bic,
    async pay(creditor) {
      const uetr = randomUUID();
      for (const document = documentOf(bic, creditor, uetr, currency); ; await sleep(retryMs, signal)) {
        signal.throwIfAborted();
        const response = await send("/iso20022", document).catch(() => undefined);
        const [status, body] = [response?.statusCode ?? 503, response && (await text(response).catch(() => ""))];
        if (status < 300) return uetr;
        if (status < 500 && status !== 429) throw new Error(`The gateway of ${bic} answered ${status}: ${body}`);
      }
    },
    report: follow("reports", (line) => /Sts>(ACSC|RJCT)</.exec(line)?.[1]),
    delivery: follow("feed", (line) => (line.includes("<IBAN>") ? line : undefined)),
    close() {
      closing.abort();
      agent.destroy();
    },
  };
}
