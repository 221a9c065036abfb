/**
 * Keeps each chain's records in a separate folder. A chain restored after a disaster reuses the heights, message ids
 * and payments that its predecessor had above the checkpoint. The old records therefore do not apply: a retried file is
 * evaluated against the new ledger.
 */
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { replaceFile } from "../../lib/fs/durable-files.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";

const chainSchema = z.object({
  /** Hexadecimal. */
  id: z.string(),
  /** The chain that this one continues, and the newest block that both have; absent if it began empty. */
  restored: z.object({ id: z.string(), height: z.int() }).optional(),
  /** Folder of its records, within the data folder. */
  folder: z.string(),
  /** First and last heights of blocks that validators no longer had: their payments are in no feed here. */
  gaps: z.array(z.tuple([z.int(), z.int()])),
  /** When this gateway left the chain for another one, ms since the Unix epoch; absent for the newest. */
  left: z.int().optional(),
});

/** A chain, as far as this gateway's records know it. */
export type RecordedChain = Readonly<z.infer<typeof chainSchema>>;

/** A chain as validators report it. */
interface ReportedChain {
  readonly chainId: Uint8Array;
  readonly restored: { readonly chainId: Uint8Array; readonly height: number } | undefined;
}

export interface ChainFolders {
  /** Folder of the records that are in use until the gateway stops. */
  readonly folder: string;
  /** The chain that they belong to; undefined until validators have reported it. */
  readonly chain: RecordedChain | undefined;
  /** Records of the chain that this one continues, with their folder; undefined if there are none here. */
  readonly former: RecordedChain | undefined;
  /** Chains whose records are here and not in use, with their folders: `former` and those before it. */
  readonly earlier: readonly RecordedChain[];
  /** Notes that the records of an earlier chain were removed. */
  forget(id: string): Promise<void>;
  /** Returns whether the records belong to this chain. If not, the gateway must reopen them to get the right ones. */
  accept(chain: ReportedChain): Promise<boolean>;
  /** Records that the feeds lack these blocks. */
  recordGap(first: number, last: number): Promise<void>;
}

/** Opens the records of the chain that this gateway followed last. */
export async function openChainFolders(dataDir: string, now = Date.now): Promise<ChainFolders> {
  const file = join(dataDir, "chains.json");
  // The newest is the last.
  let chains: readonly RecordedChain[] = existsSync(file)
    ? z.array(chainSchema).parse(JSON.parse(await readFile(file, "utf8")))
    : [];
  let changed = Promise.resolve();
  /** Updates the list. Updates from concurrent tasks are serialized. */
  const change = (of: (before: readonly RecordedChain[]) => readonly RecordedChain[]): Promise<void> => {
    changed = changed
      .catch(() => {})
      .then(async () => {
        const next = of(chains);
        await replaceFile(file, JSON.stringify(next));
        chains = next;
      });
    return changed;
  };
  const folder = chains.at(-1)?.folder ?? ".";
  const current = () => chains.findLast((chain) => chain.folder === folder);
  const located = (chain: RecordedChain) => ({ ...chain, folder: join(dataDir, chain.folder) });
  const within = (chain: RecordedChain | undefined) => chain && located(chain);
  return {
    folder: join(dataDir, folder),
    get chain() {
      return within(current());
    },
    get former() {
      return within(chains.find(({ id }) => id === current()?.restored?.id));
    },
    get earlier() {
      const own = current();
      // Until validators have reported their chain, no records are known to belong to another.
      return own === undefined ? [] : chains.filter((chain) => chain !== own).map(located);
    },
    async accept({ chainId, restored }) {
      const id = toHex(chainId);
      const origin = restored && { restored: { id: toHex(restored.chainId), height: restored.height } };
      if (current()?.id === id) return true;
      const isFirst = chains.length === 0;
      const fresh = { id, folder: isFirst ? "." : id.slice(0, 16), gaps: [] };
      await change((before) => [
        ...before.filter((chain) => chain.id !== id).map((chain) => ({ ...chain, left: chain.left ?? now() })),
        { ...(before.find((chain) => chain.id === id) ?? fresh), ...origin, left: undefined },
      ]);
      return isFirst;
    },
    recordGap: (first, last) =>
      change((before) =>
        before.map((chain) =>
          chain.id === current()?.id ? { ...chain, gaps: [...chain.gaps, [first, last]] } : chain,
        ),
      ),
    // The validators may have come back to the chain meanwhile: then it is the newest again.
    forget: (id) => change((before) => before.filter((chain) => chain.id !== id || chain.left === undefined)),
  };
}
