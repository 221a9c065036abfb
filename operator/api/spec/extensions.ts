/** The fields that extensions add to the spec. `objects/extensions.ts` has what the operator runs for them. */
import { nettingAgents, nettingWriter } from "./netting/fields.ts";

export const extensionFields = { nettingAgents };

/** Fields of `spec.gateway`. */
export const gatewayExtensionFields = { netting: nettingWriter };

/** Rows of the table in `spec-change-effects.ts`. */
export const extensionChangeEffects = [
  ["nettingAgents", "live", "Agents are Deployments of their own; no validator restarts."],
] as const;
