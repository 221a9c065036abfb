/**
 * Schemas of the JSON that `--output json` writes. Later versions may add fields; they never rename or remove one, or
 * change its meaning. Consumers must ignore unknown fields.
 */

import { z } from "zod";
import { fundingDecision, fundingRequests } from "../gateway/http/funding-bodies.ts";
import { orderOutcome, policy } from "../gateway/http/policy-bodies.ts";
import { governance } from "../operator/api/governance-status.ts";
import {
  dayResultSchema,
  incidentOutputSchema,
  recordOutputSchema,
  residencyOutputSchema,
  trailsResultSchema,
} from "./audit/json-output-schemas.ts";
import {
  approvalsSchema,
  balanceResultSchema,
  fileDecisionsSchema,
  holdDecisionSchema,
  holdsSchema,
  paymentsResultSchema,
  webhookReplaySchema,
  webhookStatusSchema,
} from "./client/gateway-responses.ts";
import { outcomeSchema } from "./desk/actions/orders.ts";
import { queueSchema, recallsSchema } from "./desk/commands/json-output-schemas.ts";
import { reconciliationSchema } from "./desk/statement/checks.ts";
import {
  filledKeysSchema,
  governResultSchema,
  keyProofResultSchema,
  publicKeyResultSchema,
} from "./governance/json-output-schemas.ts";
import { linkAuditSchema, linkChangeSchema, linkStatusSchema } from "./links/json-output-schemas.ts";
import { text } from "./output/schema-fields.ts";
import { checkResultSchema, submitResultSchema } from "./payments/json-output-schemas.ts";
import {
  anchorOutputSchema,
  archiveResultSchema,
  chainResultSchema,
  proofResultSchema,
  verifyResultSchema,
} from "./proofs/json-output-schemas.ts";
import {
  applyOutputSchema,
  deleteResultSchema,
  explainResultSchema,
  logLine,
  orderResultSchema,
  preflightOutputSchema,
  reportResultSchema,
  rolloutControlResultSchema,
  scaleResultSchema,
} from "./swarms/json-output-schemas.ts";
import { statusOutputSchema } from "./swarms/status-schema.ts";

const pageAddress = z.object({ url: text("Address of the page.") });

/** The schema of each command's JSON; of each line for commands that write NDJSON. */
export const outputSchemas = {
  submit: submitResultSchema,
  desk: pageAddress,
  "bank pay": outcomeSchema,
  "bank move": outcomeSchema,
  "bank cancel": outcomeSchema,
  "bank return": outcomeSchema,
  "bank recall": outcomeSchema,
  "bank answer": outcomeSchema,
  "bank confirm": outcomeSchema,
  "bank liquidity transfer": outcomeSchema,
  "bank liquidity fund": outcomeSchema,
  "bank liquidity defund": outcomeSchema,
  "bank liquidity reserve": outcomeSchema,
  "bank liquidity watch": outcomeSchema,
  "bank queue": queueSchema,
  "bank recalls": recallsSchema,
  "bank reconcile": reconciliationSchema,
  "bank check": checkResultSchema,
  "bank withdraw": submitResultSchema,
  balance: balanceResultSchema,
  "bank payments": paymentsResultSchema,
  "bank webhook status": webhookStatusSchema,
  "bank policy show": policy,
  "bank policy order": orderOutcome,
  "bank policy revoke": orderOutcome,
  "bank policy cancel": orderOutcome,
  "bank webhook replay": webhookReplaySchema,
  "bank approvals list": approvalsSchema,
  "bank approvals approve": holdDecisionSchema,
  "bank approvals reject": holdDecisionSchema,
  "bank approvals decision": holdDecisionSchema,
  "bank approvals approve-file": fileDecisionsSchema,
  "bank approvals reject-file": fileDecisionsSchema,
  "bank funding list": fundingRequests,
  "bank funding confirm": fundingDecision,
  "bank funding refuse": fundingDecision,
  "bank holds list": holdsSchema,
  "bank holds release": holdDecisionSchema,
  "bank holds reject": holdDecisionSchema,
  "bank holds decision": holdDecisionSchema,
  "bank statement": z.object({
    file: text("The file that was written; null if there are no bookings to notify.").nullable(),
    cursor: text("Pass it as --after for the bookings that follow."),
  }),
  "proof fetch": proofResultSchema,
  "proof verify": verifyResultSchema,
  "proof refresh": proofResultSchema,
  "proof anchor create": anchorOutputSchema,
  "proof anchor update": anchorOutputSchema,
  "proof anchor show": anchorOutputSchema,
  "chain verify": chainResultSchema,
  "audit verify-archive": archiveResultSchema,
  "audit verify": trailsResultSchema,
  "audit show": recordOutputSchema,
  "audit residency": residencyOutputSchema,
  "audit incident": incidentOutputSchema,
  "audit verify-day": dayResultSchema,
  preflight: preflightOutputSchema,
  apply: applyOutputSchema,
  scale: scaleResultSchema,
  replace: orderResultSchema,
  "rollout restart": orderResultSchema,
  hibernate: orderResultSchema,
  wake: orderResultSchema,
  "chain confirm-date": orderResultSchema,
  "rollout promote": rolloutControlResultSchema,
  "rollout pause": rolloutControlResultSchema,
  "rollout resume": rolloutControlResultSchema,
  "rollout rollback": rolloutControlResultSchema,
  "rollout retry": rolloutControlResultSchema,
  "governance propose": governResultSchema,
  "governance proposals": governance.pick({ threshold: true, proposals: true }),
  "governance approve": governResultSchema,
  "governance withdraw-approval": governResultSchema,
  "governance approve-keys": governResultSchema,
  "governance order": governResultSchema,
  "governance relay": governResultSchema,
  "link add": linkChangeSchema,
  "link renew": linkChangeSchema,
  "link retire": linkChangeSchema,
  "link move": linkChangeSchema,
  "link status": linkStatusSchema,
  "link audit": linkAuditSchema,
  "key generate": publicKeyResultSchema,
  "key fill": filledKeysSchema,
  "key prove": keyProofResultSchema,
  "key public": publicKeyResultSchema,
  explain: explainResultSchema,
  logs: logLine,
  report: reportResultSchema,
  console: pageAddress,
  delete: deleteResultSchema,
  status: statusOutputSchema,
} as const;
