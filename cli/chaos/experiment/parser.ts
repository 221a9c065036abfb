/**
 * An experiment: one object of Chaos Mesh, with the expected behaviour of the swarm in its annotations. Files are
 * validated with the schemas of Chaos Mesh's own definitions (`schemas.json`), so its API server accepts every valid
 * file.
 */
import { parseAllDocuments } from "yaml";
import { z } from "zod";
import { issueToProblems } from "../../../operator/api/validation-errors.ts";
import type { JsonRecord } from "../../../operator/kube/object-types-and-accessors.ts";
import { tryReadFile } from "../../client/read-file.ts";
import { parseDuration } from "./duration.ts";
import schemas from "./schemas.json" with { type: "json" };
import { readShippedExperiments } from "./shipped-experiments.ts";
import { parseSymptom, type Symptom, symptomSyntax } from "./symptom.ts";

/** Limits of the hypothesis, in milliseconds. Safety is always required in addition. */
export interface Bounds {
  /** Longest time without a new final block on any validator. */
  readonly commitGap: number;
  /** Longest time without a new settled block. */
  readonly settlementGap: number;
  /** Time from the end of the fault until every seat votes and every region is required again. */
  readonly recovery: number;
}

export interface Experiment {
  readonly file: string;
  readonly kind: "PodChaos" | "NetworkChaos" | "IOChaos" | "TimeChaos" | "StressChaos" | "Workflow";
  readonly name: string;
  readonly hypothesis: string;
  readonly bounds: Bounds;
  /** Without one, the hypothesis can fail, but not hold. */
  readonly symptom: Symptom | undefined;
  readonly spec: JsonRecord;
}

export type ReadExperiments =
  | { readonly kind: "read"; readonly experiments: readonly Experiment[] }
  /** Error messages that name the file and the field. */
  | { readonly kind: "invalid"; readonly problems: readonly string[] };

const annotationKey = (name: string) => `validatorswarm.io/${name}`;

const duration = z.string().transform((text, context) => {
  const ms = parseDuration(text);
  if (ms !== undefined && ms > 0) return ms;
  context.addIssue({ code: "custom", message: "must be a duration such as 3s" });
  return z.NEVER;
});
const declaredSymptom = z.string().transform((text, context) => {
  const parsed = parseSymptom(text);
  if (parsed) return parsed;
  context.addIssue({ code: "custom", message: `must name ${symptomSyntax}` });
  return z.NEVER;
});
const annotations = z.looseObject({
  [annotationKey("hypothesis")]: z.string().min(1),
  [annotationKey("commit-gap")]: duration,
  [annotationKey("settlement-gap")]: duration,
  [annotationKey("recovery")]: duration,
  [annotationKey("symptom")]: declaredSymptom.optional(),
});
const envelope = z.strictObject({
  apiVersion: z.literal("chaos-mesh.org/v1alpha1"),
  kind: z.enum(["PodChaos", "NetworkChaos", "IOChaos", "TimeChaos", "StressChaos", "Workflow"]),
  metadata: z.strictObject({
    name: z.string().regex(/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/, "must be a DNS label"),
    labels: z.record(z.string(), z.string()).optional(),
    annotations,
  }),
  spec: z.record(z.string(), z.unknown()),
});

/** Reads every document of these shipped experiments or files; fails if one of them is invalid. */
export function readExperiments(files: readonly string[]): ReadExperiments {
  const read = files.flatMap(readFile);
  const problems = read.flatMap((each) => (typeof each === "string" ? each : []));
  const experiments = read.flatMap((each) => (typeof each === "string" ? [] : each));
  if (problems.length > 0) return { kind: "invalid", problems };
  if (experiments.length === 0) return { kind: "invalid", problems: ["There is no experiment in it."] };
  return { kind: "read", experiments };
}

function readFile(file: string): readonly (Experiment | string)[] {
  const shipped = readShippedExperiments();
  const text = shipped.get(file) ?? tryReadFile(file)?.toString();
  if (text === undefined)
    return [`${file} is neither a readable file nor one of these experiments: ${[...shipped.keys()].join(", ")}.`];
  return [...parseAllDocuments(text, { strict: true, uniqueKeys: true })].flatMap((document) => {
    const [error] = document.errors;
    if (error) return [`${file}: ${error.message.split("\n")[0]}`];
    const value: unknown = document.toJS({ maxAliasCount: 100 });
    return value === null ? [] : readObject(file, value);
  });
}

function readObject(file: string, value: unknown): readonly (Experiment | string)[] {
  const formatProblems = ({ issues }: z.ZodError, prefix = "") =>
    issues.flatMap(issueToProblems).map(({ field, message }) => `${file}: ${prefix}${field}: ${message}`);
  const parsedEnvelope = envelope.safeParse(value, { reportInput: true });
  if (!parsedEnvelope.success) return formatProblems(parsedEnvelope.error);
  const { kind, metadata, spec } = parsedEnvelope.data;
  const parsedSpec = specSchema(kind).safeParse(spec, { reportInput: true });
  if (!parsedSpec.success) return formatProblems(parsedSpec.error, "spec.");
  const annotationValues = metadata.annotations;
  const bounds = {
    commitGap: annotationValues[annotationKey("commit-gap")],
    settlementGap: annotationValues[annotationKey("settlement-gap")],
    recovery: annotationValues[annotationKey("recovery")],
  } as Bounds;
  const hypothesis = String(annotationValues[annotationKey("hypothesis")]).trim();
  const symptom = annotationValues[annotationKey("symptom")] as Symptom | undefined;
  return [{ file, kind, name: metadata.name, hypothesis, bounds, symptom, spec }];
}

const specSchema = (kind: Experiment["kind"]): z.ZodType =>
  z.fromJSONSchema({ ...(schemas as object), $ref: `#/$defs/${kind}` });
