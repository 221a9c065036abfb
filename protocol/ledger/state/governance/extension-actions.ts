/**
 * The table of the actions that extensions add to the ledger. An extension is an optional feature, which the ledger
 * knows by its actions, its section of the state (`extension-sections.ts`) and its rules (`extension-rules.ts`).
 */

import type { z } from "zod";
import { checkAgentRequest, nettingActions, nettingRows } from "../../../netting/actions.ts";
import { linkActions, linkRows } from "./link-actions.ts";

export const extensionActionSchemas = [...nettingActions, ...linkActions] as const;
export type ExtensionAction = z.output<(typeof extensionActionSchemas)[number]>;

interface AnyAction {
  readonly kind: string;
}

interface Row<Action> {
  /** Whose signature the action needs. An institution's action names it as `bic`. */
  readonly signer: "governance" | "institution" | "agent";
  /** Says in one line what it does. */
  summary(action: Action): string;
  /** See `urgency.ts`. The action may be an unchecked document. Absent: never. */
  isUrgent?(action: Readonly<Record<string, unknown>>): boolean;
  /** Whether a restore may repeat it (`restore/corrections.ts`). */
  readonly isCorrectable?: true;
}

type Kind = ExtensionAction["kind"];

const table = { ...nettingRows, ...linkRows } satisfies {
  [Each in Kind]: Row<Extract<ExtensionAction, { kind: Each }>>;
};
const rows: ReadonlyMap<string, Row<ExtensionAction>> = new Map(Object.entries(table));

type SignedBy<Signer> = Extract<
  ExtensionAction,
  { kind: { [Each in Kind]: (typeof table)[Each]["signer"] extends Signer ? Each : never }[Kind] }
>;
export type AgentAction = SignedBy<"agent">;

/** Returns undefined for the ledger's own actions. */
export const extensionRowOf = ({ kind }: AnyAction) => rows.get(kind);

export const isExtensionAction = (action: AnyAction): action is ExtensionAction => rows.has(action.kind);

export const isExtensionOrder = (action: AnyAction): action is SignedBy<"institution"> =>
  extensionRowOf(action)?.signer === "institution";

export const isAgentAction = (action: AnyAction): action is AgentAction => extensionRowOf(action)?.signer === "agent";

export const summarizeExtensionAction = (action: ExtensionAction): string => rows.get(action.kind)!.summary(action);

/** Returns why a transaction with the authority `agent` may not ask for the action; "" if it may. */
export const checkAgentAuthority: (action: AnyAction, isSigned: () => boolean) => string = checkAgentRequest;
