/** The console's sites and proposals, from a ValidatorSwarm's status. */
import type { ValidatorSwarmStatus } from "../../../operator/api/status.ts";
import type { ConsoleSites } from "../data-source.ts";

export function describeSites(status: ValidatorSwarmStatus | undefined): ConsoleSites {
  const { sites = [], turn, governance } = status ?? {};
  return {
    sites: sites.map((site) => ({ ...site, hasTurn: turn?.sites.includes(site.name) ?? false })),
    proposals: (governance?.proposals ?? []).map(({ id, summary, expiresAt, approvals }) => {
      return { id, summary, expiresAt, approvals: `${approvals.length} of ${governance?.threshold}` };
    }),
  };
}
