/** Random values of the settings that a running swarm may change. Any field may be left out. */
import * as fc from "fast-check";
import { frankfurt } from "../../../testkit/swarm/manifests.ts";
import type { Orders } from "./modelled-operator.ts";

type Fields = Readonly<Record<string, fc.Arbitrary<unknown>>>;

const oneOf = fc.constantFrom;
const bucket = (name: string) => ({
  name,
  bucket: `bank-${name}`,
  region: "eu-west-1",
  credentialsSecret: `${name}-credentials`,
});

const webhook = { url: "https://bank.example/hook" };
/** The operator holds back a bank's settings until its controls permit them. These permit all that are drawn. */
export const permittingOrders: Orders = { [frankfurt]: { zones: [null, "EU"], webhooks: [webhook.url] } };

/** `isFull`: no field is left out. */
export function randomSettings(isFull: boolean) {
  const some = (fields: Fields) =>
    fc.record(fields, { noNullPrototype: true, ...(!isFull && { requiredKeys: [] }) }) as fc.Arbitrary<object>;
  const merged = (...parts: readonly fc.Arbitrary<object>[]) =>
    fc.tuple(...parts).map((values): object => Object.assign({}, ...values));
  // The same keys occur at every level, so that each level gets to override another.
  const texts = some({ "example.org/team": oneOf("payments", "treasury"), "example.org/cost": oneOf("1", "2") });
  const metadata = { labels: texts, annotations: texts };
  const scheduling = {
    nodeSelector: some({ pool: oneOf("a", "b"), disk: oneOf("fast") }),
    tolerations: oneOf([{ key: "pool", operator: "Exists" }]),
    terminationGracePeriodSeconds: oneOf(40, 77),
    imagePullPolicy: oneOf("Never", "Always"),
  };
  const podTemplate = some({
    ...metadata,
    ...scheduling,
    resources: some({ limits: some({ memory: oneOf("3Gi"), cpu: oneOf("2000m") }) }),
    topologySpreadConstraints: oneOf([{ topologyKey: "rack" }]),
    priorityClassName: oneOf("settlement"),
  });
  const sidecar = { volumes: [{ name: "spool", emptyDir: {} }], sidecars: [{ name: "agent", image: "agent:1" }] };
  // The operator refuses an extension that names an account of the swarm, so each component has its own.
  const podTemplateOf = (serviceAccountName: string) =>
    merged(podTemplate, oneOf<object>({ serviceAccountName }, sidecar, ...(isFull ? [] : [{}])));

  const outside = { annotations: texts, externalTrafficPolicy: oneOf("Local", "Cluster") };
  // A load balancer cannot change its class, which a scenario of its own covers.
  const loadBalancer = merged(
    fc.constant({ type: "LoadBalancer", loadBalancerClass: "example.org/internal" }),
    some({ ...outside, loadBalancerSourceRanges: fc.subarray(["192.0.2.0/24", "2001:db8::/32"], { minLength: 1 }) }),
  );
  const nodePort = merged(fc.constant({ type: "NodePort" }), some(outside));
  const service = isFull ? loadBalancer : fc.oneof(loadBalancer, nodePort, some({ annotations: texts }));

  // No store is listed for this zone, so its archiver comes and goes with the bank's entry.
  const bank = merged(fc.constant({ bic: frankfurt }), some({ zone: oneOf("EU"), webhook: oneOf(webhook) }));

  const swarm = some({
    inheritedMetadata: some(metadata),
    exposure: merged(service, some({ announce: oneOf([{ seat: "quickstart-eu-west-0", host: "seat.example.org" }]) })),
    security: some({ networkPolicy: fc.boolean() }),
    imagePullSecrets: oneOf([{ name: "registry" }]),
    podTemplate: some({ ...metadata, ...scheduling }),
    gateway: some({
      replicas: oneOf(0, 1, 3),
      port: oneOf(9_443),
      grpcPort: oneOf(9_444),
      service,
      podTemplate,
      netting: oneOf({}),
      tls: oneOf({ secretName: "server" }, { secretName: "other" }),
      institutions: bank.map((entry) => [entry]),
    }),
    archive: merged(
      fc.constant({ destination: { pvc: {} } }),
      some({
        intervalSeconds: oneOf(10),
        zones: oneOf([{ name: "CH", destination: { pvc: {} } }]),
        podTemplate: podTemplateOf("archiver"),
      }),
    ),
    checkpoints: oneOf({ everyBlocks: 1_000_000, destination: { objectStore: "checkpoints" } }),
    tls: oneOf(
      { issuerRef: { name: "bank" } },
      { selfManaged: { validityDays: 30 } },
      { keyExchange: "RequireHybrid" },
    ),
    monitoring: some({ logLevel: oneOf("debug"), tracing: oneOf({ endpoint: "https://traces.example" }) }),
    outgoing: some({
      trustedAuthorities: oneOf([{ configMapName: "authority" }], [{ secretName: "authority" }]),
      proxy: oneOf({ url: "http://proxy.example:3128" }, { url: "http://proxy.example", credentialsSecret: "proxy" }),
      kms: oneOf({ gatewayRoleArn: "arn:aws:iam::111122223333:role/gateway" }),
    }),
    disruption: some({ identityTimeoutSeconds: oneOf(600) }),
    autoscaling: oneOf({ minSeats: 4, maxSeats: 8 }),
  }).map((spec): Readonly<Record<string, unknown>> => ({ ...spec, objectStores: [bucket("checkpoints")] }));
  return fc.record({
    swarm,
    exporter: some({ podTemplate: podTemplateOf("exporter") }),
    agent: some({ podTemplate: podTemplateOf("agent"), serviceType: oneOf("LoadBalancer"), serviceAnnotations: texts }),
  });
}

export type Settings = ReturnType<typeof randomSettings> extends fc.Arbitrary<infer Value> ? Value : never;
