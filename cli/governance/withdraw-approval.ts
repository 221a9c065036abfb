/** `swarm governance withdraw-approval`. */
import type { GovernanceStatus } from "../../operator/api/status.ts";
import type { Digest } from "../../protocol/consensus/types.ts";
import { buildWithdrawal, proposalId, type Signer } from "../../protocol/ledger/state/governance/transaction.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import type { Output } from "../output/output.ts";
import { describeProposal, describeTarget } from "./describe-proposal.ts";
import { checkProposalId, notAGovernor, readExport } from "./proposals.ts";
import { signTransaction } from "./sign-with-keys.ts";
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
  const chain = await readChain(cluster, name, output);
  if (chain.kind === "failed") return output.fail(chain.code, chain.reason);
  const signed = await signWithdrawal(chain, { id, expiresAt: Date.now() + deliveryMs }, options.sign);
  if (signed.kind === "failed") return output.fail(signed.code, signed.reason);
  output.error(describeTarget(id, chain.governance));
  return submitTransaction(cluster, name, signed.bytes, options.timeout, output);
}

/** Needs no cluster, and prints the transaction for `swarm governance relay`. */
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
  const build = (signer: Signer) => buildWithdrawal(chainId, proposal, signer);
  const checkKey = (key: string) => (keys.includes(key) ? undefined : notAGovernor(key, keys));
  return checkProposalId(proposal.id) ?? signTransaction(keyFile, build, checkKey);
}
