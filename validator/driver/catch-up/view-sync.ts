/**
 * Fetches certificates of views that passed while this member was away. It may not vote for a block before it has seen
 * why the views between the block and its parent ended without one (rule 4). Answers hold up to a few thousand
 * certificates each.
 */
import { decodeBlocks, encodeFetchBlocks, type ViewRange } from "../../../protocol/codec/peer-requests.ts";
import { isNewCertificate } from "../../../protocol/consensus/certificate-handling.ts";
import type { State } from "../../../protocol/consensus/state.ts";
import type { Certificate, Effect, Verified } from "../../../protocol/consensus/types.ts";
import { height } from "../../../protocol/consensus/types.ts";
import { verifyCertificates } from "../../../protocol/crypto/quorum-certificate-verification.ts";
import type { Network, PeerName } from "../io-interfaces.ts";
import type { Limits } from "../limits.ts";
import type { DriverContext } from "../options.ts";
import { createPeerRanking, slowReplyMs } from "../peers/ranking.ts";

export interface ViewSyncOptions
  extends Pick<DriverContext, "clock" | "membership" | "keys" | "state" | "feed" | "penalizePeer"> {
  readonly network: Pick<Network, "request">;
  readonly limits: Pick<Limits, "requestTimeoutMs">;
}

type FetchViews = Extract<Effect, { kind: "fetch-views" }>;

/** Certificates verified before yielding to the event loop, about 30 ms. */
const certificatesPerSlice = 16;

/** Performs the core's `fetch-views`: tries the members in turn until one has new certificates. */
export function createViewSync(options: ViewSyncOptions): (effect: FetchViews) => Promise<void> {
  const { clock, network, membership, keys, state, feed, penalizePeer, limits } = options;
  const ranking = createPeerRanking<PeerName>(clock);
  let inProgress = false;
  let leaderAskedIn = 0;

  async function requestCertificates(peer: PeerName, views: ViewRange): Promise<readonly Certificate[]> {
    const request = encodeFetchBlocks({ tip: undefined, above: height(0), limit: 0, settled: false, views });
    // Peers answer from memory, so what comes late is not worth waiting for.
    const reply = await network.request(peer, "fetch-blocks", request, Math.min(slowReplyMs, limits.requestTimeoutMs));
    if (reply.kind === "failed") return [];
    const decoded = decodeBlocks(reply.bytes);
    if (decoded.kind === "ok") return decoded.value.certificates ?? [];
    penalizePeer(peer, decoded.error.reason);
    return [];
  }

  /** Returns the certificates that are genuine and new. */
  async function verify(
    peer: PeerName,
    certificates: readonly Certificate[],
  ): Promise<readonly Verified<Certificate>[]> {
    const verified: Verified<Certificate>[] = [];
    for (let i = 0; i < certificates.length; i += certificatesPerSlice) {
      // The epoch may end between two slices. Its certificates are then obsolete, and the next epoch's keys do not fit
      // them.
      const fresh = certificates
        .slice(i, i + certificatesPerSlice)
        .filter((certificate) => isNewCertificate(state(), certificate));
      const some = verifyCertificates(keys(), fresh);
      if (!some) {
        penalizePeer(peer, "certificates that do not verify");
        break;
      }
      verified.push(...some);
      await clock.yield();
    }
    return verified;
  }

  async function askAll({ above, below, from }: FetchViews): Promise<void> {
    if (inProgress) return;
    inProgress = true;
    const { others } = membership();
    const ordered = [...others.filter(({ seat }) => seat === from), ...others.filter(({ seat }) => seat !== from)];
    for (const peer of ranking.order(ordered.map((other) => other.peer))) {
      const certificates = await verify(peer, await requestCertificates(peer, { above, below }));
      // A member that gives only a few at a time is asked after the others.
      ranking.recordReply(peer, certificates.length >= Math.min(certificatesPerSlice, below - above - 1));
      if (certificates.length === 0) continue;
      inProgress = false;
      return feed({ kind: "views", certificates });
    }
    inProgress = false;
  }

  /** A patient member asks the leader once, whoever else is being asked: faulty members may answer slowly in turn. */
  async function askLeader({ above, below, from }: FetchViews): Promise<void> {
    const leader = membership().others.find(({ seat }) => seat === from)?.peer;
    if (!state().isPatient || leader === undefined || leaderAskedIn === below) return;
    leaderAskedIn = below;
    const certificates = await verify(leader, await requestCertificates(leader, { above, below }));
    if (certificates.length > 0) feed({ kind: "views", certificates });
  }

  return async (effect) => void (await Promise.all([askAll(effect), askLeader(effect)]));
}

/** Returns this member's certificates of these views, ascending, as many as fit. */
export function certificatesOf(
  { rounds }: Pick<State, "rounds">,
  { above, below }: ViewRange,
  maxCount: number,
): readonly Certificate[] {
  const requested = [...rounds.values()]
    .filter(({ view }) => view > above && view < below)
    .sort((a, b) => a.view - b.view);
  return requested
    .flatMap(({ notarization, nullification }) => [notarization, nullification])
    .filter((certificate) => certificate !== undefined)
    .slice(0, maxCount);
}
