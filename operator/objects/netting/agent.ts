/** Builds a volume, a ConfigMap, a Service and a Deployment for a NettingAgent. */
import { hash } from "node:crypto";
import type { NettingAgentSpec } from "../../api/netting-agent.ts";
import { configMaps, deployments, persistentVolumeClaims, services } from "../../kube/kinds.ts";
import type { KubeObject } from "../../kube/object-types-and-accessors.ts";
import { controllerReference } from "../../kube/owner-reference.ts";
import { buildManifest } from "../../kube/typed-manifest-builder.ts";
import { buildStoreVolume } from "../checkpoint-job-pod.ts";
import type { Extension, WantedObject } from "../extension.ts";
import { probesAfterStart } from "../liveness-probe.ts";
import { ownedMetadata, withGivenAnnotations } from "../metadata.ts";
import { claimMount, configMount, mountPath, relativePath, secretMount, tlsFilesOf } from "../mounts.ts";
import { nettingGroupLabel, swarmLabels, tlsSecretOf } from "../names.ts";
import type { Platform } from "../platform-interface.ts";
import { allocatorEnv, keyExchangeEnv } from "../pod.ts";
import { type ClientInput, validatorsOf } from "../validator-list.ts";
import { buildDeployment, type ControlledWorkload } from "../workload.ts";

type Agent = Extension<NettingAgentSpec>;

/** It is the same for every agent of a group, which so keeps its address and volume. A Service's name has at most 63 characters. */
export function nettingAgentName({ swarm, group }: NettingAgentSpec): string {
  const name = `${swarm}-netting-${group}`;
  return name.length <= 63 ? name : `${name.slice(0, 54)}-${hash("sha256", name).slice(0, 8)}`;
}

const labelsOf = ({ swarm, group }: NettingAgentSpec) => ({
  ...swarmLabels(swarm, "netting-agent"),
  [nettingGroupLabel]: group,
});

/** Returns the objects in the order of writing. */
export function nettingAgentObjects(input: ClientInput, agent: Agent, platform: Platform): readonly WantedObject[] {
  const { object: owner, spec } = agent;
  const selector = labelsOf(spec);
  const metadata = ownedMetadata(input.swarm, nettingAgentName(spec), selector, owner);
  const config = configOf(input, spec, platform);
  const data = { "config.json": `${JSON.stringify(config, undefined, 2)}\n` };
  const service = buildManifest("Service", {
    metadata: withGivenAnnotations(metadata, spec.serviceAnnotations),
    spec: { type: spec.serviceType, selector, ports: [{ name: "netting", port: spec.port, targetPort: "netting" }] },
  });
  return [
    { kind: persistentVolumeClaims, object: agentVolume(input, agent) },
    { kind: configMaps, object: buildManifest("ConfigMap", { metadata, data }) },
    { kind: services, object: service },
    { kind: deployments, object: agentDeployment(input, agent, config) },
  ];
}

/** The garbage collector deletes it with the agent if, and only if, the agent owns it. */
function agentVolume({ swarm }: ClientInput, { object, spec }: Agent): KubeObject {
  const claim = buildStoreVolume(swarm, nettingAgentName(spec), "netting-agent", spec.storage);
  if (spec.storage.retainPolicy === "Retain") return claim;
  return { ...claim, metadata: { ...claim.metadata, ownerReferences: [controllerReference(object)] } };
}

function configOf(input: ClientInput, agent: NettingAgentSpec, platform: Platform) {
  const { group, port, provingKeysClaim, cycleSeconds, coSignSeconds, retentionDays } = agent;
  return {
    group,
    key: `${relativePath("agent-key")}/agent.key`,
    dataDir: relativePath("data"),
    listen: { host: platform.bindAddress, port },
    metricsPort: platform.metricsPort(nettingAgentName(agent)),
    tls: platform.tlsSecret(agent.swarm) === undefined ? undefined : tlsFilesOf("tls"),
    prover: provingKeysClaim && { keys: relativePath("proving-keys") },
    cycleSeconds,
    coSignSeconds,
    retentionDays,
    ...validatorsOf(input, platform),
  };
}

function agentDeployment(
  { swarm, spec }: ClientInput,
  { object: owner, spec: agent, image }: Agent,
  config: ReturnType<typeof configOf>,
): KubeObject {
  const own = nettingAgentName(agent);
  const probe = { httpGet: { path: "/healthz", port: "metrics" }, timeoutSeconds: 5, failureThreshold: 6 };
  const workload: ControlledWorkload = {
    swarm,
    owner,
    component: "netting-agent",
    name: own,
    labels: labelsOf(agent),
    config,
    template: agent.podTemplate,
    access: spec,
    container: {
      image,
      args: ["--config", `${mountPath("config")}/config.json`],
      ports: [
        { name: "netting", containerPort: agent.port },
        { name: "metrics", containerPort: config.metricsPort },
      ],
      env: [...allocatorEnv, ...keyExchangeEnv(spec)],
      readinessProbe: { ...probe, periodSeconds: 5 },
      ...probesAfterStart("metrics"),
    },
    requests: { cpu: "50m", memory: "256Mi" },
    mounts: [
      configMount(own),
      claimMount("data", own),
      secretMount("agent-key", agent.keySecret),
      secretMount("tls", config.tls && tlsSecretOf(swarm.metadata.name, "agent")),
      ...(agent.provingKeysClaim ? [claimMount("proving-keys", agent.provingKeysClaim, { readOnly: true })] : []),
    ],
  };
  // A volume cannot be attached to two nodes.
  return buildDeployment(workload, { replicas: spec.hibernate ? 0 : 1, strategy: { type: "Recreate" } });
}
