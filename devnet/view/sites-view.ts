/** The console's sites and proposals, from a ValidatorSwarm's status. */
import type { ValidatorSwarmStatus } from "../../operator/api/status.ts";
import type { ConsoleSites } from "../console/data-source.ts";

export function describeSites(status: ValidatorSwarmStatus | undefined): ConsoleSites {
  return {
    sites: (status?.sites ?? []).map((site) => ({ ...site, hasTurn: false })),
    proposals: [],
  };
}
