/** Fetches a revocation list from an address that the installation allows, within bounds of size and time. */

import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { anySignal } from "../../lib/async/any-signal.ts";
import { memoize } from "../../lib/memoize.ts";
import { lookup } from "../../lib/net/dns-lookup.ts";
import { createOutgoingAgent, explanationOf } from "../../lib/net/outgoing/agent.ts";
import { type Unusable, unusable } from "./verify.ts";

/** Room for about 40,000 entries in DER. */
export const MAX_LIST_BYTES = 2 * 1024 * 1024;
/** Room for the headers, and for bytes that have arrived but are not read yet. */
const SLACK_BYTES = 256 * 1024;

/** `endpoints`: the entries of `editorPolicy.bankEndpoints`, which mean here what they mean to the admission policy. */
export function isAllowed(endpoints: readonly string[], bic: string, url: string): boolean {
  const wanted = `${bic}:${url}`;
  // An entry with a path allows only itself, because `/a/../b` begins with `/a/`.
  const isOrigin = (entry: string) => entry.split("/").length === 3;
  return endpoints.some((one) => one === "*" || one === wanted || (isOrigin(one) && wanted.startsWith(`${one}/`)));
}

/** The bank also runs the name's servers, and lookups that hang must not take the threads that others need. */
const agentFor = memoize((protocol: string) => createOutgoingAgent(protocol, { keepAlive: false, lookup }));

/** Never rejects. A redirect is not followed: it could lead to a host that is not allowed. */
export async function download(url: string, stop: AbortSignal, timeoutMs = 10_000): Promise<Buffer | Unusable> {
  const timeout = AbortSignal.timeout(timeoutMs);
  const signal = anySignal(stop, timeout);
  try {
    const headers = { "cache-control": "no-cache", "user-agent": "validator-swarm" };
    const outgoing = request(url, { agent: agentFor(new URL(url).protocol), headers, signal });
    // The wait for the response, or the reading of its body, gets the same error.
    outgoing.on("error", () => {}).end();
    // An interim response counts as a refusal, because a stream of them would keep the whole gateway busy.
    const firstOf = ["response", "information"].map((event) => once(outgoing, event, { signal }));
    const [response] = (await Promise.race(firstOf)) as [IncomingMessage];
    return await readBody(response).finally(() => outgoing.destroy());
  } catch (error) {
    if (timeout.aborted) return unusable("no complete response in time");
    return unusable(explanationOf(error) ?? (error as NodeJS.ErrnoException).code ?? "the connection failed");
  }
}

async function readBody(response: IncomingMessage): Promise<Buffer | Unusable> {
  if (response.statusCode !== 200) return unusable(`HTTP ${response.statusCode}`);
  const { socket } = response;
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > MAX_LIST_BYTES) return unusable(`the response has more than ${MAX_LIST_BYTES} bytes`);
    // Parsing tiny chunks costs CPU that other banks wait for. Node joins them, so only their framing shows them.
    if (socket.bytesRead > 1.25 * size + SLACK_BYTES) return unusable("the response comes in too many pieces");
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
