/** Tells the documents apart that are executed at the hub, wherever their bank pays. */
import type { Participants } from "./agent-routing.ts";
import { camt050 } from "./messages/camt050.ts";
import type { ParseResult } from "./parse-result.ts";

/** Returns whether a document asks for money from another institution. It need not be valid. */
export function asksForFunding(participants: Participants, sender: number, parsed: ParseResult): boolean {
  if (parsed.kind !== "parsed" || parsed.transfer.type !== camt050) return false;
  const debtor = parsed.transfer.transactions[0]?.instructingAgent;
  return debtor !== undefined && participants.agent(debtor) !== sender;
}
