/** Builds the CustomResourceDefinitions: schemas, rules, columns, subresources. */

import type { V1CustomResourceSubresources } from "@kubernetes/client-node";
import { buildManifest, type Manifest } from "../../kube/manifest.ts";
import { checkpointChangeRules, checkpointRules } from "../rules/checkpoint-rules.ts";
import type { ChangeRule, Rule } from "../rules/rule.ts";
import { changeRules, objectChangeRules, objectRules, specRules } from "../rules/swarm-rules.ts";
import { spec } from "../spec/spec.ts";
import { status } from "../status.ts";
import { checkpointSpec, checkpointStatus } from "../swarm-checkpoint.ts";
import { type StructuralSchema, toStructuralSchema, type Validation } from "./structural-schema.ts";

interface Column {
  readonly name: string;
  readonly type: "string" | "integer" | "date" | "boolean";
  readonly jsonPath: string;
  readonly description: string;
  /** 1 shows the column only with `-o wide`. */
  readonly priority?: 1;
}

/** The parts in which the two kinds differ. */
interface Kind {
  readonly kind: string;
  readonly plural: string;
  readonly shortName: string;
  readonly description: string;
  readonly schema: StructuralSchema;
  readonly columns: readonly Column[];
  readonly subresources: Manifest<V1CustomResourceSubresources>;
}

const group = "validatorswarm.io";
const version = "v1alpha1";
/** Never `all`, because `kubectl delete all --all` would then delete the ledger. */
const category = "swarms";

const condition = (type: string, field: "status" | "reason" | "message") =>
  `.status.conditions[?(@.type=="${type}")].${field}`;
const age: Column = {
  name: "Age",
  type: "date",
  jsonPath: ".metadata.creationTimestamp",
  description: "When the object was created.",
};

const swarm: Kind = {
  kind: "ValidatorSwarm",
  plural: "validatorswarms",
  shortName: "vsw",
  description: "A swarm of validators that settles payments with Byzantine-fault-tolerant finality.",
  schema: {
    type: "object",
    required: ["spec"],
    properties: {
      spec: withRules(toStructuralSchema(spec), specRules, changeRules),
      status: withDescription(toStructuralSchema(status), "State of the swarm, as the operator last saw it."),
    },
    "x-kubernetes-validations": [...objectRules.map(toValidation), ...objectChangeRules.map(toChangeValidation)],
  },
  columns: [
    {
      name: "Ready",
      type: "string",
      jsonPath: condition("Ready", "status"),
      description: "Whether the swarm is ready.",
    },
    {
      name: "Status",
      type: "string",
      jsonPath: condition("Progressing", "reason"),
      description: "What the operator is doing.",
    },
    {
      name: "Seats",
      type: "integer",
      jsonPath: ".status.replicas",
      description: "Seats in the current validator set.",
    },
    { name: "Desired", type: "integer", jsonPath: ".spec.replicas", description: "Seats that the spec asks for." },
    {
      name: "Power",
      type: "integer",
      jsonPath: ".status.power.available",
      description: "Voting power that is seen voting.",
    },
    { name: "Total", type: "integer", jsonPath: ".status.power.total", description: "Total voting power." },
    {
      name: "May-Fail",
      type: "integer",
      jsonPath: ".status.power.faultBudgetLeft",
      description: "Voting power that may still fail without stopping the swarm.",
    },
    { name: "Epoch", type: "integer", jsonPath: ".status.epoch", description: "Current epoch." },
    age,
    {
      name: "Quorum",
      type: "string",
      jsonPath: condition("QuorumAvailable", "status"),
      description: "Whether enough power votes to form a quorum.",
      priority: 1,
    },
    {
      name: "Placement",
      type: "string",
      jsonPath: condition("PlacementSatisfied", "status"),
      description: "Whether the current validator set satisfies `placement`.",
      priority: 1,
    },
    {
      name: "Checkpoint",
      type: "date",
      jsonPath: ".status.lastCheckpoint.completedAt",
      description: "When the newest checkpoint outside the volumes was written.",
      priority: 1,
    },
    {
      name: "Message",
      type: "string",
      jsonPath: condition("Ready", "message"),
      description: "Why the swarm is ready or not.",
      priority: 1,
    },
  ],
  subresources: {
    status: {},
    scale: {
      specReplicasPath: ".spec.replicas",
      statusReplicasPath: ".status.replicas",
      labelSelectorPath: ".status.selector",
    },
  },
};

