/** Simulated validators on the real ledger. It checks the operator's signatures, authority and proofs of possession. */

import { ed25519Signer, verifyEd25519 } from "../../../lib/keys/ed25519.ts";
import { verifySignature } from "../../../lib/keys/hybrid.ts";
import type { ObjectId } from "../../../operator/kube/object-types-and-accessors.ts";
import { signTransaction } from "../../../operator/observe/governance-client.ts";
import { plannerSetOf } from "../../../operator/plan/set-conversion.ts";
import {
  createModelValidators,
  type ModelChain,
  type ModelValidators,
  modelKey,
} from "../../../operator/testing/model-validators.ts";
import { verifyBls, verifyPossession } from "../../../protocol/crypto/bls.ts";
import { encodeAnchor } from "../../../protocol/ledger/proofs/trust-anchor.ts";
import { trustedSetOf } from "../../../protocol/ledger/proofs/validator-set-handover.ts";
import { type TestChain, testChain } from "../../../protocol/ledger/testing/chain.ts";

const crypto = { verifyEd25519, verifySignature, verifyBls, provesPossession: verifyPossession };
/** Every validator has executed enough for a promotion, with the certified roots. */
const shadow = { height: 0, blocks: 1_000, payments: 10_000, mismatch: undefined };

const newestSet = ({ ledger, chainId, genesis, blocks }: TestChain) =>
  trustedSetOf(ledger.state.set, { chainId, height: blocks.length, time: genesis.time });

/** Serves one swarm, of this name. `granted` lists its transactions. */
export function createLedgerValidators(site: string, wake: (swarm: ObjectId) => void) {
  const operator = { site, key: modelKey.publicKey, sign: ed25519Signer(modelKey.seed).sign };
  const granted: { readonly kind: string; readonly bytes: number }[] = [];
  let started: TestChain | undefined;
  let anchor = "";

  function startChain(genesis: string): ModelChain {
    const chain = testChain(JSON.parse(genesis), { crypto });
    const { ledger, chainId } = chain;
    let set = plannerSetOf(ledger.state, site);
    chain.execute([]);
    started = chain;
    return {
      set: () => set,
      execute(transaction) {
        const { header } = chain.blocks.at(-1)!;
        const governance = () => ({ governance: ledger.state.governance, header });
        const known = { chainId, newest: newestSet(chain), setOf: () => undefined, governance };
        const signed = signTransaction(transaction, known, operator);
        if (signed.kind !== "signed") return { kind: "refused", reason: signed.message };
        const body = { governance: [{ bytes: signed.bytes, closesEpoch: true }] };
        const [receipt] = chain.execute([], body, { closing: true }).governance;
        set = plannerSetOf(ledger.state, site);
        anchor = encodeAnchor(chain.genesis.chainName, newestSet(chain));
        if (!receipt?.granted) return { kind: "refused", reason: receipt?.reason ?? "no receipt" };
        granted.push({ kind: transaction.body.kind, bytes: signed.bytes.length });
        return { kind: "done" };
      },
    };
  }

  const model = createModelValidators(wake, startChain);
  const validators: ModelValidators = {
    ...model,
    anchor: () => anchor,
    reports: (swarm) =>
      model.reports(swarm).map((report) => ({ ...report, shadow: { kind: "verified", value: shadow } })),
    govern: async () => ({ proven: started?.ledger.state, transactions: [] }),
  };
  return { validators, granted };
}
