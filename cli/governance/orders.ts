/** `swarm governance order`, for what an institution or a site's owner decides alone, and `swarm governance relay`. */
import { isPolicyAction } from "../../protocol/ledger/state/governance/policy-actions.ts";
import {
  buildInstitutionTransaction,
  buildSiteTransaction,
  parseTransaction,
  type Signer,
} from "../../protocol/ledger/state/governance/transaction.ts";
import { readInput } from "../client/read-file.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import type { Output } from "../output/output.ts";
import { formatChange, readProposedChange } from "./change-document.ts";
import { signTransaction } from "./sign-with-keys.ts";
import { readChain, submitTransaction } from "./submit-transaction.ts";

export interface OrderOptions {
  readonly filename: string;
  readonly sign: string;
  /** Absent: the site that the change names, or else the swarm's. */
  readonly site?: string;
  /** Only prints the transaction, for another party to relay. */
  readonly print: boolean;
  /** Seconds. */
  readonly timeout: number;
}

export async function order(
  cluster: ClusterAccess,
  name: string,
  options: OrderOptions,
  output: Output,
): Promise<ExitCode> {
  const change = readProposedChange([], options);
  if (change.kind === "failed") return output.fail(change.code, change.reason);
  const chain = await readChain(cluster, name, output, { threshold: 0, keys: [] });
  if (chain.kind === "failed") return output.fail(chain.code, chain.reason);
  const { chainId, epoch } = chain;
  const signedAt = Date.now();
  const { action } = change;
  const build = ({ key, sign }: Signer) => {
    if (action.kind === "rotate-institution")
      return buildInstitutionTransaction(chainId, { currentKey: key, ...action }, sign);
    if (action.kind === "delegate-institution" || isPolicyAction(action))
      return buildInstitutionTransaction(chainId, { signedAt, ...action }, sign);
    const { site = "site" in action ? action.site : name } = options;
    return buildSiteTransaction(chainId, epoch, action, { site, role: "owner", sign });
  };
  const signed = await signTransaction(options.sign, build, (_, drafted) => void output.error(formatChange(drafted)));
  if (signed.kind === "failed") return output.fail(signed.code, signed.reason);
  const { bytes } = signed;
  if (!options.print) return submitTransaction(cluster, name, bytes, options.timeout, output);
  output.line(Buffer.from(bytes).toString("base64"));
  return exitCodes.ok;
}

/** Submits a transaction that was signed elsewhere. */
export async function relay(
  cluster: ClusterAccess,
  name: string,
  file: string,
  seconds: number,
  output: Output,
): Promise<ExitCode> {
  const bytes = Buffer.from(readInput(file)?.toString("utf8") ?? "", "base64");
  const parsed = parseTransaction(bytes);
  if (parsed.kind === "refused")
    return output.fail(exitCodes.usage, `${file} cannot be read, or contains no transaction.`);
  output.error(formatChange(parsed.value.action));
  return submitTransaction(cluster, name, bytes, seconds, output);
}
