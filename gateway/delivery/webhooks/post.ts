/** One request to a webhook, signed as https://www.standardwebhooks.com specifies. */
import { createHmac } from "node:crypto";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { type IncomingHttpHeaders, type IncomingMessage, request } from "node:http";
import { unescape as unescaped } from "node:querystring";
import { Readable } from "node:stream";
import { memoize } from "../../../lib/memoize.ts";
import { createOutgoingAgent } from "../../../lib/net/outgoing/agent.ts";
import { runCooperatively } from "../../runtime/fair-cpu-scheduler.ts";

export interface Webhook {
  readonly url: string;
  /** Holds secrets of the form `whsec_<base64>`. Each one signs, so that a receiver can rotate them. */
  readonly secretFile: string;
  /** Gets the socket of each response. */
  readonly onAnswer?: (socket: object) => void;
}

export interface WebhookMessage {
  /** The same at every attempt and from every gateway. */
  readonly id: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: readonly Buffer[];
}

/** Returns the header `webhook-signature`. `timestamp`: seconds since the Unix epoch. Empty without a valid secret. */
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
  return signatures.join(" ");
}

/** `reason` is shown to the bank, and has nothing of the URL, the secret or the response's body. `cause` is for the log. */
export type PostResult =
  | { readonly kind: "answered"; readonly headers: IncomingHttpHeaders; readonly body: Buffer }
  | { readonly kind: "failed"; readonly reason: string; readonly status?: number; readonly cause?: unknown };

/**
 * Fails unless the receiver answers 2xx. A redirect is not followed: it could lead to a host that is not allowed.
 * With `maxBytes` it returns the response's body, and fails at a longer one.
 */
export async function postWebhook(
  webhook: Webhook,
  message: WebhookMessage,
  signal: AbortSignal,
  maxBytes = 0,
): Promise<PostResult> {
  try {
    return await send(webhook, message, signal, maxBytes);
  } catch (error) {
    // The error's other properties may hold bytes of the response.
    const { code, message: cause } = Object(error);
    const fault = typeof code === "string" ? code : "the connection failed";
    return { kind: "failed", reason: signal.aborted ? "no response in time" : fault, cause };
  }
}

/** Many servers close a connection after five idle seconds, which a request at that moment would fail on. */
const IDLE_MS = 4_000;
const agentFor = memoize((protocol: string) => createOutgoingAgent(protocol, { timeout: IDLE_MS }));

const NO_SECRET = "the gateway has no secret of the form whsec_ and at least 24 bytes in base64";

async function send(
  webhook: Webhook,
  message: WebhookMessage,
  signal: AbortSignal,
  maxBytes: number,
): Promise<PostResult> {
  const { protocol, origin, pathname, search, username, password } = new URL(webhook.url);
  const credentials = Buffer.from(`${unescaped(username)}:${unescaped(password)}`).toString("base64");
  const timestamp = Math.floor(Date.now() / 1000);
  const secrets = await readFile(webhook.secretFile, "utf8").catch(() => "");
  const signature = await runCooperatively(signWebhook(secrets, message, timestamp));
  if (signature === "") return { kind: "failed", reason: NO_SECRET };
  const headers = {
    ...message.headers,
    ...(username + password !== "" && { authorization: `Basic ${credentials}` }),
    "content-type": "application/json",
    "content-length": message.body.reduce((sum, piece) => sum + piece.length, 0),
    "user-agent": "validator-swarm",
    "webhook-id": message.id,
    "webhook-timestamp": String(timestamp),
    "webhook-signature": signature,
  };
  const agent = agentFor(protocol);
  const outgoing = request(origin + pathname + search, { method: "POST", headers, agent, signal });
  // The wait for the response, or the reading of its body, gets the same error.
  outgoing.on("error", () => {});
  Readable.from(message.body).pipe(outgoing);
  const [response] = (await once(outgoing, "response", { signal })) as [IncomingMessage];
  webhook.onAnswer?.(response.socket);
  return readResponse(response, maxBytes);
}

async function readResponse(response: IncomingMessage, maxBytes: number): Promise<PostResult> {
  const { statusCode: status = 0, headers } = response;
  const isOk = status >= 200 && status < 300;
  if (!isOk || maxBytes === 0) {
    // A body that has arrived costs nothing to skip, and its connection can be used again. Another might never end.
    if (response.complete) response.resume();
    else response.destroy();
    return isOk
      ? { kind: "answered", headers, body: Buffer.of() }
      : { kind: "failed", reason: `HTTP ${status}`, status };
  }
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > maxBytes) return { kind: "failed", reason: `the response has more than ${maxBytes} bytes` };
    chunks.push(chunk);
  }
  return { kind: "answered", headers, body: Buffer.concat(chunks) };
}
