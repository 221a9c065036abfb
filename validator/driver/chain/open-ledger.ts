/** Opens the ledger for the driver, from genesis or a checkpoint's parts, with `crypto/` to check signatures. */

import { verifyEd25519 } from "../../../lib/keys/ed25519.ts";
import { verifySignature } from "../../../lib/keys/hybrid.ts";
import type { Block, Digest, GovernanceTransaction } from "../../../protocol/consensus/types.ts";
import { verifyBls } from "../../../protocol/crypto/bls.ts";
import { signatureChecks } from "../../../protocol/crypto/set-signature-checks.ts";
import { createLedger, openLedger, type SettlementLedger } from "../../../protocol/ledger/block-execution.ts";
import type { LedgerCrypto } from "../../../protocol/ledger/governance/execution.ts";
import type { TrustedSet } from "../../../protocol/ledger/proofs/validator-set-handover.ts";
import { runReference } from "../../../protocol/ledger/reference-run.ts";
import type { RuleBook } from "../../../protocol/ledger/rules-by-version.ts";
import { decodeSnapshot, type SnapshotContent } from "../../../protocol/ledger/snapshot-codec.ts";
import type { Genesis } from "../../../protocol/ledger/state/genesis.ts";
import { parseTransaction } from "../../../protocol/ledger/state/governance/transaction.ts";
import type { RememberedIds } from "../../../protocol/ledger/state/remembered-ids/store.ts";
import { loadProofVerifier, verifyCycleProof } from "../../../protocol/netting/groth16.ts";

export interface Chain {
  readonly genesis: Genesis;
  readonly chainId: Digest;
  /** A recent validator set, from the operator or the configuration. */
  readonly anchor?: TrustedSet | undefined;
  /** Rules by protocol version; absent: this release's. */
  readonly rules?: RuleBook | undefined;
}

/** Returns the height below the chain's first block: 0, or that of the checkpoint from which the chain was restored. */
export const baseHeight = ({ genesis }: Chain): number => genesis.restored?.height ?? 0;

const crypto: LedgerCrypto & { verifyCycleProof?: typeof verifyCycleProof } = {
  verifyEd25519,
  verifySignature,
  verifyBls,
  ...signatureChecks,
};

/** Loads the verifier of netting proofs before the first block that may need it. Undefined if there is nothing to await. */
export function prepareCrypto({ body }: Block): Promise<void> | undefined {
  if (crypto.verifyCycleProof || !body.governance.some(hasCycleProof)) return undefined;
  return loadProofVerifier().then(() => {
    crypto.verifyCycleProof = verifyCycleProof;
  });
}

function hasCycleProof({ bytes }: GovernanceTransaction): boolean {
  const parsed = parseTransaction(bytes);
  return parsed.kind === "ok" && "proof" in parsed.value.action;
}

/**
 * Opens the ledger at genesis. On a restored chain it stands below the first block and can execute none, so the
 * validator fetches a peer's checkpoint.
 */
export function ledgerFromGenesis(chain: Chain, ids: RememberedIds): SettlementLedger {
  return createLedger({ ...chain, ids, crypto });
}

/** Executes the made-up payments of `reference-run.ts` with this release's rules of a protocol version. */
export const referenceSteps = ({ rules }: Chain, version: number) => runReference(version, { crypto, rules });

/** Opens a separate ledger that continues from a state. */
export function openFork(chain: Chain & { readonly ids: RememberedIds }, content: SnapshotContent): SettlementLedger {
  return openLedger({ ...chain, crypto }, content);
}

/** Returns undefined if the parts are no snapshot. The caller must compare the root with a certified one. */
export function ledgerFromCheckpoint(
  chain: Chain,
  ids: RememberedIds,
  parts: readonly Uint8Array[],
): SettlementLedger | undefined {
  const content = decodeSnapshot(parts);
  return content.kind === "ok" ? openLedger({ ...chain, ids, crypto }, content.value) : undefined;
}
