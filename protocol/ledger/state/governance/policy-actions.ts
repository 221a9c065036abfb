/** The actions that change a bank's policy, which is its access and its controls. The bank or governance signs them. */

import { z } from "zod";
import { institutionSchema } from "../genesis.ts";
import { accessName, accessSchema, maxAuthorities, maxPrincipals, serialNumbers } from "../institutions/access.ts";
import { controlNameSchema, controlNames, controlsSchema, namesIn } from "../institutions/controls.ts";

const { bic } = institutionSchema.shape;
/** Only the governance set may leave it out, and then means every bank. */
const bicOrAll = bic.optional();
/**
 * ms since the Unix epoch. Required if the bank itself asks. The order is then valid for a day, unless a later change
 * of the bank's policy came first.
 */
const signedAt = z.int().positive().optional();

export const policyActionSchemas = [
  /** Adds authorities, systems and people, each in place of the one with the same name. */
  z.strictObject({ kind: z.literal("grant-access"), bic, ...accessSchema.shape, signedAt }),
  /** Removes the authorities, systems and people with these names. */
  z.strictObject({
    kind: z.literal("revoke-access"),
    bic,
    names: z
      .array(accessName)
      .min(1)
      .max(maxAuthorities + maxPrincipals),
    /** If given, the systems and people stay, and only their certificates with these serial numbers no longer count. */
    serials: serialNumbers.min(1).optional(),
    signedAt,
  }),
  /** Tightens controls, and announces the changes that weaken one. Each replaces what was announced for its control. */
  z.strictObject({
    kind: z.literal("set-controls"),
    bic: bicOrAll,
    controls: controlsSchema.refine((controls) => namesIn(controls).length > 0, "names no control"),
    signedAt,
  }),
  /** Cancels the announced changes of these controls. */
  z.strictObject({
    kind: z.literal("cancel-changes"),
    bic: bicOrAll,
    controls: z.array(controlNameSchema).min(1).max(controlNames.length),
    signedAt,
  }),
] as const;

export type PolicyAction = z.output<(typeof policyActionSchemas)[number]>;

const kinds: ReadonlySet<string> = new Set(policyActionSchemas.map(({ shape }) => shape.kind.value));

export const isPolicyAction = (action: { readonly kind: string }): action is PolicyAction => kinds.has(action.kind);

/** Says in one line what the action does. */
export function summarizePolicyAction(action: PolicyAction): string {
  const whose = action.bic ?? "every bank";
  switch (action.kind) {
    case "grant-access": {
      const names = [...(action.authorities ?? []), ...(action.principals ?? [])].map(({ name }) => name);
      return `Grant access to ${whose}: ${abridge(names)}`;
    }
    case "revoke-access":
      return `Revoke ${action.serials ? "certificates of" : "access to"} ${whose}: ${abridge(action.names)}`;
    case "set-controls":
      return `Change the controls of ${whose}: ${abridge(namesIn(action.controls))}`;
    case "cancel-changes":
      return `Cancel announced changes of ${whose}: ${abridge(action.controls)}`;
  }
}

const abridge = (names: readonly string[]) =>
  names.length > 3 ? `${names.slice(0, 2).join(", ")} and ${names.length - 2} more` : names.join(", ");
