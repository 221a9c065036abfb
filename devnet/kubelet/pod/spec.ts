/** The fields of a Pod that the kubelet reads; it ignores all others. */
import { z } from "zod";
import { idOf, numberAt, type ObjectId, type StoredObject } from "../../../operator/kube/object-types-and-accessors.ts";
import { isSafeName } from "../labels.ts";

const name = z.string().min(1).max(253);
const port = z.int().min(1).max(65_535);
const path = z.string().regex(/^\/[^\0]*$/, "must be an absolute path");
const mountPath = z
  .string()
  .max(1_024)
  .regex(/^(\/(?!\.{1,2}(\/|$))[^/\0]+)+$/, 'must be an absolute path without ".."');

const probe = z.object({
  httpGet: z.object({ path: path.default("/"), port: z.union([port, name]) }),
  initialDelaySeconds: z.int().min(0).default(0),
  periodSeconds: z.int().min(1).default(10),
  timeoutSeconds: z.int().min(1).default(1),
  failureThreshold: z.int().min(1).default(3),
  successThreshold: z.int().min(1).default(1),
});

const keyRef = z.object({ name, key: z.string().min(1), optional: z.boolean().default(false) });
const variable = z.object({
  name: z.string().regex(/^[A-Za-z_][A-Za-z0-9_.-]*$/, "must be the name of an environment variable"),
  value: z.string().default(""),
  valueFrom: z
    .object({
      fieldRef: z.object({ fieldPath: z.string() }).optional(),
      configMapKeyRef: keyRef.optional(),
      secretKeyRef: keyRef.optional(),
    })
    .optional(),
});

/** A file name; keys of config maps must be file names too. */
export const fileName = z.string().regex(/^(?!\.{1,2}$)[-._a-zA-Z0-9]{1,253}$/, "must be the name of a file");

const container = z.object({
  name,
  image: z.string().max(1_024).default(""),
  args: z.array(z.string()).max(256).default([]),
  env: z.array(variable).max(256).default([]),
  ports: z
    .array(z.object({ name: name.optional(), containerPort: port }))
    .max(64)
    .default([]),
  resources: z
    .object({ limits: z.object({ memory: z.union([z.string(), z.number()]).optional() }).optional() })
    .optional(),
  volumeMounts: z
    .array(z.object({ name, mountPath, readOnly: z.boolean().default(false) }))
    .max(64)
    .default([]),
  /** Path of the termination message; it is found only below a mount. */
  terminationMessagePath: path.optional(),
  readinessProbe: probe.optional(),
  startupProbe: probe.optional(),
  livenessProbe: probe.optional(),
});

const items = z.array(z.object({ key: z.string(), path: fileName })).optional();
const source = z.object({ name, items, optional: z.boolean().default(false) });
const token = z.object({ audience: z.string(), expirationSeconds: z.int().min(600).default(3_600), path: fileName });
const projection = z.union([
  z.object({ secret: source }),
  z.object({ configMap: source }),
  z.object({ serviceAccountToken: token }),
]);
const volume = z.object({
  name,
  persistentVolumeClaim: z.object({ claimName: name }).optional(),
  configMap: source.optional(),
  projected: z.object({ sources: z.array(projection) }).optional(),
  secret: z.object({ secretName: name, items, optional: z.boolean().default(false) }).optional(),
  emptyDir: z.object({}).optional(),
});

export type Projection = z.output<typeof projection>;

/** Returns where a volume's files come from; nothing for a claim or an empty folder. */
export function projectionsOf({ secret, configMap, projected }: z.output<typeof volume>): readonly Projection[] {
  if (secret) return [{ secret: { ...secret, name: secret.secretName } }];
  return configMap ? [{ configMap }] : (projected?.sources ?? []);
}

const requirement = z.object({ key: z.string(), operator: z.string(), values: z.array(z.string()).default([]) });
const requiredNodes = z.object({
  nodeSelectorTerms: z.array(z.object({ matchExpressions: z.array(requirement).default([]) })),
});
const nodeAffinity = z.object({ requiredDuringSchedulingIgnoredDuringExecution: requiredNodes.optional() });

const schema = z.object({
  affinity: z.object({ nodeAffinity: nodeAffinity.optional() }).optional(),
  serviceAccountName: name.default("default"),
  nodeName: z.string().default(""),
  nodeSelector: z.record(z.string(), z.string()).default({}),
  terminationGracePeriodSeconds: z.int().min(0).max(86_400).default(30),
  restartPolicy: z.enum(["Always", "OnFailure", "Never"]).default("Always"),
  initContainers: z.array(z.unknown()).max(0, "are not run here").default([]),
  containers: z.array(container).length(1, "must be exactly one: here a pod is a process"),
  volumes: z.array(volume).max(64).default([]),
});

