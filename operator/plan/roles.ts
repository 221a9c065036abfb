/** The regions' roles: what the spec asks of the chain, and what the status says of them. */
import type { Roles } from "../../protocol/ledger/state/membership/region-roles.ts";
import { regionsByRole } from "../api/spec/regions.ts";
import type { ValidatorSwarmSpec } from "../api/spec/spec.ts";
import type { Chain } from "./chain-state.ts";
import type { Desired } from "./desired-state.ts";
import { regionPowers } from "./placement.ts";
import type { ApiStatus } from "./status-form.ts";

/** Returns the roles that are chain state; undefined without a primary. Audit only places pods. */
export function chainRolesOf({ regions }: Pick<ValidatorSwarmSpec, "regions">): Roles | undefined {
  const byRole = regionsByRole(regions);
  const primary = byRole.get("Primary");
  const secondary = byRole.get("Secondary");
  return primary === undefined ? undefined : { primary, ...(secondary !== undefined && { secondary }) };
}

export const sameRoles = (a: Roles | undefined, b: Roles | undefined): boolean =>
  a?.primary === b?.primary && a?.secondary === b?.secondary;

type RolesStatus = ApiStatus["roles"];

/** Returns `status.roles`; undefined before genesis, and if no region has a role. */
export function describeRoles({ auditRegion, faultModel }: Desired, chain: Chain | undefined): RolesStatus | undefined {
  if (!chain || !(chain.current.roles ?? auditRegion)) return undefined;
  const { roles, leadingRegion } = chain.current;
  return {
    ...roles,
    ...(auditRegion !== undefined && { audit: auditRegion }),
    ...(leadingRegion !== undefined && { leading: leadingRegion }),
    regionLoss: describeRegionLoss(chain, faultModel),
  };
}

function describeRegionLoss({ current, fault }: Chain, faultModel: Desired["faultModel"]): string {
  const regions = regionPowers(current.members).filter(([, held]) => held > 0);
  const needed = regions.filter(([, held]) => held > fault).map(([name]) => name);
  if (needed.length === 0)
    return faultModel === "Crash"
      ? "Survives the loss of any one region, but no validator that lies: that needs the Byzantine model and four regions."
      : "Survives the loss of any one region.";
  const remedy = faultModel === "Crash" ? "Crash model needs three regions" : "Byzantine model needs four regions";
  return `Stops if it loses ${needed.join(" or ")}. To survive any one, the ${remedy} of equal weight.`;
}
