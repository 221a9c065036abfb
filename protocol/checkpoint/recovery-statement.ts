/** The recovery statement, by which a chain's governance set allows another chain to continue from a checkpoint. */

import { parseUnambiguousJson } from "../../lib/json.ts";
import { recoveryBytes } from "../ledger/disaster-recovery.ts";
import { type Recovery, recoverySchema } from "../ledger/genesis.ts";
import type { Manifest } from "./manifest.ts";

export interface RecoverySigner {
  /** Position in the governance set. */
  readonly key: number;
  /** Returns an ed25519 signature. Rejects when the key cannot be used. */
  readonly sign: (bytes: Uint8Array) => Uint8Array | Promise<Uint8Array>;
}

/**
 * Signs the statement about a checkpoint, and merges the signatures in `before`, the JSON that others signed. Rejects
 * when they signed a different statement, rather than silently dropping their signatures.
 */
export async function signRecovery(
  { chainId, height, stateRoot }: Pick<Manifest, "chainId" | "height" | "stateRoot">,
  { settledHeight, chainName }: Pick<Recovery["statement"], "settledHeight" | "chainName">,
  signers: readonly RecoverySigner[],
  before?: string,
): Promise<Recovery> {
  const statement = { action: "restore-chain" as const, chainId, height, stateRoot, settledHeight, chainName };
  const bytes = recoveryBytes(statement);
  const existing = before === undefined ? [] : parseSignatures(before, statement);
  const fresh: Recovery["signatures"][number][] = [];
  for (const { key, sign } of signers) fresh.push({ key, signature: Buffer.from(await sign(bytes)).toString("hex") });
  const others = existing.filter(({ key }) => !fresh.some((each) => each.key === key));
  return { statement, signatures: [...others, ...fresh].sort((a, b) => a.key - b.key) };
}

function parseSignatures(text: string, statement: Recovery["statement"]): Recovery["signatures"] {
  const signed = parseRecovery(text);
  if (!signed) throw new Error("the file of --recovery holds no signed statement");
  const wanted = new Map<string, unknown>(Object.entries(statement));
  const others = Object.entries(signed.statement).filter(([field, value]) => wanted.get(field) !== value);
  if (others.length === 0) return signed.signatures;
  const fields = others.map(([field, value]) => `${field} ${value}`).join(", ");
  throw new Error(`the file of --recovery is signed for another statement, with ${fields}`);
}

/** Returns undefined when the text is not a signed statement. */
export function parseRecovery(text: string): Recovery | undefined {
  return recoverySchema.safeParse(parseUnambiguousJson(text)).data;
}
