/** A compliance desk's requests to a gateway. Each rejects with `GatewayError`. */
import { z } from "zod";
import { askGateway, type Caller } from "./ask-gateway.ts";
import { holdDecisionSchema, holdsSchema } from "./gateway-responses.ts";

const pageSchema = z.object({ holds: holdsSchema.shape.holds, next: z.string().optional() });

/** Reads pages of 100 holds. The default covers all that a ledger can have. */
export async function readDesk(desk: Caller, maxPages = 656): Promise<z.infer<typeof holdsSchema>> {
  const pages: z.infer<typeof pageSchema>[] = [];
  for (let after: string | undefined = ""; after !== undefined && pages.length < maxPages; after = pages.at(-1)?.next)
    pages.push(await askGateway(desk, "GET", `/desk/holds?after=${encodeURIComponent(after)}`, pageSchema));
  const participants = await askGateway(desk, "GET", "/desk/participants", holdsSchema.shape.participants);
  return { holds: pages.flatMap(({ holds }) => holds), participants };
}

/** `action`: `release`, `reject`, or `decision`, which only reads. */
export const requestDecision = (desk: Caller, id: string, action: string) =>
  askGateway(
    desk,
    action === "decision" ? "GET" : "POST",
    `/desk/holds/${encodeURIComponent(id)}/${action}`,
    holdDecisionSchema,
  );

export function describeParticipants({
  screenedAt,
  overdue,
  hits,
}: z.infer<typeof holdsSchema>["participants"]): string {
  if (hits === undefined) return "OVERDUE: the participants have not been screened.";
  const found = hits.map(({ bic, caseReference }) => (caseReference ? `${bic} (${caseReference})` : bic)).join(", ");
  return `${overdue ? "OVERDUE: " : ""}Participants were screened at ${screenedAt}; ${found ? `NOT CLEAR: ${found}` : "all clear"}.`;
}
