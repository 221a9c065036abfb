/**
 * The pod template that each component has, and the metadata that all objects inherit. Nothing here gives a person who
 * edits a swarm access to a key (docs/concepts/trust.md).
 */
import { z } from "zod";
import { image, resources } from "./pods.ts";
import { nodeSelector, tolerations } from "./regions.ts";
import {
  annotations,
  anyText,
  embedded,
  integer,
  labelKey,
  labels,
  listMap,
  objectName,
  quantityOrNumber,
  text,
} from "./schema-field-builders.ts";

const environmentVariable = z.strictObject({
  name: text(
    /^[A-Za-z_][A-Za-z0-9_]*$/,
    128,
    "must be the name of an environment variable: letters, digits and underscores",
  ).meta({ description: "Name of the variable." }),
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

const namePattern = /^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/;
const nameRequirement = "must be lower-case letters, digits and dashes";
/** Leaves room for the prefix that the pod's volume gets. */
const volumeName = () => z.string().max(55).regex(namePattern, nameRequirement);

function sidecarName(container: string) {
  const isFree = `self != '${container}'`;
  return text(namePattern, 63, `${nameRequirement}, and not ${container}: that is the operator's`, isFree);
}

const volume = z.strictObject({
  name: volumeName().meta({ description: "Name of the volume." }),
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

const sidecar = (container: string) =>
  z.strictObject({
    name: sidecarName(container).meta({ description: "Name of the container." }),
    image: image().meta({ description: "Image of the container, from a repository that the installation allows." }),
    command: z
      .array(anyText(1_024))
      .max(64)
      .optional()
      .meta({ description: "Command that replaces the image's entrypoint." }),
    args: z.array(anyText(1_024)).max(64).optional().meta({ description: "Arguments of the command." }),
    env: listMap(environmentVariable, ["name"], 32).default([]).meta({ description: "Environment of the container." }),
    resources: resources(true).meta({ description: "Requests and limits. Default: it requests 10m and 32Mi." }),
    volumeMounts: listMap(
      z.strictObject({
        name: volumeName().meta({ description: "Name of one of `volumes`." }),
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

const spread = z.strictObject({
  topologyKey: labelKey().meta({ description: "Node label by which the pods are spread." }),
  maxSkew: integer(1, 100)
    .default(1)
    .meta({ description: "By how many pods one value of the label may exceed another." }),
  whenUnsatisfiable: z
    .enum(["ScheduleAnyway", "DoNotSchedule"])
    .default("ScheduleAnyway")
    .meta({ description: "What happens to a pod that would exceed `maxSkew`." }),
  labelSelector: embedded("LabelSelector")
    .optional()
    .meta({ description: "Which pods are counted. Default: those of the same component." }),
});

const templateFields = (container: string, byPattern: boolean) => ({
  labels: labels(32).meta({ description: "Labels of the pods, which override those of `inheritedMetadata`." }),
  annotations: annotations(32).meta({ description: "Annotations of the pods, of those that the installation allows." }),
  resources: resources(byPattern).meta({
    description: "Requests and limits of the pods' own container. Default: requests as in docs/operations/sizing.md.",
  }),
  nodeSelector: nodeSelector().meta({ description: "Labels of the nodes on which the pods may run." }),
  affinity: embedded("Affinity").optional().meta({ description: "Kubernetes Affinity of the pods." }),
  tolerations: tolerations().meta({ description: "Taints that the pods tolerate." }),
  topologySpreadConstraints: listMap(spread, ["topologyKey"], 8)
    .optional()
    .meta({ description: "How the pods are spread." }),
  priorityClassName: objectName().optional().meta({ description: "PriorityClass of the pods. Default: none." }),
  serviceAccountName: objectName().optional().meta({
    description:
      "ServiceAccount of the pods, not with `sidecars`. They get no token for the API server. Default: `default`.",
  }),
  terminationGracePeriodSeconds: integer(5, 600)
    .optional()
    .meta({ description: "How long a pod may take to stop, seconds. Default: 30; 10 for a checkpoint's." }),
  imagePullPolicy: z
    .enum(["IfNotPresent", "Always", "Never"])
    .default("IfNotPresent")
    .meta({ description: "When images are pulled." }),
  volumes: listMap(volume, ["name"], 8).optional().meta({ description: "Volumes for `sidecars`. Default: none." }),
  sidecars: listMap(sidecar(container), ["name"], 4).optional().meta({
    description:
      "Native sidecars, with the restrictions of the pods' own container. They see neither its files nor its processes. The devnet does not run them. Default: none.",
  }),
});

/**
 * A component's `podTemplate`, which also needs `podTemplateRules`. `container`: the name of its pods' own container.
 * See `quantityOrNumber` for `byPattern`.
 */
export const podTemplate = (container: string, byPattern = true) =>
  z.strictObject(templateFields(container, byPattern)).prefault({});

export type PodTemplate = z.infer<ReturnType<typeof podTemplate>>;

/**
 * The variables that a spec may give validators. Libraries read others to load code or to choose a proxy, and no list
 * of forbidden names stays complete.
 */
const tuningVariables = [
  "TZ",
  "UV_THREADPOOL_SIZE",
  "MALLOC_ARENA_MAX",
  "MALLOC_MMAP_THRESHOLD_",
  "MALLOC_TRIM_THRESHOLD_",
] as const;

const tuningVariable = z.strictObject({
  name: z.enum(tuningVariables).meta({ description: "Name of the variable." }),
  value: anyText(64).meta({ description: "Value of the variable." }),
});

/** `spec.podTemplate`. */
export const validatorPodTemplate = z
  .strictObject({
    ...templateFields("validator", false),
    env: listMap(tuningVariable, ["name"], tuningVariables.length).default([]).meta({
      description:
        "Variables that tune the validators' runtime. Other names are not allowed, because libraries read some to load code or to choose a proxy.",
    }),
  })
  .prefault({});

/** `spec.inheritedMetadata`. */
export const inheritedMetadata = z
  .strictObject({
    labels: labels(32).meta({ description: "Labels of every object. The operator's own cannot be overridden." }),
    annotations: annotations(32).meta({
      description: "Annotations of every object, of those that the installation allows.",
    }),
  })
  .prefault({});
