/** `swarm governance propose`, `swarm governance proposals` and `swarm governance approve`. */
import { randomInt } from "node:crypto";
import { hexToBytes } from "@noble/hashes/utils.js";
import { z } from "zod";
import { tryParseJson } from "../../lib/json.ts";
import { governance as governanceSchema } from "../../operator/api/governance-status.ts";
import { digest } from "../../protocol/consensus/types.ts";
import { type Action, type Proposal, proposalSchema } from "../../protocol/ledger/state/governance/action.ts";
import { maxProposalLifetimeMs } from "../../protocol/ledger/state/governance/memory.ts";
import { governorsDigest } from "../../protocol/ledger/state/governance/state.ts";
import { buildProposalTransaction, proposalId, shortId } from "../../protocol/ledger/state/governance/transaction.ts";
import { readInput } from "../client/read-file.ts";
import { type Failed, failed } from "../cluster/api-error-messages.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { type ChangeOptions, readProposedChange } from "./change-document.ts";
import { describeProposal, nameOfKey } from "./describe-proposal.ts";
import { signWithKeys } from "./sign-with-keys.ts";
import { type Chain, readChain, submitTransaction } from "./submit-transaction.ts";

export interface ApproveOptions {
  /** Key files, or names of keys in devices. Without any the proposal is only shown. */
  readonly sign?: readonly string[];
  /** Seconds. */
  readonly timeout: number;
}

export interface ProposeOptions extends ApproveOptions, ChangeOptions {
  /** Hours. */
  readonly expiresIn?: number;
  readonly export: boolean;
}

/** Everything that an offline signer needs. `governance` only serves the description, and is not signed. */
const exportSchema = z.object({
  chainId: z
    .string()
    .regex(/^[0-9a-f]{64}$/)
    .transform(digest),
  proposal: proposalSchema,
  governance: governanceSchema.omit({ proposals: true, transactions: true }).strip(),
});
type Signable = z.output<typeof exportSchema>;

/** An hour below the chain's limit of a week, because this machine's clock may be ahead. */
const maxLifetimeHours = 167;

export async function propose(
  cluster: ClusterAccess,
  name: string,
  words: readonly string[],
  options: ProposeOptions,
  output: Output,
): Promise<ExitCode> {
  const change = readProposedChange(words, options);
  if (change.kind === "failed") return output.fail(change.code, change.reason);
  return proposeAction(cluster, name, change.action, options, output);
}

export async function proposeAction(
  cluster: ClusterAccess,
  name: string,
  action: Action,
  options: ProposeOptions,
  output: Output,
): Promise<ExitCode> {
  const chain = await readChain(cluster, name, output);
  if (chain.kind === "failed") return output.fail(chain.code, chain.reason);
  // Signatures stay usable until the expiry, also if validators refuse them now.
  const { expiresIn = new Set(options.sign).size >= chain.governance.threshold ? 1 : maxLifetimeHours } = options;
  if (expiresIn < 1 || expiresIn > maxLifetimeHours)
    return output.fail(exitCodes.usage, `--expires-in must be 1 to ${maxLifetimeHours} hours.`);
  const proposal = {
    action,
    expiresAt: Date.now() + expiresIn * 3_600_000,
    nonce: randomInt(2 ** 47),
    governors: governorsDigest(chain.governance),
  };
  if (options.export) return writeExport({ ...chain, proposal }, output);
  return signAndSend({ ...chain, proposal }, options, output, (bytes) =>
    submitTransaction(cluster, name, bytes, options.timeout, output),
  );
}

export async function approve(
  cluster: ClusterAccess,
  name: string,
  id: string,
  options: ApproveOptions,
  output: Output,
): Promise<ExitCode> {
  const chain = await readChain(cluster, name, output);
  const found = chain.kind === "failed" ? chain : findProposal(chain, id);
  if (found.kind === "failed") return output.fail(found.code, found.reason);
  return signAndSend(found, options, output, (bytes) =>
    submitTransaction(cluster, name, bytes, options.timeout, output),
  );
}

export function readExport(file: string): (Signable & { readonly kind: "export" }) | Failed {
  const exported = exportSchema.safeParse(tryParseJson(readInput(file)?.toString("utf8") ?? "")).data;
  if (!exported) return failed(exitCodes.usage, `${file} cannot be read, or was not written by --export.`);
  return { kind: "export", ...exported };
}

export const notAGovernor = (key: string, keys: readonly string[]): Failed =>
  failed(exitCodes.usage, `The key ${key} is not one of the ${keys.length} that govern this chain.`);

