/** Builds the objects of a SwarmExport: a ConfigMap and a Deployment. */

import type { SwarmExportSpec } from "../api/swarm-export.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { configMaps, deployments } from "../kube/kinds.ts";
import type { KubeObject } from "../kube/object-types-and-accessors.ts";
import { buildManifest } from "../kube/typed-manifest-builder.ts";
import { archiveEndpoints, type FollowerInput } from "./archiver.ts";
import type { Extension, WantedObject } from "./extension.ts";
import { livenessProbe } from "./liveness-probe.ts";
import { ownedMetadata } from "./metadata.ts";
import { configMount, mountPath, relativePath, secretMount, tlsFilesOf } from "./mounts.ts";
import { exporterName, exportLabel, swarmLabels, tlsSecretOf } from "./names.ts";
import type { Platform } from "./platform-interface.ts";
import { allocatorEnv, keyExchangeEnv } from "./pod.ts";
import { buildDeployment, type ControlledWorkload, type Workload } from "./workload.ts";

type Export = Extension<SwarmExportSpec>;

/** Builds the objects in the order of writing. */
export function exporterObjects(input: FollowerInput, exported: Export, platform: Platform): readonly WantedObject[] {
  const { swarm } = input;
  const { name } = swarm.metadata;
  const { object: owner } = exported;
  const metadata = ownedMetadata(swarm, exporterName(name, owner.metadata.name), swarmLabels(name, "exporter"), owner);
  const config = configOf(input, exported, platform);
  const data = { "config.json": `${JSON.stringify(config, undefined, 2)}\n` };
  return [
    { kind: configMaps, object: buildManifest("ConfigMap", { metadata, data }) },
    { kind: deployments, object: exporterDeployment(input, exported, config) },
  ];
}

function sourcesOf({ swarm, spec, identities }: FollowerInput, platform: Platform) {
  const { name, namespace = "" } = swarm.metadata;
  return [
    ...identities.map((identity) => ({ name: identity, url: platform.rpcUrl({ identity, swarm: name, namespace }) })),
    ...archiveEndpoints(swarm, spec, platform).flatMap(({ url, secondUrl, zone }) =>
      zone
        ? []
        : [
            { name: "archive", url, archive: true },
            ...(secondUrl ? [{ name: "archive-2", url: secondUrl, archive: true }] : []),
          ],
    ),
  ];
}

function configOf(input: FollowerInput, { object, spec }: Export, platform: Platform) {
  const { swarm, genesis, anchor } = input;
  const { name } = object.metadata;
  const { postgres, kafka, fabric, restoredChainId, startFromBalances } = spec;
  const secretFolder = relativePath("sink");
  return {
    name,
    listen: { host: platform.bindAddress, port: platform.metricsPort(exporterName(swarm.metadata.name, name)) },
    tls: platform.tlsSecret(swarm.metadata.name) === undefined ? undefined : tlsFilesOf("tls"),
    postgres: postgres && { ...postgres, secretFolder },
    kafka: kafka && { ...kafka, secretFolder },
    fabric: fabric && { ...fabric, secretFolder },
    genesis,
    restoredChainId,
    startFromBalances,
    anchor,
    sources: sourcesOf(input, platform),
  };
}

const credentialKeys = [
  ...["uri", "username", "password", "sasl.jaas.config"],
  ...["tls", "user", "identity"].flatMap((pair) => [`${pair}.crt`, `${pair}.key`]),
];

/** Credentials are optional because each sink needs other keys; the exporter's status names one that it lacks. */
function sinkMount({ credentialsSecret, caSecret }: SwarmExportSpec) {
  const source = (name: string | undefined, keys: readonly string[], optional: boolean) =>
    name === undefined ? [] : [{ secret: { name, optional, items: keys.map((key) => ({ key, path: key })) } }];
  const sources = [
    ...source(credentialsSecret, credentialKeys, true),
    ...source(caSecret ?? credentialsSecret, ["ca.crt"], caSecret === undefined),
  ];
  if (sources.length === 0) return { volumes: [], volumeMounts: [] };
  return {
    volumes: [{ name: "sink", projected: { sources } }],
    volumeMounts: [{ name: "sink", mountPath: mountPath("sink"), readOnly: true }],
  };
}

/** `port`: that of its probes, metrics and status. */
export function exporterContainer(image: string, port: number, spec: ValidatorSwarmSpec): Workload["container"] {
  return {
    image,
    args: ["--config", `${mountPath("config")}/config.json`],
    ports: [{ name: "metrics", containerPort: port }],
    env: [...allocatorEnv, ...keyExchangeEnv(spec)],
    readinessProbe: { httpGet: { path: "/readyz", port: "metrics" }, periodSeconds: 5, timeoutSeconds: 5 },
    livenessProbe: livenessProbe("metrics"),
  };
}

function exporterDeployment(input: FollowerInput, exported: Export, config: ReturnType<typeof configOf>): KubeObject {
  const { swarm, spec } = input;
  const { name } = swarm.metadata;
  const { object: owner, image } = exported;
  const own = exporterName(name, owner.metadata.name);
  const workload: ControlledWorkload = {
    swarm,
    owner,
    component: "exporter",
    name: own,
    labels: { [exportLabel]: owner.metadata.name },
    config,
    template: exported.spec.podTemplate,
    access: spec,
    container: exporterContainer(image, config.listen.port, spec),
    requests: { cpu: "50m", memory: "256Mi" },
    mounts: [configMount(own), secretMount("tls", config.tls && tlsSecretOf(name, "export")), sinkMount(exported.spec)],
    // No sink speaks HTTP, so an exporter has no use for the proxy's password.
    outgoing: { settings: { trustedAuthorities: spec.outgoing?.trustedAuthorities } },
  };
  return buildDeployment(workload, {
    replicas: spec.hibernate ? 0 : 1,
    // Two exporters are safe, but one with old settings must not outlive a successor that cannot get ready.
    strategy: { type: "RollingUpdate", rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } },
  });
}
