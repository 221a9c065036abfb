/** `swarm bank approvals` */

import { GatewayError } from "../client/ask-gateway.ts";
import { decideFile, describeAwaited, describeDecision, readHolds, requestDecision } from "../client/desk-client.ts";
import { readDetails } from "../client/entry-details.ts";
import { uetrCell } from "../client/payment-table.ts";
import type { OpenAccess } from "../cluster/find-swarm-endpoints.ts";
import { exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { groupThousands, table } from "../output/terminal-formatting.ts";
import type { DeskOptions } from "./holds.ts";
import { runOnGateway } from "./run-on-gateway.ts";

export type FileOptions = DeskOptions & { readonly upToBlock?: string };
export type ApprovalOptions = DeskOptions & { readonly messageId?: string; readonly details?: boolean };

const describeDetails = (xml: string) => readDetails(xml).map(([path, text]) => `  ${path}: ${text}`);

type Entry = Awaited<ReturnType<typeof readHolds>>[number];

const describeEntry = ({ details = "", originalDetails, fromAccount, toAccount }: Entry): readonly string[] => [
  ...(fromAccount === undefined ? [] : [`  From account: ${fromAccount || "(main)"}`]),
  ...(toAccount === undefined ? [] : [`  To account: ${toAccount || "(main)"}`]),
  ...describeDetails(details),
  ...(originalDetails
    ? ["  The original payment:", ...describeDetails(originalDetails).map((line) => `  ${line}`)]
    : []),
];

export const listApprovals = (open: OpenAccess, options: ApprovalOptions, output: Output) =>
  runOnGateway(open, options, output, async (gateway) => {
    const all = await readHolds({ gateway, bic: options.as, person: options.person }, "/approvals");
    // What cannot be read may be of this file, and `approve-file` could include it later.
    const entries = all.filter(
      ({ messageId }) => messageId === undefined || (options.messageId ?? messageId) === messageId,
    );
    if (output.json) return writeJson(output, { entries });
    if (entries.length === 0) return output.line("No entry waits for approval.");
    const titles = ["id", "entered by", "MsgId", "block", "UETR", "type", "to", "amount", "waits for", "deadline"];
    const rows = entries.map(
      ({
        pendingId,
        entry,
        messageId,
        height,
        uetr,
        paymentId,
        type,
        to,
        toAccount,
        funding,
        amount,
        currency,
        awaits,
        deadline,
      }) => [
        pendingId,
        entry?.by ?? "unknown",
        messageId?.replaceAll(/\s+/g, " ") ?? "unknown",
        String(height),
        uetrCell({ uetr, paymentId }),
        funding ?? type,
        toAccount === undefined || funding === "defund" ? to : `own account ${toAccount || "(main)"}`,
        `${groupThousands(amount)} ${currency}`,
        // An enterer is not told of officers.
        awaits?.length === 0 ? "another person" : describeAwaited(awaits),
        deadline,
      ],
    );
    const lines = table(
      titles.map((title) => ({ title, right: title === "amount" })),
      rows,
    );
    const head = lines.length - rows.length;
    for (const [at, line] of lines.entries()) {
      output.line(line);
      const entry = entries[at - head];
      if (options.details && entry) for (const text of describeEntry(entry)) output.line(text);
    }
  });

export const actOnEntry = (open: OpenAccess, id: string, action: string, options: DeskOptions, output: Output) =>
  runOnGateway(open, options, output, async (gateway) => {
    const decision = await requestDecision(
      { gateway, bic: options.as, person: options.person },
      "/approvals",
      id,
      action,
    );
    if (output.json) writeJson(output, decision);
    else for (const line of describeDecision(decision)) output.line(line);
  });

/** Fails unless the action was recorded for every entry of the file that waits. */
export async function actOnFile(open: OpenAccess, id: string, action: string, options: FileOptions, output: Output) {
  let isComplete = true;
  const code = await runOnGateway(open, options, output, async (gateway) => {
    const { results, unreadable } = await decideFile(
      { gateway, bic: options.as, person: options.person },
      id,
      action,
      options.upToBlock,
    );
    if (results.length + unreadable === 0) throw new GatewayError(`No entry of the file ${id} waits.`, true);
    isComplete = unreadable === 0 && results.every(({ status }) => status < 300);
    if (output.json) return writeJson(output, { results, unreadable });
    const groups = Map.groupBy(
      results,
      ({ outcome, detail }) => detail ?? (outcome === "under-review" ? "approved, not paid yet" : outcome) ?? "decided",
    );
    for (const [said, { length }] of groups) output.line(`${groupThousands(String(length))} of its payments: ${said}.`);
    if (unreadable > 0) output.line(`${unreadable} payments cannot be read now, and may be of this file.`);
  });
  return code === exitCodes.ok && !isComplete ? exitCodes.failed : code;
}
