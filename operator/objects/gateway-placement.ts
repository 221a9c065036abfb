/** Keeps gateways inside the residency zones of the institutions that they serve. */
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { affinityToAnyOf, type Placement } from "./placement.ts";
import { nodeSelectorOf } from "./pod.ts";

/**
 * The gateways' institutions: those of genesis, and those that governance admitted later. Genesis never changes, so an
 * institution of genesis gets other settings by an entry among the later ones.
 */
export function servedInstitutions({
  genesis,
  gateway,
}: ValidatorSwarmSpec): ValidatorSwarmSpec["gateway"]["institutions"] {
  const all = new Map(genesis.institutions.map(({ bic, zone }) => [bic, { bic, zone }]));
  for (const each of gateway.institutions) all.set(each.bic, { ...each, zone: each.zone ?? all.get(each.bic)?.zone });
  return [...all.values()];
}

/** Returns the regions that are in all these zones, and that the gateways' `nodeSelector` does not rule out. */
function regionsIn(spec: ValidatorSwarmSpec, wanted: readonly string[]) {
  const isAllowed = ([key, value]: [string, string]) => (spec.gateway.podTemplate.nodeSelector[key] ?? value) === value;
  return spec.regions.filter(
    ({ name, zones }) =>
      wanted.every((zone) => zones.includes(zone)) && Object.entries(nodeSelectorOf(spec, name)).every(isAllowed),
  );
}

/**
 * Returns the residency zones that every gateway runs in: those of the institutions, in their order, as far as they
 * have a region in common. The gateways refuse institutions of any other zone.
 */
export function gatewayZones(spec: ValidatorSwarmSpec): readonly string[] {
  const zones: string[] = [];
  for (const zone of new Set(servedInstitutions(spec).flatMap((each) => each.zone ?? [])))
    if (regionsIn(spec, [...zones, zone]).length > 0) zones.push(zone);
  return zones;
}

export function unservedZones(spec: ValidatorSwarmSpec): readonly string[] {
  const wanted = new Set(servedInstitutions(spec).flatMap(({ zone }) => zone ?? []));
  return [...wanted.difference(new Set(gatewayZones(spec)))];
}

/** Returns the placement inside those zones; any node if there are none. */
export function zonePlacement(spec: ValidatorSwarmSpec): Placement {
  const zones = gatewayZones(spec);
  if (zones.length === 0) return {};
  return { affinity: affinityToAnyOf(regionsIn(spec, zones).map(({ name }) => nodeSelectorOf(spec, name))) };
}