export type ContainerSpec = z.infer<typeof container>;
export type ProbeSpec = z.infer<typeof probe>;
export type VolumeSpec = z.infer<typeof volume>;
type SpecFields = z.infer<typeof schema>;

export interface PodPlan extends Omit<SpecFields, "containers" | "initContainers" | "terminationGracePeriodSeconds"> {
  readonly container: ContainerSpec;
  readonly graceMs: number;
}

export type PodParseResult =
  | { readonly kind: "pod"; readonly plan: PodPlan }
  /** `message` names the field. */
  | { readonly kind: "invalid"; readonly message: string };

const parseCache = new WeakMap<StoredObject, PodParseResult>();

export function readPod(pod: StoredObject): PodParseResult {
  const known = parseCache.get(pod);
  if (known) return known;
  const reading = parsePod(pod);
  parseCache.set(pod, reading);
  return reading;
}

function parsePod(pod: StoredObject): PodParseResult {
  const unsafe = [pod.metadata.name, pod.metadata.namespace ?? ""].find((part) => !isSafeName(part));
  if (unsafe !== undefined) return { kind: "invalid", message: `"${unsafe}" cannot be part of a path` };
  const parsed = schema.safeParse(pod["spec"]);
  if (!parsed.success) {
    const [issue] = parsed.error.issues;
    return { kind: "invalid", message: `spec.${issue?.path.join(".")}: ${issue?.message}` };
  }
  const { containers, initContainers: _, terminationGracePeriodSeconds, ...rest } = parsed.data;
  const unknown = rest.volumes.find(
    ({ persistentVolumeClaim, configMap, secret, projected, emptyDir }) =>
      [persistentVolumeClaim, configMap, secret, projected, emptyDir].filter((kind) => kind !== undefined).length !== 1,
  );
  if (unknown)
    return {
      kind: "invalid",
      message: `spec.volumes: ${unknown.name} must be a persistentVolumeClaim, a configMap, a secret, a projection or an emptyDir`,
    };
  const paths = containers[0]!.volumeMounts.map(({ mountPath: at }) => at);
  const inner = paths.find((at) => paths.some((other) => at !== other && at.startsWith(`${other}/`)));
  if (inner !== undefined)
    return { kind: "invalid", message: `spec.containers.0.volumeMounts: ${inner} is inside another mount` };
  return {
    kind: "pod",
    plan: { ...rest, container: containers[0]!, graceMs: terminationGracePeriodSeconds * 1_000 },
  };
}

/** Returns how long a deleted pod may take to end, ms: as the deletion says, or else the pod. */
export function deletionGraceMs(pod: StoredObject, plan: PodPlan): number {
  const seconds = numberAt(pod.metadata, "deletionGracePeriodSeconds");
  return seconds === undefined ? plan.graceMs : Math.max(0, seconds) * 1_000;
}

/** Names of the objects that a pod uses, by kind. */
export interface References {
  readonly claims: readonly ObjectId[];
  readonly configMaps: readonly ObjectId[];
  readonly secrets: readonly ObjectId[];
}

const none: References = { claims: [], configMaps: [], secrets: [] };

export function referencesOf(pod: StoredObject): References {
  const reading = readPod(pod);
  if (reading.kind === "invalid") return none;
  const { volumes, container: main } = reading.plan;
  const projections = volumes.flatMap(projectionsOf);
  const { namespace } = pod.metadata;
  const id = (object: string) =>
    idOf({ metadata: { name: object, ...(namespace === undefined ? {} : { namespace }) } });
  return {
    claims: volumes.flatMap(({ persistentVolumeClaim: claim }) => (claim ? [id(claim.claimName)] : [])),
    configMaps: [
      ...projections.flatMap((each) => ("configMap" in each ? [id(each.configMap.name)] : [])),
      ...main.env.flatMap(({ valueFrom }) => (valueFrom?.configMapKeyRef ? [id(valueFrom.configMapKeyRef.name)] : [])),
    ],
    secrets: [
      ...projections.flatMap((each) => ("secret" in each ? [id(each.secret.name)] : [])),
      ...main.env.flatMap(({ valueFrom }) => (valueFrom?.secretKeyRef ? [id(valueFrom.secretKeyRef.name)] : [])),
    ],
  };
}

/** Returns a container's port by name or number; undefined when it has no port of that name. */
export function portOf({ ports }: ContainerSpec, which: string | number): number | undefined {
  return typeof which === "number" ? which : ports.find((one) => one.name === which)?.containerPort;
}
