/** Keeps a seal for each change of the seal keys or powers, and fetches from peers those that this process missed. */
import { createMutex } from "../../../lib/async/mutex.ts";
import { createReader, createWriter } from "../../../protocol/codec/binary-reader-writer.ts";
import { initialChainState, type ValidatorSet } from "../../../protocol/ledger/state/chain-state.ts";
import {
  checkSigners,
  decodeSeals,
  encodeSeals,
  type Seal,
  sealersOf,
  verifyShare,
} from "../../../protocol/seals/seal.ts";
import { findGaps, linkedSetAt, sealPath, thinLinks } from "../../../protocol/seals/seal-chain.ts";
import type { PeerName } from "../io-interfaces.ts";
import type { Messaging } from "../messages/consensus-messaging.ts";
import type { DriverContext } from "../options.ts";

export type SealOptions = DriverContext &
  Pick<Messaging, "guard" | "voting"> & { readonly hasStopped: () => boolean; readonly onLink: () => void };
export type SealLinks = Awaited<ReturnType<typeof openSealLinks>>;
/** `since`: block time of the seal that first showed the gap to this process, ms. Newer seals replace `link`. */
type Gap = ReturnType<typeof findGaps>[number] & { readonly since: number };

/** All links are in memory: about 1,500 of four seats, or 25 of the largest set. */
const maxLinkBytes = 32 << 20;
/** Number of peers asked after each seal while there is a gap, and the most requests to one for a gap. */
const peersPerRepair = 3;
const maxRepairSteps = 64;

export async function openSealLinks(options: SealOptions) {
  const { store, chain, guard, hasStopped } = options;
  const genesis = initialChainState(chain.genesis, chain.chainId).set;
  let links: readonly Seal[] = (await store.seals.load()).flatMap((bytes) => decodeSeals(bytes) ?? []);
  const gapsAfter = (known: readonly Gap[]): readonly Gap[] =>
    findGaps(genesis, links).map((gap) => ({
      ...gap,
      since: known.find(({ before }) => before.epoch === gap.before.epoch)?.since ?? gap.link.header.time,
    }));
  let gaps = gapsAfter([]);
  let turn = 0;
  let isRepairing = false;
  const writes = createMutex();
  const setAt = (epoch: number) => linkedSetAt(genesis, links, epoch);

  const add = (seal: Seal) =>
    writes(async () => {
      if (hasStopped()) return;
      const { epoch } = seal.header;
      await guard.retry(() => store.seals.save(epoch, encodeSeals([seal])));
      const all = [...links.filter(({ header }) => header.epoch !== epoch), seal];
      all.sort((a, b) => a.header.epoch - b.header.epoch);
      links = thinLinks(genesis, all, maxLinkBytes);
      gaps = gapsAfter(gaps);
      options.onLink();
      for (const old of new Set(all).difference(new Set(links)))
        await guard.retry(() => store.seals.remove(old.header.epoch));
    });

  async function repairFrom(peer: PeerName): Promise<void> {
    let below = Number.POSITIVE_INFINITY;
    for (let step = 0; step < maxRepairSteps && !hasStopped(); step++) {
      const gap = gaps.findLast(({ link }) => link.header.epoch < below);
      if (!gap) return;
      const found = await fetchLink(options, peer, gap);
      if (found) await add(found);
      else below = gap.link.header.epoch;
    }
  }

  return {
    add,
    setAt,
    gaps: () => gaps,
    lacks: (set: ValidatorSet) => sealersOf(setAt(set.epoch)) !== sealersOf(set),
    path: (from: number, last: Seal) => sealPath(genesis, links, from, last),
    async repair(): Promise<void> {
      if (isRepairing) return;
      isRepairing = true;
      const { others } = options.membership();
      for (let i = 0; i < Math.min(peersPerRepair, others.length); i++)
        await repairFrom(others[turn++ % others.length]!.peer);
      isRepairing = false;
    },
    /** Answers `fetch-seals`. */
    serve(request: Uint8Array): Uint8Array {
      const input = createReader(request);
      const after = input.u64();
      const upTo = input.u64();
      const first = links.find(({ header }) => header.epoch > after && header.epoch <= upTo);
      const last = links.findLast(({ header }) => header.epoch > after && header.epoch < upTo);
      return encodeSeals([...new Set([last, first])].filter((each) => each !== undefined));
    },
  };
}

/** Returns a seal within the gap that the set at either end vouches for; undefined if the peer has none. */
async function fetchLink({ network, chain, limits, clock }: SealOptions, peer: PeerName, { before, link }: Gap) {
  const request = createWriter(16);
  request.u64(before.epoch);
  request.u64(link.header.epoch);
  const reply = await network.request(peer, "fetch-seals", request.finish(), limits.requestTimeoutMs);
  const seal = (reply.kind === "ok" ? decodeSeals(reply.bytes) : undefined)?.find((each) => {
    const { epoch } = each.header;
    if (epoch <= before.epoch || epoch > link.header.epoch) return false;
    const ends = epoch < link.header.epoch ? [before, link.validators] : [before];
    return ends.some((set) => checkSigners(chain.chainId, set, each) === undefined);
  });
  if (!seal) return undefined;
  for (const share of seal.shares.values()) {
    await clock.yield();
    if (!verifyShare(seal.header, share)) return undefined;
  }
  return seal;
}
