/**
 * Generates parts of the Helm chart from code: its description, its values with their schema, and the operator's RBAC
 * rules.
 */
import { Document, isMap, isScalar, type Node, stringify, type YAMLMap } from "yaml";
import { z } from "zod";
import { defaultAudience } from "../../operator/api/spec/outgoing.ts";
import {
  clusterPermissions,
  ownNamespacePermissions,
  swarmPermissions,
  toPolicyRules,
} from "../../operator/cluster/rbac.ts";
import { attributionPolicySpec } from "../../operator/cluster/record-author-admission-policy.ts";
import {
  referenceValidations,
  referenceVariables,
  statusCondition,
} from "../../operator/cluster/reference-admission-policy.ts";
import { allowlistValidations, allowlistVariables } from "../../operator/cluster/spec-allowlist-admission-policy.ts";
import packageJson from "../../package.json" with { type: "json" };

const anyObject = () => z.record(z.string(), z.unknown());
const stringMap = () => z.record(z.string(), z.string()).default({});

/**
 * Resources of the operator's container. An upgrade of eight seats uses a tenth of a processor, but with a request of
 * only that much the operator failed to renew its Lease in time on a busy node.
 */
export const operatorResources = { requests: { cpu: "250m", memory: "192Mi" }, limits: { memory: "768Mi" } };

const digest = z
  .string()
  .regex(/^(sha256:[0-9a-f]{64})?$/)
  .default("")
  .meta({ description: "`sha256:…`: pins exactly this image, whatever the tag says." });

