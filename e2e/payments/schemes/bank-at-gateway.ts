/** A bank that uses one gateway, and keeps what its feeds bring. */
import { setTimeout as delay } from "node:timers/promises";
import { vi } from "vitest";
import type { Issued } from "../../../lib/testing/certificates.ts";
import { type Entry, type GatewayResponse, openBank } from "../gateways/bank-client.ts";

export interface FeedEntry extends Entry {
  readonly kind: string;
  readonly height: number;
  readonly messageId: string;
  readonly deadline?: string;
}

export const eventually = <T>(check: () => T | Promise<T>) => vi.waitFor(check, { timeout: 60_000, interval: 20 });

export type BankAtGateway = ReturnType<typeof bankAtGateway>;

export function bankAtGateway(bic: string, port: number, ca: string, certificate: Issued) {
  const client = openBank(ca, certificate);
  const feeds = new Map<string, FeedEntry[]>();
  let isClosed = false;

  /** Repeats the request while the gateway is away or has no answer yet. Never resolves once the bank is closed. */
  async function send(path: string, document?: string): Promise<GatewayResponse> {
    for (; !isClosed; await delay(100)) {
      const response = await client
        .send(port, path, document)
        .catch((error) => (/^ECONN|^EPIPE/.test(error.code) ? undefined : Promise.reject(error)));
      if (response && response.status !== 503 && response.status !== 429) return response;
    }
    return new Promise(() => {});
  }

  async function follow(name: string, entries: FeedEntry[]): Promise<never> {
    for (feeds.set(name, entries); ; ) {
      const { status, body } = await send(`/institutions/${bic}/${name}?wait=10&from=${entries.at(-1)?.cursor ?? 0}`);
      if (status !== 200) throw new Error(`${name}: ${body}`);
      for (const line of body.split("\n").filter(Boolean)) entries.push(JSON.parse(line));
    }
  }

  /** Returns a live array. The first call starts to follow the feed. */
  function entries(name: string): readonly FeedEntry[] {
    if (!feeds.has(name)) void follow(name, []);
    return feeds.get(name)!;
  }

  return {
    send,
    entries,
    post: (document: string, query = "") => send(`/iso20022${query}`, document),
    get: async (path: string) => JSON.parse((await send(path)).body),
    /** Waits for the feed's entry about a payment, after `skip` earlier ones. */
    entry: (name: string, uetr: string, skip = 0) =>
      eventually(() => {
        const found = entries(name).filter(({ uetrs }) => uetrs.includes(uetr))[skip];
        if (found === undefined) throw new Error(`${name} of ${bic} lacks ${uetr}`);
        return found;
      }),
    close() {
      isClosed = true;
      client.close();
    },
  };
}
