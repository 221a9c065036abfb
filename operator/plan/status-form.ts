/** The planner works on the API's status, but with times in ms since the Unix epoch instead of RFC 3339. */
import type { StoredOperatorState } from "../api/operator-state.ts";
import type { ValidatorSwarmStatus } from "../api/status.ts";
import { formatTime, parseTime } from "./time.ts";

const timeFields = [
  "at",
  "since",
  "until",
  "chosenAt",
  "endedAt",
  "epochAt",
  "expectedAt",
  "gatewaysSince",
  "heldSince",
  "idleSince",
  "stalledSince",
  "startedAt",
] as const;
type TimeField = (typeof timeFields)[number];
const isTime = (field: string) => timeFields.includes(field as TimeField);

const sentenceFields = ["message", "waitingFor"];
const maxSentenceLength = 1_024;

/** The planner's form of a part of the status. */
export type Planned<Part> = Part extends readonly (infer Entry)[]
  ? readonly Planned<Entry>[]
  : Part extends object
    ? { readonly [Field in keyof Part]: Field extends TimeField ? Milliseconds<Part[Field]> : Planned<Part[Field]> }
    : Part;
type Milliseconds<Time> = Time extends string ? number : Time;

export type ApiStatus = { [Field in keyof ValidatorSwarmStatus]-?: NonNullable<ValidatorSwarmStatus[Field]> };
export type OperatorState = Planned<StoredOperatorState>;

export function fromApi<Part>(part: Part): Planned<Part> {
  return mapFields(part, (field, value) => (isTime(field) ? parseTime(value as string) : value)) as Planned<Part>;
}

/** Also cuts sentences to the length that the schema allows. */
export function toApi<Part>(part: NoInfer<Planned<Part>>): Part {
  return mapFields(part, (field, value) => {
    if (isTime(field)) return formatTime(value as number);
    return sentenceFields.includes(field) ? (value as string).slice(0, maxSentenceLength) : value;
  }) as Part;
}

/** Converts the fields at any depth. Omits undefined ones, so that equal states are equal in the API too. */
function mapFields(part: unknown, convert: (field: string, value: unknown) => unknown): unknown {
  if (Array.isArray(part)) return part.map((entry) => mapFields(entry, convert));
  if (typeof part !== "object" || part === null) return part;
  const present = Object.entries(part).filter(([, value]) => value !== undefined);
  return Object.fromEntries(present.map(([field, value]) => [field, convert(field, mapFields(value, convert))]));
}
