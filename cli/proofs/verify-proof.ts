/** `swarm proof verify FILE`: works offline, with only a trust anchor. */

import { type TrustedChain, verifyOffline } from "../../client/trusted-chain.ts";
import { formatMinorUnits } from "../../gateway/iso20022/money.ts";
import { usualVersionOf } from "../../gateway/iso20022/received-fields.ts";
import { shownIdsOf } from "../../gateway/iso20022/shown-ids.ts";
import type { ProofVerdict } from "../../protocol/ledger/proofs/settlement-proof.ts";
import { currencyByNumber } from "../../protocol/ledger/state/accounts/currencies.ts";
import { readInput } from "../client/read-file.ts";
import type { OpenAccess } from "../cluster/find-swarm-endpoints.ts";
import { loadTrust, remedies, type TrustOptions } from "../cluster/trusted-chain.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { bold, dim, green, groupThousands, red } from "../output/terminal-formatting.ts";
import type { VerifyResult } from "./json-output-schemas.ts";

export async function verifyProofFile(
  open: OpenAccess,
  file: string,
  options: TrustOptions,
  output: Output,
): Promise<ExitCode> {
  const proof = readInput(file);
  if (proof === undefined) return output.fail(exitCodes.usage, `${file} cannot be read.`);
  const trusted = await loadTrust(open, options);
  if (trusted.kind === "failed") return output.fail(trusted.code, trusted.reason);
  return printVerdict(
    verifyOffline(proof, trusted.genesis, options.trustingPeriod, options.sealed),
    trusted.genesis,
    output,
  );
}

function printVerdict(verdict: ProofVerdict, { chainName, chainId }: TrustedChain, output: Output): ExitCode {
  if (verdict.kind === "refused") {
    const { reason, undecided } = verdict;
    if (output.json) writeJson(output, { valid: false, reason, undecided, chainId } satisfies VerifyResult);
    else if (undecided) output.line(`${red("NOT VERIFIED")} for ${chainName}: ${reason}. ${remedies[undecided]}`);
    else output.line(`${red("NOT VALID")} for ${chainName}: ${reason}.`);
    return undecided ? exitCodes.refused : exitCodes.failed;
  }
  const { payment, debtorBic, creditorBic, height, time, steps } = verdict;
  const currency = currencyByNumber(payment.currency);
  const facts = {
    ...shownIdsOf(payment),
    type: usualVersionOf(payment.type ?? "customer-transfer").slice(0, 8),
    from: debtorBic,
    to: creditorBic,
    amount: formatMinorUnits(BigInt(payment.amount), currency?.digits ?? 0),
    currency: currency?.code ?? String(payment.currency),
    height,
    time: new Date(time).toISOString(),
  };
  if (output.json) {
    writeJson(output, { valid: true, ...facts, chainId, steps } satisfies VerifyResult);
    return exitCodes.ok;
  }
  // A cover has the UETR of its customer transfer, and a return that of its original.
  const what = payment.type
    ? `the ${facts.type} ${facts.paymentId && facts.uetr ? `${facts.paymentId} of payment` : "payment"}`
    : "payment";
  output.line(`${green("VALID")} for ${chainName}: ${what} ${bold(facts.uetr ?? facts.paymentId!)} is settled.`);
  output.line(
    `${groupThousands(facts.amount)} ${facts.currency} from ${facts.from} to ${facts.to}, in block ${height}`,
  );
  for (const { name, detail } of steps) output.line(`  ${name.padEnd(14)} ${dim(detail)}`);
  return exitCodes.ok;
}