const origins = z.array(z.string().regex(/^(\*|https?:\/\/[^/?#@\s]+)$/));

/** Values of one release. Charts that include this one add `global`, and `enabled` to leave it out. */
export const chartValues = z.strictObject({
  image: z
    .strictObject({
      repository: z.string().min(1).default(packageJson.name).meta({ description: "Includes the registry." }),
      tag: z.string().default("").meta({ description: "Empty: the chart's own version." }),
      digest,
      pullPolicy: z.enum(["Always", "IfNotPresent", "Never"]).default("IfNotPresent"),
    })
    .prefault({})
    .meta({ description: "Image of the operator, and of swarms whose spec names none." }),
  extensionsImage: z
    .strictObject({
      repository: z.string().default("").meta({ description: "Empty: that of `image`, followed by `-extensions`." }),
      tag: z.string().default("").meta({ description: "Empty: that of `image`." }),
      digest,
    })
    .prefault({})
    .meta({ description: "Image of new exports and netting agents whose spec names none. Existing ones keep theirs." }),
  imagePullSecrets: z
    .array(z.strictObject({ name: z.string().min(1) }))
    .default([])
    .meta({ description: "Pull secrets of the operator's pods; each swarm's spec has its own." }),
  crds: z
    .strictObject({
      enabled: z.boolean().default(true).meta({
        description:
          "Installs and upgrades the definitions (CRDs) with this release. They stay when it is uninstalled. Only one release of a cluster can own them.",
      }),
    })
    .prefault({}),
  namespaces: z
    .array(z.string().regex(/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/))
    .default([])
    .meta({
      description:
        "Namespaces of the swarms: the operator gets permissions only there. Empty: the whole cluster. Each namespace must exist.",
    }),
  replicas: z
    .int()
    .min(1)
    .max(5)
    .default(2)
    .meta({ description: "Number of operators: one leads, the others wait to take over." }),
  leaseName: z.string().max(253).default("").meta({
    description:
      "Name of the Lease that the leader holds. Empty: `<release>-operator`, so that releases never share one.",
  }),
  logLevel: z.enum(["trace", "debug", "info", "warn", "error"]).default("info"),
  certificateSecret: z.string().default("").meta({
    description:
      "Secret with `ca.crt`, `tls.crt` and `tls.key` from an authority of your own. Empty: the operator issues all certificates.",
  }),
  extraEnv: z.array(anyObject()).default([]).meta({
    description:
      "Additional variables of the operator's container, such as `HTTPS_PROXY`, in the format of a pod's spec.",
  }),
  podLabels: stringMap(),
  podAnnotations: stringMap(),
  serviceAccount: z.strictObject({ annotations: stringMap() }).prefault({}),
  resources: anyObject().default(operatorResources),
  nodeSelector: stringMap(),
  tolerations: z.array(anyObject()).default([]),
  affinity: anyObject().default({}),
  priorityClassName: z.string().default(""),
  networkPolicy: z
    .strictObject({ enabled: z.boolean().default(true) })
    .prefault({})
    .meta({ description: "Closes all ports of the operator except the one for probes and metrics." }),
  imagePolicy: z
    .strictObject({
      enabled: z.boolean().default(true),
      repositories: z.array(z.string().min(1)).default([]).meta({
        description:
          "For example `registry.bank.example/validator-swarm`. Empty: only the repositories of `image` and `extensionsImage`.",
      }),
    })
    .prefault({})
    .meta({
      description:
        "Restricts the repositories of swarms' images. An image runs with the swarm's keys, so people who may edit a swarm must not choose any image. Swarms that already have another image keep it.",
    }),
  editorPolicy: z
    .strictObject({
      endpoints: z
        .array(z.string().regex(/^(\*|https?:\/\/[^/?#@\s]+|[^/?#@\s]+:\d+)$/))
        .default([])
        .meta({
          description:
            "`HOST:PORT` of Kafka brokers and Fabric peers, which receive all bookings, and origins of receivers of traces that need a Secret.",
        }),
      buckets: z
        .array(z.string().regex(/^(\*|([\w-]+:)?(https?:\/\/\S+\/)?[a-z0-9.-]{3,63})$/))
        .default([])
        .meta({
          description:
            "Buckets for checkpoints, archives and restores: `NAME` at AWS, otherwise `ENDPOINT/NAME`. The archive of a residency zone may use only those that begin with its name, such as `EU:NAME`.",
        }),
      bankEndpoints: z
        .array(z.string().regex(/^(\*|[A-Z0-9]{11}:https?:\/\/[^/?#@\s]+(\/\S*)?)$/))
        .default([])
        .meta({
          description:
            "Each bank's webhooks, screening service and revocation lists, such as `QSWADEFFXXX:https://hooks.bank.example`. Where banks share a host, give whole URLs: an entry with a path allows only itself.",
        }),
      monitoringEndpoints: origins
        .default(["http://prometheus.monitoring.svc:9090", "http://otel-collector.monitoring.svc:4318"])
        .meta({ description: "Origins that `spec.monitoring` may name: Prometheus, and receivers of traces." }),
      outgoingEndpoints: origins.default([]).meta({
        description:
          "Origins of the proxy, the token service and KMS in `spec.outgoing`. A proxy can read what a swarm sends to banks and buckets, and the other two get its identities.",
      }),
      clusterIssuers: z.array(z.string().min(1)).default([]).meta({
        description:
          "ClusterIssuers of cert-manager for `tls.issuerRef`. Any holder of a certificate in a bank's name from one of them can act for that bank, so name only issuers that limit the names.",
      }),
      audiences: z.array(z.string().min(1)).default([defaultAudience]).meta({
        description:
          "Audiences for `outgoing.workloadIdentity`. Never list one that the API server accepts: pods would get tokens for it.",
      }),
      podAnnotations: z
        .array(z.string().min(1))
        .default([
          "prometheus.io",
          "cluster-autoscaler.kubernetes.io",
          "karpenter.sh",
          "sidecar.istio.io/inject",
          "linkerd.io/inject",
        ])
        .meta({
          description:
            "Annotations for `inheritedMetadata` and every `podTemplate`, or their prefixes up to the slash. With others, Istio mounts any Secret.",
        }),
    })
    .prefault({})
    .meta({
      description:
        "Restricts what else people who may edit a swarm, an export or a netting agent can choose; `*` allows everything. Swarms keep what they already have.",
    }),
  monitoring: z
    .strictObject({
      enabled: z.boolean().default(false).meta({
        description:
          "Installs scrape jobs and alerts for Prometheus, and dashboards for Grafana. Needs the Prometheus Operator's definitions. Enable it in one release per cluster.",
      }),
      runbooks: z.string().min(1).default("/d/swarm-runbooks").meta({
        description:
          "Address of the runbooks, to which alerts and dashboards link: by default a dashboard, by its path in Grafana. For links in mails prepend Grafana's address, or use a page of your own.",
      }),
      labels: z.record(z.string(), z.string()).default({ release: "kube-prometheus-stack" }).meta({
        description:
          "Labels by which your Prometheus selects the scrape jobs and alerts: kube-prometheus-stack looks for the name of its own release.",
      }),
    })
    .prefault({}),
  enabled: z.boolean().optional(),
  global: anyObject().optional(),
});

const folder = "charts/validator-swarm";
const generatedNotice = "Made by `npm run generate` from tools/manifests/chart.ts.";

export function generateChartFiles(): readonly { readonly path: string; readonly content: string }[] {
  const { name, version, description } = packageJson;
  const chart = {
    apiVersion: "v2",
    name,
    version,
    appVersion: version,
    description,
    type: "application",
    // Validation rules of the CRDs need this version.
    kubeVersion: ">=1.30.0-0",
  };
  const schema = z.toJSONSchema(chartValues, { io: "input", target: "draft-7" });
  return [
    { path: `${folder}/Chart.yaml`, content: `# ${generatedNotice}\n${stringify(chart)}` },
    { path: `${folder}/values.yaml`, content: `# ${generatedNotice}\n${valuesFile(schema)}` },
    { path: `${folder}/values.schema.json`, content: `${JSON.stringify(schema, undefined, 2)}\n` },
    { path: `${folder}/templates/_rbac.tpl`, content: renderRbacTemplate() },
    { path: `${folder}/templates/_allowlists.tpl`, content: renderAllowlistTemplate() },
    { path: `${folder}/templates/_attribution.tpl`, content: renderAttributionTemplate() },
  ];
}

/** Writes the default values, each with its description as a comment. */
function valuesFile(schema: z.core.JSONSchema.BaseSchema): string {
  const document = new Document(chartValues.parse({}));
  if (isMap(document.contents)) addComments(document.contents, schema);
  return document.toString({ lineWidth: 0 });
}

function addComments(map: YAMLMap, { properties = {} }: z.core.JSONSchema.BaseSchema): void {
  for (const { key, value } of map.items) {
    const schema = isScalar(key) ? properties[String(key.value)] : undefined;
    if (!isScalar(key) || typeof schema !== "object") continue;
    if (schema.description !== undefined) key.commentBefore = ` ${schema.description}`;
    if (isMap(value as Node)) addComments(value as YAMLMap, schema);
  }
}

function renderRbacTemplate(): string {
  const sets = {
    swarms: ["Where swarms are.", swarmPermissions],
    cluster: ["In the cluster, for an operator of all of it.", clusterPermissions],
    own: ["In the operator's own namespace.", ownNamespacePermissions],
  } as const;
  const definitions = Object.entries(sets).map(
    ([set, [where, wanted]]) =>
      `{{- /* ${where} */}}\n{{- define "validator-swarm.rights.${set}" -}}\n${stringify(toPolicyRules(wanted), { aliasDuplicateObjects: false })}{{- end }}\n`,
  );
  return `{{- /* Made by npm run generate from operator/cluster/rbac.ts. */}}\n${definitions.join("")}`;
}

const renderAttributionTemplate = () =>
  `{{- /* Made by npm run generate from operator/cluster/record-author-admission-policy.ts. */}}\n{{- define "validator-swarm.attribution" -}}\n${stringify(attributionPolicySpec, { lineWidth: 0 })}{{- end }}\n`;

function renderAllowlistTemplate(): string {
  const parts = {
    conditions: [statusCondition],
    variables: [...allowlistVariables, ...referenceVariables],
    validations: [...allowlistValidations, ...referenceValidations],
  };
  const definitions = Object.entries(parts).map(
    ([part, entries]) =>
      `{{- define "validator-swarm.choices.${part}" -}}\n${stringify(entries, { lineWidth: 0 })}{{- end }}\n`,
  );
  return `{{- /* Made by npm run generate from operator/cluster/spec-allowlist-admission-policy.ts. */}}\n${definitions.join("")}`;
}
