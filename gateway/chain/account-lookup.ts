/** Quorum reads of an institution's state, which changes with every block. */
import { setTimeout } from "node:timers/promises";
import { identityOfReply, quorumRead, type ReplyTally } from "../../client/quorum-read.ts";
import type { Validator } from "../../client/validator-pool.ts";
import type { LookupScope } from "./message-lookup.ts";

const QUERY_TIMEOUT_MS = 2_000;
/** Deadline for retries: under load validators may be a block apart. Earlier replies still count. */
const READ_DEADLINE_MS = 3_000;
const RETRY_DELAY_MS = 25;

/** Returns the accounts as of the newest block on which enough validators agree; undefined when too few do. */
export const readAccounts = (scope: LookupScope) =>
  readUntilAgreed(scope, ({ getAccounts }, options) => getAccounts({ institution: scope.institution }, options));

/** Repeats a query until F + 1 voting power has returned the same reply; undefined after three seconds. */
export function readUntilAgreed<Reply>(
  { validators, directory }: LookupScope,
  ask: (client: Validator["client"], options: { readonly timeoutMs: number }) => Promise<Reply>,
): Promise<Reply | undefined> {
  const tally: ReplyTally = new Map();
  const query = (client: Validator["client"]) => ask(client, { timeoutMs: QUERY_TIMEOUT_MS });
  return readUntilKnown(() => quorumRead(validators, directory, query, identityOfReply, tally));
}

/** Repeats a read that a block on its way leaves undefined; undefined after three seconds. */
export async function readUntilKnown<Answer>(read: () => Promise<Answer | undefined>): Promise<Answer | undefined> {
  const began = performance.now();
  while (performance.now() - began < READ_DEADLINE_MS) {
    const answer = await read();
    if (answer !== undefined) return answer;
    await setTimeout(RETRY_DELAY_MS);
  }
  return undefined;
}
