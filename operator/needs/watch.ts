/** Checks a swarm's needs for its reconciles. None of these objects is watched, so they are read again and again. */
import type { Finding } from "../apply/status-writer.ts";
import type { ApiClient } from "../kube/api-client.ts";
import type { Clock } from "../kube/clock.ts";
import { configMaps, priorityClasses, secrets, serviceAccounts, storageClasses } from "../kube/kinds.ts";
import { idOf, type ObjectId } from "../kube/object-types-and-accessors.ts";
import { checkAuthorities } from "./access.ts";
import { type Check, checkGenesisKeys, checkNeed, pathOfNeed } from "./check.ts";
import { type Chain, listNeeds, type Need } from "./list.ts";
import type { PlannedSwarm } from "./planned-objects.ts";

interface NeedsRequest extends PlannedSwarm {
  /** Undefined before the chain is founded. */
  readonly readChain: (() => Promise<Chain>) | undefined;
  /** Names of Secrets whose faults the caller reports itself. */
  readonly reported: readonly string[];
  /** A chain is never founded on the word of an earlier read. */
  readonly mustBeFresh: boolean;
}

export interface NeedsWatch {
  /** Returns one finding for all that is missing, and one for all keys that are wrong. */
  readonly findUnmet: (request: NeedsRequest) => Promise<readonly Finding[]>;
  readonly forget: (swarm: ObjectId) => void;
}

interface WatchOptions {
  readonly api: ApiClient;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** False if the operator runs with the certificate of an external authority. */
  readonly issuesCertificates: boolean;
}

/** How long a result is kept, ms. While something is unmet, a person is probably about to provide it. */
const keptMs = { met: 30_000, unmet: 4_000 };
const deadlineMs = 5_000;
/** The kinds that the operator may read. It learns of a missing issuer from cert-manager, and gateways create a Lease. */
const readable = [secrets, configMaps, serviceAccounts, storageClasses, priorityClasses];

export function createNeedsWatch({ api, clock, signal, issuesCertificates }: WatchOptions): NeedsWatch {
  const last = new Map<ObjectId, { state: string; until: number; findings: readonly Finding[] }>();

  /** Returns the check if it needs a person, or keeps a chain from being founded. */
  async function findFault(need: Need, namespace: string | undefined, hasChain: boolean): Promise<readonly Check[]> {
    const answer = await api.request({ method: "GET", path: pathOfNeed(need, namespace), signal, deadlineMs });
    const check = checkNeed(need, answer, hasChain);
    if (check.result !== "unknown") return check.result === "ok" ? [] : [check];
    // A key in a device cannot be compared, and an operator that is confined to namespaces sees no classes.
    if (answer.kind === "ok") return [];
    const isForbidden = answer.failure.status === 403;
    if (isForbidden && !need.kind.namespaced) return [];
    return isForbidden || !hasChain ? [check] : [];
  }

  async function read({ readChain, reported, ...planned }: NeedsRequest): Promise<readonly Finding[]> {
    const { name, namespace } = planned.swarm.metadata;
    const chain = await readChain?.();
    const needs = listNeeds({ ...planned, issuesCertificates, chain })
      // Volumes may be provided by hand, so only a class that the spec names is required.
      .filter((need) => readable.includes(need.kind) && need.name !== "")
      .filter((need) => !(need.kind === secrets && reported.includes(need.name)));
    const faults = await Promise.all(needs.map((need) => findFault(need, namespace, chain !== undefined)));
    const ofSpec = chain
      ? []
      : [...checkGenesisKeys(planned.spec, name, clock.wall()), ...checkAuthorities(planned.spec, clock.wall())].filter(
          ({ result }) => result !== "ok",
        );
    return toFindings(name, [...faults.flat(), ...ofSpec]);
  }

  return {
    async findUnmet(request) {
      const { swarm, spec, readChain, reported, mustBeFresh } = request;
      const { uid, generation } = swarm.metadata;
      // A held entry of the gateways is released without a new generation.
      const state = JSON.stringify([uid, generation, readChain !== undefined, reported, spec.gateway.institutions]);
      const known = last.get(idOf(swarm));
      if (!mustBeFresh && known?.state === state && clock.monotonic() < known.until) return known.findings;
      const findings = await read(request);
      const until = clock.monotonic() + (findings.length === 0 ? keptMs.met : keptMs.unmet);
      last.set(idOf(swarm), { state, until, findings });
      return findings;
    },
    forget: (swarm) => void last.delete(swarm),
  };
}

function toFindings(swarm: string, faults: readonly Check[]): readonly Finding[] {
  const wrong = faults.filter(({ result }) => result === "wrong");
  const missing = faults.filter(({ result }) => result !== "wrong");
  const quote = ({ subject, message }: Check) => `${subject.charAt(0).toUpperCase()}${subject.slice(1)}: ${message}`;
  const findings: Finding[] = [];
  if (wrong[0]) findings.push({ reason: "KeyMismatch", message: [...wrong.map(quote), wrong[0].remedy].join(" ") });
  const advice = `\`kubectl swarm preflight ${swarm}\` says how to provide each.`;
  if (missing[0]) findings.push({ reason: "PrerequisitesMissing", message: [...missing.map(quote), advice].join(" ") });
  return findings;
}
