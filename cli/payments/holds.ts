/** `swarm bank holds` */

import {
  describeAwaited,
  describeDecision,
  describeParticipants,
  readDesk,
  requestDecision,
} from "../client/desk-client.ts";
import { uetrCell } from "../client/payment-table.ts";
import type { GatewayOptions, OpenAccess } from "../cluster/find-swarm-endpoints.ts";
import { type Output, writeJson } from "../output/output.ts";
import { groupThousands, table } from "../output/terminal-formatting.ts";
import { runOnGateway } from "./run-on-gateway.ts";

export type DeskOptions = GatewayOptions & { readonly as?: string; readonly person?: string };

export const listHolds = (open: OpenAccess, options: DeskOptions, output: Output) =>
  runOnGateway(open, options, output, async (gateway) => {
    const desk = await readDesk({ gateway, bic: options.as });
    if (output.json) return writeJson(output, desk);
    const columns = ["id", "UETR", "to", "amount", "verdict now", "case", "waits for", "deadline"].map((title) => ({
      title,
      right: title === "amount",
    }));
    const rows = desk.holds.map(({ pendingId, uetr, paymentId, to, amount, currency, screening, awaits, deadline }) => [
      pendingId,
      uetrCell({ uetr, paymentId }),
      to,
      `${groupThousands(amount)} ${currency}`,
      screening?.verdict ?? "unknown",
      screening?.caseReference ?? "–",
      describeAwaited(awaits),
      deadline,
    ]);
    for (const line of rows.length > 0 ? table(columns, rows) : ["No payment waits for the desk."]) output.line(line);
    output.line(describeParticipants(desk.participants));
  });

export const actOnHold = (open: OpenAccess, id: string, action: string, options: DeskOptions, output: Output) =>
  runOnGateway(open, options, output, async (gateway) => {
    const decision = await requestDecision({ gateway, bic: options.as }, "/desk/holds", id, action);
    if (output.json) writeJson(output, decision);
    else for (const line of describeDecision(decision)) output.line(line);
  });
