/** Runs four validators as processes of the shipped program, with successors for some of them. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { defaultParameters } from "../../protocol/consensus/parameters.ts";
import { encodeGenesis, parseGenesis } from "../../protocol/ledger/genesis.ts";
import { createMessages, signerNamed } from "../../validator/driver/testing/payment-messages.ts";
import { type createIdentity, createValidator } from "./validator.ts";

export const seatNames = ["a", "b", "c", "d"];
export const governor = signerNamed("governor");
const banks = ["QSWADEFFXXX", "QSWBDEFFXXX"];

/** The identities after the first four are learners. */
export function sealingChain(
  identities: readonly Awaited<ReturnType<typeof createIdentity>>[],
  checkpointInterval = defaultParameters.checkpointInterval,
) {
  const parsed = parseGenesis({
    chainName: "seals",
    time: Date.now(),
    parameters: { checkpointInterval },
    members: identities.slice(0, seatNames.length),
    learners: identities.slice(seatNames.length).map(({ id, peerKey }) => ({ id, peerKey })),
    governance: { threshold: 1, keys: [toHex(governor.publicKey)] },
    institutions: banks.map((bic) => ({ bic, key: toHex(signerNamed(bic).publicKey) })),
    accounts: banks.map((institution) => ({ institution, currency: "EUR", openingBalance: 1e9 })),
  });
  if (parsed.kind === "refused") throw new Error(parsed.reasons.join("; "));
  const messages = createMessages({
    ...parsed,
    institutions: banks.map(signerNamed),
    delegate: governor,
    wall: Date.now,
  });
  return { ...parsed, ...messages, names: identities.map(({ id }) => id) };
}

/** Starts a process on each volume in the directory, with three ports each. */
export function startSealingSwarm(
  { genesis, names }: ReturnType<typeof sealingChain>,
  options: { readonly directory: string; readonly portBase: number; readonly signal: AbortSignal },
) {
  writeFileSync(join(options.directory, "genesis.json"), encodeGenesis(genesis));
  const program = join(import.meta.dirname, "../../validator/main.ts");
  const validators = names.map((name) => createValidator({ ...options, program }, name, undefined, names));
  for (const each of validators) each.start();
  return validators;
}
