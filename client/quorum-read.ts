/** Quorum read: queries all validators in parallel and accepts a reply once F + 1 voting power returns it. */

import { isBelieved, powerOf, type Trust } from "./trust.ts";
import type { Validator } from "./validator-pool.ts";

/** The seats behind each reply, by the reply's identity. Reuse it across rounds so that late replies count. */
export type ReplyTally = Map<string, Set<string>>;

/**
 * Returns the reply on which more than F voting power agrees; undefined if there is none. `query` resolves with
 * undefined to abstain; `identityOf` is equal for matching replies. Resolves as soon as no outstanding reply can
 * matter, so a hung validator causes no delay. Let `query` reject for an unreachable validator: an abstention counts as
 * a reply, and could end the read before the others have answered.
 */
export function quorumRead<T>(
  validators: readonly Validator[],
  trust: Trust,
  query: (client: Validator["client"], seat: string) => Promise<T | undefined>,
  identityOf: (answer: T) => string,
  tally: ReplyTally = new Map(),
): Promise<T | undefined> {
  const total = powerOf(trust, trust.powers.keys());
  const responded = new Set<string>();
  const { promise, resolve } = Promise.withResolvers<T | undefined>();
  const requests = validators.map(async ({ seat, client }) => {
    const reply = await query(client, seat);
    responded.add(seat);
    if (reply !== undefined) {
      const identity = identityOf(reply);
      const seats = (tally.get(identity) ?? new Set()).add(seat);
      tally.set(identity, seats);
      if (isBelieved(trust, seats)) return resolve(reply);
    }
    // Every validator that is not faulty may have answered by now.
    if (powerOf(trust, responded) >= total - trust.faultPower) resolve(undefined);
  });
  void Promise.allSettled(requests).then(() => resolve(undefined));
  return promise;
}

/** Memoizes a request by validator, so that several quorum reads can evaluate one round of replies. */
export function oncePerValidator<T>(request: (client: Validator["client"]) => Promise<T>): typeof request {
  const replies = new Map<Validator["client"], Promise<T>>();
  return (client) => {
    const reply = replies.get(client) ?? request(client);
    replies.set(client, reply);
    return reply;
  };
}

/** Returns a text that is equal for replies with equal fields. */
export const identityOfReply = (reply: unknown): string =>
  JSON.stringify(reply, function (name, value) {
    if (this[name] instanceof Uint8Array) return Buffer.from(this[name]).toString("base64");
    return typeof value === "bigint" ? String(value) : value;
  });
