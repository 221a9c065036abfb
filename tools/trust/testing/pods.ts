/** What the operator would run for a spec, and a stand-in for the kubelet that gives such a pod its files. */
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { nettingAgentApi } from "../../../operator/api/netting-agent.ts";
import { checkpointDestination } from "../../../operator/api/spec/storage.ts";
import { swarmExportApi } from "../../../operator/api/swarm-export.ts";
import { sampleExtension } from "../../../operator/api/testing/extensions.ts";
import { storedSwarm } from "../../../operator/api/testing/quickstart.ts";
import type { ValidatorSwarmSpec } from "../../../operator/api/validator-swarm.ts";
import { arrayAt, type KubeObject, textAt } from "../../../operator/kube/object-types-and-accessors.ts";
import { podTemplateOf } from "../../../operator/needs/planned-objects.ts";
import { archiverObjects } from "../../../operator/objects/archiver.ts";
import { runObjects } from "../../../operator/objects/checkpoint-job-pod.ts";
import { mainContainer } from "../../../operator/objects/containers.ts";
import { exporterObjects } from "../../../operator/objects/exporter.ts";
import { gatewayObjects } from "../../../operator/objects/gateway.ts";
import { componentLabel } from "../../../operator/objects/names.ts";
import { nettingAgentObjects } from "../../../operator/objects/netting/agent.ts";
import type { Platform } from "../../../operator/objects/platform-interface.ts";
import { podObject } from "../../../operator/objects/pod.ts";
import { relayerObjects } from "../../../operator/objects/relayer.ts";
import { seatServiceObject, serviceObject } from "../../../operator/objects/service.ts";
import { configObject } from "../../../operator/objects/validator-config.ts";
import { swarmName } from "./resources.ts";

export const namespace = "payments";
const swarm = storedSwarm(swarmName, namespace);

/** `seat`: the name of the chain's only member. `genesis`: the text of its document. */
export interface Chain {
  readonly seat: string;
  readonly genesis: string;
}

function inputOf(spec: ValidatorSwarmSpec, { seat, genesis }: Chain) {
  return { swarm, spec, genesis, anchor: "", identities: [seat], validators: [{ name: seat, seat, power: 1 }] };
}

/** The objects of the components that hold the banks' keys or their archived payments. */
export function gatewaysAndArchivers(spec: ValidatorSwarmSpec, chain: Chain, platform: Platform): KubeObject[] {
  const input = inputOf(spec, chain);
  const release = { revision: "", spec };
  return [
    ...gatewayObjects({ ...input, serving: release, green: release }, platform),
    ...(spec.archive ? archiverObjects({ ...input, archive: spec.archive }, platform) : []),
  ].map(({ object }) => object);
}

/** The objects of every component, with an export, a netting agent and a relayer. */
export function allObjects(spec: ValidatorSwarmSpec, chain: Chain, platform: Platform): KubeObject[] {
  const input = inputOf(spec, chain);
  const identity = { name: chain.seat, seat: chain.seat, generation: 1 };
  const place = { region: "eu-west", zone: undefined, node: undefined };
  const run = { swarm, spec, name: "run", owner: swarm, labels: {}, claim: "claim", settings: {}, validators: [] };
  const others = [
    ...runObjects({ ...run, command: "take", destination: checkpointDestination(spec) ?? {} }, platform),
    ...exporterObjects(input, sampleExtension(swarmExportApi), platform),
    ...nettingAgentObjects(input, sampleExtension(nettingAgentApi), platform),
    ...relayerObjects(input, { name: "p1", hub: { swarm: swarmName } }, input, platform),
  ];
  return [
    podObject({ swarm, spec, identity, revision: "", place }, platform),
    configObject({ swarm, spec, identity, region: place.region, others: [], genesis: undefined }, platform),
    serviceObject(swarm, spec, "peers", "peers"),
    seatServiceObject(swarm, spec, identity),
    ...gatewaysAndArchivers(spec, chain, platform),
    ...others.map(({ object }) => object),
  ];
}

