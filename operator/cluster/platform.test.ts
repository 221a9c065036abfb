/** The configuration that a cluster's pods get is valid for the programs in them. */

import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { parseAllDocuments } from "yaml";
import { gatewayProgram } from "../../gateway/runtime/config.ts";
import { parseConfig } from "../../lib/service/config.ts";
import { validatorProgram } from "../../validator/config.ts";
import { fullSpec } from "../api/testing/full-swarm.ts";
import { readQuickstart, storedSwarm } from "../api/testing/quickstart.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { contains } from "../apply/compare.ts";
import { arrayAt, type KubeObject, textAt } from "../kube/object-types-and-accessors.ts";
import { mainContainer } from "../objects/containers.ts";
import { type GatewayInput, gatewayObjects } from "../objects/gateway.ts";
import { readNode } from "../objects/node.ts";
import { podObject } from "../objects/pod.ts";
import { serviceObject } from "../objects/service.ts";
import { configObject } from "../objects/validator-config.ts";
import { clusterPlatform } from "./platform.ts";

const p2p = 7_200;
const platform = clusterPlatform("validator-swarm:1", "operators");
const identities = ["eu-west", "us-east"].map((region) => ({
  name: `quickstart-${region}-0-g1`,
  seat: `quickstart-${region}-0`,
  generation: 1,
}));
const [identity, other] = identities as [(typeof identities)[0], (typeof identities)[0]];
const swarm = storedSwarm("quickstart", "bank");

const quickstart = readQuickstart().spec;
const spec: ValidatorSwarmSpec = { ...quickstart, exposure: { ...quickstart.exposure, port: p2p } };
const place = { region: "eu-west", zone: undefined, node: undefined };

const configIn = (object: KubeObject) => textAt(object["data"], "config.json");

test("a validator accepts its configuration: TLS for callers, and peers dialled on the spec's port", () => {
  const config = configObject(
    { swarm, spec, identity, region: "eu-west", genesis: undefined, others: identities },
    platform,
  );
  const parsed = parseConfig(validatorProgram, JSON.parse(configIn(config)));
  expect(parsed.p2p.listen).toEqual([`/ip4/0.0.0.0/tcp/${p2p}`, `/ip6/::/tcp/${p2p}`]);
  const [address] = parsed.peers.find(({ seat }) => seat === other.seat)?.addresses ?? [];
  expect(address).toBe(`/dns/${other.name}.quickstart-peers.bank.svc/tcp/${p2p}`);
  expect(parsed.rpc.tls).toEqual({
    cert: "var/lib/swarm/tls/tls.crt",
    key: "var/lib/swarm/tls/tls.key",
    ca: "var/lib/swarm/tls/ca.crt",
    operators: ["CN=validator-swarm-operator"],
    gateways: ["CN=quickstart-gateway,O=bank"],
    backups: ["CN=quickstart-checkpoint,O=bank"],
    archivers: ["CN=quickstart-archive,O=bank", "CN=quickstart-archive-2,O=bank"],
    readers: ["CN=quickstart-export,O=bank", "CN=quickstart-reader,O=bank"],
    relayers: ["CN=quickstart-relayer,O=bank"],
    agents: ["CN=quickstart-agent,O=bank"],
  });
});

test("its pod has that port and mounts the swarm's certificate, the headless service names it", () => {
  const pod = podObject({ swarm, spec, identity, revision: "r", place }, platform);
  const container = mainContainer(pod);
  expect(arrayAt(container, "ports")).toContainEqual({ name: "p2p", containerPort: p2p });
  expect(arrayAt(container, "volumeMounts").map((each) => textAt(each, "name"))).toContain("tls");
  const items = ["ca.crt", "tls.crt", "tls.key"].map((key) => ({ key, path: key }));
  expect(arrayAt(pod["spec"], "volumes")).toContainEqual({
    name: "tls",
    secret: { secretName: "quickstart-validator-tls", items },
  });
  const service = serviceObject(swarm, spec, "quickstart-peers", "peers");
  expect(arrayAt(service["spec"], "ports")).toContainEqual({ name: "p2p", port: p2p, targetPort: "p2p" });
});

