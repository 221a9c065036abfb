/** Tries a restore's genesis on its checkpoint before anyone signs it, because a swarm that has joined takes no other. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { failed } from "../../protocol/checkpoint/errors.ts";
import type { RunOutcome } from "../../protocol/checkpoint/pod-termination-message.ts";
import { restoredState } from "../../protocol/ledger/restore/disaster-recovery.ts";
import { decodeSnapshot } from "../../protocol/ledger/snapshot-codec.ts";
import { type RunOptions, toFailedOutcome } from "./backup-run.ts";
import { openRestoreManifest } from "./restore.ts";
import { withScratchVolume } from "./restore-rehearsal.ts";
import { parseChain, verifyStoredCheckpoint } from "./verify.ts";

/** Fails with `GenesisRefused` if validators would not start from the configured genesis, whoever signs it. */
export async function checkGenesis({ config, store }: Pick<RunOptions, "config" | "store">): Promise<RunOutcome> {
  const text = await readFile(config.genesis ?? "", "utf8").catch(() => "");
  const chain = parseChain(Buffer.from(text.trim()));
  const point = chain?.genesis.restored;
  if (!point) return toFailedOutcome(failed("NotFound", "`genesis` must name a file from `swarm site found --from`"));
  const opened = await openRestoreManifest(store, { ...config, chainId: point.chainId }, point);
  if (opened.kind === "failed") return toFailedOutcome(opened);
  const scratch = join(config.scratch, "restore");
  const verified = await withScratchVolume(scratch, (volume) => verifyStoredCheckpoint(store, opened, volume));
  if (verified.kind === "failed") return toFailedOutcome(verified);
  const content = decodeSnapshot(verified.checkpoint.parts);
  if (content.kind === "refused") return toFailedOutcome(failed("Corrupted", content.error.reason));
  const first = restoredState(content.value, chain.genesis, chain.chainId);
  return first.kind === "refused" ? toFailedOutcome(failed("GenesisRefused", first.reason)) : {};
}
