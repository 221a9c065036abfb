/** Converts a proven validator set for the planner. */
import type { CoverageState } from "../../../protocol/consensus/types.ts";
import type { Governance } from "../../../protocol/ledger/governance-transaction.ts";
import { checkDeclared } from "../../../protocol/ledger/protocol-version.ts";
import type { TrustedSet } from "../../../protocol/ledger/validator-set-handover.ts";
import type { CertifiedSets } from "../../plan/observed-state-types.ts";
import type { LightClient } from "./light-client.ts";

/**
 * Builds the sets. `operatorKey` is an ed25519 public key, hexadecimal. A seat is managed when the operator is its
 * owner or delegate, and when it has no owner and so belongs to the governance set. There is never a pending set: the
 * root proves the next set only once its epoch has begun, and then it is the current one.
 */
export function certifiedSets(
  trusted: TrustedSet,
  lightClient: Pick<LightClient, "coverage" | "governance">,
  operatorKey: string,
): CertifiedSets {
  const known = cache.get(trusted);
  const [coverage, under] = [lightClient.coverage(), lightClient.governance()];
  const protocol = under?.governance.protocol;
  if (known?.coverage === coverage && known.protocol === protocol && known.operatorKey === operatorKey)
    return known.sets;
  const sets = buildSets(
    trusted,
    coverage,
    protocol,
    under?.governance.sites?.find(({ operator }) => operator === operatorKey)?.name ??
      Object.values(trusted.set.siteOf)[0],
  );
  cache.set(trusted, { coverage, protocol, operatorKey, sets });
  return sets;
}

interface CachedSets {
  readonly coverage: CoverageState;
  readonly protocol: Governance["protocol"] | undefined;
  readonly operatorKey: string;
  readonly sets: CertifiedSets;
}

/** Caches the result, because a set is proven once per epoch but read with every report. */
const cache = new WeakMap<TrustedSet, CachedSets>();

function buildSets(
  { set }: TrustedSet,
  coverage: CoverageState,
  protocol: Governance["protocol"] | undefined,
  site: string | undefined,
): CertifiedSets {
  const { epoch, members, parameters, requiredRegions } = set;
  return {
    current: {
      epoch,
      members: members.map(({ id, power, region, zones, blsKey, peerKey }) => {
        const managed = set.siteOf[id] === site;
        return {
          id,
          power,
          region,
          zones,
          blsKey,
          peerKey,
          managed,
          ...(set.offenders.includes(id) && { offender: true }),
        };
      }),
      learners: set.learners.filter((learner) => learner.site === site).map(({ id, peerKey }) => ({ id, peerKey })),
      parameters: { ...parameters },
      requiredRegions,
      degradedRegions: coverage.degraded,
      ...(protocol
        ? {
            protocol: {
              version: protocol.version,
              next: protocol.next,
              awaitsDeclarations: checkDeclared(protocol, set) !== "",
            },
          }
        : {}),
    },
    pending: undefined,
  };
}
