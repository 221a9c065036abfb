/** Summarizes the dial errors that this swarm's validators report. */
import { dialFailures } from "../../lib/net/dial-failures.ts";
import { maxUnreachablePeers, type ValidatorSwarmStatus } from "../api/status.ts";
import type { Report } from "./observed-state-types.ts";

/** Returns `status.unreachablePeers`, in a stable order so that the status rests; nothing if all are connected. */
export function summarizeDialErrors(
  reports: readonly Pick<Report, "identity" | "dialErrors">[],
): Pick<ValidatorSwarmStatus, "unreachablePeers"> {
  const all = reports.flatMap(({ identity, dialErrors = [] }) => dialErrors.map((error) => ({ error, identity })));
  const unreachablePeers = [...Map.groupBy(all, ({ error }) => `${error.seat} ${error.address} ${error.reason}`)]
    .sort(([a], [b]) => a.localeCompare(b))
    .slice(0, maxUnreachablePeers)
    .map(([, group]) => {
      const { error } = group[0]!;
      const from = [...new Set(group.map(({ identity }) => identity))].sort().slice(0, 4);
      return { ...error, message: dialFailures[error.reason], from };
    });
  return all.length === 0 ? {} : { unreachablePeers };
}
