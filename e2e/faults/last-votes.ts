/** Finds a member's votes in the logs of the others. */
import type { LoggedVote, Logs } from "../../cli/chaos/double-votes.ts";
import { peerName } from "../../validator/network/libp2p-peer-id.ts";

/** All votes that the peer with this key signed and others received. */
function votesOf(logs: Logs, peerKey: string): readonly LoggedVote[] {
  const peer = `"peerId":"${peerName(peerKey)}"`;
  return [...logs].flatMap(([by, lines]) =>
    lines
      .filter((line) => line.includes('"vote-received"') && line.includes(peer))
      .map((line) => ({ by, ...(JSON.parse(line) as Omit<LoggedVote, "by">) })),
  );
}

/** The last vote in each log that has one. */
export function lastVotes(logs: Logs, peerKey: string): readonly LoggedVote[] {
  const byLog = Map.groupBy(votesOf(logs, peerKey), ({ by }) => by);
  return [...byLog.values()].map((votes) => votes.reduce((last, vote) => (vote.time > last.time ? vote : last)));
}
