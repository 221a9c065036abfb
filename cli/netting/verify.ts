/** `swarm netting verify FILE`: works offline, with only a trust anchor. */
import { handleOf, shownIds } from "../../gateway/iso20022/shown-ids.ts";
import { verifyNettedProof } from "../../protocol/ledger/proofs/netting-proof.ts";
import { verifySealedNettedProof } from "../../protocol/seals/sealed-cycle.ts";
import { readInput } from "../client/read-file.ts";
import type { OpenAccess } from "../cluster/find-swarm-endpoints.ts";
import { loadTrust, remedies, type TrustOptions } from "../cluster/trusted-chain.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { money } from "../output/money.ts";
import { type Output, writeJson } from "../output/output.ts";
import { green, red } from "../output/terminal-formatting.ts";

export async function verifyNettedFile(
  open: OpenAccess,
  file: string,
  options: TrustOptions,
  output: Output,
): Promise<ExitCode> {
  const text = readInput(file)?.toString("utf8");
  if (text === undefined) return output.fail(exitCodes.usage, `${file} cannot be read.`);
  const trusted = await loadTrust(open, options);
  if (trusted.kind === "failed") return output.fail(trusted.code, trusted.reason);
  const { anchor, chainId, chainName } = trusted.genesis;
  const verify = options.sealed ? verifySealedNettedProof : verifyNettedProof;
  const verdict = verify(text, anchor, { now: Date.now(), trustingPeriod: options.trustingPeriod });
  if (verdict.kind === "refused") {
    const { reason, undecided } = verdict;
    if (output.json) writeJson(output, { valid: false, reason, undecided, chainId });
    else if (undecided) output.line(`${red("NOT VERIFIED")} for ${chainName}: ${reason}. ${remedies[undecided]}`);
    else output.line(`${red("NOT VALID")} for ${chainName}: ${reason}.`);
    return undecided ? exitCodes.refused : exitCodes.failed;
  }
  const { debtorBic: from, creditorBic: to, entry } = verdict;
  const ids = shownIds(verdict.uetr);
  const { group, cycle, currency, height, proven } = verdict.cycle;
  const commitment = entry.commitment.toString(16).padStart(48, "0");
  const facts = { ...ids, from, to, minorUnits: entry.amount, currency, commitment, group, cycle, proven, height };
  if (output.json) writeJson(output, { valid: true, ...facts, chainId });
  else {
    output.line(
      `${green("VALID")} for ${chainName}: the payment ${handleOf(ids) ?? `with commitment ${commitment}`} is settled.`,
    );
    output.line(
      `${money(entry.amount, currency)} from ${from} to ${to}, in cycle ${cycle} of ${group}, block ${height}`,
    );
  }
  return exitCodes.ok;
}
