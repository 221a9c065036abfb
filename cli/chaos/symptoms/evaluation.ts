/** Decides whether a symptom was there during a fault, and not before it. */
import { describeSign, isMeasure, type Sign, type Symptom } from "../experiment/symptom.ts";

/** What was observed of one event or measure in a period. */
export interface Reading {
  /** How often the event was logged, or the measure's largest rise since the period began. */
  readonly amount: number;
  /** Why `amount` may be too low; "" if everything could be read. */
  readonly problem: string;
}

/** Readings by the name of their event or measure. */
export type Observation = ReadonlyMap<string, Reading>;

export interface Finding {
  /** Only `seen` shows that the fault arrived. */
  readonly state: "seen" | "undeclared" | "unknown" | "there-before" | "absent";
  readonly detail: string;
}

/** Among alternatives, the first of these states counts. */
const precedence: readonly Finding["state"][] = ["seen", "unknown", "there-before", "absent"];
const unobserved: Reading = { amount: 0, problem: "it was not observed" };

export function evaluateSymptom(symptom: Symptom | undefined, before: Observation, during: Observation): Finding {
  if (!symptom) return { state: "undeclared", detail: "no symptom is declared in validatorswarm.io/symptom" };
  const findings = symptom.required.map((alternatives) => {
    const each = alternatives.map((sign) => evaluateSign(sign, before, during));
    const state = precedence.find((wanted) => each.some((finding) => finding.state === wanted)) ?? "absent";
    return { state, detail: joinDetails(each.filter((finding) => finding.state === state)) };
  });
  const missing = findings.filter(({ state }) => state !== "seen");
  const [first] = missing;
  return first
    ? { state: first.state, detail: joinDetails(missing) }
    : { state: "seen", detail: joinDetails(findings) };
}

const joinDetails = (findings: readonly Finding[]): string => findings.map(({ detail }) => detail).join(", ");

function evaluateSign({ name, threshold }: Sign, before: Observation, during: Observation): Finding {
  const earlier = before.get(name) ?? unobserved;
  const { amount, problem } = during.get(name) ?? unobserved;
  const declared = describeSign(name, threshold);
  if (earlier.amount >= threshold) return { state: "there-before", detail: `${declared} was there before the fault` };
  if (earlier.problem !== "") return { state: "unknown", detail: `${declared} is unknown: ${earlier.problem}` };
  if (amount >= threshold) return { state: "seen", detail: describeSign(name, amount) };
  if (problem !== "") return { state: "unknown", detail: `${declared} is unknown: ${problem}` };
  const instead = isMeasure(name) ? ` (only ${describeSign(name, amount)})` : "";
  return { state: "absent", detail: `${declared} was not seen${instead}` };
}
