/** Who sits at the desk, as the gateway sees it, and what their roles permit. */
import { permissions } from "../../../gateway/api/permissions.ts";
import { caller as callerSchema } from "../../../gateway/http/policy-bodies.ts";
import { askGateway, type Caller } from "../../client/ask-gateway.ts";

/** The row of the gateway's permissions behind each kind of thing that a desk offers. */
const operations = {
  read: "GET /accounts",
  send: "POST /iso20022",
  confirm: "a confirmation (pacs.002)",
  setLiquidity: "POST /accounts/:currency/liquidity",
  approve: "POST /approvals/:id/approve",
} as const;

/** Rejects with `GatewayError`. The gateway checks the roles again at each request. */
export async function readSession(caller: Caller) {
  const found = await askGateway(caller, "GET", "/caller", callerSchema);
  const permits = (operation: string) => found.roles.some((role) => permissions[operation]?.includes(role as never));
  const may = Object.fromEntries(Object.entries(operations).map(([name, operation]) => [name, permits(operation)]));
  return { ...found, may: may as Record<keyof typeof operations, boolean> };
}
export type Session = Awaited<ReturnType<typeof readSession>>;
