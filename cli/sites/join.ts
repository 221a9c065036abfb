/** `swarm site join` and `swarm site invite`. */
import { parseUnambiguousJson } from "../../lib/json.ts";
import { type JoinRequest, joinRequestSchema } from "../../operator/sites/join.ts";
import { readInput } from "../client/read-file.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { confirm, describeChain, notConfirmed } from "./describe-chain.ts";
import { mergeRecoveries } from "./recovery.ts";
import { createInvitation, joinChain, previewJoin } from "./site-steps.ts";

export interface JoinOptions {
  /** Files with signed recovery statements. */
  readonly recovery?: readonly string[];
  readonly yes: boolean;
  /** Seconds. */
  readonly timeout: number;
}

export async function joinFromFile(
  cluster: ClusterAccess,
  name: string,
  file: string,
  options: JoinOptions,
  output: Output,
): Promise<ExitCode> {
  const text = readInput(file)?.toString("utf8").trim();
  if (text === undefined) return output.fail(exitCodes.usage, `${file} cannot be read.`);
  const given: JoinRequest = joinRequestSchema.safeParse(parseUnambiguousJson(text)).data ?? { genesis: text };
  const merged = options.recovery && mergeRecoveries(options.recovery, given.genesis);
  if (merged?.kind === "failed") return output.fail(merged.code, merged.reason);
  const request = { ...given, recovery: merged?.text };
  const timeoutMs = options.timeout * 1_000;
  const chain = await previewJoin(cluster, name, request, timeoutMs);
  if (chain.kind === "failed") return output.fail(chain.code, chain.reason);
  (output.json ? output.error : output.line)(describeChain(chain));
  const question = chain.fingerprint
    ? "Has a second member confirmed the fingerprint? Join?"
    : "Have the other sites confirmed the chain's id? Join?";
  if (!options.yes && !(await confirm(question))) return output.fail(exitCodes.refused, notConfirmed);
  const joined = await joinChain(cluster, name, request, timeoutMs, output.error);
  if (joined.kind === "failed") return output.fail(joined.code, joined.reason);
  const next = chain.fingerprint ? "Its seats vote once it is admitted" : "The chain starts once a quorum has joined";
  if (output.json) writeJson(output, { name, chainId: joined.chainId });
  else output.line(`${name} has joined. ${next}: see swarm status ${name}.`);
  return exitCodes.ok;
}

export async function printInvitation(cluster: ClusterAccess, name: string, output: Output): Promise<ExitCode> {
  const made = await createInvitation(cluster, name);
  if (made.kind === "failed") {
    const why = made.code === exitCodes.timeout ? "No recent trust anchor and addresses are published yet. " : "";
    return output.fail(made.code, why + made.reason);
  }
  output.error(describeChain(made.chain));
  writeJson(output, made.request);
  return exitCodes.ok;
}