test("its pod asks for a zone where nodes have zones, and for none on a cluster without", () => {
  const region = "topology.kubernetes.io/region";
  const zone = "topology.kubernetes.io/zone";
  for (const labels of [{ [region]: "eu-west", [zone]: "eu-west-1" }, { [region]: "eu-west" }]) {
    const metadata = { name: "n", uid: "n", resourceVersion: "1", labels };
    const node = readNode({ apiVersion: "v1", kind: "Node", metadata }, spec);
    const place = { region: "eu-west", zone: node.zone, node: node.name };
    const pod = podObject({ swarm, spec, identity, revision: "r", place }, platform);
    expect(pod["spec"]).toMatchObject({ nodeSelector: labels });
    expect(Object.keys(Object(pod["spec"]).nodeSelector)).toEqual(Object.keys(labels));
  }
});

test("its pod traces where the spec says, and nowhere without an endpoint", () => {
  const variables = (tracing: ValidatorSwarmSpec["monitoring"]["tracing"]) => {
    const traced = { ...spec, monitoring: { ...spec.monitoring, tracing } };
    const pod = podObject({ swarm, spec: traced, identity, revision: "r", place }, platform);
    const container = mainContainer(pod);
    return arrayAt(container, "env").filter((each) => textAt(each, "name").startsWith("OTEL_"));
  };
  expect(variables({ samplePercent: 100 })).toEqual([]);
  expect(variables({ endpoint: "http://collector:4318", samplePercent: 5 })).toEqual([
    { name: "OTEL_EXPORTER_OTLP_ENDPOINT", value: "http://collector:4318" },
    { name: "OTEL_TRACES_SAMPLER_ARG", value: "0.05" },
  ]);
});

test("a variable in the spec overrides the operator's instead of duplicating it", () => {
  const own = { name: "MALLOC_ARENA_MAX", value: "4" } as const;
  const changed = { ...spec, podTemplate: { ...spec.podTemplate, env: [own] } };
  const pod = podObject({ swarm, spec: changed, identity, revision: "r", place }, platform);
  const container = mainContainer(pod);
  expect(arrayAt(container, "env").filter((each) => textAt(each, "name") === own.name)).toEqual([own]);
});

/** Returns the configuration and the pods' template of the gateways that a spec asks for. */
function gatewaysOf(desired: ValidatorSwarmSpec, overrides?: Pick<GatewayInput, "validators">) {
  const validators = identities.map((each) => ({ ...each, power: 12 }));
  const serving = { revision: "r", spec: desired };
  const input = { swarm, spec: desired, validators, ...overrides, serving, green: undefined };
  const objects = gatewayObjects(input, platform);
  const found = (plural: string) => objects.find(({ kind }) => kind.plural === plural)?.object;
  const { template } = Object(found("deployments")?.["spec"]);
  return { config: JSON.parse(configIn(found("configmaps")!)), template, objects, found };
}

test("a gateway accepts its configuration, with certificates for clients and validators", () => {
  const { config, template } = gatewaysOf(spec);
  const parsed = parseConfig(gatewayProgram, config);
  expect(parsed.listen).toMatchObject({ port: 8_443, tls: { cert: "var/lib/swarm/tls/tls.crt" } });
  expect(parsed.validatorTls).toEqual({
    ca: "var/lib/swarm/tls/ca.crt",
    cert: "var/lib/swarm/tls/tls.crt",
    key: "var/lib/swarm/tls/tls.key",
  });
  expect(parsed.validators.map(({ url }) => url)).toEqual(
    identities.map(({ name }) => `https://${name}.quickstart-peers.bank.svc:7101`),
  );
  const shown = { secretName: "shown" };
  const other = gatewaysOf({ ...spec, gateway: { ...spec.gateway, tls: shown } });
  expect(parseConfig(gatewayProgram, other.config)).toMatchObject({
    listen: { tls: { cert: "var/lib/swarm/server-tls/tls.crt" } },
  });
  expect(arrayAt(template.spec, "volumes").map((each) => textAt(each, "name"))).toContain("tls");
});

