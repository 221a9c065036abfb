/** Passes on to the debtor's bank what became of a payment that was accepted without posting (ACWP). */

import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { followUpCodeOf } from "../../protocol/codec/follow-up.ts";
import { isReceived } from "../../protocol/ledger/state/receipt-codes.ts";
import { isUnavailable } from "../chain/chains.ts";
import type { Resolved } from "../chain/recent-blocks.ts";
import type { Decision } from "../iso20022/messages/pacs002.ts";
import { postingNotice } from "../iso20022/messages/posting-status.ts";
import { uuidFromBytes } from "../iso20022/uetr.ts";
import { runTask } from "../runtime/tasks.ts";
import { readFollowUps } from "../search/follow-ups.ts";
import type { KnownPayment } from "../search/known-payment.ts";
import { scanPayments } from "../search/scan.ts";
import type { Caller } from "./authentication.ts";
import { type GatewayContext, searchScopeFor } from "./handler-context.ts";

/** Returns whether the notice is delivered; undefined if that is not known. False: the hold was not the caller's. */
export async function forwardPostingStatus(
  gateway: GatewayContext,
  caller: Pick<Caller, "institution" | "index">,
  hold: { readonly id: string; readonly resolved: Resolved },
  { postingStatus: status, reasonCode }: Required<Pick<Decision, "postingStatus">> & Pick<Decision, "reasonCode">,
  documentId: string,
): Promise<boolean | undefined> {
  const scope = searchScopeFor(gateway, caller);
  const { height } = hold.resolved;
  const isWanted = ({ pending }: KnownPayment) => pending !== undefined && toHex(pending.id) === hold.id;
  const scanned = await scanPayments(scope, [height, height], { side: "received", isWanted });
  const [payment] = scanned?.payments ?? [];
  if (payment === undefined) return scanned && false;
  const answers = await readFollowUps(scope, payment, "answer");
  if (answers === undefined) return undefined;
  const newest = answers === "forgotten" ? undefined : answers.findLast(({ code }) => isReceived(code));
  if (newest && followUpCodeOf(newest.record) === status) return true;
  const { record, sender, fields } = payment;
  const payer = scope.directory.institutions.get(sender)!.bic;
  const posting = {
    uetr: uuidFromBytes(record.uetr),
    pendingId: hold.id,
    documentId,
    payer,
    fields,
    status: status!,
    reasonCode,
  };
  const transfer = postingNotice(posting, Date.now());
  const file = {
    parsed: { kind: "parsed", transfer },
    digest: transfer.content,
    atomic: false,
    isDryRun: false,
    reserve: () => false,
  } as const;
  const home = gateway.chains.homeOf(caller.index);
  if (isUnavailable(home)) return undefined;
  const result = await runTask(home.files.receive(caller.institution, file));
  return (result.kind === "reported" && result.report.status !== "RJCT") || undefined;
}
