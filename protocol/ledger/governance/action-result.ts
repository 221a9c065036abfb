/** What the handler of a governance action is told of its block, and what it answers. */

import type { AccountFields } from "../state/accounts/accounts.ts";
import type { ChainState } from "../state/chain-state.ts";
import type { Authority, SiteRole } from "../state/governance/action.ts";

export type ActionResult =
  /** `opened`: accounts that the caller has to open. */
  | { readonly kind: "granted"; readonly state: ChainState; readonly opened?: readonly AccountFields[] }
  | { readonly kind: "refused"; readonly reason: string };

export const grant = (state: ChainState): ActionResult => ({ kind: "granted", state });
export const refuse = (reason: string): ActionResult => ({ kind: "refused", reason });

/** The block's height and time (ms), and the authority that asks. */
export interface ActionContext {
  readonly chainName: string;
  readonly height: number;
  readonly time: number;
  readonly authority: Authority;
  /** True on a chain that continues another one's checkpoint. */
  readonly isRestored?: boolean | undefined;
  /** True for a restore's correction. The governors that it adds prove their keys by signing the recovery statement. */
  readonly isCorrection?: boolean | undefined;
  /** Present if a site asks. */
  readonly role?: SiteRole | undefined;
}
