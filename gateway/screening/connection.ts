/** HTTP to one screening service. Redirects are not followed. */
import { existsSync, readFileSync } from "node:fs";
import { request } from "node:http";
import { join } from "node:path";
import { getCACertificates } from "node:tls";
import { urlToHttpOptions } from "node:url";
import { type ClientIdentity, createOutgoingAgent, explanationOf } from "../../lib/net/outgoing/agent.ts";
import type { ScreeningConfig } from "../runtime/config.ts";

export const MAX_ANSWER_BYTES = 1024 * 1024;
export const TIMED_OUT = "no answer by the deadline";

/** `failure` quotes nothing of the answer, so it may be logged. */
type Reply = { readonly body: string } | { readonly failure: string; readonly isStale?: boolean };

const codeOf = (error: unknown) => explanationOf(error) ?? (error as NodeJS.ErrnoException).code ?? "request failed";

/**
 * Reads the Secret for each connection, so that a renewed certificate needs no restart. The authorities of
 * `spec.outgoing` never vouch for the service, because an editor of the spec chooses them.
 */
function readIdentity(folder: string | undefined): ClientIdentity {
  const has = (name: string) => folder !== undefined && existsSync(join(folder, name));
  const read = (name: string) => readFileSync(join(folder!, name), "utf8");
  const isAnonymous = folder === undefined || (has("ca.crt") && !has("tls.crt"));
  return {
    ...(!isAnonymous && { cert: read("tls.crt"), key: read("tls.key") }),
    ca: has("ca.crt") ? read("ca.crt") : getCACertificates(),
  };
}

/** `onAnswer` gets the socket of each response. */
export function connectService(
  { url, secretFolder, deadlineMs }: ScreeningConfig,
  onAnswer?: (socket: object) => void,
) {
  const agent = createOutgoingAgent(new URL(url).protocol, {
    identity: () => readIdentity(secretFolder),
    authorityAdvice: "put it into `ca.crt` of the Secret that screening.secretName names",
  });
  const options = {
    ...urlToHttpOptions(new URL(url)),
    agent,
    method: "POST",
    headers: { "content-type": "application/json" },
  };

  function send(body: string, timeoutMs: number): Promise<Reply> {
    const { promise, resolve } = Promise.withResolvers<Reply>();
    const outgoing = request(options, (response) => {
      onAnswer?.(response.socket);
      response.on("error", (error) => fail(codeOf(error)));
      if (response.statusCode !== 200) return fail(`HTTP ${response.statusCode}`);
      const chunks: Buffer[] = [];
      let size = 0;
      response.on("data", (chunk: Buffer) => {
        size += chunk.length;
        if (size > MAX_ANSWER_BYTES) fail("the answer is too large");
        else chunks.push(chunk);
      });
      response.on("end", () => resolve({ body: Buffer.concat(chunks).toString() }));
    });
    function fail(failure: string, isStale = false): void {
      resolve({ failure, isStale });
      outgoing.destroy();
    }
    const timer = setTimeout(fail, Math.max(1, timeoutMs), TIMED_OUT);
    outgoing.on("error", (error) => fail(codeOf(error), outgoing.reusedSocket)).end(body);
    return promise.finally(() => clearTimeout(timer));
  }

  return {
    /** Resolves by the deadline, and never rejects. */
    async post(body: string): Promise<Reply> {
      const end = performance.now() + deadlineMs;
      const reply = await send(body, deadlineMs);
      // The service may have closed an idle connection just as it was used again.
      return "failure" in reply && reply.isStale ? send(body, end - performance.now()) : reply;
    },
    close: () => agent.destroy(),
  };
}
