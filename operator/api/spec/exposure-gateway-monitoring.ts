/** Access to the swarm: seats' addresses, gateways, monitoring, certificates. */
import { z } from "zod";
import { bankSettings } from "../../../protocol/bank-settings.ts";
import { maxMembers } from "../../../protocol/ledger/state/membership/seat-limits.ts";
import { schemeReleases } from "../../../protocol/schemes/releases.ts";
import { defaultGatewayReplicas, gatewayGroups, groupName, maxGatewayReplicas } from "./gateway-groups.ts";
import { podTemplate } from "./pod-template.ts";
import {
  anyText,
  bic,
  integer,
  listMap,
  objectName,
  residencyZone,
  text,
  volumeSize,
} from "./schema-field-builders.ts";
import { serviceFields, withServiceRules } from "./service.ts";

const announcement = z.strictObject({
  seat: text(/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/, 63, "must be the name of a seat").meta({
    description: "Name of the seat, such as quickstart-eu-west-0.",
  }),
  host: text(
    /^([a-z0-9]([a-z0-9.-]*[a-z0-9])?|[0-9a-f]*:[0-9a-f]*:[0-9a-f:]+)$/,
    253,
    "must be a DNS name or an IP address in lower case, without a port",
  ).meta({
    description: "DNS name or IP address at which other sites reach the seat.",
  }),
  port: integer(1, 65_535)
    .optional()
    .meta({ description: "Port for other members. Default: that of the seat's Service." }),
  rpcPort: integer(1, 65_535).optional().meta({
    description: "Port for other sites' gateways, archivers and operators. Default: that of the seat's Service.",
  }),
});

/** `spec.exposure`. */
export const exposure = withServiceRules(
  z.strictObject({
    ...serviceFields(
      "Type of the Service that each seat gets for other sites. ClusterIP: only seats in `announce` get one, for a TCPRoute.",
    ),
    port: integer(1_024, 65_535).default(7_100).meta({ description: "Port on which members connect to each other." }),
    announce: listMap(announcement, ["seat"], maxMembers)
      .default([])
      .meta({ description: "Addresses that are published on the chain. Default: those of the seats' load balancers." }),
  }),
).prefault({});

