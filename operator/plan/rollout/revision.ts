/**
 * Computes revisions of pods, digests of what a running pod was made from, and finds the spec that a revision's pods
 * are made from.
 */

import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import { podResources } from "../../api/capacity.ts";
import { quantityPattern, toMillionths } from "../../api/cel/quantities.ts";
import { isObject, parseStored } from "../../api/common.ts";
import { spec as schema, type ValidatorSwarmSpec } from "../../api/spec/spec.ts";
import { affectsOnlyNewPods, type Change, entryKeys, rowOf } from "../../api/spec-change-effects.ts";
import type { DesiredCanary } from "../desired-state.ts";
import { joinRevision, releaseIdOf, settingsIdOf } from "../revision-name.ts";

/**
 * Names what every validator's process is started with (`revision-name.ts`): it changes if and only if all running pods
 * have to be replaced. It leaves out a canary's overrides.
 */
export const revisionOf = (spec: ValidatorSwarmSpec): string => nameOf(startFields(spec));

/** The JSON text that the revision names; enough to make pods of this revision after the spec has changed. */
export const revisionText = (spec: ValidatorSwarmSpec): string => canonical(startFields(spec));

type StartFields = Readonly<Record<string, unknown>>;

/** The fields that the API's parameter table calls `rollout` or `restart`. */
function startFields({ canary: _, ...spec }: ValidatorSwarmSpec): StartFields {
  const { tracing } = spec.monitoring;
  const monitoring = { ...spec.monitoring, tracing: tracing.endpoint === undefined ? undefined : tracing };
  return Object(pickFields({ ...spec, monitoring }, "", isReadAtStart));
}

const nameOf = ({ image = null, ...settings }: StartFields) => joinRevision(digest(image), digest(settings));

/** The revision that a text of `revisionText` stands for. One that was changed stands for another. */
export const revisionOfRecord = (record: string): string => nameOf(fieldsIn(record));

function fieldsIn(record: string): StartFields {
  try {
    return Object(JSON.parse(record));
  } catch {
    return {};
  }
}

/** The image of each release, from the records that `revisionText` made. */
export function imagesOfReleases(records: readonly string[]): ReadonlyMap<string, string> {
  const images = records.map((record) => fieldsIn(record)["image"]).filter((image) => typeof image === "string");
  return new Map(images.map((image) => [digest(image), image]));
}

/** Digest of the resources; equal amounts have equal digests, however they are written. */
export const resourcesOf = (spec: ValidatorSwarmSpec): string =>
  digest(normalize(podResources(spec).validator, "resources") ?? {});

/** Digests by region of the fields that only the start of a pod depends on. */
export function placingsOf(spec: ValidatorSwarmSpec): Readonly<Record<string, string>> {
  const of = (regions: ValidatorSwarmSpec["regions"]) =>
    digest(pickFields({ ...spec, regions }, "", affectsOnlyNewPods) ?? {});
  return Object.fromEntries(spec.regions.map((region) => [region.name, of([region])]));
}

/**
 * Returns a function that gives a revision the name that this operator has for it. That differs where another version
 * of the operator wrote the same settings in another form. Only names that are recorded themselves, or the spec's, are
 * used.
 */
export function revisionAliases(spec: ValidatorSwarmSpec, records: readonly string[]): (revision: string) => string {
  const current = settingsIdOf(revisionOf(spec));
  const names = new Set([current, ...records.map((record) => settingsIdOf(revisionOfRecord(record)))]);
  const aliases = new Map(
    records.flatMap((record): [string, string][] => {
      const name = settingsIdOf(revisionOfRecord(record));
      const made = name === current ? undefined : withStartFieldsOf(spec, fieldsIn(record));
      const present = made && settingsIdOf(revisionOf(made));
      return present !== undefined && names.has(present) ? [[name, present]] : [];
    }),
  );
  return (revision) =>
    joinRevision(releaseIdOf(revision), aliases.get(settingsIdOf(revision)) ?? settingsIdOf(revision));
}

/** Converts the spec's canary to the planner's form. */
export function canaryOf(spec: ValidatorSwarmSpec): DesiredCanary | undefined {
  const { canary } = spec;
  if (!canary) return undefined;
  const { seats, overrides, durationSeconds, analysis } = canary;
  return {
    trial: digest([seats, { ...overrides, logLevel: undefined }, spec.image]),
    terms: digest([durationSeconds, analysis, settingsIdOf(revisionOf(spec))]),
    seats,
    revision: revisionOf(withTrialOverrides(spec, canary)),
    promotedRevision: revisionOf(withOverrides(spec, canary)),
    duration: durationSeconds * 1_000,
    analysis,
  };
}

/**
 * The spec that a pod of this revision is made from: the present one, the one with a canary's overrides, or the present
 * one with a recorded release and recorded settings. `records` are texts of `revisionText`. Undefined when a part of
 * the revision is in none of them.
 */
