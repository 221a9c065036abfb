/** Builds a volume, a ConfigMap, a Service and a Deployment for each entry of `spec.nettingAgents`. */
import { hash } from "node:crypto";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { configMaps, deployments, persistentVolumeClaims, services } from "../kube/kinds.ts";
import type { Kind, KubeObject } from "../kube/object-types-and-accessors.ts";
import { buildManifest } from "../kube/typed-manifest-builder.ts";
import { buildStoreVolume } from "../objects/checkpoint-job-pod.ts";
import { livenessProbe } from "../objects/liveness-probe.ts";
import { annotated, ownedMetadata, withAnnotationNames } from "../objects/metadata.ts";
import { claimMount, configMount, mountPath, relativePath, secretMount, tlsFilesOf } from "../objects/mounts.ts";
import { configAnnotation, exportTlsSecret, nettingGroupLabel, swarmLabels } from "../objects/names.ts";
import type { Platform } from "../objects/platform-interface.ts";
import { allocatorEnv, keyExchangeEnv } from "../objects/pod.ts";
import { type ClientInput, validatorsOf } from "../objects/validator-list.ts";
import { buildDeployment, type Workload } from "../objects/workload.ts";

type Agent = ValidatorSwarmSpec["nettingAgents"][number];

/** A Service's name has at most 63 characters. */
function nameOf({ swarm }: ClientInput, { group }: Agent): string {
  const name = `${swarm.metadata.name}-netting-${group}`;
  return name.length <= 63 ? name : `${name.slice(0, 54)}-${hash("sha256", name).slice(0, 8)}`;
}

const labelsOf = ({ swarm }: ClientInput, { group }: Agent) => ({
  ...swarmLabels(swarm.metadata.name, "netting-agent"),
  [nettingGroupLabel]: group,
});

/** Returns the objects in the order of writing. */
export function nettingAgentObjects(
  input: ClientInput,
  platform: Platform,
): readonly { kind: Kind; object: KubeObject }[] {
  const { swarm, spec } = input;
  return spec.nettingAgents.flatMap((agent) => {
    const own = nameOf(input, agent);
    const selector = labelsOf(input, agent);
    const metadata = ownedMetadata(swarm, own, selector);
    const config = { ...startupConfig(input, agent, platform), ...validatorsOf(input, platform) };
    const data = { "config.json": `${JSON.stringify(config, undefined, 2)}\n` };
    const service = buildManifest("Service", {
      metadata: annotated(metadata, withAnnotationNames(agent.serviceAnnotations)),
      spec: {
        type: agent.serviceType,
        selector,
        ports: [{ name: "netting", port: agent.port, targetPort: "netting" }],
      },
    });
    return [
      { kind: persistentVolumeClaims, object: buildStoreVolume(swarm, own, "netting-agent", agent) },
      { kind: configMaps, object: buildManifest("ConfigMap", { metadata, data }) },
      { kind: services, object: service },
      { kind: deployments, object: agentDeployment(input, agent, platform) },
    ];
  });
}

/** The settings that an agent reads only at its start. */
function startupConfig(input: ClientInput, agent: Agent, platform: Platform) {
  const { group, port, provingKeysClaim, cycleSeconds, coSignSeconds, retentionDays } = agent;
  return {
    group,
    key: `${relativePath("agent-key")}/agent.key`,
    dataDir: relativePath("data"),
    listen: { host: platform.bindAddress, port },
    metricsPort: platform.metricsPort(nameOf(input, agent)),
    tls: platform.tlsSecret(input.swarm.metadata.name) === undefined ? undefined : tlsFilesOf("tls"),
    prover: provingKeysClaim && { keys: relativePath("proving-keys") },
    cycleSeconds,
    coSignSeconds,
    retentionDays,
  };
}

function agentDeployment(input: ClientInput, agent: Agent, platform: Platform): KubeObject {
  const { swarm, spec } = input;
  const own = nameOf(input, agent);
  const startup = startupConfig(input, agent, platform);
  const probe = { httpGet: { path: "/healthz", port: "metrics" }, timeoutSeconds: 5, failureThreshold: 6 };
  const workload: Workload = {
    swarm,
    component: "netting-agent",
    name: own,
    labels: labelsOf(input, agent),
    annotations: { [configAnnotation]: hash("sha256", JSON.stringify(startup)) },
    template: agent.podTemplate,
    access: spec,
    container: {
      // Editors of the swarm choose its image, and must not get the agent's key or its volumes that way.
      image: platform.image,
      args: ["--config", `${mountPath("config")}/config.json`],
      ports: [
        { name: "netting", containerPort: agent.port },
        { name: "metrics", containerPort: startup.metricsPort },
      ],
      env: [...allocatorEnv, ...keyExchangeEnv(spec)],
      readinessProbe: { ...probe, periodSeconds: 5 },
      livenessProbe: livenessProbe("metrics"),
    },
    requests: { cpu: "50m", memory: "256Mi" },
    mounts: [
      configMount(own),
      claimMount("data", own),
      secretMount("agent-key", agent.keySecret),
      secretMount("tls", startup.tls && exportTlsSecret(swarm.metadata.name)),
      ...(agent.provingKeysClaim ? [claimMount("proving-keys", agent.provingKeysClaim, { readOnly: true })] : []),
    ],
  };
  // A volume cannot be attached to two nodes.
  return buildDeployment(workload, { replicas: spec.hibernate ? 0 : 1, strategy: { type: "Recreate" } });
}