test("the policies for a closed namespace open every port of a gateway, but not its metrics to banks", () => {
  const text = readFileSync(new URL("../../manifests/network-policies.yaml", import.meta.url), "utf8");
  const policy = parseAllDocuments(text).find((one) => one.getIn(["metadata", "name"]) === "swarm-gateway-clients");
  const portsOf = (rule: unknown) => arrayAt(rule, "ports").map((each) => textAt(each, "port"));
  const rules = arrayAt(policy?.toJS().spec, "ingress");
  expect(rules.filter((rule) => arrayAt(rule, "from").length === 0).flatMap(portsOf)).toEqual(["clients", "grpc"]);
  const opened = rules.flatMap(portsOf);
  const served = arrayAt(mainContainer(gatewaysOf(spec).template), "ports").map((each) => textAt(each, "name"));
  expect(opened.sort()).toEqual(served.sort());
});

test("gateways have no volume, and an update ends one only when its successor is ready", () => {
  const { config, template, found } = gatewaysOf(spec);
  expect(parseConfig(gatewayProgram, config).dataDir).toBeUndefined();
  expect(JSON.stringify(template)).not.toMatch(/persistentVolumeClaim|emptyDir/);
  expect(found("statefulsets")).toBeUndefined();
  expect(found("deployments")).toHaveProperty("spec.strategy.rollingUpdate", { maxUnavailable: 0, maxSurge: 1 });
});

test("the netting writer has a volume and no webhooks, and only its own Service leads to it", () => {
  const institutions = [{ bic: "QSWADEFFXXX", webhook: { url: "https://bank.example" } }];
  const netting = { storage: { size: "2Gi" } };
  const { config, objects, found } = gatewaysOf({ ...spec, gateway: { ...spec.gateway, institutions, netting } });
  expect(parseConfig(gatewayProgram, config).netting).toEqual({ writerUrl: "https://quickstart-writer.bank.svc:7101" });

  const writer = parseConfig(gatewayProgram, JSON.parse(textAt(found("configmaps")?.["data"], "writer.json")));
  expect(writer).toMatchObject({ netting: { port: 7_101 }, dataDir: "var/lib/swarm/data" });
  expect([writer.webhookLease, ...writer.institutions.map(({ webhook }) => webhook)].filter(Boolean)).toEqual([]);
  const { replicas, template } = Object(found("statefulsets")?.["spec"]);
  expect([replicas, template.spec.automountServiceAccountToken]).toEqual([1, false]);
  const selecting = objects
    .filter(({ kind }) => kind.plural === "services")
    .filter(({ object }) => contains(template.metadata.labels, Object(object["spec"]).selector));
  expect(selecting.map(({ object }) => object.metadata.name)).toEqual(["quickstart-writer"]);
});

test("a gateway is configured with the seats' powers where they differ", () => {
  const powers = (given: readonly number[]) => {
    const validators = given.map((power, i) => ({ name: `seat-${i}-g1`, seat: `seat-${i}`, power }));
    const { config } = gatewaysOf(spec, { validators });
    const parsed = parseConfig(gatewayProgram, config);
    return parsed.validators.map(({ power }) => power);
  };
  expect(powers([4, 4, 1, 1])).toEqual([4, 4, 1, 1]);
  expect(powers([4, 4, 4, 4])).toEqual([undefined, undefined, undefined, undefined]);
  // The chain has taken the power of a seat that was proven faulty.
  expect(powers([4, 4, 4, 0])).toEqual([4, 4, 4]);
});

test("gateways get a screening hook with its Secret, and start without that Secret", () => {
  const screening = {
    url: "https://screening.example",
    secretName: "client",
    onOutage: "Hold" as const,
  };
  const { config, template } = gatewaysOf({
    ...spec,
    gateway: { ...spec.gateway, institutions: [{ bic: "QSWADEFFXXX", screening }] },
  });
  const parsed = parseConfig(gatewayProgram, config);
  const hook = parsed.institutions[0]?.screening;
  expect(hook).toMatchObject({ onOutage: "Hold", instant: false });
  expect(JSON.stringify(template)).toContain(`"mountPath":"/${hook?.secretFolder}"`);
  expect(JSON.stringify(template)).toContain('"secretName":"client","optional":true');
});

