/** Tells a validator that has crashed from one that was stopped. */
import { lockedExitCode } from "./locked-volumes.ts";
import type { Pod } from "./observed-state-types.ts";

/** Whether the process last ended by its own fault. A process that was killed from outside may come back. */
export const hasCrashed = ({ lastEnd }: Pick<Pod, "lastEnd">): boolean =>
  lastEnd !== undefined && (lastEnd.reason === "OOMKilled" || !benignExitCodes.includes(lastEnd.exitCode));
/**
 * Exit codes that do not speak against a release: success; `moved`, of a newcomer that took a checkpoint of a later
 * epoch and continues from there once restarted (docs/reference/configuration.md); a missing wrapping key; SIGKILL;
 * SIGTERM; and the kubelet's code for an unknown end.
 */
const benignExitCodes: readonly number[] = [0, 7, lockedExitCode, 137, 143, 255];
