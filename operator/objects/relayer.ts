/** Builds the objects of a shard's relayer: a ConfigMap and a Deployment of the exporter's program. */

import type { LinkSpec } from "../api/spec/links.ts";
import { podTemplate } from "../api/spec/pod-template.ts";
import { configMaps, deployments } from "../kube/kinds.ts";
import { buildManifest } from "../kube/typed-manifest-builder.ts";
import { exporterContainer } from "./exporter.ts";
import { ownedMetadata } from "./metadata.ts";
import { configMount, secretMount, tlsFilesOf } from "./mounts.ts";
import { relayerName, swarmLabels, tlsSecretOf } from "./names.ts";
import type { Platform } from "./platform-interface.ts";
import type { ClientInput } from "./validator-list.ts";
import { buildDeployment, type ControlledWorkload } from "./workload.ts";

const defaultTemplate = podTemplate("exporter").parse({});

function sourcesOf({ swarm, validators }: ClientInput, platform: Platform) {
  const { name: own, namespace = "" } = swarm.metadata;
  return validators.map(({ name }) => ({ name, url: platform.rpcUrl({ identity: name, swarm: own, namespace }) }));
}

/** Builds the objects in the order of writing. */
export function relayerObjects(shard: ClientInput, link: LinkSpec, hub: ClientInput, platform: Platform) {
  const { swarm, spec } = shard;
  const name = relayerName(swarm.metadata.name);
  const config = {
    name,
    listen: { host: platform.bindAddress, port: platform.metricsPort(name) },
    tls: platform.tlsSecret(link.hub.swarm) === undefined ? undefined : tlsFilesOf("tls"),
    sources: sourcesOf(shard, platform),
    link: { name: link.name, hub: sourcesOf(hub, platform) },
  };
  // The pod has the certificate of the hub's relayers, so the shard's spec chooses only where it runs, and no code.
  const { nodeSelector, tolerations, priorityClassName, imagePullPolicy } = spec.podTemplate;
  const workload: ControlledWorkload = {
    swarm,
    component: "relayer",
    name,
    config,
    template: { ...defaultTemplate, nodeSelector, tolerations, priorityClassName, imagePullPolicy },
    access: spec,
    container: exporterContainer(platform.extensionsImage, config.listen.port, spec),
    requests: { cpu: "50m", memory: "128Mi" },
    mounts: [configMount(name), secretMount("tls", config.tls && tlsSecretOf(link.hub.swarm, "relayer"))],
  };
  const metadata = ownedMetadata(swarm, name, swarmLabels(swarm.metadata.name, "relayer"));
  const data = { "config.json": `${JSON.stringify(config, undefined, 2)}\n` };
  return [
    { kind: configMaps, object: buildManifest("ConfigMap", { metadata, data }) },
    { kind: deployments, object: buildDeployment(workload, { replicas: 1 }) },
  ];
}
