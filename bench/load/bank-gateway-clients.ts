/**
 * Banks that use a gateway: each posts documents of one payment, and follows the payments that it sends or receives.
 */
import { Agent, get, request } from "node:http";
import { setTimeout as delay } from "node:timers/promises";
import { BANKS, benchmarkFile } from "../../gateway/file-processing.bench.ts";

/** Times of a document, ms since the process began. */
export interface DocumentTimings {
  readonly posted: number;
  /** Number of 429 answers before it was accepted. */
  readonly busy: number;
  readonly accepted: number;
  /** When its sender read the final pacs.002. */
  readonly reported: number;
  /** When its creditor's bank read the pacs.008. */
  readonly delivered: number;
}

export interface Banks {
  /** Resolves once both banks know that the payment has settled. */
  send(): Promise<DocumentTimings>;
  close(): void;
}

export async function connectBanks(gateway: string): Promise<Banks> {
  // Keeps every idle connection open for the next document.
  const agent = new Agent({ keepAlive: true, maxFreeSockets: Number.POSITIVE_INFINITY });
  const stop = new AbortController();
  /** Callbacks for expected entries, by feed and UETR. */
  const awaited = new Map<string, (at: number) => void>();
  const entry = (feed: string, uetr: string) =>
    new Promise<number>((resolve) => awaited.set(`${feed}/${uetr}`, resolve));

  async function follow(bic: string, feed: "feed" | "reports"): Promise<void> {
    const url = `${gateway}/institutions/${bic}/${feed}?follow=true`;
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    get(url, { headers: { "x-institution": bic }, signal: stop.signal }, (response) => {
      resolve();
      response.on("error", () => {});
      readEntries(response, (uetr) => {
        awaited.get(`${feed}/${uetr}`)?.(performance.now());
        awaited.delete(`${feed}/${uetr}`);
      });
    }).on("error", reject);
    await promise;
  }
  await Promise.all(BANKS.flatMap((bic) => [follow(bic, "feed"), follow(bic, "reports")]));

  let sent = 0;
  return {
    async send() {
      const from = sent++ % BANKS.length;
      const body = benchmarkFile(1, `SINGLE-${sent}`, from);
      const uetr = uuid.exec(Buffer.from(body).toString("latin1"))?.[0] ?? "";
      const notifications = Promise.all([entry("reports", uetr), entry("feed", uetr)]);
      const posted = performance.now();
      let busy = 0;
      for (;;) {
        const { status, retryAfterMs } = await postDocument(agent, gateway, BANKS[from]!, body);
        if (status === 202) break;
        if (status !== 429) throw new Error(`a document was answered ${status}`);
        busy += 1;
        await delay(retryAfterMs);
      }
      const accepted = performance.now();
      const [reported, delivered] = await notifications;
      return { posted, accepted, busy, reported, delivered };
    },
    close() {
      stop.abort();
      agent.destroy();
    },
  };
}

const uuid = /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/;
/** An entry's first bytes contain the payment's reference, before the XML. */
const headBytes = 600;

function readEntries(source: NodeJS.ReadableStream, onEntry: (uetr: string) => void): void {
  let rest: Buffer = Buffer.alloc(0);
  source.on("data", (chunk: Buffer) => {
    const bytes = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
    let at = 0;
    for (let end = bytes.indexOf(10); end >= 0; end = bytes.indexOf(10, at)) {
      const uetr = uuid.exec(bytes.toString("latin1", at, Math.min(end, at + headBytes)))?.[0];
      if (uetr !== undefined) onEntry(uetr);
      at = end + 1;
    }
    rest = bytes.subarray(at);
  });
}

function postDocument(
  agent: Agent,
  gateway: string,
  bic: string,
  body: Uint8Array,
): Promise<{ readonly status: number; readonly retryAfterMs: number }> {
  const headers = { "content-type": "application/xml", "content-length": body.length, "x-institution": bic };
  return new Promise((resolve, reject) => {
    const call = request(`${gateway}/iso20022`, { method: "POST", agent, headers }, (response) => {
      response.resume();
      const retryAfterMs = 1000 * Number(response.headers["retry-after"] ?? 1);
      response.once("end", () => resolve({ status: response.statusCode ?? 0, retryAfterMs }));
    });
    call.once("error", reject);
    call.end(body);
  });
}
