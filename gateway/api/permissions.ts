/** Which roles each operation on the banks' ports needs (docs/integration/gateway.md). One without a row is refused. */

import { type BankRole, bankRoles } from "../../protocol/ledger/state/institutions/access.ts";

/** Any one of the roles suffices. `anyone` needs no certificate. */
type Needed = readonly BankRole[] | "anyone";

const read = ["read"] as const;
const pay = ["pay"] as const;
const submit = ["pay", "enter"] as const;
const approve = ["approve"] as const;
/** Without the role approve, a person can reject only their own entries. */
const approveOrEnter = ["approve", "enter"] as const;
/** A person's confirmation may need a second one (`review/funder-rules.ts`). */
const decideFunding = ["pay", "enter", "approve"] as const;
const screen = ["screen"] as const;

/** A bank's policy has no customer data, and the bank needs it most where a gateway's settings are not permitted. */
export const isAboutPolicy = (operation: string): boolean => operation.endsWith("/policy");

/** Returns whether an operation, or a request's path, is one with which a bank stops a thief. */
export const stopsTheft = (operation: string): boolean => isAboutPolicy(operation) || operation.endsWith("/reject");

/** By HTTP route, by gRPC method, and by the kind of a submitted document that needs more than its route does. */
export const permissions: Readonly<Record<string, Needed>> = {
  "GET /healthz": "anyone",
  "GET /readyz": "anyone",
  "GET /openapi.json": "anyone",
  "GET /docs": "anyone",

  "POST /iso20022": submit,
  "POST /iso20022/withdrawals": pay,
  "gRPC SubmitDocuments": submit,
  "gRPC WithdrawDocuments": pay,
  "a decision (pacs.002)": pay,
  "a confirmation (pacs.002)": submit,
  "a status request (pacs.028)": read,

  "GET /messages/:messageId": read,
  "GET /messages/:messageId/document": read,
  "GET /payments": read,
  "GET /payments/:uetr": read,
  "GET /payments/:uetr/document": read,
  "GET /payments/:uetr/netting-proof": read,
  "GET /pending": read,
  "GET /recalls": read,
  "GET /accounts": read,
  "POST /accounts/:currency/liquidity": submit,
  "GET /accounts/:currency/statement": read,
  "GET /accounts/:currency/report": read,
  "GET /accounts/:currency/notifications": read,
  "GET /institutions": read,
  "GET /institutions/:bic/feed": read,
  "GET /institutions/:bic/reports": read,
  "GET /institutions/:bic/requests": read,
  "GET /institutions/:bic/netting": read,
  "GET /institutions/:bic/entries/:messageId": read,
  "GET /institutions/:bic/webhook": read,
  "POST /institutions/:bic/webhook/replay": pay,
  "gRPC WatchFeed": read,

  "GET /caller": bankRoles,
  // Whoever holds the bank's key must be able to revoke with any certificate that is left.
  "GET /institutions/:bic/policy": bankRoles,
  "POST /institutions/:bic/policy": bankRoles,

  "GET /approvals": approve,
  "GET /approvals/:id/decision": approveOrEnter,
  "POST /approvals/:id/approve": approve,
  "POST /approvals/:id/reject": approveOrEnter,
  "POST /approvals/files/:messageId/approve": approve,
  "POST /approvals/files/:messageId/reject": approveOrEnter,

  // Whoever decides a request must be able to list it.
  "GET /funding-requests": ["read", ...decideFunding],
  "POST /funding-requests/:id/confirm": decideFunding,
  "POST /funding-requests/:id/refuse": decideFunding,

  "GET /desk/holds": screen,
  "GET /desk/holds/:id/decision": screen,
  "POST /desk/holds/:id/release": screen,
  "POST /desk/holds/:id/reject": screen,
  "GET /desk/verdicts": screen,
  "GET /desk/participants": screen,
};