test("no sidecar runs beside a screening service on the loopback address, which the operator may have kept", () => {
  const sidecars = fullSpec.gateway.podTemplate.sidecars?.map((each) => ({ ...each, volumeMounts: [] }));
  const podOf = (url: string) => {
    const institutions = [{ bic: "QSWADEFFXXX", screening: { url } }];
    const podTemplate = { ...spec.gateway.podTemplate, sidecars };
    return JSON.stringify(gatewaysOf({ ...spec, gateway: { ...spec.gateway, institutions, podTemplate } }).template);
  };
  expect(podOf("https://screening.example/")).toContain("agent:1");
  expect(podOf("http://127.0.0.1:8600/")).not.toContain("agent:1");
});

test("only gateways with webhooks get a token, and never that of an account that the spec names", () => {
  const made = (url?: string) => {
    const institutions = [{ bic: "QSWADEFFXXX", ...(url && { webhook: { url } }) }];
    const podTemplate = { ...spec.gateway.podTemplate, serviceAccountName: "admin" };
    return gatewaysOf({ ...spec, gateway: { ...spec.gateway, institutions, podTemplate } });
  };
  const { config, template } = made("https://bank.example/a");
  expect(parseConfig(gatewayProgram, config)).toMatchObject({ webhookLease: { name: "quickstart-webhooks" } });
  expect(template.spec).toMatchObject({
    serviceAccountName: "quickstart-webhooks",
    automountServiceAccountToken: true,
  });
  expect(made().template.spec).toMatchObject({ serviceAccountName: "admin", automountServiceAccountToken: false });
  expect(made("https://bank.example/b").template).not.toEqual(template);
});

test("gateways run only inside the zones that they serve, whatever affinity the spec adds", () => {
  const required = "requiredDuringSchedulingIgnoredDuringExecution";
  const matchExpressions = [{ key: "disk", operator: "In", values: ["ssd"] }];
  const affinity = { nodeAffinity: { [required]: { nodeSelectorTerms: [{ matchExpressions }] } } };
  const regions = spec.regions.map((each) => (each.name === "us-east" ? { ...each, zones: ["US"] } : each));
  const institutions = [
    { bic: "QSWADEFFXXX", zone: "EU" },
    { bic: "QSWBUS33XXX", zone: "US" },
  ];
  const placed = (nodeSelector = {}) => {
    const { config, template } = gatewaysOf({
      ...spec,
      regions,
      gateway: { ...spec.gateway, institutions, podTemplate: { ...spec.gateway.podTemplate, affinity, nodeSelector } },
    });
    const terms: { matchExpressions: typeof matchExpressions }[] =
      template.spec.affinity.nodeAffinity[required].nodeSelectorTerms;
    return [config.zones, terms.map((term) => term.matchExpressions.map(({ values }) => values).join())];
  };
  expect(placed()).toEqual([["EU"], ["ssd,eu-west", "ssd,eu-north"]]);
  expect(placed({ "topology.kubernetes.io/region": "us-east" })).toEqual([["US"], ["ssd,us-east"]]);
});

test("a gateway gets the residency zone that the spec gives a bank of genesis later, and starts again for it", () => {
  const made = (zone?: string) =>
    gatewaysOf({ ...spec, gateway: { ...spec.gateway, institutions: [{ bic: "QSWADEFFXXX", zone }] } });
  expect(made("EU").config.institutions[0]).toMatchObject({ bic: "QSWADEFFXXX", zone: "EU" });
  expect(made().config.institutions[0].zone).toBeUndefined();
  expect(made("EU").template).not.toEqual(made().template);
});

test("a gateway gets a bank's settings", () => {
  const bank = { bic: "QSWADEFFXXX", profile: "T2" } as const;
  const { config } = gatewaysOf({ ...spec, gateway: { ...spec.gateway, institutions: [bank] } });
  expect(config.institutions[0]).toMatchObject(bank);
});
