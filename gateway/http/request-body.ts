/** Reads the small body of a request that carries an order instead of a document. */

import { on } from "node:events";
import type { IncomingMessage } from "node:http";
import { type HttpResponse, problem } from "../runtime/http-responses.ts";
import { withConnectionClose } from "./upload.ts";

/** Returns the body, or the response to one that is too large, too late or broken off. */
export async function readBody(
  request: IncomingMessage,
  maxBytes: number,
  timeoutMs: number,
): Promise<Buffer | HttpResponse> {
  const chunks: Buffer[] = [];
  let length = 0;
  try {
    const signal = AbortSignal.timeout(timeoutMs);
    for await (const [chunk] of on(request, "data", { signal, close: ["end", "close"] })) {
      length += chunk.length;
      if (length > maxBytes) return withConnectionClose(problem(413, `an order has at most ${maxBytes} bytes`));
      chunks.push(chunk);
    }
    return Buffer.concat(chunks);
  } catch {
    return withConnectionClose(problem(408, "the order did not arrive in time: send it again"));
  }
}
