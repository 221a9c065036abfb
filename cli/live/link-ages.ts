/** The links of a swarm that is being watched. */
import { sleep } from "../../lib/async/sleep.ts";
import { tryParseJson } from "../../lib/json.ts";
import { hubName } from "../../protocol/ledger/state/links/peer.ts";
import { findLink, linksSchema } from "../../protocol/ledger/state/links/state.ts";
import type { LiveObserver } from "./observer.ts";

export interface LinkAge {
  /** The other end: a shard, or `hub`. */
  readonly peer: string;
  /** Of both directions, as the operator reports it. */
  readonly state: string;
  /** Of the newest packet from there; null while unknown, and before the first. */
  readonly ageSeconds: number | null;
}

const pollMs = 1_000;

/** Polls a swarm that has links, until the returned function is called. */
export function followLinkAges(observer: LiveObserver, onRead: (links: readonly LinkAge[]) => void): () => void {
  const closing = new AbortController();
  const { signal } = closing;
  void (async () => {
    for (; !signal.aborted; await sleep(pollMs, signal)) {
      const { shards, link } = observer.status() ?? {};
      if (!shards && !link) continue;
      const asked = observer.view.links.map(({ settlement }) => settlement.getLinks({}, { timeoutMs: 5_000, signal }));
      const answer = await Promise.any(asked).catch(() => undefined);
      const links = linksSchema.safeParse(tryParseJson(answer?.links ?? "")).data;
      const ageOf = (name = "") => {
        const time = findLink(links, name)?.time;
        return time ? Math.max(0, Math.floor((Date.now() - time) / 1_000)) : null;
      };
      const own = [link?.toHub.state, link?.fromHub.state].find((state) => state !== "Current") ?? "Current";
      onRead(
        shards?.map(({ name, state }) => ({ peer: name, state, ageSeconds: ageOf(name) })) ?? [
          { peer: hubName, state: own, ageSeconds: ageOf(links?.shard) },
        ],
      );
    }
  })();
  return () => closing.abort();
}
