/**
 * Reads votes from validators' logs: which vote each received, from whom, and when (`vote-received`,
 * docs/reference/log-events.md).
 */
import { peerName } from "../../validator/network/libp2p-peer-id.ts";

export interface LoggedVote {
  /** Identity whose log has the vote. */
  readonly by: string;
  /** ms since the Unix epoch. */
  readonly time: number;
  readonly vote: string;
  readonly epoch: number;
  readonly view: number;
  /** Digest of the block that the vote is for. */
  readonly block: string;
  readonly peerId: string;
}

type Logs = ReadonlyMap<string, readonly string[]>;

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

/**
 * Finds conflicting votes by one member across all logs: two of one kind for different blocks of a view, or a nullify
 * and a finalize. A repeated vote is not a conflict.
 */
export function findDoubleVotes(logs: Logs): readonly string[] {
  const found = new Set<string>();
  const first = new Map<string, string>();
  for (const lines of logs.values())
    for (const line of lines) {
      if (!line.includes('"vote-received"')) continue;
      const { peerId, vote, epoch, view, block } = JSON.parse(line) as LoggedVote;
      const ballot = `${peerId} in view ${view} of epoch ${epoch}`;
      const slot = slots[vote];
      if (slot === undefined) continue;
      const known = first.get(`${slot} ${ballot}`) ?? `${vote} ${block}`;
      first.set(`${slot} ${ballot}`, known);
      if (known !== `${vote} ${block}`) found.add(`${ballot}: ${known} and ${vote} ${block}`);
    }
  return [...found];
}

/** In each view a member has one vote per slot. */
const slots: Readonly<Record<string, string>> = { notarize: "first", nullify: "last", finalize: "last" };
