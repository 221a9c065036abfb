/** What all extensions, such as `SwarmExport`, have in common: each runs one program beside the swarm that it names. */
import { z } from "zod";
import { apiVersion, metadata, parseStored, withoutNulls } from "./common.ts";
import { conditionsSchema } from "./conditions.ts";
import { progressConditions } from "./progress.ts";
import { type ChangeRule, evaluateRules, type Rule } from "./rules/rule.ts";
import { nameRule } from "./rules/swarm-rules.ts";
import { image } from "./spec/pods.ts";
import { anyText, shortName } from "./spec/schema-field-builders.ts";
import { issueToProblems, type Problem } from "./validation-errors.ts";

export const extensionFields = {
  swarm: shortName().meta({ description: "Name of the ValidatorSwarm, in the same namespace." }),
  image: image().optional().meta({
    description:
      "Container image. Default: `status.image`, which begins as the operator's `--extensions-image`; an upgrade of the operator does not change it.",
  }),
};
export type ExtensionSpec = z.infer<z.ZodObject<typeof extensionFields>>;

/** `ready` describes the condition of that name. */
export const extensionStatusFields = (ready: string) => ({
  observedGeneration: z.int().min(0).default(0).meta({ description: "Generation of the spec that this describes." }),
  conditions: conditionsSchema({ Ready: `${ready} Absent while the swarm hibernates.`, ...progressConditions }),
  image: anyText(512).optional().meta({ description: "Image to run. Only `spec.image` changes it." }),
});
export type ExtensionStatus = z.infer<z.ZodObject<ReturnType<typeof extensionStatusFields>>>;

/** The schemas and rules of one kind, for its CRD, the devnet's API server, offline tools and the operator. */
export interface ExtensionApi<Spec, Status = ExtensionStatus> {
  readonly kind: string;
  readonly plural: string;
  readonly shortName: string;
  readonly description: string;
  /** Markdown link from its reference page. */
  readonly guide: string;
  /** The columns of `kubectl get` that only this kind has. */
  readonly columns: readonly { name: string; type: "string"; jsonPath: string; description: string }[];
  /** How many run beside one swarm; further ones wait. */
  readonly maxPerSwarm: number;
  readonly spec: z.ZodType<Spec>;
  readonly status: z.ZodType<Status>;
  readonly specRules: readonly Rule[];
  readonly changes: readonly ChangeRule[];
}

/** The name becomes a label and part of other objects' names. */
export const extensionObjectRules = [nameRule];

export const swarmIsImmutable: ChangeRule = {
  field: "swarm",
  cel: "self.swarm == oldSelf.swarm",
  sentence: "This cannot change. Create another object for the other swarm.",
};

export type ExtensionResult<Spec> =
  { readonly kind: "ok"; readonly spec: Spec } | { readonly kind: "invalid"; readonly problems: readonly Problem[] };

/**
 * Validates an object from any source, and returns its spec with the defaults. `isStored`: the object comes from an API
 * server, whose CRDs may be newer.
 */
export function checkExtension<Spec>(
  api: ExtensionApi<Spec>,
  document: unknown,
  isStored = false,
): ExtensionResult<Spec> {
  const schema = z.strictObject({
    apiVersion: z.literal(apiVersion),
    kind: z.literal(api.kind),
    metadata,
    spec: api.spec,
    status: z.unknown().optional(),
  });
  const given = withoutNulls(document);
  const parsed = isStored ? parseStored(schema, given) : schema.safeParse(given, { reportInput: true });
  if (!parsed.success) return { kind: "invalid", problems: parsed.error.issues.flatMap(issueToProblems) };
  const { spec } = parsed.data;
  const problems = [
    ...evaluateRules(extensionObjectRules, { metadata: { name: parsed.data.metadata.name } }, ""),
    ...evaluateRules(api.specRules, spec, "spec"),
  ];
  return problems.length > 0 ? { kind: "invalid", problems } : { kind: "ok", spec };
}