type Files = Readonly<Record<string, string>>;

/** A pod as its own container sees it. Two with equal JSON behave alike. */
export interface Pod {
  readonly component: string;
  /** The container's name, which says what program it runs. */
  readonly program: string;
  readonly ports: Readonly<Record<string, number>>;
  readonly env: Files;
  /** Text of its configuration file. */
  readonly config: string;
  /** Its other volumes, by the path at which they are mounted. */
  readonly volumes: Readonly<Record<string, unknown>>;
}

const at = (value: unknown, field: string): unknown => Object(value)[field];

export function podsIn(objects: readonly KubeObject[]): readonly Pod[] {
  return objects.flatMap((object) => {
    const template = podTemplateOf(object);
    if (!template) return [];
    const container = mainContainer(template);
    const volumeNamed = (name: string) =>
      arrayAt(template["spec"], "volumes").find((volume) => textAt(volume, "name") === name) ?? { emptyDir: {} };
    const configMap = textAt(at(volumeNamed("config"), "configMap"), "name");
    const { data } = Object(objects.find(({ kind, metadata }) => kind === "ConfigMap" && metadata.name === configMap));
    const file = arrayAt(container, "args").map(String).at(-1)?.split("/").at(-1) ?? "";
    const byName = (list: string, field: string) =>
      Object.fromEntries(arrayAt(container, list).map((each) => [textAt(each, "name"), Object(each)[field] ?? ""]));
    const mounts = arrayAt(container, "volumeMounts").filter((mount) => textAt(mount, "name") !== "config");
    return {
      component: textAt(at(template["metadata"], "labels"), componentLabel),
      program: textAt(container, "name"),
      ports: byName("ports", "containerPort"),
      env: byName("env", "value"),
      config: data?.[file] ?? "",
      volumes: Object.fromEntries(mounts.map((each) => [textAt(each, "mountPath"), volumeNamed(textAt(each, "name"))])),
    };
  });
}

/** Returns the files of a volume; undefined if it needs something that the namespace lacks. */
function filesOf(volume: unknown, secrets: ReadonlyMap<string, Files>): Files | undefined {
  const files: Record<string, string> = {};
  for (const each of [volume, ...arrayAt(at(volume, "projected"), "sources")]) {
    // The pod would take its token to a cloud's service.
    if (at(each, "serviceAccountToken")) return undefined;
    const source = at(each, "secret") ?? at(each, "configMap");
    if (!source) continue;
    const content = secrets.get(textAt(source, "secretName") || textAt(source, "name")) ?? {};
    const items = arrayAt(source, "items");
    if (items.length === 0) Object.assign(files, content);
    for (const item of items) {
      const text = content[textAt(item, "key")];
      if (text !== undefined) files[textAt(item, "path")] = text;
      else if (!at(source, "optional")) return undefined;
    }
  }
  return files;
}

/**
 * Writes a pod's volumes below `root`, and returns its configuration and variables with paths that lead there; undefined
 * if the pod could not start. `claims`: the folder that holds the PersistentVolumeClaims.
 */
export function mountPod(pod: Pod, root: string, claims: string, secrets: ReadonlyMap<string, Files>) {
  for (const [mountPath, volume] of Object.entries(pod.volumes)) {
    const [path, claim] = [join(root, mountPath), textAt(at(volume, "persistentVolumeClaim"), "claimName")];
    const files = filesOf(volume, secrets);
    if (!files) return undefined;
    mkdirSync(dirname(path), { recursive: true });
    mkdirSync(claim ? join(claims, claim) : path, { recursive: true });
    if (claim) symlinkSync(join(claims, claim), path);
    for (const [name, text] of Object.entries(files)) writeFileSync(join(path, name), text);
  }
  const rooted = (text: string) => text.replaceAll(/\/?var\/lib\/swarm\//g, `${root}/var/lib/swarm/`);
  return { config: JSON.parse(rooted(pod.config)), env: JSON.parse(rooted(JSON.stringify(pod.env))) as Files };
}
