/**
 * `ValidatorSwarm`, group `validatorswarm.io`, version `v1alpha1`. The zod schemas under `spec/` are the source of the
 * TypeScript types, the CRD and the reference; `rules/` has the rules about several fields.
 */
import { parse, YAMLParseError } from "yaml";
import { z } from "zod";
import { createCache } from "../../lib/cache.ts";
import { apiVersion, metadata, parseStored, withoutNulls } from "./common.ts";
import { evaluateChangeRules, evaluateRules } from "./rules/rule.ts";
import {
  changeRules,
  objectChangeRules,
  objectRules,
  plannerRules,
  type SwarmVersion,
  specRules,
} from "./rules/swarm-rules.ts";
import { spec } from "./spec/spec.ts";
import type { ValidatorSwarmStatus } from "./status.ts";
import { issueToProblems, type Problem } from "./validation-errors.ts";

export { faultBudget } from "./rules/voting-power-formulas.ts";
export type { ValidatorSwarmSpec } from "./spec/spec.ts";
export type { ValidatorSwarmStatus } from "./status.ts";

/** Schema of the whole object as its user writes it. */
const validatorSwarmSchema = z.strictObject({
  apiVersion: z.literal(apiVersion),
  kind: z.literal("ValidatorSwarm"),
  metadata,
  spec,
  status: z.unknown().optional(),
});

/** A swarm as its user asks for it, with every default filled in. */
export type ValidatorSwarm = Omit<z.infer<typeof validatorSwarmSchema>, "status"> & {
  readonly status?: ValidatorSwarmStatus;
};

export type ParseResult =
  | { readonly kind: "ok"; readonly swarm: ValidatorSwarm }
  | {
      readonly kind: "invalid";
      readonly problems: readonly Problem[];
      /** Present when only a rule about several fields is broken; it is enough to delete the swarm. */
      readonly swarm?: ValidatorSwarm;
    };

/** Size of the largest manifest that is read, bytes of UTF-8; no API server stores a larger object. */
const maxManifestBytes = 1024 * 1024;

/** Parses a manifest, the YAML of one `ValidatorSwarm`. Its `status` is ignored. */
export function parseValidatorSwarm(text: string): ParseResult {
  if (Buffer.byteLength(text) > maxManifestBytes)
    return invalid(
      "",
      `The manifest is larger than ${maxManifestBytes} bytes. Open most accounts by governance instead.`,
    );
  let document: unknown;
  try {
    document = parse(text, { maxAliasCount: 100, strict: true, uniqueKeys: true });
  } catch (error) {
    const where = error instanceof YAMLParseError && error.linePos ? ` (line ${error.linePos[0].line})` : "";
    return invalid("", `The manifest is not valid YAML${where}: ${firstLine(error)}. Correct it there.`);
  }
  return checkValidatorSwarm(document);
}

/**
 * Validates an object from any source and fills in its defaults. `isStored`: the object comes from an API server, whose
 * CRDs may be newer and default fields that this release does not know.
 */
export function checkValidatorSwarm(document: unknown, isStored = false): ParseResult {
  const given = withoutNulls(document);
  const parsed = isStored
    ? parseStored(validatorSwarmSchema, given)
    : validatorSwarmSchema.safeParse(given, { reportInput: true });
  if (!parsed.success) return { kind: "invalid", problems: parsed.error.issues.flatMap(issueToProblems) };
  const { status: _, ...swarm } = parsed.data;
  const refused = findBrokenRules(swarm);
  const problems = refused.length > 0 ? refused : plannerRules.flatMap((check) => check(swarm));
  return problems.length > 0 ? { kind: "invalid", problems, swarm } : { kind: "ok", swarm };
}

/**
 * The rules take a tenth of a second for 1,000 accounts, and the operator checks each swarm several times in every
 * reconciliation. So their verdicts are kept by the text of what they have judged.
 */
const verdicts = createCache<string, readonly Problem[]>(8 * maxManifestBytes, (_, text) => text.length);

function findBrokenRules(swarm: ValidatorSwarm): readonly Problem[] {
  // As on an API server, rules see nothing of the metadata but the name.
  const named = { metadata: { name: swarm.metadata.name }, spec: swarm.spec };
  const text = JSON.stringify(named);
  const known = verdicts.get(text);
  if (known) return known;
  const problems = [...evaluateRules(objectRules, named, ""), ...evaluateRules(specRules, swarm.spec, "spec")];
  verdicts.set(text, problems);
  return problems;
}

/** Problems for which the API refuses a change to a swarm. */
export function checkChange(now: SwarmVersion, before: SwarmVersion): readonly Problem[] {
  return [
    ...evaluateChangeRules(objectChangeRules, now, before, ""),
    ...evaluateChangeRules(changeRules, now.spec, before.spec, "spec"),
  ];
}

const firstLine = (error: unknown) =>
  String(error instanceof Error ? error.message : error)
    .split("\n")[0]!
    .replace(/[:.]\s*$/, "");
const invalid = (field: string, message: string): ParseResult => ({ kind: "invalid", problems: [{ field, message }] });
