/** The requests of a compliance desk and of approvers to a gateway. Each rejects with `GatewayError`. */
import { z } from "zod";
import { askGateway, type Caller } from "./ask-gateway.ts";
import { fileDecisionsSchema, holdDecisionSchema, holdsSchema } from "./gateway-responses.ts";

type Base = "/desk/holds" | "/approvals";
type Decision = z.infer<typeof holdDecisionSchema>;

/** Pages of 100 that cover all the payments that a ledger can have under review. */
const MAX_PAGES = 656;
const next = z.string().optional();

async function readPages<Page extends { readonly next?: string | undefined }>(
  ask: (query: string) => Promise<Page>,
  maxPages = MAX_PAGES,
): Promise<readonly Page[]> {
  const pages: Page[] = [];
  for (let after: string | undefined = ""; after !== undefined && pages.length < maxPages; after = pages.at(-1)?.next)
    pages.push(await ask(`?after=${encodeURIComponent(after)}`));
  return pages;
}

export async function readHolds(desk: Caller, base: Base, maxPages?: number) {
  const schema = z.object({ holds: holdsSchema.shape.holds, next });
  const pages = await readPages((query) => askGateway(desk, "GET", base + query, schema), maxPages);
  return pages.flatMap(({ holds }) => holds);
}

export const readDesk = async (desk: Caller, maxPages?: number): Promise<z.infer<typeof holdsSchema>> => ({
  holds: await readHolds(desk, "/desk/holds", maxPages),
  participants: await askGateway(desk, "GET", "/desk/participants", holdsSchema.shape.participants),
});

/** `action`: `approve`, `release`, `reject`, or `decision`, which only reads. */
export const requestDecision = (desk: Caller, base: Base, id: string, action: string) =>
  askGateway(
    desk,
    action === "decision" ? "GET" : "POST",
    `${base}/${encodeURIComponent(id)}/${action}`,
    holdDecisionSchema,
  );

/** `action`: `approve`, which needs `upToBlock`, or `reject`. */
export async function decideFile(desk: Caller, messageId: string, action: string, upToBlock?: string) {
  const bound = upToBlock === undefined ? "" : `&up-to-block=${encodeURIComponent(upToBlock)}`;
  const path = `/approvals/files/${encodeURIComponent(messageId)}/${action}`;
  const pages = await readPages((query) =>
    askGateway(desk, "POST", path + query + bound, fileDecisionsSchema.extend({ next })),
  );
  return {
    results: pages.flatMap(({ results }) => results),
    unreadable: pages.reduce((sum, { unreadable }) => sum + unreadable, 0),
  };
}

/** Returns, for example, "an approver and two officers". */
export function describeAwaited(awaits: Decision["awaits"]): string {
  if (awaits === undefined) return "unknown";
  const releases = awaits.filter((duty) => duty === "release").length;
  const people = [awaits.includes("approval") && "an approver", [false, "an officer", "two officers"][releases]];
  // Nobody is missing if a control has been loosened since the last step, which an officer then has to repeat.
  return people.filter(Boolean).join(" and ") || "an officer";
}

const DONE: Readonly<Record<string, string>> = { approve: "Approved", release: "Released", reject: "Rejected" };

/** Returns a line for each person who has taken part. */
export function describeDecision(decision: Decision): readonly string[] {
  const { entry, earlier = [], height, awaits, outcome = "no longer known" } = decision;
  const did = ({ action, officer, time }: (typeof earlier)[number]) =>
    `${DONE[action] ?? action} by ${officer} at ${time}`;
  return [
    ...(entry ? [`Entered by ${entry.by} at ${entry.time}.`] : []),
    ...earlier.map((step) => `${did(step)}.`),
    awaits
      ? `${did(decision)}. Not paid yet: it still waits for ${describeAwaited(awaits)}.`
      : `${did(decision)}, in block ${height}. Outcome: ${outcome}.`,
  ];
}

export function describeParticipants({
  screenedAt,
  overdue,
  hits,
}: z.infer<typeof holdsSchema>["participants"]): string {
  if (hits === undefined) return "OVERDUE: the participants have not been screened.";
  const found = hits.map(({ bic, caseReference }) => (caseReference ? `${bic} (${caseReference})` : bic)).join(", ");
  return `${overdue ? "OVERDUE: " : ""}Participants were screened at ${screenedAt}; ${found ? `NOT CLEAR: ${found}` : "all clear"}.`;
}
