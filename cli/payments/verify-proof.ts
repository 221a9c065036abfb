/** `swarm verify-proof FILE`: works offline, with only the genesis document. */

import { formatMinorUnits } from "../../gateway/iso20022/money.ts";
import { uuidFromBytes } from "../../gateway/iso20022/uetr.ts";
import { type TrustedGenesis, verifyOffline } from "../../operator/settlement-proof-verification.ts";
import { currencyByNumber } from "../../protocol/ledger/currencies.ts";
import { readInput } from "../client/read-file.ts";
import { bold, dim, green, groupThousands, red } from "../client/terminal-formatting.ts";
import type { OpenAccess } from "../cluster/find-swarm-endpoints.ts";
import { loadTrustedGenesis } from "../cluster/trusted-genesis.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import type { VerifyResult } from "./json-output-schemas.ts";

export interface VerifyOptions {
  readonly swarm?: string;
  /** File with the trusted genesis document. */
  readonly genesis?: string;
}

export async function verifyProofFile(
  open: OpenAccess,
  file: string,
  options: VerifyOptions,
  output: Output,
): Promise<ExitCode> {
  const proof = readInput(file);
  if (proof === undefined) return output.fail(exitCodes.usage, `${file} cannot be read.`);
  const trusted = await loadTrustedGenesis(open, options.swarm, options.genesis);
  if (trusted.kind === "failed") return output.fail(trusted.code, trusted.reason);
  return printVerdict(proof, trusted.genesis, output);
}

function printVerdict(proof: Uint8Array, genesis: TrustedGenesis, output: Output): ExitCode {
  const verdict = verifyOffline(proof, genesis);
  const { chainName, chainId } = genesis;
  if (verdict.kind === "refused") {
    if (output.json) writeJson(output, { valid: false, reason: verdict.reason, chainId } satisfies VerifyResult);
    else output.line(`${red("NOT VALID")} for ${chainName}: ${verdict.reason}.`);
    return exitCodes.failed;
  }
  const { payment, institution, height, time, steps } = verdict;
  const currency = currencyByNumber(payment.currency);
  const bic = (account: number) => genesis.institutions[genesis.accounts[account] ?? -1] ?? `account ${account}`;
  const facts = {
    uetr: uuidFromBytes(payment.uetr),
    instructing: genesis.institutions[institution] ?? String(institution),
    from: bic(payment.debtor),
    to: bic(payment.creditor),
    amount: formatMinorUnits(BigInt(payment.amount), currency?.digits ?? 0),
    currency: currency?.code ?? String(payment.currency),
    height,
    time: new Date(time).toISOString(),
  };
  if (output.json) {
    writeJson(output, { valid: true, ...facts, chainId, steps } satisfies VerifyResult);
    return exitCodes.ok;
  }
  output.line(`${green("VALID")} for ${chainName}: payment ${bold(facts.uetr)} is settled.`);
  output.line(
    `${groupThousands(facts.amount)} ${facts.currency} from ${facts.from} to ${facts.to}, in block ${height}`,
  );
  for (const { name, detail } of steps) output.line(`  ${name.padEnd(14)} ${dim(detail)}`);
  return exitCodes.ok;
}
