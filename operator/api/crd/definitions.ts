/** Builds the CustomResourceDefinitions: schemas, rules, columns, subresources. */

import type { V1CustomResourceSubresources } from "@kubernetes/client-node";
import type { z } from "zod";
import { buildManifest, type Manifest } from "../../kube/typed-manifest-builder.ts";
import { type ExtensionApi, extensionObjectRules } from "../extension.ts";
import { extensionApis } from "../extension-apis.ts";
import { defaultStatus } from "../progress.ts";
import { checkpointChangeRules, checkpointRules } from "../rules/checkpoint-rules.ts";
import type { ChangeRule, Rule } from "../rules/rule.ts";
import { changeRules, objectChangeRules, objectRules, specRules } from "../rules/swarm-rules.ts";
import { spec } from "../spec/spec.ts";
import { status } from "../status.ts";
import { checkpointSpec, checkpointStatus } from "../swarm-checkpoint.ts";
import { withStoredDefaults } from "./stored-defaults.ts";
import { type StructuralSchema, toStructuralSchema, type Validation } from "./structural-schema.ts";

interface Column {
  readonly name: string;
  readonly type: "string" | "integer" | "date" | "boolean";
  readonly jsonPath: string;
  readonly description: string;
  /** 1 shows the column only with `-o wide`. */
  readonly priority?: 1;
}

/** The parts in which the kinds differ. */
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

function column(name: string, type: Column["type"], jsonPath: string, description: string): Column {
  return { name, type, jsonPath, description };
}

const wide = (base: Column): Column => ({ ...base, priority: 1 });
const condition = (type: string, field: "status" | "reason" | "message") =>
  `.status.conditions[?(@.type=="${type}")].${field}`;
const age = column("Age", "date", ".metadata.creationTimestamp", "When the object was created.");

const swarm: Kind = {
  kind: "ValidatorSwarm",
  plural: "validatorswarms",
  shortName: "vsw",
  description: "A swarm of validators that settles payments with Byzantine-fault-tolerant finality.",
  schema: withStoredDefaults({
    type: "object",
    required: ["spec"],
    properties: {
      spec: withRules(toStructuralSchema(spec), specRules, changeRules),
      status: statusSchema(status, "State of the swarm, as the operator last saw it."),
    },
    "x-kubernetes-validations": [...objectRules.map(toValidation), ...objectChangeRules.map(toChangeValidation)],
  }),
  columns: [
    column("Ready", "string", condition("Ready", "status"), "Whether the swarm is ready."),
    column("Status", "string", condition("Reconciling", "reason"), "What the operator is doing."),
    column("Release", "string", ".status.release", "Tag of the image that the seats run."),
    column("Rollout", "string", ".status.rollout.stage", "Stage of the rollout."),
    column("From", "string", ".status.rollout.fromRelease", "Release that the rollout replaces."),
    column("To", "string", ".status.rollout.toRelease", "Release that the rollout brings."),
    column("Seats", "integer", ".status.replicas", "Seats in the current validator set."),
    column("Desired", "integer", ".spec.replicas", "Seats that the spec asks for."),
    column(
      "May-Fail",
      "integer",
      ".status.power.faultBudgetLeft",
      "Voting power that may still fail without stopping the swarm.",
    ),
    age,
    wide(column("Power", "integer", ".status.power.available", "Voting power that is seen voting.")),
    wide(column("Total", "integer", ".status.power.total", "Total voting power.")),
    wide(column("Epoch", "integer", ".status.epoch", "Current epoch.")),
    wide(
      column(
        "Quorum",
        "string",
        condition("QuorumAvailable", "status"),
        "Whether enough power votes to form a quorum.",
      ),
    ),
    wide(
      column(
        "Placement",
        "string",
        condition("PlacementSatisfied", "status"),
        "Whether the current validator set satisfies `placement`.",
      ),
    ),
    wide(
      column(
        "Checkpoint",
        "date",
        ".status.lastCheckpoint.completedAt",
        "When the newest checkpoint outside the volumes was written.",
      ),
    ),
    wide(column("Message", "string", condition("Reconciling", "message"), "The status in a sentence.")),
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
      status: statusSchema(checkpointStatus, "Progress and result of the checkpoint."),
    },
  },
  columns: [
    column("Swarm", "string", ".spec.swarm", "Swarm whose checkpoint this is."),
    column("Status", "string", condition("Reconciling", "reason"), "What the operator is doing."),
    column("Height", "integer", ".status.height", "Height of the checkpoint, blocks."),
    column("Complete", "string", condition("Complete", "status"), "Whether the checkpoint is written."),
    column("Verified", "string", condition("Verified", "status"), "Whether the checkpoint was restored successfully."),
    column("Bytes", "integer", ".status.bytes", "Size of the checkpoint, bytes."),
    age,
    wide(column("Message", "string", condition("Reconciling", "message"), "The status in a sentence.")),
  ],
  subresources: { status: {} },
};

function extensionKind<Spec>(api: ExtensionApi<Spec>): Kind {
  const { kind, plural, shortName, description } = api;
  const schema: StructuralSchema = {
    type: "object",
    required: ["spec"],
    properties: {
      spec: withRules(toStructuralSchema(api.spec), api.specRules, api.changes),
      status: statusSchema(api.status, "State of the program, as the operator last saw it."),
    },
    "x-kubernetes-validations": extensionObjectRules.map(toValidation),
  };
  const columns = [
    column("Swarm", "string", ".spec.swarm", "Swarm beside which it runs."),
    ...api.columns,
    column("Ready", "string", condition("Ready", "status"), "Whether it does its work."),
    column("Status", "string", condition("Reconciling", "reason"), "Why it is ready or not, in a word."),
    age,
    wide(column("Image", "string", ".status.image", "Image to run.")),
    wide(column("Message", "string", condition("Reconciling", "message"), "Why it is ready or not.")),
  ];
  return { kind, plural, shortName, description, schema, columns, subresources: { status: {} } };
}

/** All kinds, for definitions and documents. */
export const kinds: readonly Kind[] = [swarm, checkpoint, ...extensionApis.map(extensionKind)];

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

function toValidation({ cel, sentence, field }: Rule): Validation {
  return {
    rule: cel,
    ...(typeof sentence === "string"
      ? { message: sentence }
      : { message: sentence.plain, messageExpression: sentence.cel }),
    ...(field === "" ? {} : { fieldPath: `.${field}` }),
  };
}

function toChangeValidation({ cel, sentence, field }: ChangeRule): Validation {
  return { rule: cel, message: sentence, reason: "FieldValueForbidden", fieldPath: `.${field}` };
}

function withRules(schema: StructuralSchema, rules: readonly Rule[], changes: readonly ChangeRule[]): StructuralSchema {
  return {
    ...withDescription(schema, "Desired state."),
    "x-kubernetes-validations": [...rules.map(toValidation), ...changes.map(toChangeValidation)],
  };
}

/** The status must have the conditions of `progressConditions`, and its writer must always set `Reconciling`. */
function statusSchema(schema: z.ZodType, description: string): StructuralSchema {
  return { ...withDescription(toStructuralSchema(schema), description), default: defaultStatus };
}

function withDescription(schema: StructuralSchema, description: string): StructuralSchema {
  return { description, ...schema };
}
