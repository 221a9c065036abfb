/** Additions to validators' pods. None of them gives a person who edits a swarm access to a key (docs/concepts/trust.md). */
import { z } from "zod";
import { image, resources } from "./pods.ts";
import { topologySpreadConstraints } from "./scheduling.ts";
import {
  annotations,
  anyText,
  integer,
  labels,
  listMap,
  objectName,
  quantityOrNumber,
  type TextRule,
  text,
} from "./schema-field-builders.ts";

const environmentVariable = z.strictObject({
  name: text(
    /^[A-Za-z_][A-Za-z0-9_]*$/,
    128,
    "must be the name of an environment variable: letters, digits and underscores",
  ).meta({
    description:
      "Name of the variable. Names that begin with SWARM_, NODE_, LD_ and OTEL_ are reserved for the operator.",
  }),
  value: anyText(4_096).optional().meta({ description: "Value of the variable." }),
  valueFrom: z
    .strictObject({
      fieldRef: z
        .strictObject({ fieldPath: anyText(512).meta({ description: "Path of the field, such as `spec.nodeName`." }) })
        .optional()
        .meta({ description: "A field of the pod." }),
      configMapKeyRef: z
        .strictObject({
          name: objectName().meta({ description: "Name of the ConfigMap." }),
          key: anyText(253).meta({ description: "Key in the ConfigMap." }),
        })
        .optional()
        .meta({ description: "A key of a ConfigMap." }),
    })
    .optional()
    .meta({
      description:
        "Where the value comes from, instead of `value`. Secrets are not allowed, because users who may edit a swarm need not be allowed to read them.",
    }),
});

const environment = (maxItems: number) => listMap(environmentVariable, ["name"], maxItems).default([]);

/** Name of a container or volume that is not reserved by the operator. */
function unreservedName(reserved: readonly string[]) {
  const isFree: TextRule = {
    holds: (value) => !reserved.includes(value),
    cel: `!(self in [${reserved.map((name) => `'${name}'`).join(", ")}])`,
  };
  const what = `must be lower-case letters, digits and dashes, and not ${reserved.join(", ")}: those are the operator's`;
  return text(/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/, 63, what, isFree);
}

const volume = z.strictObject({
  name: unreservedName(["data", "config", "tls"]).meta({ description: "Name of the volume." }),
  configMap: z
    .strictObject({ name: objectName().meta({ description: "Name of the ConfigMap." }) })
    .optional()
    .meta({ description: "Files from a ConfigMap." }),
  emptyDir: z
    .strictObject({
      sizeLimit: quantityOrNumber(true)
        .optional()
        .meta({ description: "Maximum size of the volume, such as 1Gi. Default: no limit." }),
    })
    .optional()
    .meta({ description: "An empty folder that is deleted with the pod." }),
});

const sidecar = z.strictObject({
  name: unreservedName(["validator"]).meta({ description: "Name of the container." }),
  image: image().meta({ description: "Image of the container, from a repository that the installation allows." }),
  command: z
    .array(anyText(1_024))
    .max(64)
    .optional()
    .meta({ description: "Command that replaces the image's entrypoint." }),
  args: z.array(anyText(1_024)).max(64).optional().meta({ description: "Arguments of the command." }),
  env: environment(32).meta({ description: "Environment of the container." }),
  resources: resources(true).meta({ description: "Resource requests and limits of the container." }),
  volumeMounts: listMap(
    z.strictObject({
      name: unreservedName(["data", "config", "tls"]).meta({ description: "Name of one of `volumes`." }),
      mountPath: text(/^\/[^:]*$/, 512, "must be an absolute path").meta({
        description: "Path of the volume in the container.",
      }),
      readOnly: z.boolean().default(false).meta({ description: "Whether the container can only read the volume." }),
    }),
    ["mountPath"],
    8,
  )
    .default([])
    .meta({ description: "Volumes that the container sees." }),
});

/** `spec.podTemplate`. */
export const podTemplate = z
  .strictObject({
    labels: labels(32).meta({
      description: "Labels added to validators' pods. The operator's own labels take precedence.",
    }),
    annotations: annotations(32).meta({
      description: "Annotations added to validators' pods, of those that the installation allows.",
    }),
    env: environment(64).meta({ description: "Environment of validators." }),
    serviceAccountName: objectName().optional().meta({
      description:
        "ServiceAccount of the pods, which must exist. Its token is never mounted. Default, and always for validators with `sidecars`: `default`.",
    }),
    priorityClassName: objectName().optional().meta({ description: "PriorityClass of the pods. Default: none." }),
    terminationGracePeriodSeconds: integer(5, 600)
      .default(30)
      .meta({ description: "How long a validator may take to stop, seconds." }),
    imagePullPolicy: z
      .enum(["IfNotPresent", "Always", "Never"])
      .default("IfNotPresent")
      .meta({ description: "When the image is pulled." }),
    topologySpreadConstraints: topologySpreadConstraints().optional().meta({
      description:
        "How validators are spread inside their regions, in addition to `placement`. Default: by `placement` alone.",
    }),
    volumes: listMap(volume, ["name"], 8).optional().meta({ description: "Volumes for `sidecars`. Default: none." }),
    sidecars: listMap(sidecar, ["name"], 4).optional().meta({
      description:
        "Containers that run beside each validator, with the same restrictions. They see neither its files nor its processes. The devnet does not run them. Default: none.",
    }),
  })
  .prefault({});
