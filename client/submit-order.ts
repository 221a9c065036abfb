/** Gives a bank's signed order to validators, and finds out what the ledger has made of it. */

import { Code, ConnectError } from "@connectrpc/connect";
import { executedReason } from "../protocol/ledger/governance-admission.ts";
import type { SettlementClient } from "./connect.ts";
import { isBelieved, type Trust } from "./trust.ts";

export type OrderOutcome =
  | { readonly kind: "granted" }
  /** No verdict so far. Submitting the same bytes again is safe, and is the way to learn one. */
  | { readonly kind: "pending" }
  | { readonly kind: "refused"; readonly reason: string };

/** Submits to all validators once. An outcome counts when more than F power reports it. */
export async function submitOrder(
  validators: readonly { readonly seat: string; readonly client: Pick<SettlementClient, "submitOrder"> }[],
  trust: Trust,
  transaction: Uint8Array,
  timeoutMs: number,
): Promise<OrderOutcome> {
  const refusers = new Map<string, string[]>();
  const granted = Promise.withResolvers<void>();
  const granters: string[] = [];
  let isAccepted = false;
  const sent = validators.map(async ({ seat, client }) => {
    const answer = await client.submitOrder({ transaction }, { timeoutMs }).catch(ConnectError.from);
    if (!(answer instanceof ConnectError)) isAccepted = true;
    else if (answer.code !== Code.InvalidArgument) return;
    else if (answer.rawMessage.endsWith(executedReason)) granters.push(seat);
    else refusers.set(answer.rawMessage, [...(refusers.get(answer.rawMessage) ?? []), seat]);
    // A silent validator must not hold up the news of a revocation.
    if (isBelieved(trust, granters)) granted.resolve();
  });
  await Promise.race([Promise.all(sent), granted.promise]);
  if (isBelieved(trust, granters)) return { kind: "granted" };
  const [reason] = refusers.entries().find(([, seats]) => isBelieved(trust, seats)) ?? [];
  // A validator that has taken the order may be ahead of those that refuse it.
  return reason === undefined || isAccepted || granters.length > 0 ? { kind: "pending" } : { kind: "refused", reason };
}
