/**
 * Builds every pod that the operator runs, alone or in a Deployment or StatefulSet. A component describes its program;
 * the user's pod template, the inherited metadata, default requests and the restrictions are added here.
 */
import { hash } from "node:crypto";
import type { V1Container, V1DeploymentSpec, V1PodSpec, V1StatefulSetSpec } from "@kubernetes/client-node";
import { commandOf } from "../../lib/service/node-command.ts";
import { type ReloadingProgram, startupPart } from "../../lib/service/reloaded-fields.ts";
import { type Requests, withDefaultRequests } from "../api/capacity.ts";
import type { PodTemplate } from "../api/spec/pod-template.ts";
import type { KubeObject, ObjectMeta, StoredObject } from "../kube/object-types-and-accessors.ts";
import { buildManifest, type Manifest } from "../kube/typed-manifest-builder.ts";
import { annotated, askedClassRecord, ownedMetadata, userMetadata } from "./metadata.ts";
import { workingDir } from "./mounts.ts";
import {
  type Component,
  containerOfComponent,
  defaultContainerAnnotation,
  startupAnnotation,
  swarmLabels,
} from "./names.ts";
import { type OutgoingUse, outgoingOfPod } from "./outgoing.ts";
import { combinePlacements, type Placement } from "./placement.ts";
import { type PodAccess, restrictedContainer, restrictedPod } from "./pod-security-context.ts";

type Values = Readonly<Record<string, string>>;
type Container = Manifest<V1Container>;
type PodSpec = Manifest<V1PodSpec>;

/** Volumes of a pod, and where its own container sees them. */
export interface Mounts {
  readonly volumes: NonNullable<PodSpec["volumes"]>;
  readonly volumeMounts: NonNullable<Container["volumeMounts"]>;
}

export interface Workload {
  /** Gives the namespace, the instance label and `spec.inheritedMetadata`. */
  readonly swarm: StoredObject;
  /** The workload is deleted with it. Default: the swarm. */
  readonly owner?: StoredObject;
  readonly component: Component;
  /** Name of the pod, Deployment or StatefulSet. */
  readonly name: string;
  /** The operator's labels beyond those of the component. A Deployment or StatefulSet selects its pods by them. */
  readonly labels?: Values;
  /** The operator's annotations of the pods. */
  readonly annotations?: Values;
  readonly template: PodTemplate;
  readonly access: PodAccess;
  /** The pod's own container, which is named after the component, and runs the bundle of that name. */
  readonly container: Omit<
    Container,
    "name" | "command" | "workingDir" | "imagePullPolicy" | "resources" | "securityContext" | "volumeMounts"
  >;
  /** What that container requests where the template names neither a request nor a limit. */
  readonly requests: Requests;
  readonly mounts: readonly Mounts[];
  /** Absent for a pod that connects only to the swarm. */
  readonly outgoing?: OutgoingUse;
  /** Requirements that the template can only add to. */
  readonly placements?: readonly Placement[];
  /** Replaces the template's account, and mounts its token. Sidecars get it too. */
  readonly tokenAccount?: string | undefined;
  readonly pod?: Pick<PodSpec, "hostname" | "subdomain" | "restartPolicy" | "terminationGracePeriodSeconds">;
}

/** The components whose program has a row in `reloadedFields`. */
type ReloadingComponent = {
  [Each in Component]: (typeof containerOfComponent)[Each] extends ReloadingProgram ? Each : never;
}[Component];

/** The pods of a Deployment or StatefulSet. */
export interface ControlledWorkload extends Omit<Workload, "annotations"> {
  readonly component: ReloadingComponent;
  /** All of the program's configuration. The pods are replaced when a field changes that it does not reload. */
  readonly config: object;
}

const sidecarRequests: Requests = { cpu: "10m", memory: "32Mi" };

/** Builds a pod without a controller. */
export function buildPod(workload: Workload, metadata: Pick<ObjectMeta, "finalizers"> = {}): KubeObject {
  const pod = buildPodTemplate(workload);
  return buildManifest("Pod", { metadata: { ...metadataOf(workload), ...pod.metadata, ...metadata }, spec: pod.spec });
}

/** `annotations`: the operator's own, of the Deployment itself. */
export function buildDeployment(
  workload: ControlledWorkload,
  spec: Omit<Manifest<V1DeploymentSpec>, "selector" | "template">,
  annotations: Values = {},
): KubeObject {
  const { metadata, ...pods } = controllerOf(workload, annotations);
  return buildManifest("Deployment", { metadata, spec: { ...spec, ...pods } });
}