/** Needs no cluster, and prints the transaction for `swarm governance relay`. */
export async function approveOffline(file: string, options: ApproveOptions, output: Output): Promise<ExitCode> {
  const exported = readExport(file);
  if (exported.kind === "failed") return output.fail(exported.code, exported.reason);
  // A withdrawal holds for a week, so it could not take back the approval of a proposal that is dated ahead.
  if (exported.proposal.expiresAt > Date.now() + maxProposalLifetimeMs)
    return output.fail(exitCodes.refused, "By this machine's clock, the proposal would be open for more than a week.");
  if (exported.proposal.governors !== governorsDigest(exported.governance))
    return output.fail(
      exitCodes.refused,
      "The proposal would outlast a change of the governors. Make it anew with swarm governance propose.",
    );
  if ("trusting" in exported.proposal.action)
    output.error(
      "Warning: a wrong chain on a link can credit money twice, and this file does not show that it was checked. " +
        "Compare it with what your own swarm link renew --export prints.",
    );
  output.error("The present power and keys come from the file, unverified. Only the proposal's own fields are signed.");
  return signAndSend(exported, options, output, async (bytes) => {
    output.line(Buffer.from(bytes).toString("base64"));
    return exitCodes.ok;
  });
}

export async function showProposals(
  cluster: ClusterAccess,
  name: string,
  id: string | undefined,
  options: { readonly export: boolean },
  output: Output,
): Promise<ExitCode> {
  const chain = await readChain(cluster, name, output);
  if (chain.kind === "failed") return output.fail(chain.code, chain.reason);
  if (id !== undefined || options.export) {
    const found = findProposal(chain, id ?? "");
    if (found.kind === "failed") return output.fail(found.code, found.reason);
    if (options.export) return writeExport(found, output);
  }
  const { chainId, governance } = chain;
  const { threshold, holders, proposals = [] } = governance;
  const listed = proposals.filter((each) => each.id.startsWith(id ?? ""));
  const texts = listed.map((each) => {
    const found = findProposal(chain, each.id);
    const text =
      found.kind === "failed" ? found.reason : describeProposal(chainId, found.proposal, governance, id === undefined);
    const names = each.approvals.map((key) => nameOfKey(key, holders));
    return `${text}\n${names.length} of ${threshold} approvals: ${names.join(", ")}`;
  });
  if (output.json) writeJson(output, { threshold, proposals: listed });
  else output.line(texts.join("\n\n") || "No proposal is open.");
  return exitCodes.ok;
}

export function checkProposalId(id: string): Failed | undefined {
  if (/^[0-9a-f]{40,64}$/.test(id)) return undefined;
  return failed(exitCodes.usage, "Name the proposal by at least 40 characters of its ID.");
}

/** The status is not trusted: the document has to have the digest that the user named. */
function findProposal(chain: Chain, id: string): (Chain & { readonly proposal: Proposal }) | Failed {
  const malformed = checkProposalId(id);
  if (malformed) return malformed;
  const [listed, other] = chain.governance.proposals?.filter((each) => each.id.startsWith(id)) ?? [];
  const refuse = (reason: string) => failed(exitCodes.refused, `Proposal ${shortId(id)} ${reason}.`);
  if (!listed)
    return refuse("is not open: it was executed or cancelled, has expired, or has not reached this swarm yet");
  if (other) return refuse("is ambiguous. Use the whole ID");
  if (listed.document === undefined) return refuse("does not fit into the status beside the other open proposals");
  const proposal = proposalSchema.safeParse(tryParseJson(listed.document ?? "")).data;
  if (!proposal) return refuse("cannot be read by this release of swarm");
  if (proposalId(chain.chainId, proposal) !== listed.id) return refuse("was altered in the swarm's status");
  return { ...chain, proposal };
}

function writeExport(signable: Signable, output: Output): ExitCode {
  output.error(describeProposal(signable.chainId, signable.proposal, signable.governance));
  writeJson(output, exportSchema.parse(signable));
  return exitCodes.ok;
}

async function signAndSend(
  { chainId, proposal, governance }: Signable,
  { sign }: ApproveOptions,
  output: Output,
  send: (transaction: Uint8Array) => Promise<ExitCode>,
): Promise<ExitCode> {
  const { keys, threshold } = governance;
  if (keys.length === 0)
    return output.fail(exitCodes.usage, "This chain has no governance set: its genesis names no keys.");
  output.error(describeProposal(chainId, proposal, governance));
  if (!sign) return output.fail(exitCodes.usage, "Nothing was signed. To approve this, add --sign KEY.");
  const signed = await signWithKeys(sign, (key) =>
    keys.includes(key) ? hexToBytes(proposalId(chainId, proposal)) : notAGovernor(key, keys),
  );
  if (signed.kind === "failed") return output.fail(signed.code, signed.reason);
  const authority = signed.signers.length >= threshold ? "governance" : "approval";
  return send(buildProposalTransaction(chainId, authority, proposal, signed.signers).bytes);
}
