/** `swarm governance approve-keys`: a site's owner approves new validator keys, at the cluster or on a machine without access. */
import { z } from "zod";
import { tryParseJson } from "../../lib/json.ts";
import { digest } from "../../protocol/consensus/types.ts";
import { institutionSchema, memberSchema } from "../../protocol/ledger/state/genesis.ts";
import { buildSiteTransaction } from "../../protocol/ledger/state/governance/transaction.ts";
import { readInput } from "../client/read-file.ts";
import { type Failed, failed } from "../cluster/api-error-messages.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import type { Output } from "../output/output.ts";
import { signTransaction } from "./sign-with-keys.ts";
import { readChain, submitTransaction } from "./submit-transaction.ts";

const { id, blsKey, peerKey } = memberSchema.shape;

const requestSchema = z.strictObject({
  chainId: z
    .string()
    .regex(/^[0-9a-f]{64}$/)
    .transform(digest),
  epoch: z.int().nonnegative(),
  site: id,
  owner: institutionSchema.shape.key,
  unapproved: z.array(z.strictObject({ identity: id, blsKey, peerKey })),
});
type Request = z.output<typeof requestSchema>;

export interface ApproveKeysOptions {
  readonly filename?: string;
  /** Absent: the keys are only shown. */
  readonly sign?: string;
  readonly export: boolean;
  /** Seconds. */
  readonly timeout: number;
}

export async function approveKeys(
  cluster: ClusterAccess,
  name: string,
  options: ApproveKeysOptions,
  output: Output,
): Promise<ExitCode> {
  const chain = await readChain(cluster, name, output);
  if (chain.kind === "failed") return output.fail(chain.code, chain.reason);
  const { chainId, epoch, keyApproval } = chain;
  if (!keyApproval)
    return output.fail(
      exitCodes.refused,
      `The keys of ${name} need no approval. To require it, see docs/operations/stolen-keys.md.`,
    );
  if (keyApproval.unapproved.length === 0) {
    output.error(`All keys of ${name} are approved.`);
    return exitCodes.ok;
  }
  const request = { chainId, epoch, site: name, ...keyApproval };
  if (options.export) {
    output.line(JSON.stringify(request, undefined, 2));
    return exitCodes.ok;
  }
  const signed = await showAndSign(request, options.sign, output);
  if (signed.kind === "failed") return output.fail(signed.code, signed.reason);
  return submitTransaction(cluster, name, signed.bytes, options.timeout, output);
}

/** Needs no cluster, and prints the transaction for `swarm governance relay`. */
export async function approveKeysOffline(
  file: string,
  { sign }: ApproveKeysOptions,
  output: Output,
): Promise<ExitCode> {
  const { data } = requestSchema.safeParse(tryParseJson(readInput(file)?.toString("utf8") ?? ""));
  if (!data)
    return output.fail(
      exitCodes.usage,
      `${file} cannot be read, or is not from swarm governance approve-keys --export.`,
    );
  const signed = await showAndSign(data, sign, output);
  if (signed.kind === "failed") return output.fail(signed.code, signed.reason);
  output.line(Buffer.from(signed.bytes).toString("base64"));
  return exitCodes.ok;
}

async function showAndSign(
  { chainId, epoch, site, owner, unapproved }: Request,
  keyReference: string | undefined,
  output: Output,
): Promise<{ readonly kind: "signed"; readonly bytes: Uint8Array } | Failed> {
  output.error(`Validators of ${site} on chain ${chainId}, with their BLS keys:`);
  for (const each of unapproved) output.error(`  ${each.identity}  ${each.blsKey}`);
  if (keyReference === undefined) return failed(exitCodes.usage, "To approve them, add --sign with the owner's key.");
  const keys = unapproved.map(({ identity: _, ...pair }) => pair);
  const action = { kind: "approve-keys", site, keys } as const;
  return signTransaction(
    keyReference,
    ({ sign }) => buildSiteTransaction(chainId, epoch, action, { site, role: "owner", sign }),
    (key) => (key === owner ? undefined : failed(exitCodes.usage, `The owner of ${site} is ${owner}, not ${key}.`)),
  );
}
