/** Restoring a chain: the checkpoint that `swarm site found --from` names, and `swarm site sign-recovery`. */
import { hash } from "node:crypto";
import { hexToBytes } from "@noble/hashes/utils.js";
import { tryParseJson } from "../../lib/json.ts";
import { verifySignature } from "../../lib/keys/hybrid.ts";
import { readCheckpointStatus } from "../../operator/api/swarm-checkpoint.ts";
import { swarmCheckpoints } from "../../operator/kube/kinds.ts";
import { openChain } from "../../operator/sites/join.ts";
import { parseRecovery, signRecovery } from "../../protocol/checkpoint/recovery-statement.ts";
import { parseCorrections } from "../../protocol/ledger/restore/corrections.ts";
import { recoveryBytes } from "../../protocol/ledger/restore/disaster-recovery.ts";
import { maxCorrections, restorePointSchema } from "../../protocol/ledger/state/genesis.ts";
import { readInput } from "../client/read-file.ts";
import { type Failed, failed } from "../cluster/api-error-messages.ts";
import { getObject } from "../cluster/api-reads.ts";
import type { OpenAccess } from "../cluster/find-swarm-endpoints.ts";
import { readChangeList } from "../governance/change-document.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { describeChain } from "./describe-chain.ts";
import { withSigners } from "./signers.ts";

export interface RestoreOptions {
  readonly settledHeight?: number;
  /** YAML file with a list of changes. */
  readonly corrections?: string;
  /** Names of shards, with commas between them. */
  readonly shards?: string;
}

/** A description of a state, with `chainId`, `height` and `stateRoot` among its fields. */
type ReadState = { readonly kind: "read"; readonly fields: unknown; readonly isVerified: boolean | undefined } | Failed;

/**
 * `from`: the name of a SwarmCheckpoint; a .json file with a swarm's `status.restorePoint`, or a line of the checkpoint
 * program's `replay` or `list`; or a function that waits for such a status.
 */
export async function readRestorePoint(
  from: string | (() => Promise<ReadState>),
  options: RestoreOptions,
  open: OpenAccess,
) {
  const { settledHeight, corrections } = options;
  const shards = restorePointSchema.shape.shards.safeParse(options.shards?.split(","));
  if (!shards.success) return failed(exitCodes.usage, "--shards needs the names of shards, with commas between them.");
  const changes = corrections === undefined ? undefined : readCorrections(corrections);
  if (changes?.kind === "failed") return changes;
  const read =
    typeof from !== "string"
      ? await from()
      : from.endsWith(".json")
        ? readListEntry(from)
        : await readCheckpoint(from, open);
  if (read.kind === "failed") return read;
  const { chainId, height, stateRoot, archiveHeight = 0 } = Object(read.fields);
  const point = restorePointSchema.safeParse({
    chainId,
    height,
    stateRoot,
    settledHeight: settledHeight ?? Math.max(height, archiveHeight),
    corrections: changes?.actions,
    shards: shards.data,
  }).data;
  return point && read.isVerified
    ? ({ kind: "point", point } as const)
    : failed(exitCodes.refused, `Checkpoint ${from} is not verified: it is not proven that a swarm can start from it.`);
}

function readCorrections(file: string) {
  const changes = readChangeList(file);
  if (changes.kind === "failed") return changes;
  if (changes.actions.length > maxCorrections)
    return failed(exitCodes.usage, `${file} has more than ${maxCorrections} corrections.`);
  const parsed = parseCorrections([...changes.actions]);
  return typeof parsed === "string" ? failed(exitCodes.usage, `${file}, ${parsed}.`) : changes;
}

function readListEntry(file: string) {
  const fields = tryParseJson(readInput(file)?.toString("utf8") ?? "");
  if (fields === undefined) return failed(exitCodes.usage, `${file} cannot be read as JSON.`);
  // A replay has executed its way to the state that it names.
  const { verification, archiveHeight } = Object(fields);
  return { kind: "read", fields, isVerified: Boolean(verification) || archiveHeight !== undefined } as const;
}

async function readCheckpoint(name: string, open: OpenAccess) {
  const access = open();
  if (access.kind === "none") return failed(access.code, access.reason);
  const got = await getObject(access.cluster, swarmCheckpoints, name, `checkpoint ${name}`);
  if (got.kind === "failed") return got;
  const fields = readCheckpointStatus(got.object["status"]);
  const isVerified = fields?.conditions.some(({ type, status }) => type === "Verified" && status === "True");
  return { kind: "read", fields, isVerified } as const;
}

export async function printRecovery(file: string, keys: readonly string[], output: Output): Promise<ExitCode> {
  const genesis = readInput(file)?.toString("utf8").trim();
  if (genesis === undefined) return output.fail(exitCodes.usage, `${file} cannot be read.`);
  const chain = openChain({ genesis }, Date.now());
  if (chain.kind === "invalid") return output.fail(exitCodes.usage, chain.reason);
  if (!chain.genesis.restored)
    return output.fail(exitCodes.usage, `${file} restores no checkpoint: see swarm site found --from.`);
  output.error(describeChain(chain));
  const signed = await withSigners(keys, (signers) => signRecovery(chain.directory.chainId, signers));
  if ("kind" in signed) return output.fail(signed.code, signed.reason);
  output.error(
    "Pass this statement on only if you agree. Never sign a second genesis: both would have the same money.",
  );
  writeJson(output, signed);
  return exitCodes.ok;
}

/** Merges the files' signatures for this genesis document. Validators check whether they are enough. */
export function mergeRecoveries(files: readonly string[], document: string) {
  const genesis = hash("sha256", document);
  const signatures = new Map<string, { readonly key: string; readonly signature: string }>();
  for (const file of files) {
    const statement = parseRecovery(readInput(file)?.toString("utf8") ?? "");
    if (!statement) return failed(exitCodes.usage, `${file} holds no recovery statement.`);
    for (const each of statement.signatures) {
      if (!verifySignature(hexToBytes(each.key), recoveryBytes(genesis), hexToBytes(each.signature)))
        return failed(exitCodes.refused, `${file} is signed for another genesis.`);
      signatures.set(each.key, each);
    }
  }
  return { kind: "merged", text: JSON.stringify({ genesis, signatures: [...signatures.values()] }) } as const;
}
