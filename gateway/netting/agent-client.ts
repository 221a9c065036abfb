/** A connection to a group's agent, whose TLS certificate is pinned through the agent's key on the chain. */
import type { SecureClientSessionOptions } from "node:http2";
import { type Client, Code, ConnectError, createClient, type Transport } from "@connectrpc/connect";
import { createValidatorTransport } from "../../client/transport.ts";
import { verifySignature } from "../../lib/keys/hybrid.ts";
import { createSession } from "../../lib/net/http2-session.ts";
import { hybridOnly } from "../../lib/net/key-exchange.ts";
import {
  certificateDigest,
  maxAgentMessageBytes,
  maxTokenLifetimeMs,
  tokenDigest,
} from "../../protocol/netting/agent-access.ts";
import type { NettingGroup } from "../../protocol/netting/group.ts";
import { AgentService, type GetCertificateResponse } from "../../protocol/proto/netting/v1/agent_pb.js";

export interface AgentConnection {
  /** Calls reject with a ConnectError, by default after a minute. The next call then connects again if necessary. */
  readonly client: Client<typeof AgentService>;
  close(): void;
}

type TokenSource = (greeting: GetCertificateResponse) => Promise<string>;

const defaultTimeoutMs = 60_000;
const tokenLifetimeMs = maxTokenLifetimeMs / 2;

/** Issues a member's tokens. `sign` uses the bank's current key. */
export const memberTokens =
  (
    chainId: string,
    group: NettingGroup,
    member: number,
    sign: (digest: Uint8Array) => Promise<Uint8Array>,
  ): TokenSource =>
  async () => {
    const expiresAt = Date.now() + tokenLifetimeMs;
    const signature = await sign(tokenDigest(chainId, group, member, expiresAt));
    return `${member}.${expiresAt}.${Buffer.from(signature).toString("base64")}`;
  };

function dial(address: string, tls: () => SecureClientSessionOptions) {
  const session = createSession(address, () => ({ ...hybridOnly, ...tls() }));
  return {
    transport: createValidatorTransport(address, session, {
      maxBytes: maxAgentMessageBytes,
      maxHeapBytes: 8 * maxAgentMessageBytes,
    }),
    close: session.end,
  };
}

async function fetchCertificate({ address, key }: NettingGroup["agent"]): Promise<GetCertificateResponse> {
  if (!address.startsWith("https:")) throw new ConnectError(`${address} is no HTTPS address`, Code.Unavailable);
  // Nothing is sent over this connection, and its answer is signed.
  const { transport, close } = dial(address, () => ({ rejectUnauthorized: false }));
  const greeting = await createClient(AgentService, transport).getCertificate({}, { timeoutMs: 10_000 }).finally(close);
  if (verifySignature(Buffer.from(key, "hex"), certificateDigest(greeting.certificate), greeting.signature))
    return greeting;
  throw new ConnectError(`the server at ${address} does not hold the agent's key`, Code.Unavailable);
}

/** Connects on first use. Create another connection when the group's agent changes. */
export function connectAgent(agent: NettingGroup["agent"], issueToken: TokenSource): AgentConnection {
  let ca = "";
  let isClosed = false;
  let login: { readonly token: Promise<string>; readonly renewAt: number } | undefined;
  const { transport, close } = dial(agent.address, () => ({ ca, checkServerIdentity: () => undefined }));

  async function logIn(): Promise<string> {
    const greeting = await fetchCertificate(agent);
    ca = greeting.certificate;
    return issueToken(greeting);
  }

  const unary: Transport["unary"] = async (method, signal, timeoutMs, _header, input) => {
    if (!login || login.renewAt < Date.now()) login = { token: logIn(), renewAt: Date.now() + tokenLifetimeMs / 2 };
    try {
      const authorization = `Bearer ${await login.token}`;
      if (isClosed) throw new ConnectError("the connection is closed", Code.Canceled);
      return await transport.unary(method, signal, timeoutMs ?? defaultTimeoutMs, { authorization }, input);
    } catch (cause) {
      // A restarted agent has another certificate, and a rotated key needs another token.
      login = undefined;
      throw ConnectError.from(cause, Code.Unavailable);
    }
  };
  return {
    client: createClient(AgentService, { ...transport, unary }),
    close() {
      isClosed = true;
      close();
    },
  };
}
