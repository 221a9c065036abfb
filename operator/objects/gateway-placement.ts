/** Keeps gateways inside the residency zones of the institutions that they serve. */
import type { V1NodeSelectorTerm } from "@kubernetes/client-node";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { arrayAt, isRecord } from "../kube/object-types-and-accessors.ts";
import type { Manifest } from "../kube/typed-manifest-builder.ts";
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

/** Returns the regions that are in all these zones, and that `gateway.nodeSelector` does not rule out. */
function regionsIn(spec: ValidatorSwarmSpec, wanted: readonly string[]) {
  const isAllowed = ([key, value]: [string, string]) => (spec.gateway.nodeSelector[key] ?? value) === value;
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

const required = "requiredDuringSchedulingIgnoredDuringExecution";

/** Returns the pod's field `affinity`: that of the spec, narrowed to those zones. Empty if there are none. */
export function zoneAffinity(spec: ValidatorSwarmSpec) {
  const zones = gatewayZones(spec);
  if (zones.length === 0) return {};
  const { affinity = {} } = spec.gateway;
  const nodeAffinity = isRecord(affinity["nodeAffinity"]) ? affinity["nodeAffinity"] : {};
  const given = arrayAt(nodeAffinity[required], "nodeSelectorTerms") as readonly Manifest<V1NodeSelectorTerm>[];
  // Terms are alternatives, so each of the spec's is combined with each region.
  const nodeSelectorTerms = regionsIn(spec, zones).flatMap(({ name }) => {
    const labels = Object.entries(nodeSelectorOf(spec, name)).map(([key, value]) => ({
      key,
      operator: "In",
      values: [value],
    }));
    return (given.length > 0 ? given : [{}]).map((term) => ({
      ...term,
      matchExpressions: [...(term.matchExpressions ?? []), ...labels],
    }));
  });
  return { affinity: { ...affinity, nodeAffinity: { ...nodeAffinity, [required]: { nodeSelectorTerms } } } };
}