export function specOfRevision(
  spec: ValidatorSwarmSpec,
  revision: string,
  records: readonly string[],
): ValidatorSwarmSpec | undefined {
  const { canary } = spec;
  const known = [spec, ...(canary ? [withTrialOverrides(spec, canary), withOverrides(spec, canary)] : [])];
  const found = known.find((each) => revisionOf(each) === revision);
  if (found) return found;
  const sources = [...known.map(startFields), ...records.map(fieldsIn)];
  const [release, settings] = [releaseIdOf, settingsIdOf].map((partOf) =>
    sources.find((fields) => partOf(nameOf(fields)) === partOf(revision)),
  );
  return release && settings && withStartFieldsOf(spec, { ...settings, image: release["image"] });
}

function withStartFieldsOf(spec: ValidatorSwarmSpec, fields: StartFields): ValidatorSwarmSpec | undefined {
  const { canary: _, ...all } = spec;
  // Resources apply to running pods, so they follow the present capacity.
  const present = { ...all, podTemplate: { ...all.podTemplate, resources: podResources(spec).validator } };
  // An upgraded operator may know more fields; the schema fills them in.
  return parseStored(schema, mergeStartFields(present, fields, "")).data;
}

type Canary = NonNullable<ValidatorSwarmSpec["canary"]>;

/** The spec with the overrides, as all seats have it after promotion. */
function withOverrides(spec: ValidatorSwarmSpec, { overrides }: Canary): ValidatorSwarmSpec {
  const { image, timeoutPolicy, minTimeout } = overrides;
  return {
    ...spec,
    ...(image === undefined ? {} : { image }),
    consensus: {
      ...spec.consensus,
      ...(timeoutPolicy === undefined ? {} : { timeoutPolicy }),
      ...(minTimeout === undefined ? {} : { minTimeout }),
    },
  };
}

/** Adds more traces, which end with the trial. */
function withTrialOverrides(spec: ValidatorSwarmSpec, canary: Canary): ValidatorSwarmSpec {
  const tried = withOverrides(spec, canary);
  const tracing = { ...spec.monitoring.tracing, samplePercent: canary.overrides.tracingPercent };
  return { ...tried, monitoring: { ...tried.monitoring, tracing } };
}

const digest = (value: unknown) => bytesToHex(sha256(utf8ToBytes(canonical(value)))).slice(0, 16);

const isReadAtStart = (row: Change) => row.class === "rollout" || row.class === "restart";

/**
 * The fields of a value whose rows are wanted; undefined when none is. Lists become records by their entries' keys, so
 * that order does not matter.
 */
function pickFields(value: unknown, path: string, wanted: (row: Change) => boolean): unknown {
  const row = path === "" ? undefined : rowOf(path);
  if (row) return wanted(row) ? normalize(value, path) : undefined;
  const under = path === "" ? "" : `${path}.`;
  if (Array.isArray(value))
    return compactRecord(
      value
        .filter(isObject)
        .map((each) => [String(each[entryKeys[path] ?? ""]), pickFields(each, `${path}[]`, wanted)]),
    );
  if (!isObject(value)) return undefined;
  return compactRecord(
    Object.entries(value).map(([name, each]) => [name, pickFields(each, `${under}${name}`, wanted)]),
  );
}

/** Omits empty values, which the schema fills in, and normalizes quantities. */
function normalize(value: unknown, path: string): unknown {
  if (Array.isArray(value)) return value.length === 0 ? undefined : value;
  if (isObject(value)) return compactRecord(Object.entries(value).map(([name, each]) => [name, normalize(each, path)]));
  return path === "resources" ? normalizeQuantity(value) : value;
}

function compactRecord(entries: readonly (readonly [string, unknown])[]): unknown {
  const there = entries.filter(([, value]) => value !== undefined);
  return there.length === 0 ? undefined : Object.fromEntries(there);
}

/** Gives `1`, `"1"` and `1000m` the same form. */
function normalizeQuantity(value: unknown): unknown {
  const amount = typeof value === "string" || typeof value === "number" ? toMillionths(value) : undefined;
  if (amount === undefined) return value;
  const whole = 1_000_000n;
  const milli = 1_000n;
  const text = amount % whole === 0n ? `${amount / whole}` : `${amount / milli}m`;
  return amount % milli === 0n && quantityPattern.test(text) ? text : value;
}

/**
 * The present values, with the fields that are read at the start as they were then. Entries of lists stay as they are now, because
 * members are dialled at their present addresses.
 */
function mergeStartFields(now: unknown, then: unknown, path: string): unknown {
  const row = path === "" ? undefined : rowOf(path);
  if (row) return isReadAtStart(row) ? then : now;
  // An optional group, such as `outgoing`, may have left the spec since.
  if (now === undefined && isObject(then)) return mergeStartFields({}, then, path);
  if (!isObject(now)) return now;
  const before = isObject(then) ? then : {};
  const under = path === "" ? "" : `${path}.`;
  const names = new Set([...Object.keys(now), ...Object.keys(before)]);
  return Object.fromEntries(
    [...names].map((name) => [name, mergeStartFields(now[name], before[name], `${under}${name}`)]),
  );
}

/** JSON with sorted keys; absent fields are left out. */
function canonical(value: unknown): string {
  return JSON.stringify(value, (_, each: unknown) =>
    isObject(each) ? Object.fromEntries(Object.entries(each).toSorted(([a], [b]) => (a < b ? -1 : 1))) : each,
  );
}
