/** The auditor for whom a swarm's audit trails are sealed. */
import type { ValidatorSwarmSpec } from "./validator-swarm.ts";

/** How the key in `manifests/` begins. Its private half was never stored, so its seals cannot be checked. */
const sampleKeyPrefix = "JtZTryI/R3afEkhsflgHBTUKB+Ilb7Um";

export const isSampleAuditorKey = (key: string): boolean => key.startsWith(sampleKeyPrefix);

/** Returns the public key in base64. `platformKey`, the devnet's, stands in for a missing key and for the samples'. */
export function auditorKeyOf({ audit }: ValidatorSwarmSpec, platformKey: string | undefined): string | undefined {
  const named = audit?.auditorKey;
  return named === undefined || isSampleAuditorKey(named) ? (platformKey ?? named) : named;
}
