/** The actions of governance transactions that concern netting groups. Amounts: minor units. */
import { z } from "zod";
import { amountSchema, cycleSchema, groupSchema, positionSchema, termsSchema, writerSchema } from "./group.ts";
import { maxGroupMembers } from "./journal.ts";

const { name: group, currency, agent, auditorKey } = groupSchema.shape;
/** The last block time at which a signature counts, ms since the Unix epoch. */
const expiresAt = z.int().positive();
/** `currency` shows signers what the amounts mean. If present, it must be the group's. */
const target = { group, currency: currency.optional() };
/** `sequence`: the member's, from the state. An order expires within a day. */
const order = { ...target, bic: positionSchema.shape.bic, sequence: z.int().nonnegative(), expiresAt };

export const nettingActions = [
  z.strictObject({ kind: z.literal("open-netting-group"), group, currency, agent, auditorKey, terms: termsSchema }),
  /** Agent and auditor change at once, terms after the notice period. Members keep their indexes. Absent fields stay. */
  z.strictObject({
    kind: z.literal("change-netting-group"),
    ...target,
    agent: agent.optional(),
    auditorKey: auditorKey.optional(),
    terms: termsSchema.optional(),
  }),
  z.strictObject({ kind: z.literal("close-netting-group"), group }),
  /** Applies at once. `member`: its BIC. */
  z.strictObject({ kind: z.literal("retire-netting-member"), group, member: order.bic }),
  z.strictObject({ kind: z.literal("prefund-netting"), ...order, amount: amountSchema }),
  /** Starts the notice period, or starts it again. Absent fields of a pending notice stay. */
  z.strictObject({
    kind: z.literal("give-netting-notice"),
    ...order,
    /** At most this much returns. */
    withdraw: amountSchema.optional(),
  }),
  /** Applies at once. Another id than the present writer's voids that one's signatures. */
  z.strictObject({ kind: z.literal("register-netting-writer"), ...order, writer: writerSchema }),
  /** Voids the member's signatures at once, so that its writer can sign its open payments in another order. */
  z.strictObject({ kind: z.literal("renew-netting-journal"), ...order }),
  z.strictObject({
    kind: z.literal("settle-cycle"),
    ...cycleSchema.shape,
    /**
     * By member index. With a proof: of `headDigest`, by each member whose head moved. Without: of `cycleDigest`, by
     * each member that pays or receives. null for the others.
     */
    signatures: z.array(z.strictObject({ expiresAt, signature: z.base64() }).nullable()).max(maxGroupMembers),
    proof: z.base64().length(256).optional(),
  }),
] as const;

export type NettingAction = z.output<(typeof nettingActions)[number]>;
type ActionOf<Kind> = Extract<NettingAction, { kind: Kind }>;
export type NettingOrder = Extract<NettingAction, { sequence: number }>;
export type SettleCycle = ActionOf<"settle-cycle">;

/** Netting's rows of the ledger's action table (`ledger/state/governance/extension-actions.ts`, which explains the columns). */
export const nettingRows = {
  "open-netting-group": {
    signer: "governance",
    summary: ({ currency, group, terms }: ActionOf<"open-netting-group">) =>
      `Open the ${currency} netting group ${group} with ${terms.members.length} members`,
  },
  "change-netting-group": {
    signer: "governance",
    isCorrectable: true,
    isUrgent: (action: Readonly<Record<string, unknown>>) => action["terms"] === undefined,
    summary: ({ group }: NettingAction) => `Change the netting group ${group}`,
  },
  "close-netting-group": {
    signer: "governance",
    isCorrectable: true,
    summary: ({ group }: NettingAction) => `Close the netting group ${group}`,
  },
  "retire-netting-member": {
    signer: "governance",
    isCorrectable: true,
    isUrgent: () => true,
    summary: ({ member, group }: ActionOf<"retire-netting-member">) =>
      `Retire ${member} from the netting group ${group} at once`,
  },
  "prefund-netting": {
    signer: "institution",
    summary: ({ bic, group }: NettingOrder) => `Prefund ${bic} in the netting group ${group}`,
  },
  "give-netting-notice": {
    signer: "institution",
    summary: ({ bic, group }: NettingOrder) => `Give notice for ${bic} in the netting group ${group}`,
  },
  "register-netting-writer": {
    signer: "institution",
    summary: ({ bic, group }: NettingOrder) => `Register a writer of ${bic} in the netting group ${group}`,
  },
  "renew-netting-journal": {
    signer: "institution",
    summary: ({ bic, group }: NettingOrder) => `Renew the journal of ${bic} in the netting group ${group}`,
  },
  "settle-cycle": {
    signer: "agent",
    summary: ({ cycle, group }: SettleCycle) => `Settle cycle ${cycle} of the netting group ${group}`,
  },
} as const;

export const isNettingAction = (action: { readonly kind: string }): action is NettingAction =>
  Object.hasOwn(nettingRows, action.kind);

/** Returns why an agent may not ask for the action; "" if it may. `isSigned`: whether the group's agent signed it. */
export function checkAgentRequest(action: { readonly kind: string }, isSigned: () => boolean): string {
  if (!isNettingAction(action) || action.kind !== "settle-cycle") return "a netting agent only submits cycles";
  return isSigned() ? "" : `not a good signature of the agent of ${action.group}`;
}
