/** Points an experiment's selectors at the swarm and the regions that the user means. */
import { region as regionSchema } from "../../../operator/api/spec/regions.ts";
import { isRecord, type JsonRecord } from "../../../operator/kube/object-types-and-accessors.ts";
import { regionLabel } from "../../../operator/objects/names.ts";
import { instanceLabel } from "../../cluster/pods.ts";
import type { Experiment } from "./parser.ts";

/** The swarm that the shipped experiments, and copies of them, name. */
const sampleSwarm = "quickstart";

/** In a selector, a role stands for the region that has it. Names of regions have no capitals. */
export const isRole = (name: string): boolean => regionSchema.shape.role.safeParse(name).success;

export interface Retargeting {
  readonly swarm: string;
  /** Whether the user has named the swarm. Only then does it replace a name that an author has chosen. */
  readonly isNamed: boolean;
  /** The swarm's regions, by the names that the experiments use. */
  readonly regions: ReadonlyMap<string, string>;
}

export function retarget(experiment: Experiment, { swarm, isNamed, regions }: Retargeting): Experiment {
  const spec = mapLabelValues(experiment.spec, (label, value) => {
    if (label === instanceLabel) return isNamed || value === sampleSwarm ? swarm : value;
    return label === regionLabel ? (regions.get(value) ?? value) : value;
  });
  return { ...experiment, spec };
}

/** The values of a label in the selectors, in order and each once. */
function valuesOf({ spec }: Experiment, wanted: string): readonly string[] {
  const found = new Set<string>();
  mapLabelValues(spec, (label, value) => {
    if (label === wanted) found.add(value);
    return value;
  });
  return [...found];
}

export const regionsOf = (experiment: Experiment) => valuesOf(experiment, regionLabel);

/** Says what to do about an experiment that is written for another swarm; "" if it fits. */
export function describeMismatch(
  experiment: Experiment,
  swarm: string,
  regions: readonly string[],
  withoutRegions: () => readonly string[],
): string {
  const swarms = valuesOf(experiment, instanceLabel);
  if (swarms.length > 0 && !swarms.includes(swarm))
    return `${experiment.name} is written for swarm ${swarms.join(", ")}. To run it on ${swarm}, add --swarm ${swarm}.`;
  const named = regionsOf(experiment);
  const missing = named.filter((region) => !regions.includes(region));
  if (missing.length === 0) return "";
  const role = missing.find(isRole);
  if (role !== undefined)
    return `${experiment.name} needs exactly one region of swarm ${swarm} with the role ${role}. Set spec.regions[].role, or choose with --region ${role}=REGION`;
  const free = regions.filter((region) => !named.includes(region));
  const fact = `${experiment.name} names ${missing.length === 1 ? "region" : "regions"} ${missing.join(", ")}`;
  if (regions.length === 1)
    return `${fact}, but swarm ${swarm} has only the region ${regions[0]}, and cannot do without it. These experiments need no regions: ${withoutRegions().join(", ")}.`;
  const flags = missing.map((region, i) => `--region ${region}=${free[i] ?? "REGION"}`).join(" ");
  return `${fact}, but swarm ${swarm} has ${regions.join(", ")}. Choose among them, for example with ${flags}`;
}

/** Replaces the values in `labelSelectors` and `expressionSelectors`, at any depth. */
function mapLabelValues(spec: JsonRecord, map: (label: string, value: string) => string): JsonRecord {
  const mapFields = (record: JsonRecord, each: (value: unknown, name: string) => unknown) =>
    Object.fromEntries(Object.entries(record).map(([name, value]) => [name, each(value, name)]));
  function visit(value: unknown, field: string): unknown {
    if (Array.isArray(value)) return value.map((each) => visit(each, field));
    if (!isRecord(value)) return value;
    if (field === "labelSelectors") return mapFields(value, (text, label) => map(label, String(text)));
    const { key, values } = value;
    if (field === "expressionSelectors" && Array.isArray(values))
      return { ...value, values: values.map((text) => map(String(key), String(text))) };
    return mapFields(value, visit);
  }
  return mapFields(spec, visit);
}
