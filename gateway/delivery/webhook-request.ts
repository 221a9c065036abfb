/** One request to a webhook, signed as https://www.standardwebhooks.com specifies. */
import { createHmac } from "node:crypto";
import { readFile } from "node:fs/promises";
import { unescape as unescaped } from "node:querystring";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";

export interface Webhook {
  readonly url: string;
  /** Holds secrets of the form `whsec_<base64>`. Each one signs, so that a receiver can rotate them. */
  readonly secretFile: string;
}

export interface WebhookMessage {
  /** The same at every attempt and from every gateway. */
  readonly id: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: readonly Buffer[];
}

/** Returns the header `webhook-signature`. `timestamp`: seconds since the Unix epoch. Throws without a valid secret. */
export function* signWebhook(
  secrets: string,
  { id, body }: WebhookMessage,
  timestamp: number,
): Generator<void, string> {
  const signatures: string[] = [];
  for (const [, secret = ""] of secrets.matchAll(/whsec_([A-Za-z0-9+/]{32,}=*)/g)) {
    const mac = createHmac("sha256", Buffer.from(secret, "base64")).update(`${id}.${timestamp}.`);
    for (const piece of body) yield void mac.update(piece);
    signatures.push(`v1,${mac.digest("base64")}`);
  }
  if (signatures.length === 0) throw new Error("the webhook's secret is not whsec_ and at least 24 bytes in base64");
  return signatures.join(" ");
}

/**
 * Rejects unless the receiver answers 2xx. A redirect is not followed: it could lead to a host that is not allowed.
 * With `maxBytes` it returns the response's body, and rejects a longer one.
 */
export async function postWebhook(
  webhook: Webhook,
  message: WebhookMessage,
  signal: AbortSignal,
  maxBytes = 0,
): Promise<Buffer> {
  const { origin, pathname, search, username, password } = new URL(webhook.url);
  const credentials = Buffer.from(`${unescaped(username)}:${unescaped(password)}`).toString("base64");
  const timestamp = Math.floor(Date.now() / 1000);
  const secrets = await readFile(webhook.secretFile, "utf8");
  const headers = {
    ...message.headers,
    ...(username + password !== "" && { authorization: `Basic ${credentials}` }),
    "content-type": "application/xml",
    "webhook-id": message.id,
    "webhook-timestamp": String(timestamp),
    "webhook-signature": await runCooperatively(signWebhook(secrets, message, timestamp)),
  };
  // Each piece becomes a blob of its own, from which it is sent bit by bit.
  const body = new Blob(message.body.map((piece) => new Blob([piece as Buffer<ArrayBuffer>])));
  const response = await fetch(origin + pathname + search, {
    method: "POST",
    headers,
    body,
    redirect: "error",
    signal,
  });
  if (!response.ok || maxBytes === 0) await response.body?.cancel();
  if (!response.ok) throw new Error(`the answer is ${response.status}`);
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of (maxBytes > 0 && response.body) || []) {
    size += chunk.length;
    if (size > maxBytes) throw new Error(`the answer has more than ${maxBytes} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
