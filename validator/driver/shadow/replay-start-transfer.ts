/** Serves and fetches the old state from which a new validator executes the chain's last payments again. */
import { decodeCheckpointPart, encodeFetchCheckpoint } from "../../../protocol/codec/peer-requests.ts";
import { type Height, height as toHeight } from "../../../protocol/consensus/types.ts";
import { bestStart } from "../../storage/replay-start-store.ts";
import { maxStateBytes } from "../catch-up/checkpoint-verification.ts";
import { beginTransfer, type TransferPorts } from "../catch-up/minimum-rate-transfer.ts";
import type { PeerName } from "../io-interfaces.ts";
import type { DriverContext } from "../options.ts";

/** Returns a part for a peer; undefined if the best state is that of genesis, or there is none. */
export async function readReplayStart(
  { store: { replayStarts }, ledger }: Pick<DriverContext, "store" | "ledger">,
  asked: Height,
  part: number,
) {
  const height = part > 0 ? asked : bestStart(replayStarts.kept, asked, ledger().state.settledPayments)?.height;
  const found = height && (await replayStarts.read(height, part));
  return found ? { height, ...found } : undefined;
}

/** A peer's state, which nothing has verified yet. */
export interface OfferedStart {
  /** 0: the peer has no better state than that of genesis. */
  readonly height: Height;
  /** Fetches all parts; undefined if the peer stops, is too slow, or sends more than `maxBytes`. */
  fetch(maxBytes: number): Promise<readonly Uint8Array[] | undefined>;
}

const maxTransferMs = 60_000;

/** Asks a peer for its best state from height `lowest` on. Returns undefined if it does not answer. */
export async function askForStart(ports: TransferPorts, peer: PeerName, lowest: number) {
  const transfer = beginTransfer(ports, peer, maxTransferMs);
  async function fetchPart(height: Height, part: number) {
    const bytes = await transfer("fetch-checkpoint", encodeFetchCheckpoint({ height, part, forReplay: true }));
    const reply = bytes && decodeCheckpointPart(bytes);
    return reply?.kind === "ok" ? reply.value : undefined;
  }
  const first = await fetchPart(toHeight(lowest), 0);
  if (!first) return undefined;
  const { height } = first;
  const fetch: OfferedStart["fetch"] = async (maxBytes) => {
    const parts = [first.content.slice()];
    let bytes = first.content.length;
    while (parts.length < first.parts) {
      const next = await fetchPart(height, parts.length);
      bytes += next?.content.length ?? 0;
      if (next?.height !== height || bytes > Math.min(maxBytes, maxStateBytes)) return undefined;
      parts.push(next.content.slice());
    }
    return parts;
  };
  return { height, fetch } satisfies OfferedStart;
}
