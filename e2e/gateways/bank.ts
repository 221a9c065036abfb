/** A bank that can call any gateway of the swarm with its certificate. */
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { text } from "node:stream/consumers";
import type { Issued } from "../../lib/testing/certificates.ts";

export interface Answer {
  readonly status: number;
  readonly body: string;
}

export interface Bank {
  /** Sends a request; rejects when the gateway is gone. */
  readonly ask: (port: number, path: string, file?: string) => Promise<Answer>;
  /** Every entry of a feed, once there are that many. */
  readonly read: (port: number, path: string, count: number) => Promise<readonly Entry[]>;
  readonly close: () => void;
}

export interface Entry {
  readonly cursor: string;
  readonly uetrs: readonly string[];
  readonly xml: string;
}

export function openBank(ca: string, certificate: Issued): Bank {
  const agent = new Agent({ keepAlive: true, ca, ...certificate });

  async function ask(port: number, path: string, file?: string): Promise<Answer> {
    const headers = file === undefined ? {} : { "content-type": "application/xml" };
    const asked = request({
      host: "127.0.0.1",
      port,
      path,
      agent,
      headers,
      method: file === undefined ? "GET" : "POST",
    });
    const [answer] = (await once(asked.end(file), "response")) as [IncomingMessage];
    return { status: answer.statusCode ?? 0, body: await text(answer) };
  }

  return {
    ask,
    async read(port, path, count) {
      const entries: Entry[] = [];
      while (entries.length < count) {
        const { status, body } = await ask(port, `${path}?wait=30&from=${entries.at(-1)?.cursor ?? 0}`);
        if (status !== 200) throw new Error(`${path}: ${status} ${body}`);
        for (const line of body.split("\n").filter(Boolean)) entries.push(JSON.parse(line));
      }
      return entries;
    },
    close: () => agent.destroy(),
  };
}
