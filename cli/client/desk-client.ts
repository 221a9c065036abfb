/** A compliance desk's requests to a gateway. Each rejects with `DeskError`. */
import { setTimeout as delay } from "node:timers/promises";
import { z } from "zod";
import { holdDecisionSchema, holdsSchema } from "../payments/json-output-schemas.ts";
import { problemOf } from "./gateway-client.ts";
import { type GatewayAddress, requestGateway } from "./gateway-http.ts";

export class DeskError extends Error {
  /** False if the request may have had its effect; repeating it is safe. */
  readonly isRefusal: boolean;

  constructor(message: string, isRefusal = false) {
    super(message);
    this.isRefusal = isRefusal;
  }
}

interface Desk {
  readonly gateway: GatewayAddress;
  readonly bic: string | undefined;
}

const maxAttempts = 5;
const pageSchema = z.object({ holds: holdsSchema.shape.holds, next: z.string().optional() });

async function ask<Body>({ gateway, bic }: Desk, method: "GET" | "POST", path: string, schema: z.ZodType<Body>) {
  const request = {
    method,
    path: `/desk/${path}`,
    headers: { ...(bic && { "x-institution": bic }) },
    timeoutMs: 60_000,
  };
  for (let attempt = 1; ; attempt++) {
    const { status, body } = await requestGateway(gateway, request).catch((error: Error) => {
      throw new DeskError(`The gateway does not answer (${error.message}).`);
    });
    const parsed = schema.safeParse(body);
    if (status === 200 && parsed.success) return parsed.data;
    const isRefusal = status >= 400 && status < 500 && status !== 429;
    if (isRefusal || attempt === maxAttempts)
      throw new DeskError(`The gateway answers: ${problemOf(body) ?? `HTTP ${status}`}.`, isRefusal);
    await delay(250 * attempt);
  }
}

/** Reads pages of 100 holds. The default covers all that a ledger can have. */
export async function readDesk(desk: Desk, maxPages = 656): Promise<z.infer<typeof holdsSchema>> {
  const pages: z.infer<typeof pageSchema>[] = [];
  for (let after: string | undefined = ""; after !== undefined && pages.length < maxPages; after = pages.at(-1)?.next)
    pages.push(await ask(desk, "GET", `holds?after=${encodeURIComponent(after)}`, pageSchema));
  const participants = await ask(desk, "GET", "participants", holdsSchema.shape.participants);
  return { holds: pages.flatMap(({ holds }) => holds), participants };
}

/** `action`: `release`, `reject`, or `decision`, which only reads. */
export const requestDecision = (desk: Desk, id: string, action: string) =>
  ask(desk, action === "decision" ? "GET" : "POST", `holds/${encodeURIComponent(id)}/${action}`, holdDecisionSchema);

export function describeParticipants({
  screenedAt,
  overdue,
  hits,
}: z.infer<typeof holdsSchema>["participants"]): string {
  if (hits === undefined) return "OVERDUE: the participants have not been screened.";
  const found = hits.map(({ bic, caseReference }) => (caseReference ? `${bic} (${caseReference})` : bic)).join(", ");
  return `${overdue ? "OVERDUE: " : ""}Participants were screened at ${screenedAt}; ${found ? `NOT CLEAR: ${found}` : "all clear"}.`;
}
