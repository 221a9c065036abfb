/** Gets work done through any of the named peers, and repeats it while the channel's peers are behind or away. */

import { setTimeout as delay } from "node:timers/promises";
import { CursorMovedError, SinkRefusedError } from "../sink.ts";
import { messageOf } from "../status.ts";
import { type connectFabric, type FabricClient, PeersDisagreeError } from "./client.ts";
import type { FabricConfig } from "./config.ts";

/** Time without a committed transaction after which a call fails, so that the export's status says why, ms. */
const patienceMs = 30_000;
const pauseMs = { first: 250, most: 1_000 };

/** What earlier attempts at the same work have left behind. */
export interface Attempt {
  readonly isRepeat: boolean;
  /** True if a transaction of theirs may have been committed unseen. */
  readonly isInDoubt: boolean;
}

const isFinal = (error: unknown) => error instanceof SinkRefusedError || error instanceof CursorMovedError;

export function createPeers(config: FabricConfig, connect: typeof connectFabric) {
  const clients = new Map<string, FabricClient>();
  // The turn outlasts `close`, or each new start would go back to a peer that answers but gets no blocks.
  let turn = 0;
  const clientAt = (at: number) =>
    clients.getOrInsertComputed(config.peers[at % config.peers.length]!, (peer) => connect(config, peer));

  /** Asks all peers, and goes on with the one whose answer is the latest. Rejects with the reasons of all if none answers. */
  async function ask<Answer>(
    query: (client: FabricClient) => Promise<Answer>,
    isLater: (one: Answer, other: Answer) => boolean,
  ): Promise<Answer> {
    const results = await Promise.allSettled(
      config.peers.map(async (_, ahead) => ({ at: turn + ahead, answer: await query(clientAt(turn + ahead)) })),
    );
    const answers = results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
    const failures = results.flatMap((result) => (result.status === "rejected" ? [result.reason] : []));
    if (answers.length === 0)
      throw failures.find(isFinal) ?? new AggregateError(failures, failures.map(messageOf).join("; "));
    const latest = answers.reduce((best, each) => (isLater(each.answer, best.answer) ? each : best));
    turn = latest.at;
    return latest.answer;
  }

  /** Runs `work`, which commits at most one transaction, until it resolves. Rejects with the errors of `Sink`. */
  async function repeat<Result>(work: (client: FabricClient, attempt: Attempt) => Promise<Result>): Promise<Result> {
    const began = performance.now();
    let isInDoubt = false;
    for (let failures = 0; ; failures++)
      try {
        return await work(clientAt(turn), { isRepeat: failures > 0, isInDoubt });
      } catch (error) {
        if (isFinal(error)) throw error;
        const waitedMs = performance.now() - began;
        // Another gateway would meet the same endorser that is behind.
        const onlyDisagree = error instanceof PeersDisagreeError;
        if (!onlyDisagree || waitedMs >= patienceMs) turn++;
        isInDoubt ||= !onlyDisagree;
        if (waitedMs >= patienceMs)
          throw new Error(`no transaction was committed for ${Math.round(waitedMs / 1_000)} s: ${messageOf(error)}`);
        await delay(Math.min(pauseMs.first * 2 ** failures, pauseMs.most));
      }
  }

  function close(): void {
    for (const client of clients.values()) client.close();
    clients.clear();
  }
  return { ask, repeat, close };
}
