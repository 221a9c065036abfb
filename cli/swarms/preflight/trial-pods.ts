/**
 * Builds the pods that try a swarm's buckets. Each is the pod of a component, with its account, credentials, variables,
 * labels and placement, but with one container for each bucket in that component's configuration.
 */
import { randomBytes } from "node:crypto";
import { commandOf } from "../../../lib/service/node-command.ts";
import {
  arrayAt,
  isRecord,
  type JsonRecord,
  type KubeObject,
  textAt,
} from "../../../operator/kube/object-types-and-accessors.ts";
import { titleOf } from "../../../operator/needs/list.ts";
import { type PlannedSwarm, plannedObjects, podTemplateOf } from "../../../operator/needs/planned-objects.ts";
import { referencesOf } from "../../../operator/needs/references.ts";
import { mainContainer } from "../../../operator/objects/containers.ts";
import { type Mount, mountPath } from "../../../operator/objects/mounts.ts";
import { defaultContainerAnnotation } from "../../../operator/objects/names.ts";

export interface Trial {
  readonly pod: KubeObject & { readonly spec: JsonRecord };
  /** Name of the Deployment or pod that it stands for. */
  readonly user: string;
  /** `subject` is such as `bucket archive, from bank-archive-main`. */
  readonly buckets: readonly { readonly container: string; readonly subject: string }[];
  /** Titles of the objects without which the pod does not start. */
  readonly needs: readonly string[];
}

/** The component's own data and keys. They may not exist yet, and no bucket needs them. */
const leftOut: readonly string[] = ["config", "data", "checkpoints", "tls", "wrapping-key"] satisfies Mount[];
/** Time after which a bucket counts as silent, ms. */
const bucketTimeoutMs = 60_000;

export function planTrials(planned: PlannedSwarm): readonly Trial[] {
  const objects = plannedObjects(planned);
  return objects.flatMap((object) => {
    const user = object.metadata.name;
    const template = podTemplateOf(object);
    const configMap = objects.find(({ kind, metadata }) => kind === "ConfigMap" && metadata.name === user);
    const config = JSON.parse(textAt(configMap?.["data"], "config.json") || "{}");
    const stores = bucketsIn(config);
    // A second archiver has the first one's account, and no bucket that the first lacks.
    if (!template || stores.length === 0 || config.writes === "second") return [];
    const configs = stores.map((s3) => configOf(s3, config.manifest));
    const pod = buildPod(planned, template, configs);
    const buckets = stores.map((s3, i) => ({
      container: containerName(i),
      subject: `bucket ${textAt(s3, "bucket")}, from ${user}`,
    }));
    return [{ pod, user, buckets, needs: referencesOf(pod).map(titleOf) }];
  });
}

/** Returns the distinct values of every field `s3` in a configuration. */
function bucketsIn(config: unknown): readonly unknown[] {
  if (!isRecord(config)) return [];
  const all = "s3" in config ? [config["s3"]] : Object.values(config).flatMap(bucketsIn);
  return [...new Map(all.map((s3) => [JSON.stringify(s3), s3])).values()];
}

/** The configuration of the checkpoint program's command `try`, which needs neither a chain nor a scratch folder. */
const configOf = (s3: unknown, manifest: unknown) => ({
  chainId: "0".repeat(64),
  scratch: "unused",
  destination: { s3 },
  manifest,
  timeout: bucketTimeoutMs,
  result: "/dev/termination-log",
});

const containerName = (i: number) => `bucket-${i}`;
const annotationOf = (i: number) => `validatorswarm.io/${containerName(i)}`;
const isKept = (volume: unknown) => !leftOut.includes(textAt(volume, "name"));

function buildPod({ swarm }: PlannedSwarm, template: JsonRecord, configs: readonly object[]): Trial["pod"] {
  const { labels, annotations } = Object(template["metadata"]);
  const { hostname: _, subdomain: __, ...spec } = Object(template["spec"]);
  // The configurations are annotations, so that deleting the pod leaves nothing behind.
  const items = configs.map((_config, i) => ({
    path: `${containerName(i)}.json`,
    fieldRef: { fieldPath: `metadata.annotations['${annotationOf(i)}']` },
  }));
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name: `${swarm.metadata.name}-preflight-${randomBytes(4).toString("hex")}`,
      // The operator and its Services select by this label, and must not take the pod for one of theirs.
      labels: { ...labels, "app.kubernetes.io/managed-by": "swarm-preflight" },
      annotations: {
        ...annotations,
        [defaultContainerAnnotation]: containerName(0),
        ...Object.fromEntries(configs.map((config, i) => [annotationOf(i), JSON.stringify(config)])),
      },
    },
    spec: {
      ...spec,
      restartPolicy: "Never",
      terminationGracePeriodSeconds: 10,
      containers: configs.map((_config, i) => buildContainer(mainContainer(template) ?? {}, i)),
      volumes: [{ name: "config", downwardAPI: { items } }, ...arrayAt(spec, "volumes").filter(isKept)],
    },
  };
}

function buildContainer(own: JsonRecord, i: number): JsonRecord {
  const { image, imagePullPolicy, env, workingDir, securityContext } = own;
  const config = { name: "config", mountPath: mountPath("config"), readOnly: true };
  // A quota on limits refuses a container without them, and the component's own would be counted for each bucket.
  const resources = { requests: { cpu: "50m", memory: "128Mi" }, limits: { cpu: "1", memory: "512Mi" } };
  return {
    name: containerName(i),
    image,
    imagePullPolicy,
    command: commandOf("checkpoint"),
    args: ["try", "--config", `${config.mountPath}/${containerName(i)}.json`],
    env,
    workingDir,
    resources,
    securityContext,
    terminationMessagePolicy: "FallbackToLogsOnError",
    volumeMounts: [config, ...arrayAt(own, "volumeMounts").filter(isKept)],
  };
}
