/** The validators in the configuration of a program that calls them: a gateway or an extension. */

import type { ValidatorSwarmSpec, ValidatorSwarmStatus } from "../api/validator-swarm.ts";
import type { StoredObject } from "../kube/object-types-and-accessors.ts";
import type { IdentityLabels } from "../plan/observed-state-types.ts";
import { type Holder, tlsSubjectOf } from "./names.ts";
import type { Platform } from "./platform-interface.ts";
import { remoteSeats, type SiteDirectory, trustBySite } from "./seat-endpoints.ts";

export interface ClientInput {
  readonly swarm: StoredObject;
  readonly spec: ValidatorSwarmSpec;
  /** Identities that vote or may soon; clients submit to them and watch them. */
  readonly validators: readonly ClientTarget[];
  readonly directory?: SiteDirectory | undefined;
}

export interface ClientTarget extends Pick<IdentityLabels, "name" | "seat"> {
  /** Voting power of the seat in the current validator set. */
  readonly power: number;
}

/**
 * Lists the seats of all sites. Includes their voting powers where they differ or some are not listed: otherwise seats
 * with less than F together could make a client accept a false result. A seat without power was
 * proven faulty and is left out.
 */
export function validatorsOf({ swarm, validators, directory }: ClientInput, platform: Platform) {
  const { name, namespace = "" } = swarm.metadata;
  const remote = remoteSeats(name, directory);
  const all = [
    ...validators.map(({ name: identity, seat, power }) => ({
      seat,
      power,
      url: platform.rpcUrl({ identity, swarm: name, namespace }),
    })),
    ...remote.map(({ seat, power, rpc, site }) => ({ seat, power, url: rpc, site: site.name })),
  ];
  const { members = [] } = directory ?? {};
  const unlisted = members.filter(({ id }) => all.every(({ seat }) => seat !== id));
  const isShared = members.some(({ site }) => site !== name);
  const isWeighted = isShared || new Set(all.map(({ power }) => power)).size > 1;
  return {
    validators: isWeighted ? all.filter(({ power }) => power > 0) : all.map(({ power: _, ...rest }) => rest),
    ...(isShared && { unlistedPower: unlisted.reduce((sum, { power }) => sum + power, 0), sites: trustBySite(remote) }),
  };
}

/** The identities that vote, and those that gateways may call. */
export function identitiesOf({ seats, rollout }: ValidatorSwarmStatus) {
  const voting = seats.flatMap(({ name, identity, generation, role, power }) =>
    role === "validator" && identity !== "" ? [{ name: identity, seat: name, generation, power }] : [],
  );
  // During a blue-green rollout gateways get both identities of a seat, because seats change hands faster than gateways
  // read their configuration.
  const fleets = rollout?.seats ?? [];
  const others = voting.filter(({ seat }) => fleets.every((each) => each.seat !== seat));
  const powerOf = (seat: string) => seats.find(({ name }) => name === seat)?.power ?? 0;
  const both = fleets.flatMap(({ seat, blue, green }) =>
    [blue, green].map((name) => ({ name, seat, power: powerOf(seat) })),
  );
  return { voting, reachable: [...others, ...both] };
}

/**
 * Returns the subjects of a swarm's clients by their role at its validators. They follow from names alone, so that no
 * editor can give a role to another subject. A shard adds its hub's, so that gateways, exporters and relayers need one
 * certificate, and a new shard restarts nothing at the hub.
 */
export function clientSubjects(swarm: string, namespace: string, { links = [] }: ValidatorSwarmSpec) {
  const own = (holder: Holder) => [tlsSubjectOf(swarm, namespace, holder)];
  const withHub = (holder: Holder) => [
    ...own(holder),
    ...links.map(({ hub }) => tlsSubjectOf(hub.swarm, namespace, holder)),
  ];
  return {
    gateways: withHub("gateway"),
    readers: [...withHub("export"), ...own("reader")],
    relayers: withHub("relayer"),
    agents: own("agent"),
    backups: own("checkpoint"),
  };
}
