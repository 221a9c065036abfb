/** `swarm netting prefund` and `notice`. They need neither the agent nor a gateway. */

import { setTimeout as delay } from "node:timers/promises";
import type { Connection } from "../../client/connect.ts";
import { submitOrder } from "../../client/submit-order.ts";
import { buildInstitutionTransaction } from "../../protocol/ledger/state/governance/transaction.ts";
import { type Failed, failed } from "../cluster/api-error-messages.ts";
import type { OpenAccess, ValidatorOptions } from "../cluster/find-swarm-endpoints.ts";
import { connectValidators, trustIn } from "../cluster/validator-client.ts";
import { formatChange, readChange } from "../governance/change-document.ts";
import { signTransaction } from "../governance/sign-with-keys.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import type { Output } from "../output/output.ts";
import { callOptions, printGroups, readGroups } from "./status.ts";

export interface OrderOptions extends ValidatorOptions {
  readonly as: string;
  readonly sign: string;
  /** Seconds. */
  readonly timeout: number;
}

export async function sendOrder(
  open: OpenAccess,
  { verb, group, amount }: { readonly verb: "prefund" | "notice"; readonly group: string; readonly amount: string },
  options: OrderOptions,
  output: Output,
): Promise<ExitCode> {
  const fail = ({ code, reason }: Failed) => output.fail(code, reason);
  // A reader submits nothing. The agents' certificate relays signed orders, and reads no more than netting groups.
  const found = await connectValidators(open, options, "agent");
  if (found.kind === "failed") return fail(found);
  const read = await readGroups(found.validators, group);
  if (read.kind === "failed") return fail(read);
  const { currency, members } = read.groups[0]!;
  const index = members.findIndex(({ bic }) => bic === options.as.padEnd(11, "X"));
  if (index < 0) return output.fail(exitCodes.refused, `${options.as} is not a member of ${group}.`);
  const { bic, sequence } = members[index]!;
  const order = { group, currency, bic, sequence, expiresAt: Date.now() + Math.ceil(1_000 * options.timeout) };
  const notice = { kind: "give-netting-notice", ...order, withdraw: Number.MAX_SAFE_INTEGER } as const;
  const change =
    verb === "notice" && amount === "all"
      ? ({ kind: "change", action: notice } as const)
      : readChange(verb === "notice" ? { ...notice, withdraw: amount } : { kind: "prefund-netting", ...order, amount });
  if (change.kind === "failed") return fail(change);
  output.error(formatChange(change.action));
  const signed = await signTransaction(options.sign, ({ sign }) =>
    buildInstitutionTransaction(read.chainId, change.action, sign),
  );
  if (signed.kind === "failed") return fail(signed);
  const { bytes } = signed;
  for (; Date.now() < order.expiresAt; await delay(500)) {
    const outcome = await submit(found.validators, bytes);
    if (typeof outcome !== "string") return fail(outcome);
    const now = outcome === "granted" ? await readGroups(found.validators, group) : undefined;
    if (now?.kind === "read" && now.groups[0]!.members[index]!.sequence > sequence)
      return printGroups(now.groups, output);
  }
  return output.fail(exitCodes.timeout, "The outcome is unknown. Check `swarm netting status` before you order again.");
}

/** Only a receipt shows that this order took the sequence number, and not one of the bank's gateway. */
async function submit(
  validators: readonly Connection[],
  transaction: Uint8Array,
): Promise<"granted" | "pending" | Failed> {
  const seats = validators.map(({ url, settlement }) => ({ seat: url, client: settlement }));
  const outcome = await submitOrder(seats, trustIn(validators), transaction, callOptions.timeoutMs);
  return outcome.kind === "refused"
    ? failed(exitCodes.refused, `The validators refuse the ${outcome.reason}.`)
    : outcome.kind;
}