const webhookUrl = (purpose: string) =>
  text(/^https?:\/\/[^\s#@]+$/, 256, "must be an http or https URL without credentials")
    .optional()
    .meta({ description: `${purpose} The operator's administrator must allow it.` });

const screening = z.strictObject({
  url: text(/^(https:\/\/|http:\/\/127\.0\.0\.1:)[^\s#@]+$/, 256, "must be an https URL without credentials").meta({
    description:
      "URL of the service; plain HTTP only to 127.0.0.1, and without sidecars. The operator's administrator must allow it.",
  }),
  // A pattern, since a CEL rule for each institution would exceed the API server's cost budget.
  secretName: z
    .string()
    .max(253)
    .regex(/^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/, "must be the name of a Secret")
    .optional()
    .meta({
      description:
        "Secret with the gateways' client certificate (`tls.crt`, `tls.key`), the service's authority (`ca.crt`), or both. Without `ca.crt`, only public authorities count. While it is missing, the service counts as out.",
    }),
  deadlineMs: integer(10, 30_000)
    .optional()
    .meta({ description: "How long one request about up to 500 payments may take. Default: 5000." }),
  onOutage: z.enum(["Refuse", "Hold"]).optional().meta({
    description:
      "Without a valid answer in time, `Refuse` answers the document with 503, and `Hold` keeps its payments for the desk. Default: `Refuse`.",
  }),
  instant: z.boolean().optional().meta({
    description:
      "Screens SCT Inst payments too. Regulation (EU) 2024/886 forbids that for the EU's own sanctions. Default: false.",
  }),
});

const { signedHeaders } = bankSettings.shape;
const { certificates } = signedHeaders.unwrap().shape;

/** A pattern, since a CEL rule over this much text would exceed the API server's cost budget. */
const pemCertificate = z
  .string()
  .max(4_096)
  .regex(
    /^-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----\s*$/,
    "must be one certificate in PEM",
  );

const gatewayInstitution = z.strictObject({
  bic: bic().meta({ description: "BIC, 11 characters." }),
  zone: residencyZone().optional().meta({
    description:
      "Residency zone of the institution's private data. Default: that of `genesis.institutions`, else none.",
  }),
  group: groupName().optional().meta({
    description:
      "Name of the entry in `gateway.groups` whose gateways serve the institution. Default: the default gateways.",
  }),
  ...bankSettings.shape,
  // A gateway only warns of a certificate that it cannot read. The API server can tell whoever applies it.
  signedHeaders: signedHeaders
    .unwrap()
    .extend({ certificates: z.array(pemCertificate).min(1).max(4).meta({ description: certificates.description }) })
    .optional()
    .meta({ description: signedHeaders.description }),
  screening: screening
    .optional()
    .meta({ description: "Asks the institution's sanctions screening about each payment before it is signed." }),
  webhook: z
    .strictObject({
      url: webhookUrl("URL to which each settled payment and each report is posted."),
      requestsUrl: webhookUrl("URL to which each held instant payment is posted, and which responds with a pacs.002."),
      maxOpenRequests: integer(2, 4_096).optional().meta({
        description:
          "Most requests of one gateway that wait for a response from `requestsUrl`. One sender gets at most half. Default: 256.",
      }),
    })
    .optional()
    .meta({
      description:
        "Pushes the institution's feeds, signed with `<BIC>.webhook` from the Secret `<swarm>-institutions`. Needs the objects in manifests/webhooks.yaml.",
    }),
});

/** `spec.gateway.netting` (docs/integration/netting.md). */
const nettingWriter = z
  .strictObject({
    reconciledUntil: z
      .string()
      .max(20)
      .regex(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/)
      .optional()
      .meta({
        description:
          "For recovery: the writer skips cycles up to this UTC time that it cannot rebuild. A bank that may have paid in such a cycle gets 410 for every new pacs.008 until the duplicate window after that cycle has passed.",
      }),
    storage: z
      .strictObject({
        size: volumeSize().default("2Gi").meta({
          description: "Size of the volume. An existing one grows, but does not shrink.",
        }),
        storageClassName: objectName().optional().meta({
          description:
            "StorageClass of the volume. Only a class whose volumes can move to another node lets the writer survive the loss of its node. Default: `storage.storageClassName`.",
        }),
      })
      .prefault({})
      .meta({
        description: "The writer's volume, with the banks' journals. `storage.retainPolicy` applies to it too.",
      }),
  })
  .optional()
  .meta({
    description:
      "Runs the netting writer of the institutions that are in a netting group, as the StatefulSet `<swarm>-writer`. Their payments then depend on that pod.",
  });

/** `spec.gateway`. */
export const gateway = z
  .strictObject({
    replicas: integer(0, maxGatewayReplicas).default(defaultGatewayReplicas).meta({
      description:
        "Number of the default gateways, which serve the banks that are in no group. With a single one banks cannot submit while it is evicted or its node fails.",
    }),
    port: integer(1_024, 65_535).optional().meta({
      description:
        "Port on which a gateway listens. Default: 8443; on the devnet, the first port of the swarm's range.",
    }),
    grpcPort: integer(1_024, 65_535).optional().meta({
      description:
        "Port of a gateway's gRPC service. Default: 8444; on the devnet, the third port of the swarm's range.",
    }),
    groups: gatewayGroups,
    netting: nettingWriter,
    service: withServiceRules(z.strictObject(serviceFields("Type of the gateways' Service.")))
      .prefault({})
      .meta({ description: "How clients reach the gateways." }),
    institutions: listMap(gatewayInstitution, ["bic"], 500).default([]).meta({
      description:
        "Institutions that the gateways serve in addition to `genesis.institutions`: those that governance admitted later (`swarm governance propose`). Their keys are in the same Secret. An institution of genesis may be listed to give it a group, another residency zone, screening or a webhook. Once the chain runs, a change of these or of `signedHeaders` applies only when the bank's controls permit it (docs/operations/controls.md).",
    }),
    schemeReleases: schemeReleases.optional().meta({
      description: "Releases of payment schemes' rules, which override the built-in ones from their first day on.",
    }),
    podTemplate: podTemplate("gateway", false).meta({
      description:
        "Pods of all gateways and the netting writer. By default gateways are spread over zones and nodes, where possible. With webhooks their account is `<swarm>-webhooks`, or `<swarm>-webhooks-<group>`, and they take no sidecars.",
    }),
    tls: z
      .strictObject({
        secretName: objectName().meta({ description: "Secret of type kubernetes.io/tls." }),
      })
      .optional()
      .meta({ description: "Certificate that gateways present to clients. Default: one from `spec.tls`." }),
  })
  .prefault({});

/** `spec.monitoring`. */
export const monitoring = z
  .strictObject({
    logLevel: z
      .enum(["trace", "debug", "info", "warn", "error"])
      .default("info")
      .meta({ description: "Lowest level that validators, gateways and archivers write to standard output." }),
    prometheus: z
      .strictObject({
        url: text(/^https?:\/\/[^\s?#@]+$/, 512, "must be an http or https URL without credentials or query").meta({
          description:
            "URL of the server, such as http://prometheus.monitoring.svc:9090. Its series must have the labels `namespace` and `pod`.",
        }),
        scrapeIntervalSeconds: integer(5, 600)
          .default(30)
          .meta({ description: "How often Prometheus scrapes the validators, seconds." }),
      })
      .optional()
      .meta({
        description:
          "Prometheus server that scrapes the validators (tools/monitoring/prometheus-operator.yaml). The operator evaluates canaries and promotions on its samples. If unset, the operator scrapes the validators directly.",
      }),
    tracing: z
      .strictObject({
        endpoint: text(/^https?:\/\/[!-~]+$/, 512, "must be an http or https URL")
          .optional()
          .meta({ description: "URL to which traces are sent (OTLP over HTTP). Default: no traces." }),
        headersSecretName: objectName().optional().meta({
          description:
            "Secret whose `headers` are sent to the endpoint with each request, such as `authorization=Bearer …`.",
        }),
        samplePercent: integer(0, 100)
          .default(1)
          .meta({ description: "Share of files without a `traceparent` that are traced, percent." }),
      })
      .prefault({})
      .meta({ description: "Traces of payments." }),
  })
  .prefault({});

/** The content of `trail.pub`. Kubernetes accepts no repetition above 1,000. */
const trailKeyPattern = /^[A-Za-z0-9+/]{811}[A-Za-z0-9+/]{811}==\n?$/;

/** `spec.audit`. */
export const audit = z.strictObject({
  auditorKey: text(trailKeyPattern, 1_625, "must be a public HPKE key in base64: swarm audit keys makes one, trail.pub")
    .optional()
    .meta({
      description:
        "The auditor's public HPKE key. The seals of audit trails can only be checked with its private half. Changing the key starts new trails. If unset, the seals prove nothing.",
    }),
  gigabytes: integer(0, 100_000).default(2).meta({
    description:
      "Maximum size of the audit trail on each volume, GB. The oldest records are deleted first. 0: no trail is kept.",
  }),
});

/** `spec.tls`. */
export const tls = z
  .strictObject({
    keyExchange: z.enum(["PreferHybrid", "RequireHybrid"]).optional().meta({
      description:
        "Whether banks, webhooks, screening services, sinks and object stores must use a post-quantum hybrid key exchange. Default: PreferHybrid. Validators always require one of each other.",
    }),
    issuerRef: z
      .strictObject({
        name: objectName().meta({ description: "Name of the issuer." }),
        kind: z.enum(["Issuer", "ClusterIssuer"]).default("Issuer").meta({ description: "Kind of the issuer." }),
        group: anyText(253).default("cert-manager.io").meta({ description: "API group of the issuer." }),
      })
      .optional()
      .meta({ description: "Issuer of cert-manager that issues the certificates." }),
    selfManaged: z
      .strictObject({
        validityDays: integer(1, 825)
          .default(90)
          .meta({ description: "How long a certificate is valid, days. It is renewed after two thirds." }),
      })
      .optional()
      .meta({
        description: "The operator issues the certificates from its own CA. This is the default if neither is set.",
      }),
  })
  .prefault({});
