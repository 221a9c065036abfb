/** `swarm sign-recovery CHECKPOINT`: signs, for the governance set, that a new chain may continue from a checkpoint. */
import { readFileSync } from "node:fs";
import { openGovernanceKey } from "../../lib/keys/governance-key.ts";
import { createKeyring } from "../../lib/keys/keyring.ts";
import { readCheckpointStatus } from "../../operator/api/swarm-checkpoint.ts";
import { swarmCheckpoints, validatorSwarms } from "../../operator/kube/kinds.ts";
import { arrayAt, isRecord, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import { parseRecovery, signRecovery } from "../../protocol/checkpoint/recovery-statement.ts";
import { getObject } from "../cluster/api-reads.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import type { Output } from "../output/output.ts";

export interface SignRecoveryOptions {
  /** Name of the new swarm. */
  readonly for: string;
  /** Keys of the governance set: `KEY`, or `POSITION:KEY` if the old swarm's object no longer exists. */
  readonly sign: readonly string[];
  readonly settledHeight?: number;
  /** File with the same statement, signed by others. */
  readonly recovery?: string;
}

/** Writes the signed statement as JSON to standard output. */
export async function signCheckpointRecovery(
  cluster: ClusterAccess,
  name: string,
  options: SignRecoveryOptions,
  output: Output,
): Promise<ExitCode> {
  const got = await getObject(cluster, swarmCheckpoints, name, `checkpoint ${name}`);
  if (got.kind === "failed") return output.fail(got.code, got.reason);
  const { chainId, height, stateRoot, conditions = [] } = readCheckpointStatus(got.object["status"]) ?? {};
  const verified = conditions.some(({ type, status }) => type === "Verified" && status === "True");
  if (!verified || !chainId || height === undefined || stateRoot === undefined) {
    output.error(`Checkpoint ${name} is not verified: it is not proven that a swarm can start from it.`);
    return exitCodes.refused;
  }
  const governing = await governingKeys(cluster, textAt(got.object["spec"], "swarm"));
  const { settledHeight = height, for: chainName } = options;
  const keyring = createKeyring();
  try {
    const signers = [];
    for (const text of options.sign) signers.push(await openGovernanceKey(keyring, text, governing));
    const before = options.recovery === undefined ? undefined : readFileSync(options.recovery, "utf8");
    const signed = await signRecovery({ chainId, height, stateRoot }, { settledHeight, chainName }, signers, before);
    const text = JSON.stringify(signed);
    if (parseRecovery(text)) {
      output.line(text);
      return exitCodes.ok;
    }
  } catch (error) {
    return output.fail(exitCodes.usage, `Nothing was signed: ${error instanceof Error ? error.message : error}.`);
  } finally {
    keyring.close();
  }
  return output.fail(exitCodes.usage, "These options do not make up a statement: see --help.");
}

/** The governance keys of the checkpoint's swarm, in the chain's order; none when the swarm no longer exists. */
async function governingKeys(cluster: ClusterAccess, swarm: string): Promise<readonly string[]> {
  const got = await getObject(cluster, validatorSwarms, swarm, `swarm ${swarm}`);
  const status = got.kind === "got" ? got.object["status"] : undefined;
  const keys = isRecord(status) ? arrayAt(status["governance"], "keys") : [];
  return keys.filter((key) => typeof key === "string");
}
