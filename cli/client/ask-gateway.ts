/** A request to a gateway that is safe to repeat, and whose answer is JSON. */
import { setTimeout as delay } from "node:timers/promises";
import type { z } from "zod";
import { problemOf } from "./gateway-client.ts";
import { callerHeaders, type GatewayAddress, requestGateway } from "./gateway-http.ts";

export class GatewayError extends Error {
  /** False if the request may have had its effect; repeating it is safe. */
  readonly isRefusal: boolean;

  constructor(message: string, isRefusal = false) {
    super(message);
    this.isRefusal = isRefusal;
  }
}

export interface Caller {
  readonly gateway: GatewayAddress;
  readonly bic: string | undefined;
  /** See `callerHeaders`. */
  readonly person?: string | undefined;
}

const maxAttempts = 5;

/** `content`: the body, as text or as JSON. Retries after 429 and 5xx. Rejects with `GatewayError`. */
export async function askGateway<Body>(
  { gateway, bic, person }: Caller,
  method: "GET" | "POST",
  path: string,
  schema: z.ZodType<Body>,
  content?: string | object,
) {
  const isJson = typeof content === "object";
  const request = {
    method,
    path,
    headers: {
      ...callerHeaders(bic, person),
      ...(content && { "content-type": isJson ? "application/json" : "text/plain" }),
    },
    ...(content && { body: Buffer.from(isJson ? JSON.stringify(content) : content) }),
    timeoutMs: 60_000,
  };
  let mayHaveActed = false;
  for (let attempt = 1; ; attempt++) {
    const { status, body } = await requestGateway(gateway, request).catch((error: Error) => {
      throw new GatewayError(`The gateway does not answer (${error.message}).`);
    });
    const parsed = schema.safeParse(body);
    if (status < 300 && parsed.success) return parsed.data;
    const isRefusal = status >= 400 && status < 500 && status !== 429;
    if (isRefusal || attempt === maxAttempts) {
      const problem = problemOf(body) ?? `HTTP ${status}`;
      const advice = bic === undefined && problem.includes("x-institution") ? " Name the bank with --as BIC." : "";
      throw new GatewayError(`The gateway answers: ${problem}.${advice}`, isRefusal && !mayHaveActed);
    }
    mayHaveActed ||= method === "POST" && status >= 500;
    await delay(250 * attempt);
  }
}
