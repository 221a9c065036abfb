/** Tells a block that this gateway has not seen yet from one that does not exist. */
import { powerOf } from "../../client/trust.ts";
import type { LookupScope } from "./message-lookup.ts";

const QUERY_TIMEOUT_MS = 2_000;

/**
 * True if validators with all but F of the power are below this height, and none that answers has reached it. False
 * proves nothing: one faulty validator can bring it about.
 */
export async function isBeyondChain({ validators, directory, institution }: LookupScope, height: number) {
  const replies = await Promise.allSettled(
    validators.map(async ({ seat, client }) => {
      const state = await client.getAccounts({ institution }, { timeoutMs: QUERY_TIMEOUT_MS });
      return { seat, isBelow: state.height < height };
    }),
  );
  const answers = replies.flatMap((reply) => (reply.status === "fulfilled" ? [reply.value] : []));
  const seats = answers.map(({ seat }) => seat);
  const silentPower = powerOf(directory, directory.powers.keys()) - powerOf(directory, seats);
  return silentPower <= directory.faultPower && answers.every(({ isBelow }) => isBelow);
}
