/** Places archivers and checkpoint jobs in the region with the role Audit. */
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import type { Placement } from "./placement.ts";
import { nodeSelectorOf } from "./pod.ts";

/** Returns that region's placement; none if there is no such region, or if it is outside the residency zone. */
export function auditPlacements(spec: ValidatorSwarmSpec, zone?: string): readonly Placement[] {
  return spec.regions
    .filter(({ role, zones }) => role === "Audit" && (zone === undefined || zones.includes(zone)))
    .map(({ name, tolerations }) => ({ nodeSelector: nodeSelectorOf(spec, name), tolerations }));
}
