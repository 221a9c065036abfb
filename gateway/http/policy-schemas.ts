/** Parameters and responses of the operations on a bank's policy. */
import { z } from "zod";
import { caller, orderOutcome, policy } from "./policy-bodies.ts";
import { describeProblem, describeResponse, lookupErrors, text } from "./schemas.ts";

const operation = { tags: ["Policy"], params: z.object({ bic: text("The caller's BIC") }) };

export const getCaller = {
  tags: operation.tags,
  operationId: "getCaller",
  summary: "Whom the gateway takes you for, and your roles",
  response: { ...lookupErrors, 200: describeResponse("The caller", { "application/json": caller }) },
};

export const getPolicy = {
  ...operation,
  operationId: "getPolicy",
  summary: "Who acts for you, your controls, and the changes of them that wait",
  response: { ...lookupErrors, 200: describeResponse("A few seconds old at most", { "application/json": policy }) },
};

export const relayOrder = {
  ...operation,
  operationId: "relayOrder",
  summary: "Change your access or controls. Idempotent",
  description:
    "The body is an order that your bank's key has signed, in base64, as `swarm bank policy order --print` writes it. After 429, 503 or no response, send it again.",
  consumes: ["text/plain"],
  response: {
    ...lookupErrors,
    200: describeResponse("A block has granted it. A change that weakens a control is now announced", {
      "application/json": orderOutcome,
    }),
    408: describeProblem("Its body came too slowly"),
    409: describeProblem("The ledger refuses it, or a later change has overtaken it"),
    413: describeProblem("It is too large"),
  },
};
