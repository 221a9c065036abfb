/** A bank that can call any gateway of the swarm with its certificate. */

import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { Agent, type RequestOptions, request } from "node:https";
import { text } from "node:stream/consumers";
import { type Contract, parseContract } from "../../../gateway/testing/openapi-client.ts";
import type { Issued } from "../../../lib/testing/certificates.ts";

export interface GatewayResponse {
  readonly status: number;
  readonly body: string;
}

export interface Bank {
  /** Sends a request; rejects when the gateway is gone, or its response violates the OpenAPI document. */
  readonly send: (port: number, path: string, file?: string) => Promise<GatewayResponse>;
  /** Every entry of a feed, once there are that many. */
  readonly readFeed: (port: number, path: string, count: number) => Promise<readonly Entry[]>;
  readonly close: () => void;
}

export interface Entry {
  readonly cursor: string;
  readonly uetrs: readonly string[];
  readonly xml: string;
}

export function openBank(ca: string, certificate: Issued, accept = "*/*"): Bank {
  // Idle connections close before the gateway closes them, which could race with the next request.
  const agent = new Agent({ keepAlive: true, timeout: 10_000, ca, ...certificate });

  let contract: Contract | undefined;

  async function send(port: number, path: string, file?: string): Promise<GatewayResponse> {
    const gateway = { host: "127.0.0.1", port, agent };
    contract ??= await fetchContract(gateway);
    const method = file === undefined ? "GET" : "POST";
    const headers = file === undefined ? { accept } : { accept, "content-type": "application/xml" };
    const outgoing = request({ ...gateway, path, headers, method });
    const [response] = (await once(outgoing.end(file), "response")) as [IncomingMessage];
    const [status, type, body] = [
      response.statusCode ?? 0,
      response.headers["content-type"] ?? "",
      await text(response),
    ];
    const check = contract(method, path.replace(/\?.*/, ""), status, type);
    if (type.includes("json")) body.split("\n").filter(Boolean).forEach(check);
    return { status, body };
  }

  return {
    send,
    async readFeed(port, path, count) {
      const entries: Entry[] = [];
      while (entries.length < count) {
        const { status, body } = await send(port, `${path}?wait=30&from=${entries.at(-1)?.cursor ?? 0}`);
        if (status !== 200) throw new Error(`${path}: ${status} ${body}`);
        for (const line of body.split("\n").filter(Boolean)) entries.push(JSON.parse(line));
      }
      return entries;
    },
    close: () => agent.destroy(),
  };
}

/** Fetches the OpenAPI document over mutual TLS. */
export async function fetchContract(gateway: RequestOptions): Promise<Contract> {
  const [response] = await once(request({ ...gateway, path: "/openapi.json" }).end(), "response");
  return parseContract(await text(response));
}
