/** Quorum reads of an institution's state, which changes with every block. */
import { identityOfReply, quorumRead, type ReplyTally } from "../../client/quorum-read.ts";
import type { Validator } from "../../client/validator-pool.ts";
import type { LookupScope } from "./message-lookup.ts";
import { readUntilKnown } from "./read-until-known.ts";

const QUERY_TIMEOUT_MS = 2_000;

/** Returns the accounts as of the newest block on which enough validators agree; undefined when too few do. */
export const readAccounts = (scope: LookupScope, minHeight = 0) =>
  readUntilAgreed(scope, async ({ getAccounts }, options) => {
    const reply = await getAccounts({ institution: scope.institution }, options);
    return reply.height >= minHeight ? reply : undefined;
  });

/** Repeats a query until F + 1 voting power has returned the same reply, in any of the rounds; undefined after three seconds. */
export function readUntilAgreed<Reply>(
  { validators, directory }: LookupScope,
  ask: (client: Validator["client"], options: { readonly timeoutMs: number }) => Promise<Reply>,
): Promise<Reply | undefined> {
  const tally: ReplyTally = new Map();
  const query = (client: Validator["client"]) => ask(client, { timeoutMs: QUERY_TIMEOUT_MS });
  return readUntilKnown(() => quorumRead(validators, directory, query, identityOfReply, tally));
}
