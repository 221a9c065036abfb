/** This project as a measured ledger. */
import { readFileSync } from "node:fs";
import { trustGenesis, verifyOffline } from "../../client/trusted-chain.ts";
import { delegateKey } from "../../operator/objects/names.ts";
import { bytesEqual, toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { readEntry } from "../../protocol/codec/payment-bundle.ts";
import { currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import { type Swarm, startSwarm } from "../../testkit/swarm/swarm.ts";
import { eventually } from "../../testkit/wait.ts";
import type { SwarmTarget } from "../load/generator-ipc-messages.ts";
import type { System } from "../system.ts";
import { swarmOptions } from "../turns.ts";
import { ledgerManifest } from "./manifest.ts";

/** Time allowed for a later block to commit to a payment's state root. An idle swarm makes it after a second. */
const proofTimeoutMs = 10_000;

export const validatorSwarm: System = {
  name: "validator-swarm",
  description: "four validator processes with mutual TLS, every region required, durable votes",
  figures: ["singles", "files", "alone"],
  singlesWindow: 163_840,
  async start(context) {
    await using stack = new AsyncDisposableStack();
    const swarm = stack.use(await startSwarm(ledgerManifest, {}, swarmOptions(context)));
    const target = await targetOf(swarm);
    stack.move();
    return { target, verifyEntry: (entry) => verifyEntry(swarm, entry), [Symbol.asyncDispose]: swarm.close };
  },
};

export async function targetOf(swarm: Swarm): Promise<SwarmTarget> {
  const directory = await swarm.validator(0).settlement.getDirectory({});
  const seeds = await swarm.seeds();
  return {
    system: "validator-swarm",
    urls: swarm.validators().map(({ url }) => url),
    tls: swarm.tls,
    chainId: toHex(directory.chainId),
    expiry: Date.now() + Number(directory.expiryWindow) / 2,
    settledBy: Number(directory.faultPower) + 1,
    institutions: directory.institutions.map(({ index, bic }) => ({ index, seed: seeds.get(bic)! })),
    delegate: seeds.get(delegateKey),
    accounts: directory.accounts.map(({ index, institution, currency }) => ({
      index,
      institution,
      code: currencyOf(currency)!.numeric,
    })),
  };
}

/** Rejects unless a validator's proof shows, from the genesis document alone, that this bundle entry has settled. */
async function verifyEntry(swarm: Swarm, entry: Uint8Array): Promise<void> {
  const trusted = trustGenesis(readFileSync(swarm.view.layout.genesis, "utf8"));
  if (trusted.kind === "invalid") throw new Error(trusted.reason);
  const { institution, record } = readEntry(entry, 0);
  const ask = () => swarm.validators().map(({ settlement }) => settlement.getProof({ institution, uetr: record.uetr }));
  const { proof } = await eventually(() => Promise.any(ask()), proofTimeoutMs);
  const verdict = verifyOffline(proof, trusted.genesis);
  if (verdict.kind === "refused") throw new Error(`the proof of an entry is invalid: ${verdict.reason}`);
  if (!bytesEqual(verdict.payment.uetr, record.uetr)) throw new Error("the proof of an entry is for another payment");
}
