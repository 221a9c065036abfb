/** `swarm order`, for what an institution or a site's owner decides alone, and `swarm relay`. */
import {
  type Action,
  buildInstitutionTransaction,
  buildSiteTransaction,
  parseTransaction,
  type Signer,
} from "../../protocol/ledger/governance/transaction.ts";
import { readInput } from "../client/read-file.ts";
import { failed } from "../cluster/api-error-messages.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import type { Output } from "../output/output.ts";
import { formatChange, readProposedChange } from "./change-document.ts";
import { signWithKeys } from "./sign-with-keys.ts";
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
  const chain = await readChain(cluster, name, { threshold: 0, keys: [] });
  if (chain.kind === "failed") return output.fail(chain.code, chain.reason);
  const { chainId, epoch } = chain;
  const signedAt = Date.now();
  const build = (action: Action, { key, sign }: Signer) => {
    if (action.kind === "rotate-institution")
      return buildInstitutionTransaction(chainId, { currentKey: key, ...action }, sign);
    if (action.kind === "delegate-institution")
      return buildInstitutionTransaction(chainId, { signedAt, ...action }, sign);
    const { site = "site" in action ? action.site : name } = options;
    return buildSiteTransaction(chainId, epoch, action, { site, role: "owner", sign });
  };
  // Devices sign asynchronously, so the bytes to sign come from a draft.
  const signed = await signWithKeys([options.sign], (key) => {
    const draft = parseTransaction(build(change.action, { key, sign: () => new Uint8Array(64) }).bytes);
    if (draft.kind === "refused") return failed(exitCodes.usage, `The change cannot be signed: ${draft.error.reason}.`);
    output.error(formatChange(draft.value.action));
    return draft.value.signedBytes;
  });
  if (signed.kind === "failed") return output.fail(signed.code, signed.reason);
  const { bytes } = build(change.action, signed.signers[0]!);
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