const checkpoint: Kind = {
  kind: "SwarmCheckpoint",
  plural: "swarmcheckpoints",
  shortName: "swcp",
  description: "A checkpoint of a swarm kept outside its validators' volumes.",
  schema: {
    type: "object",
    required: ["spec"],
    properties: {
      spec: withRules(toStructuralSchema(checkpointSpec), checkpointRules, checkpointChangeRules),
      status: withDescription(toStructuralSchema(checkpointStatus), "Progress and result of the checkpoint."),
    },
  },
  columns: [
    { name: "Swarm", type: "string", jsonPath: ".spec.swarm", description: "Swarm whose checkpoint this is." },
    { name: "Height", type: "integer", jsonPath: ".status.height", description: "Height of the checkpoint, blocks." },
    {
      name: "Complete",
      type: "string",
      jsonPath: condition("Complete", "status"),
      description: "Whether the checkpoint is written.",
    },
    {
      name: "Verified",
      type: "string",
      jsonPath: condition("Verified", "status"),
      description: "Whether the checkpoint was restored successfully.",
    },
    { name: "Bytes", type: "integer", jsonPath: ".status.bytes", description: "Size of the checkpoint, bytes." },
    age,
    {
      name: "Message",
      type: "string",
      jsonPath: condition("Complete", "message"),
      description: "Why the checkpoint is complete or not.",
      priority: 1,
    },
  ],
  subresources: { status: {} },
};

/** Both kinds, for definitions and documents. */
export const kinds: readonly Kind[] = [swarm, checkpoint];

/** Builds a CustomResourceDefinition in the API server's form. */
export function buildCrd({ kind, plural, shortName, description, schema, columns, subresources }: Kind) {
  return buildManifest("CustomResourceDefinition", {
    metadata: {
      name: `${plural}.${group}`,
      // Deleting a definition deletes its objects, and uninstalling the chart must not delete a ledger. Argo CD
      // respects Helm's annotation when it deletes an Application, but not when it prunes.
      annotations: { "helm.sh/resource-policy": "keep", "argocd.argoproj.io/sync-options": "Prune=false" },
    },
    spec: {
      group,
      scope: "Namespaced",
      names: {
        kind,
        listKind: `${kind}List`,
        plural,
        singular: kind.toLowerCase(),
        shortNames: [shortName],
        categories: [category],
      },
      versions: [
        {
          name: version,
          served: true,
          storage: true,
          subresources,
          additionalPrinterColumns: columns,
          schema: {
            openAPIV3Schema: {
              ...schema,
              description,
              properties: {
                apiVersion: { type: "string" },
                kind: { type: "string" },
                metadata: { type: "object" },
                ...schema.properties,
              },
            },
          },
        },
      ],
    },
  });
}

function toValidation<Subject>({ cel, sentence, field }: Rule<Subject>): Validation {
  return {
    rule: cel,
    ...(typeof sentence === "string"
      ? { message: sentence }
      : { message: sentence.plain, messageExpression: sentence.cel }),
    ...(field === "" ? {} : { fieldPath: `.${field}` }),
  };
}

function toChangeValidation<Subject>({ cel, sentence, field }: ChangeRule<Subject>): Validation {
  return { rule: cel, message: sentence, reason: "FieldValueForbidden", fieldPath: `.${field}` };
}

function withRules<Subject>(
  schema: StructuralSchema,
  rules: readonly Rule<Subject>[],
  changes: readonly ChangeRule<Subject>[],
): StructuralSchema {
  return {
    ...withDescription(schema, "Desired state."),
    "x-kubernetes-validations": [...rules.map(toValidation), ...changes.map(toChangeValidation)],
  };
}

function withDescription(schema: StructuralSchema, description: string): StructuralSchema {
  return { description, ...schema };
}
