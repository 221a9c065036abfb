/** Gathers the signatures of one header from the members of its epoch, also after that epoch has ended. */
import { hexToBytes } from "@noble/hashes/utils.js";
import { createMutex } from "../../../lib/async/mutex.ts";
import { blockHash } from "../../../protocol/codec/block.ts";
import { sealKeysOf } from "../../../protocol/ledger/state/chain-state.ts";
import {
  hasQuorum,
  type Seal,
  sealersOf,
  signerOfShare,
  verifyShare,
  vouchesFor,
} from "../../../protocol/seals/seal.ts";
import type { SealLinks, SealOptions } from "./seal-links.ts";

interface RoundOptions extends SealOptions {
  readonly links: SealLinks;
  readonly settled: () => number;
  /** Returns false once a later seal has made this one useless. */
  readonly isWanted: () => boolean;
  /** Called with a quorum, and again if more signatures then close the gap to the previous link. */
  readonly onSeal: (seal: Seal) => Promise<void>;
}

export type SealRound = ReturnType<typeof startSealRound>;

const firstDelayMs = 20;
const maxDelayMs = 10_000;
const noShare: Uint8Array = new Uint8Array(0);

export function startSealRound(options: RoundOptions, unsigned: Seal) {
  const { clock, network, links } = options;
  const { header, validators } = unsigned;
  const hash = blockHash(header);
  const shares = new Map<string, Uint8Array>();
  const seal = { ...unsigned, shares };
  /** Peers that have a request under way, or have answered. Not keys: a faulty member may have named another's. */
  const asked = new Set<string>();
  const checks = createMutex();
  let own: Uint8Array | undefined;
  let isDone = false;
  let cancel = clock.after(firstDelayMs, () => askAll(firstDelayMs));

  /** Returns this process's share; nothing until the block is settled. */
  function share(): Uint8Array {
    if (options.settled() >= header.height && !options.voting.ended) own ??= options.signingGuard.seal(header);
    return own ?? noShare;
  }

  async function fetchShare(peer: string): Promise<Uint8Array> {
    if (peer === network.self) return share();
    const reply = await network.request(peer, "fetch-seal-share", hexToBytes(hash), options.limits.requestTimeoutMs);
    return reply.kind === "ok" ? reply.bytes : noShare;
  }

  async function ask(peer: string, key: string): Promise<void> {
    if (key === "" || asked.has(peer)) return;
    asked.add(peer);
    const bytes = await fetchShare(peer);
    if (bytes.length === 0) return void asked.delete(peer);
    await checks(async () => {
      // Votes run between any two verifications.
      await clock.yield();
      if (isDone) return;
      if (signerOfShare(bytes) !== key || !verifyShare(header, bytes)) return;
      const hadQuorum = hasQuorum(validators, seal);
      shares.set(key, Uint8Array.from(bytes));
      if (!hasQuorum(validators, seal)) return;
      isDone = vouchesFor(links.setAt(header.epoch - 1), seal);
      if (isDone || !hadQuorum) await options.onSeal({ ...seal, shares: new Map(shares) });
    });
  }

  function askAll(delay: number): void {
    if (isDone || !options.isWanted()) return;
    for (const [seat, key] of sealKeysOf(validators).entries())
      ask(options.peerName(validators.members[seat]!.peerKey), key).catch(options.onFatal);
    cancel = clock.after(delay, () => askAll(Math.min(2 * delay, maxDelayMs)));
  }

  function stop(): void {
    isDone = true;
    cancel();
  }

  return { hash, sealers: sealersOf(validators), share, stop };
}
