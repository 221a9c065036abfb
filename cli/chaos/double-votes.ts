/**
 * Reads votes from validators' logs: which vote each received, from whom, and when (`vote-received`,
 * docs/reference/log-events.md).
 */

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

export type Logs = ReadonlyMap<string, readonly string[]>;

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
