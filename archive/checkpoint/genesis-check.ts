/** Tries a restore's genesis on its state before anyone signs it, because a swarm that has joined takes no other. */
import { readFile } from "node:fs/promises";
import { failed } from "../../protocol/checkpoint/errors.ts";
import type { RunOutcome } from "../../protocol/checkpoint/pod-termination-message.ts";
import { restoredState } from "../../protocol/ledger/restore/disaster-recovery.ts";
import { decodeSnapshot } from "../../protocol/ledger/snapshot-codec.ts";
import { toFailedOutcome } from "./backup-run.ts";
import { type ReplayOptions, withRestoredState } from "./replay.ts";
import { parseChain } from "./verify.ts";

/** Fails with `GenesisRefused` if validators would not start from the configured genesis, whoever signs it. */
export async function checkGenesis(options: ReplayOptions): Promise<RunOutcome> {
  const { config } = options;
  const text = await readFile(config.genesis ?? "", "utf8").catch(() => "");
  const chain = parseChain(Buffer.from(text.trim()));
  const point = chain?.genesis.restored;
  if (!point)
    return toFailedOutcome(failed("NotFound", "`genesis` must name a restore's file from `swarm site found`"));
  return withRestoredState({ ...options, config: { ...config, chainId: point.chainId } }, point, async ({ ledger }) => {
    const content = decodeSnapshot(ledger.snapshot());
    if (content.kind === "refused") return toFailedOutcome(failed("Corrupted", content.error.reason));
    const first = restoredState(content.value, chain.genesis, chain.chainId);
    return first.kind === "refused" ? toFailedOutcome(failed("GenesisRefused", first.reason)) : {};
  });
}
