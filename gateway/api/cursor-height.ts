/** The check of every cursor that a bank sends. Reading on from a block that does not exist would skip payments. */

import { powerOf } from "../../client/trust.ts";
import type { LookupScope } from "../chain/message-lookup.ts";
import { type Refusal, refuse } from "./authentication.ts";
import type { Exchange } from "./exchange.ts";

/** Replicas behind a load balancer are often a block apart, which is not worth a query to all validators. */
const CATCH_UP_MS = 500;

/**
 * Waits briefly for the block that a cursor names. Returns undefined once this gateway has it, 400 if the chain does
 * not, and 503 if the gateway is behind or cannot tell.
 */
export async function checkCursorHeight(
  { gateway, caller }: Pick<Exchange, "gateway" | "caller">,
  height: number,
): Promise<Refusal | undefined> {
  const { recent } = gateway;
  const isReached = () => height <= recent.height;
  if (!isReached()) await recent.waitFor(height, AbortSignal.timeout(CATCH_UP_MS));
  const isBeyond = !isReached() && (await isBeyondChain(gateway.scopeOf(caller.index), height));
  if (isReached()) return undefined;
  return isBeyond
    ? refuse(400, `the cursor is beyond the chain, which has no block ${height}: use one that a gateway gave you`)
    : refuse(503, `this gateway is at block ${recent.height}, and the cursor at ${height}: ask again`);
}

/** The same for the `next` of a list, which begins with a height. Its form is left to the list. */
export const checkPageToken = (
  exchange: Pick<Exchange, "gateway" | "caller">,
  token = "",
): Promise<Refusal | undefined> => checkCursorHeight(exchange, Number.parseInt(token, 10) || 0);

const QUERY_TIMEOUT_MS = 2_000;

/**
 * True if validators with all but F of the power are below this height, and none that answers has reached it. False
 * proves nothing: one faulty validator can bring it about.
 */
async function isBeyondChain({ validators, directory, institution }: LookupScope, height: number) {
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
