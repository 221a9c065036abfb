/** `swarm withdraw-approval`. */
import type { GovernanceStatus } from "../../operator/api/status.ts";
import type { Digest } from "../../protocol/consensus/types.ts";
import { buildWithdrawal, parseTransaction, proposalId } from "../../protocol/ledger/governance/transaction.ts";
import { failed } from "../cluster/api-error-messages.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import type { Output } from "../output/output.ts";
import { describeProposal, describeTarget } from "./describe-proposal.ts";
import { notAGovernor, readExport } from "./proposals.ts";
import { signWithKeys } from "./sign-with-keys.ts";
import { readChain, submitTransaction } from "./submit-transaction.ts";

export interface WithdrawOptions {
  /** A key file, or the name of a key in a device. */
  readonly sign: string;
  /** Seconds. */
  readonly timeout: number;
}

/** How long a withdrawal may take to reach the chain. It then holds for as long as the proposal could execute. */
const deliveryMs = 86_400_000;

export async function withdrawApproval(
  cluster: ClusterAccess,
  name: string,
  id: string,
  options: WithdrawOptions,
  output: Output,
): Promise<ExitCode> {
  const chain = await readChain(cluster, name);
  if (chain.kind === "failed") return output.fail(chain.code, chain.reason);
  const signed = await signWithdrawal(chain, { id, expiresAt: Date.now() + deliveryMs }, options.sign);
  if (signed.kind === "failed") return output.fail(signed.code, signed.reason);
  output.error(describeTarget(id, chain.governance));
  return submitTransaction(cluster, name, signed.bytes, options.timeout, output);
}

/** Needs no cluster, and prints the transaction for `swarm relay`. */
export async function withdrawOffline(file: string, options: WithdrawOptions, output: Output): Promise<ExitCode> {
  const exported = readExport(file);
  if (exported.kind === "failed") return output.fail(exported.code, exported.reason);
  const { chainId, proposal, governance } = exported;
  output.error(describeProposal(chainId, proposal, governance, true));
  const signed = await signWithdrawal(exported, { ...proposal, id: proposalId(chainId, proposal) }, options.sign);
  if (signed.kind === "failed") return output.fail(signed.code, signed.reason);
  output.line(Buffer.from(signed.bytes).toString("base64"));
  return exitCodes.ok;
}

async function signWithdrawal(
  { chainId, governance: { keys } }: { readonly chainId: Digest; readonly governance: GovernanceStatus },
  proposal: Parameters<typeof buildWithdrawal>[1],
  keyFile: string,
) {
  // Devices sign asynchronously, so the bytes to sign come from a draft.
  const signed = await signWithKeys([keyFile], (key) => {
    if (!keys.includes(key)) return notAGovernor(key, keys);
    const draft = parseTransaction(buildWithdrawal(chainId, proposal, { key, sign: () => new Uint8Array(64) }).bytes);
    if (draft.kind === "ok") return draft.value.signedBytes;
    return failed(exitCodes.usage, "Name the proposal by at least 40 characters of its ID.");
  });
  if (signed.kind === "failed") return signed;
  return { kind: signed.kind, bytes: buildWithdrawal(chainId, proposal, signed.signers[0]!).bytes };
}
