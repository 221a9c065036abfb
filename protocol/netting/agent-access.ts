/** How an agent and its callers authenticate each other: by keys on the chain, so that sites share no authority. */
import { hash } from "node:crypto";
import type { NettingGroup } from "./group.ts";

/** Bounds requests and responses, except audit records. */
export const maxAgentMessageBytes = 16 << 20;
/** A member's token is `MEMBER.EXPIRY.SIGNATURE`, with the signature of `tokenDigest` in base64. */
export const maxTokenLifetimeMs = 3_600_000;
export const auditorTokenInfo = "validator-swarm/v1/netting-auditor-token";

const digestOf = (kind: string, ...fields: readonly unknown[]): Uint8Array =>
  hash("sha256", JSON.stringify([`validator-swarm/v1/netting-${kind}`, ...fields]), "buffer");

export const certificateDigest = (pem: string): Uint8Array => digestOf("certificate", pem);

/** Names the agent's key, so that a replaced agent cannot use a token at its successor. */
export const tokenDigest = (chainId: string, group: NettingGroup, member: number, expiresAt: number): Uint8Array =>
  digestOf("token", chainId, group.name, group.openedAt, group.agent.key, member, expiresAt);