/** `claims`: specs of the volumes that each pod gets, by their names among its mounts. */
export function buildStatefulSet(
  workload: ControlledWorkload,
  spec: Omit<Manifest<V1StatefulSetSpec>, "selector" | "template" | "volumeClaimTemplates">,
  claims: Readonly<Record<string, NonNullable<Manifest<V1StatefulSetSpec>["volumeClaimTemplates"]>[number]["spec"]>>,
  annotations: Values = {},
): KubeObject {
  const { metadata, ...pods } = controllerOf(workload, annotations);
  const inherited = userMetadata(workload.swarm);
  const labels = { ...inherited.labels, ...labelsOf(workload) };
  const volumeClaimTemplates = Object.entries(claims).map(([name, claim]) => ({
    metadata: { name, labels, annotations: { ...inherited.annotations, ...askedClassRecord(claim?.storageClassName) } },
    spec: claim,
  }));
  return buildManifest("StatefulSet", { metadata, spec: { ...spec, ...pods, volumeClaimTemplates } });
}

const labelsOf = ({ swarm, component, labels }: Workload): Values => ({
  ...swarmLabels(swarm.metadata.name, component),
  ...labels,
});

const metadataOf = (workload: Workload) =>
  ownedMetadata(workload.swarm, workload.name, labelsOf(workload), workload.owner);

/** Returns the value of `startupAnnotation` for the pods that run a program with this configuration. */
export const startupDigest = (program: ReloadingProgram, config: object): string =>
  hash("sha256", JSON.stringify(startupPart(program, config))).slice(0, 16);

function controllerOf(workload: ControlledWorkload, annotations: Values) {
  const digest = startupDigest(containerOfComponent[workload.component], workload.config);
  return {
    metadata: annotated(metadataOf(workload), annotations),
    selector: { matchLabels: labelsOf(workload) },
    template: buildPodTemplate({ ...workload, annotations: { [startupAnnotation]: digest } }),
  };
}

function buildPodTemplate(workload: Workload) {
  const { swarm, component, template } = workload;
  const given = userMetadata(swarm, template);
  const defaultContainer = { [defaultContainerAnnotation]: containerOfComponent[component] };
  return {
    metadata: {
      labels: { ...given.labels, ...labelsOf(workload) },
      annotations: { ...given.annotations, ...defaultContainer, ...workload.annotations },
    },
    spec: buildPodSpec(withOutgoing(workload)),
  };
}

function withOutgoing(workload: Workload): Workload {
  if (!workload.outgoing) return workload;
  const { container, mounts } = workload;
  const { env, ...mount } = outgoingOfPod(workload.outgoing);
  return {
    ...workload,
    container: { ...container, env: [...(container.env ?? []), ...env] },
    mounts: [...mounts, mount],
  };
}

function buildPodSpec(workload: Workload): PodSpec {
  const { swarm, component, template, mounts, placements = [] } = workload;
  const { priorityClassName, terminationGracePeriodSeconds, volumes = [], topologySpreadConstraints = [] } = template;
  const labelSelector = { matchLabels: swarmLabels(swarm.metadata.name, component) };
  return {
    ...workload.pod,
    ...restrictedPod(workload.access),
    ...accountOf(workload),
    ...(priorityClassName !== undefined && { priorityClassName }),
    ...(terminationGracePeriodSeconds !== undefined && { terminationGracePeriodSeconds }),
    ...combinePlacements([template, ...placements]),
    topologySpreadConstraints: topologySpreadConstraints.map((each) => ({ labelSelector, ...each })),
    initContainers: buildSidecars(template),
    containers: [buildContainer(workload)],
    volumes: [...mounts.flatMap((each) => each.volumes), ...volumes.map(forSidecars)],
  };
}

function accountOf({ template, tokenAccount }: Workload) {
  if (tokenAccount !== undefined) return { ...runAs(tokenAccount), automountServiceAccountToken: true };
  // Cloud providers grant an account's permissions to all containers of a pod, and editors choose the sidecars.
  const { serviceAccountName, sidecars = [] } = template;
  return serviceAccountName === undefined || sidecars.length > 0 ? {} : runAs(serviceAccountName);
}

/**
 * The API server fills each of these two fields from the other. An apply removes only what it has set, so with one of
 * them alone, pods would keep an account for ever.
 */
const runAs = (account: string) => ({ serviceAccountName: account, serviceAccount: account });

function buildContainer({ component, container, template, requests, mounts }: Workload): Container {
  const name = containerOfComponent[component];
  return {
    name,
    ...container,
    imagePullPolicy: template.imagePullPolicy,
    command: commandOf(name),
    workingDir,
    resources: withDefaultRequests(template.resources, requests),
    securityContext: restrictedContainer,
    volumeMounts: mounts.flatMap((each) => each.volumeMounts),
  };
}

function buildSidecars({ sidecars = [], imagePullPolicy }: PodTemplate): readonly Container[] {
  return sidecars.map((sidecar) => ({
    ...sidecar,
    imagePullPolicy,
    // Makes the init container a sidecar: it starts before the pod's own container, and ends after it.
    restartPolicy: "Always",
    resources: withDefaultRequests(sidecar.resources, sidecarRequests),
    securityContext: restrictedContainer,
    volumeMounts: sidecar.volumeMounts.map(forSidecars),
  }));
}

/** No volume of the operator has this prefix, so no name lets a sidecar mount keys or data. */
const forSidecars = <Named extends { readonly name: string }>(named: Named): Named => ({
  ...named,
  name: `sidecar-${named.name}`,
});
