/** `swarm bank funding`: a funder's commands. */

import { fundingDecision, fundingRequests } from "../../gateway/http/funding-bodies.ts";
import { askGateway } from "../client/ask-gateway.ts";
import type { OpenAccess } from "../cluster/find-swarm-endpoints.ts";
import { type Output, writeJson } from "../output/output.ts";
import { groupThousands, table } from "../output/terminal-formatting.ts";
import type { DeskOptions } from "./holds.ts";
import { runOnGateway } from "./run-on-gateway.ts";

const TITLES = ["id", "bank", "asks to", "amount", "reference", "deadline"];

export const listRequests = (open: OpenAccess, options: DeskOptions, output: Output) =>
  runOnGateway(open, options, output, async (gateway) => {
    const caller = { ...options, gateway, bic: options.as };
    const list = await askGateway(caller, "GET", "/funding-requests?limit=1000", fundingRequests);
    if (output.json) return writeJson(output, list);
    const rows = list.requests.map(({ id, bank, account, direction, amount, currency, reference, deadline }) => [
      id,
      account ? `${bank} ${account}` : bank,
      direction,
      `${groupThousands(amount)} ${currency}`,
      // The bank wrote it, and a line break could imitate a further request.
      reference?.replaceAll(/\s+/g, " ") ?? "unknown",
      deadline,
    ]);
    const columns = TITLES.map((title) => ({ title, right: title === "amount" }));
    if (rows.length > 0) for (const line of table(columns, rows)) output.line(line);
    else if (!list.unavailable) output.line("No request waits for you.");
    if (list.more) output.line("Newer requests wait too, and are listed as these are decided.");
    if (list.unavailable) output.line(`Requests in ${list.unavailable.join(", ")} cannot be listed now.`);
  });

const SAID = {
  ACSC: (by: string) => `Confirmed by ${by}, and booked.`,
  RJCT: (by: string) => `Refused by ${by}.`,
  PDNG: (by: string) => `Confirmed by ${by}. Not booked yet: it waits for a second person.`,
};

/** `verb`: `confirm` or `refuse`. */
export const decideRequest = (open: OpenAccess, id: string, verb: string, options: DeskOptions, output: Output) =>
  runOnGateway(open, options, output, async (gateway) => {
    const path = `/funding-requests/${encodeURIComponent(id)}/${verb}`;
    const decision = await askGateway({ ...options, gateway, bic: options.as }, "POST", path, fundingDecision);
    if (output.json) writeJson(output, decision);
    else output.line(SAID[decision.status](decision.by.join(" and ")));
  });
