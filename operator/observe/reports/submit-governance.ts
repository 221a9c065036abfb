/** Submits a governance transaction to validators, and weighs their answers. A refusal comes without proof. */
import { Code, ConnectError } from "@connectrpc/connect";
import { sanitizeText } from "../../../client/sanitize-text.ts";
import { executedReason, supersededReason } from "../../../protocol/ledger/governance-admission.ts";
import type { Connection } from "./connection.ts";

export type SubmissionResult =
  | { readonly kind: "done" }
  /** Most validators refuse it for this reason. `disputed`: another accepted it, and may still propose it. */
  | { readonly kind: "refused"; readonly reason: string; readonly disputed: boolean }
  /** Most validators say that its turn has passed. `disputed`: one says that it was executed, and may prove that. */
  | { readonly kind: "superseded"; readonly reason: string; readonly disputed: boolean }
  | { readonly kind: "failed"; readonly reason: string };

/** Never rejects. One validator among three or more can neither cause a refusal nor hide one. */
export async function submitToAll(
  validators: readonly Pick<Connection, "submitGovernance">[],
  transaction: Uint8Array,
): Promise<SubmissionResult> {
  const answers = await Promise.allSettled(validators.map((each) => each.submitGovernance(transaction)));
  const errors = answers.flatMap((answer) => (answer.status === "rejected" ? [ConnectError.from(answer.reason)] : []));
  const isAccepted = errors.length < answers.length;
  const given = errors
    .filter(({ code }) => code === Code.InvalidArgument)
    .map(({ rawMessage }) => sanitizeText(rawMessage.replace(/^transaction: /, "")));
  const refusals = given.map((each) => (each === executedReason ? supersededReason : each));
  const reason = refusals.find((one) => 2 * refusals.filter((other) => other === one).length > answers.length);
  if (reason === supersededReason) return { kind: "superseded", reason, disputed: given.includes(executedReason) };
  if (reason !== undefined) return { kind: "refused", reason, disputed: isAccepted };
  if (isAccepted) return { kind: "done" };
  return { kind: "failed", reason: sanitizeText(errors[0]?.message ?? "no validator answers") };
}
