/** The steps of an experiment: one fault, or a workflow with faults at its leaves. */
import { isRecord, type JsonRecord, textAt } from "../../../operator/kube/object-types-and-accessors.ts";
import { parseDuration } from "./duration.ts";
import type { Experiment } from "./parser.ts";

export type FaultKind = Exclude<Experiment["kind"], "Workflow">;

export type Step =
  | { readonly kind: "serial" | "parallel"; readonly steps: readonly Step[] }
  | { readonly kind: "pause"; readonly ms: number }
  | { readonly kind: "fault"; readonly fault: Fault };

export interface Fault {
  /** Name of the experiment, or of the workflow's template. */
  readonly name: string;
  readonly kind: FaultKind;
  readonly spec: JsonRecord;
  /** Duration; undefined for a fault that is over at once, such as a kill. */
  readonly ms: number | undefined;
}

/** Fields of a workflow's template that contain a fault, by its kind. */
const fields = {
  PodChaos: "podChaos",
  NetworkChaos: "networkChaos",
  IOChaos: "ioChaos",
  TimeChaos: "timeChaos",
  StressChaos: "stressChaos",
} as const;

/** Returns the steps, or an error message when they are invalid. */
export function parseSteps({ kind, name, spec }: Experiment): Step | string {
  return kind === "Workflow"
    ? templateStep(spec, textAt(spec, "entry"), [])
    : faultStep(name, kind, spec, parseDuration(textAt(spec, "duration")));
}

export const faultsOf = (step: Step): readonly Fault[] => {
  switch (step.kind) {
    case "fault":
      return [step.fault];
    case "pause":
      return [];
    default:
      return step.steps.flatMap(faultsOf);
  }
};

function faultStep(name: string, kind: FaultKind, spec: JsonRecord, ms: number | undefined): Step | string {
  const once = kind === "PodChaos" && textAt(spec, "action") !== "pod-failure";
  if (ms === undefined && !once) return `${kind} ${name} says no duration: it would never end.`;
  return { kind: "fault", fault: { name, kind, spec, ms } };
}

function templateStep(workflow: JsonRecord, name: string, ancestors: readonly string[]): Step | string {
  const templates = Array.isArray(workflow["templates"]) ? workflow["templates"] : [];
  const template: unknown = templates.find((each) => textAt(each, "name") === name);
  if (!isRecord(template)) return `There is no template ${name}.`;
  if (ancestors.includes(name)) return `Template ${name} is among its own children.`;
  const type = textAt(template, "templateType");
  const deadline = parseDuration(textAt(template, "deadline"));
  switch (type) {
    case "Serial":
    case "Parallel": {
      const children = Array.isArray(template["children"]) ? template["children"].map(String) : [];
      const steps = children.map((child) => templateStep(workflow, child, [...ancestors, name]));
      const problem = steps.find((step) => typeof step === "string");
      if (problem !== undefined) return problem;
      return {
        kind: type === "Serial" ? "serial" : "parallel",
        steps: steps.filter((step) => typeof step !== "string"),
      };
    }
    case "Suspend":
      return deadline === undefined ? `Template ${name} says no deadline.` : { kind: "pause", ms: deadline };
    default: {
      const kind = (Object.keys(fields) as FaultKind[]).find((each) => each === type);
      const spec = kind && template[fields[kind]];
      if (!kind || !isRecord(spec)) return `Template ${name}: ${type} is not known here, or has no ${type} in it.`;
      return faultStep(name, kind, spec, deadline);
    }
  }
}
