/** The archiver's connections to validators. They outlast a round, because a handshake costs both ends milliseconds. */
import { isDeepStrictEqual } from "node:util";
import { inTurn } from "../../client/source-order.ts";
import type { TlsPems } from "../../lib/service/tls-files.ts";
import type { ArchiverConfig } from "./config.ts";
import type { RemoteSource } from "./remote-payloads.ts";
import { type ArchiveSource, connectSource } from "./sources.ts";

type Peers = Pick<ArchiverConfig, "validators" | "mainArchivers" | "otherSites">;

export interface Connections extends Disposable {
  /** Returns the own site's validators in a random order, so that no one of them sets the pace. */
  own(): ArchiveSource[];
  readonly mainArchivers: readonly ArchiveSource[];
  readonly remote: readonly RemoteSource[];
  /** Returns whether they were opened with these settings. */
  isFor(peers: Peers, pems: TlsPems | undefined): boolean;
}

/** Each connects at its first call, and again after a loss. The signal ends all of them for good. */
export function openConnections(
  { validators, mainArchivers, otherSites }: Peers,
  pems: TlsPems | undefined,
  signal: AbortSignal,
): Connections {
  const tls = () => {
    signal.throwIfAborted();
    return pems ?? {};
  };
  const own = validators.map(({ identity, url }) => connectSource(identity, url, tls));
  const main = mainArchivers.map((url) => connectSource(url, url, tls));
  const remote = (otherSites?.validators ?? []).map(({ seat, url, site, zones }) => ({
    ...connectSource(seat, url, tls, otherSites?.sites[site] ?? {}),
    zones,
  }));
  function close(): void {
    signal.removeEventListener("abort", close);
    for (const source of [...own, ...main, ...remote]) source.close();
  }
  signal.addEventListener("abort", close);
  return {
    own: () => inTurn(own, Math.floor(Math.random() * own.length)),
    mainArchivers: main,
    remote,
    isFor: (peers, current) =>
      isDeepStrictEqual(
        [peers.validators, peers.mainArchivers, peers.otherSites, current],
        [validators, mainArchivers, otherSites, pems],
      ),
    [Symbol.dispose]: close,
  };
}

/** Replaces the connections if validators, certificate, authorities or revocations have changed. */
export function renewConnections(
  open: Connections | undefined,
  peers: Peers,
  pems: TlsPems | undefined,
  signal: AbortSignal,
): Connections {
  if (open?.isFor(peers, pems)) return open;
  open?.[Symbol.dispose]();
  return openConnections(peers, pems, signal);
}
