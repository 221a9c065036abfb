/**
 * Who may do what. The tables of docs/concepts/trust.md are made from this one, and the tests beside it try each row
 * against the real servers and rules. It states what should be, so it imports nothing that the product enforces.
 * Braces name several things at once (`expand` in fields.ts).
 */

/** Each caller, by the certificate or secret that it holds. The trials are about a payment from Frankfurt to Stockholm. */
export const roles = {
  nobody: "No certificate, or one from an authority that is not registered, whatever its subject says.",
  read: "A bank's system or person that reads its payments, feeds and statements.",
  pay: "A bank's system that pays. It needs no approval.",
  enter: "A bank's person who enters payments.",
  approve: "A bank's person who approves what another has entered.",
  screen: "A bank's officer who decides on sanctions holds.",
  "third bank":
    "Another bank with all five roles, whose authority also issues certificates with the first bank's subjects.",
  "other site": "Another site with all its identities, which serves neither bank.",
  validator: "A validator's own certificate. It only serves.",
  gateway: "The default gateways and the netting writer, which also hold the banks' keys.",
  "own group": "The group of gateways that serves the bank, and holds its key.",
  "other group": "A group of gateways that serves neither bank.",
  archiver: "An archiver, for the payments of its residency zone.",
  checkpoint: "The pod of a SwarmCheckpoint.",
  exporter: "The pod of a SwarmExport.",
  "netting-agent": "The pod of a NettingAgent.",
  relayer: "A shard's relayer.",
  operator: "The operator.",
  reader: "The certificate that people use, through the plugin and the console.",
  "console user": "Whoever has the address with the token that the console or the desk has printed.",
} as const;
export type Role = keyof typeof roles;

export interface OperationRow {
  readonly calls: readonly string[];
  readonly does: string;
  /** All others are refused. */
  readonly may: readonly Role[] | "anyone";
  /** Who may ask an archiver the same. Absent: archivers do not serve it. */
  readonly atArchivers?: readonly Role[];
}

const bankRoles = ["read", "pay", "enter", "approve", "screen"] as const;
const readers = ["gateway", "exporter", "operator", "reader"] as const;
const components = [...readers, "archiver", "checkpoint", "netting-agent", "relayer"] as const;
/** A bank's systems may call a validator themselves. What its people do needs a gateway. */
const banks = ["read", "pay", "third bank"] as const;
const gatewayGroups = ["own group", "other group"] as const;
const members = [...components, ...banks, "other site"] as const;

/** Names for lists of roles that many rows share. */
export const groups: Readonly<Record<string, readonly Role[]>> = {
  "each role of the bank": bankRoles,
  "each component but validator": components,
};

const gateway: readonly OperationRow[] = [
  {
    calls: ["{GET,HEAD} /{healthz,readyz}", "GET /{openapi.json,docs}"],
    does: "Says whether it runs, and describes the API.",
    may: "anyone",
  },
  { calls: ["POST /iso20022", "gRPC SubmitDocuments"], does: "Sends a document.", may: ["pay", "enter"] },
  { calls: ["POST /iso20022/withdrawals", "gRPC WithdrawDocuments"], does: "Withdraws a document.", may: ["pay"] },
  {
    calls: [
      "GET /messages/:messageId{,/document}",
      "GET /payments{,/:uetr{,/document,/netting-proof}}",
      "GET /pending",
      "GET /recalls",
    ],
    does: "Reads and searches the bank's payments.",
    may: ["read"],
  },
  {
    calls: ["GET /accounts{,/:currency/{statement,report,notifications}}"],
    does: "Reads its balances and statements.",
    may: ["read"],
  },
  {
    calls: ["POST /accounts/:currency/liquidity"],
    does: "Sets its reservations, floor and ceiling, without approval. That moves no money, but can keep its payments waiting.",
    may: ["pay", "enter"],
  },
  {
    calls: ["GET /institutions/:bic/{feed,reports,requests,netting,entries/:messageId,webhook}", "gRPC WatchFeed"],
    does: "Reads its feeds.",
    may: ["read"],
  },
  { calls: ["GET /institutions"], does: "Lists the participants.", may: ["read"] },
  { calls: ["POST /institutions/:bic/webhook/replay"], does: "Moves its webhook's cursor.", may: ["pay"] },
  { calls: ["GET /caller"], does: "Reads its own name and roles.", may: bankRoles },
  {
    calls: ["{GET,POST} /institutions/:bic/policy"],
    does: "Reads its access and controls, and relays an order that the bank's key has signed.",
    may: bankRoles,
  },
  {
    calls: ["GET /desk/{holds,holds/:id/decision,verdicts,participants}", "POST /desk/holds/:id/{release,reject}"],
    does: "Reads and decides its sanctions holds.",
    may: ["screen"],
  },
  {
    calls: ["GET /approvals", "POST /approvals/{:id,files/:messageId}/approve"],
    does: "Lists and approves what other people have entered.",
    may: ["approve"],
  },
  {
    calls: ["GET /approvals/:id/decision", "POST /approvals/{:id,files/:messageId}/reject"],
    does: "Follows or rejects an entry. With `enter` alone, a person rejects only their own.",
    may: ["enter", "approve"],
  },
  {
    calls: ["GET /funding-requests"],
    does: "Lists what banks ask of it as a funder.",
    may: ["read", "pay", "enter", "approve"],
  },
  {
    calls: ["POST /funding-requests/:id/{confirm,refuse}"],
    does: "Books or refuses a funding. With `approveEntries`, a person's confirmation needs a second one.",
    may: ["pay", "enter", "approve"],
  },
];

const validator: readonly OperationRow[] = [
  {
    calls: ["Submit"],
    does: "Submits a payment that the bank's key has signed.",
    may: ["gateway", "own group", "pay"],
  },
  {
    calls: ["GetPrivate"],
    does: "Reads a payment's names and accounts.",
    may: ["gateway", "own group", "read"],
    atArchivers: ["gateway", "own group", "read"],
  },
  {
    calls: ["ReadPrivatePayloads", "ReportArchive"],
    does: "Copies the names of a zone, and says what validators may delete.",
    may: ["archiver"],
  },
  {
    calls: ["ReadBankList", "ReadExcerpts"],
    does: "Reads a bank's own bookings and messages, with their names and accounts.",
    may: [],
    atArchivers: ["gateway", "own group"],
  },
  {
    calls: ["FileSecurityLog"],
    does: "Adds lines to the stored security log.",
    may: [],
    atArchivers: ["gateway", ...gatewayGroups],
  },
  {
    calls: [
      "WatchSettlements",
      "{GetMessage,FindMessages,GetPayment,GetReceivedPayment,FindPayments,FindFollowUps,GetProof}",
    ],
    does: "Reads a bank's amounts, outcomes and proofs, without names.",
    may: [...readers, "own group", "read"],
    atArchivers: [...readers, "own group", "read"],
  },
  {
    calls: ["ListRecalls"],
    does: "Lists a bank's unfinished recalls.",
    may: [],
    atArchivers: [...readers, "own group", "read"],
  },
  {
    calls: ["GetAccounts", "ListPending"],
    does: "Reads a bank's balances and waiting payments.",
    may: [...readers, "own group", "read"],
  },
  {
    calls: ["GetBlockRange", "GetArchiveState"],
    does: "Reads whole blocks, without names.",
    may: [...readers, "archiver"],
    atArchivers: [...readers, "archiver"],
  },
  {
    calls: ["GetLinks", "GetPacket"],
    does: "Reads the links between a hub and its shards.",
    may: [...readers, "relayer"],
  },
  {
    calls: ["ReadCheckpoint", "ProvideState"],
    does: "Reads the whole state, and offers one that governance has signed.",
    may: ["checkpoint", "operator"],
  },
  { calls: ["ReadTrail"], does: "Reads the encrypted audit trail.", may: ["checkpoint", "operator", "archiver"] },
  {
    calls: ["ProvideGenesis", "ConfirmDate", "RecordCommand"],
    does: "Starts a chain, confirms a date, records a user's order.",
    may: ["operator"],
  },
  { calls: ["SubmitGovernance"], does: "Relays a signed governance transaction.", may: ["operator", "other site"] },
  {
    calls: ["SubmitOrder"],
    does: "Relays a bank's signed order, or a netting cycle.",
    may: ["gateway", ...gatewayGroups, "netting-agent", "operator", ...banks, "other site"],
  },
  { calls: ["GetNetting"], does: "Reads the netting groups that it may see.", may: [...members, ...gatewayGroups] },
  {
    calls: ["GetDirectory", "GetSeal", "RefreshProof", "FindPending"],
    does: "Reads the directory and seals, renews a proof, and looks up an outcome by an id that only the parties know.",
    may: [...members, ...gatewayGroups],
    atArchivers: [...readers, "archiver", ...gatewayGroups, ...banks],
  },
  {
    calls: ["GetStatus", "WatchStatus", "GetIdentity", "GetChainReport", "RequestBlocks"],
    does: "Reads the chain's status, and asks for a block.",
    may: [...members, ...gatewayGroups],
  },
  { calls: ["GetFinalBlock"], does: "Reads a final block's header and certificate.", may: members },
];

/** By server. A bank's roles count only for that bank. */
export const operations = {
  gateway,
  validator,
  writer: [
    {
      calls: ["{accept,checkIds,findFile,findPayment,search,readFeed,prove}"],
      does: "Writes and reads a bank's netted payments, with a token that derives from the bank's key.",
      may: ["gateway", "own group"],
    },
  ],
  console: [
    {
      calls: ["GET /{style.css,main.js,icon.svg,locked.html}"],
      does: "Loads the page's own files, which hold no data.",
      may: "anyone",
    },
    {
      calls: ["GET /{,events,proof,proof.bin,desks}", "POST /desks/:bic/:id/:action"],
      does: "Shows balances and proofs. Decides holds if it was started with an officer's certificate.",
      may: ["console user"],
    },
  ],
  desk: [
    {
      calls: ["GET /{style.css,main.js,icon.svg,locked.html}"],
      does: "Loads the page's own files, which hold no data.",
      may: "anyone",
    },
    {
      calls: ["GET /{,session,statement,gateway/:path}", "POST /orders"],
      does: "Reads and acts at the gateway for one bank, with the certificate and roles of whoever has started it.",
      may: ["console user"],
    },
  ],
} satisfies Readonly<Record<string, readonly OperationRow[]>>;

export interface PortRow {
  /** `COMPONENT NAME`, with the port's name in the pod. */
  readonly port: string;
  /** For a port with TLS: whom it serves. */
  readonly serves?: string;
  /** For a port without: its paths beside `/healthz`, `/readyz` and `/metrics`. It serves these to anyone. */
  readonly paths?: readonly string[];
}

export const ports: readonly PortRow[] = [
  { port: "{gateway,group-gateway,green-gateway,netting-writer} clients", serves: "Banks, over HTTP." },
  { port: "{gateway,group-gateway,green-gateway} grpc", serves: "Banks, over gRPC." },
  { port: "{validator,archiver} rpc", serves: "Components, other sites and banks' systems." },
  { port: "netting-writer writer", serves: "Gateways." },
  { port: "validator p2p", serves: "Members of the chain, by their peer keys." },
  { port: "netting-agent netting", serves: "Its group's members and auditor, by tokens from their keys." },
  { port: "validator metrics", paths: ["/final-block"] },
  { port: "{gateway,group-gateway,green-gateway,netting-writer} metrics", paths: ["/status"] },
  { port: "archiver health", paths: ["/status"] },
  { port: "{exporter,relayer} metrics", paths: ["/status"] },
  { port: "netting-agent metrics", paths: [] },
  { port: "operator health", paths: [] },
];

/** What an edit needs beyond the right on the resource. */
export const guards = {
  fixed: "Cannot change once the object exists or, for `genesis` and `faultModel`, once the chain has started.",
  kept: "Can change, but cannot be removed or turned off.",
  allowlist: "The installation must list the value, in `imagePolicy` or `editorPolicy`.",
  use: "The editor needs the verb `use` on the object that it names.",
  controls: "Has no effect beyond what the bank's or governance's signed controls permit.",
} as const;
export type Guard = keyof typeof guards;

export interface FieldRow {
  /** Kinds, or places in them that end with a dot. */
  readonly of: readonly string[];
  readonly fields: readonly string[];
  /** Absent: the editor is free. */
  readonly guards?: readonly Guard[];
  /** The most that a hostile value achieves. */
  readonly can: string;
}

const swarm = ["ValidatorSwarm"];
const checkpoint = ["SwarmCheckpoint"];
const exported = ["SwarmExport"];
const agent = ["NettingAgent"];
/** The places of `podTemplate`. */
export const podTemplates = [
  ...["", "gateway.", "archive.", "checkpoints."].map((group) => `ValidatorSwarm ${group}podTemplate.`),
  "SwarmExport podTemplate.",
  "NettingAgent podTemplate.",
];

const toleration = "tolerations[].{key,operator,value,effect,tolerationSeconds}";
const resources = "resources.{requests,limits}.{cpu,memory}";
const analysis = "analysis[].{metric,maxIncreasePercent,minSamples}";
const service = "{type,annotations,loadBalancerSourceRanges,loadBalancerClass,externalTrafficPolicy}";
const volume = "{size,storageClassName}";
const release = "{scheme,release,source,from}";

export const fields: readonly FieldRow[] = [
  {
    of: swarm,
    fields: [
      "genesis.institutions[].{bic,name,lei,secondReference,zone,key,home,reachableParties}",
      "genesis.institutions[].access.{authorities[].{name,certificate},principals[].{name,roles,subjects,keys}}",
      "genesis.institutions[].{approveEntries,approveReleases,latePayments}",
      "genesis.accounts[].{institution,currency,name,iban,confirmInstant,queue,funding,balance,debitCap,perPaymentLimit,perDayLimit}",
      "genesis.controls.{delaySeconds,retentionDays,personalDataDays}",
      "genesis.delegate.{key,decides,limits[].{currency,payment,day}}",
      "genesis.{governance.{threshold,keys,proofs},keyApproval.owner,expiryWindowSeconds,duplicateWindowDays}",
    ],
    guards: ["fixed"],
    can: "Choose a new chain's banks, money, access and controls. Later they need the bank's or governance's signature.",
  },
  {
    of: swarm,
    fields: ["faultModel", "links[].name", "exposure.port"],
    guards: ["fixed"],
    can: "Nothing.",
  },
  {
    of: swarm,
    fields: ["storage.wrappingKeySecretName"],
    guards: ["fixed", "use"],
    can: "Choose the key of a new swarm's volumes.",
  },
  {
    of: swarm,
    fields: [
      "{authority.keySecretName,gateway.tls.secretName,imagePullSecrets[].name,monitoring.tracing.headersSecretName}",
      "gateway.groups[].tls.secretName",
      "{objectStores[].credentialsSecret,archive.zones[].serviceAccountName}",
      "outgoing.{trustedAuthorities[].secretName,proxy.credentialsSecret}",
    ],
    guards: ["use"],
    can: "Give a component other credentials, and so stop it. The operator refuses the Secrets that it has made itself.",
  },
  {
    of: swarm,
    fields: ["image", "canary.overrides.image"],
    guards: ["allowlist"],
    can: "Run any release in an allowed repository with the swarm's keys, also an old one.",
  },
  {
    of: swarm,
    fields: [
      "{replicas,protocolVersion}",
      `regions[].{name,weight,role,zones,nodeSelector,affinity,${toleration}}`,
      "placement.{surviveRegionLoss,topologyKey}",
      "autoscaling.{minSeats,maxSeats}",
      "consensus.{timeoutPolicy,minTimeout,maxTimeGap,aggregators,checkpointInterval,coverage.requiredRegions}",
      "consensus.advanced.{maxTimeout,silentViews,idleInterval,tickInterval,settleInterval,maxPace,maxClockDrift,gossip}",
      "consensus.advanced.{maxBlockBatches,maxExecutionLag,suspectBlocks,suspectAfter,reputationMargin,epochBlocks}",
      "consensus.advanced.{revealInterval,minReveals}",
    ],
    can: "Move, add and remove seats, and tune the protocol, as far as [the operator's key](#keys) may.",
  },
  {
    of: swarm,
    fields: [
      "{paused,hibernate}",
      `rollout.{strategy,rollbackWindowSeconds,deadlineSeconds,shadow.{minSeconds,minBlocks,minPayments},promotion.{auto,stepPower,${analysis}}}`,
      `canary.{seats,durationSeconds,description,overrides.{timeoutPolicy,minTimeout,logLevel,tracingPercent},${analysis}}`,
      "disruption.{allowSettlementPause,identityTimeoutSeconds,maintenanceWindows[].{schedule,durationSeconds}}",
      "capacity.{paymentsPerDay,duplicateWindowDays}",
    ],
    can: "Stop, restart or slow the swarm.",
  },
  {
    of: swarm,
    fields: [`storage.{${volume},retainPolicy}`],
    can: "Delete the validators' volumes with the swarm, and so what is not archived yet.",
  },
  { of: swarm, fields: ["trialKeys"], can: "Have keys generated for a new chain, into Secrets that do not exist yet." },
  {
    of: swarm,
    fields: [
      "{site.{chainName,owner},links[].hub.swarm}",
      `exposure.{${service},announce[].{seat,host,port,rpcPort}}`,
      "security.{networkPolicy,runAsUser,fsGroup}",
      `gateway.{replicas,port,grpcPort,service.${service}}`,
      `gateway.groups[].{replicas,service.${service}}`,
    ],
    can: "Cut the swarm off, or open its ports to more addresses. Callers still need their certificates.",
  },
  {
    of: swarm,
    fields: ["gateway.{groups[].name,institutions[].group}"],
    can: "Move a bank to another address, and its key into the pods of another group. Its controls apply there too.",
  },
  {
    of: swarm,
    fields: ["gateway.institutions[].{bic,screening.url,webhook.{url,requestsUrl}}"],
    guards: ["allowlist", "controls"],
    can: "Choose among the services and webhooks that the bank has listed.",
  },
  {
    of: swarm,
    fields: ["gateway.institutions[].screening.secretName"],
    guards: ["use", "controls"],
    can: "Choose among the Secrets that the bank has listed for its screening service's authority.",
  },
  {
    of: swarm,
    fields: ["gateway.institutions[].{zone,screening.instant,signedHeaders.certificates}"],
    guards: ["controls"],
    can: "Check more than the bank demands, or stop its payments.",
  },
  {
    of: swarm,
    fields: [
      "gateway.institutions[].{profile,maxEntryBytes,screening.{deadlineMs,onOutage},signedHeaders.form,webhook.maxOpenRequests}",
      "gateway.schemeReleases.checkedUntil",
      `gateway.schemeReleases.payments[].${release}`,
      "gateway.schemeReleases.payments[].rules.{timeLimitMs,maxPayments,currencies,maxAmount,chargeBearer,requiredElements,ibanCountries}",
      "gateway.schemeReleases.payments[].rules.{maxNameLength,maxAddressLines,addresses}",
      `gateway.schemeReleases.profiles[].${release}`,
      "gateway.schemeReleases.profiles[].rules.{headerVersion,receiptVersion,settledStatus,returns,reasonCodes[].{code,replaces}}",
    ],
    can: "Change the form of a bank's documents, and have its payments refused or held.",
  },
  {
    of: swarm,
    fields: [`gateway.netting.{reconciledUntil,storage.${volume}}`],
    can: "Stop netted payments, or make a writer that has lost its volume skip cycles, which stops its banks' customer payments for the duplicate window.",
  },
  {
    of: swarm,
    fields: ["tls.{keyExchange,selfManaged.validityDays,issuerRef.{name,group}}"],
    can: "Choose [an Issuer](#what-an-administrator-can-still-do) of the namespace for the components' certificates.",
  },
  { of: swarm, fields: ["tls.issuerRef.kind"], guards: ["allowlist"], can: "Choose a ClusterIssuer." },
  {
    of: swarm,
    fields: [
      "objectStores[].{bucket,endpoint}",
      "archive.{,zones[].}{destination.objectStore,keyStore,second.{objectStore,keyStore}}",
      "{checkpoints.destination,restoreFrom}.objectStore",
    ],
    guards: ["allowlist"],
    can: "Stop an archive, or continue it in another bucket. What the first one holds stays.",
  },
  {
    of: swarm,
    fields: ["archive.zones[].name"],
    guards: ["fixed", "allowlist"],
    can: "Add a zone's archive. Its entry stays while a region has the zone.",
  },
  {
    of: swarm,
    fields: ["objectStores[].{name,prefix,region,roleArn}", "archive.intervalSeconds"],
    can: "Stop or delay an archive or a restore.",
  },
  {
    of: swarm,
    fields: ["restoreFrom.{checkpoint,manifest,height}"],
    can: "Stop a restore, or offer the governors one that ends early.",
  },
  {
    of: swarm,
    fields: [
      "objectStores[].objectLock.{mode,days}",
      `{archive,archive.zones[],checkpoints}.destination.pvc.${volume}`,
      "archive.auditGigabytes",
    ],
    guards: ["controls"],
    can: "Lock and keep more than the chain demands.",
  },
  {
    of: swarm,
    fields: ["checkpoints.{schedule,everyBlocks,retention,maxAgeSeconds,verifyByRestore}"],
    can: "Stop taking checkpoints, and delete older ones that no lock holds. They contain no names.",
  },
  {
    of: swarm,
    fields: ["audit.auditorKey"],
    can: "Begin trails for another auditor's key, which `swarm audit verify` reports. Earlier trails stay.",
  },
  {
    of: swarm,
    fields: ["audit.gigabytes"],
    guards: ["kept"],
    can: "Shrink the trails on the volumes. Filed copies stay.",
  },
  {
    of: swarm,
    fields: [
      "outgoing.{proxy.url,workloadIdentity.{audience,tokenService},kms.endpoint}",
      "monitoring.{prometheus.url,tracing.endpoint}",
    ],
    guards: ["allowlist"],
    can: "Send traffic, tokens and traces to the listed hosts.",
  },
  {
    of: swarm,
    fields: [
      "outgoing.{trustedAuthorities[].{configMapName,key},proxy.noProxy}",
      "outgoing.kms.{gatewayRoleArn,validatorRoleArn,archiverRoleArn}",
    ],
    can: "Make outgoing connections fail, or trust another authority for all but screening.",
  },
  {
    of: swarm,
    fields: [
      "monitoring.{logLevel,prometheus.scrapeIntervalSeconds,tracing.samplePercent}",
      "{podTemplate.env[].{name,value},inheritedMetadata.labels}",
    ],
    can: "Tune logs, traces and the runtime. No level turns the security log off.",
  },
  { of: swarm, fields: ["inheritedMetadata.annotations"], guards: ["allowlist"], can: "Annotate every object." },

  {
    of: podTemplates,
    fields: [
      `{labels,nodeSelector,affinity,terminationGracePeriodSeconds,imagePullPolicy,${resources},${toleration}}`,
      "topologySpreadConstraints[].{topologyKey,maxSkew,whenUnsatisfiable,labelSelector}",
    ],
    can: "Choose nodes, keep pods from starting, and attract requests to Services that select their labels.",
  },
  {
    of: podTemplates,
    fields: ["annotations", "sidecars[].image"],
    guards: ["allowlist"],
    can: "Run a command of their own in the pod's network, without its files, processes or ServiceAccount.",
  },
  {
    of: podTemplates,
    fields: [
      "volumes[].{name,configMap.name,emptyDir.sizeLimit}",
      `sidecars[].{name,command,args,${resources},volumeMounts[].{name,mountPath,readOnly}}`,
      "sidecars[].env[].{name,value,valueFrom.{fieldRef.fieldPath,configMapKeyRef.{name,key}}}",
    ],
    can: "Give such a sidecar ConfigMaps and empty folders, but no Secret, disk or node's file.",
  },
  {
    of: podTemplates,
    fields: ["serviceAccountName", "priorityClassName"],
    guards: ["use"],
    can: "Give pods that account's cloud permissions, but no token for the Kubernetes API.",
  },

  {
    of: checkpoint,
    fields: ["{swarm,height}", `destination.{pvc.${volume},s3.{prefix,region,objectLock.{mode,days}}}`],
    guards: ["fixed"],
    can: "Have every balance written to the swarm's checkpoint store, and fill it.",
  },
  {
    of: checkpoint,
    fields: ["destination.s3.{bucket,endpoint}"],
    guards: ["fixed", "allowlist"],
    can: "Choose another of the swarm's stores, but none of an archive.",
  },
  {
    of: checkpoint,
    fields: ["destination.s3.credentialsSecret"],
    guards: ["fixed", "use"],
    can: "Bring credentials of their own. The operator refuses a swarm's.",
  },
  {
    of: checkpoint,
    fields: ["{verifyByRestore,deletionPolicy}"],
    can: "Delete that checkpoint, unless a lock holds it.",
  },

  { of: exported, fields: ["swarm"], guards: ["fixed"], can: "Choose a swarm of the namespace." },
  {
    of: exported,
    fields: ["{image,kafka.brokers,fabric.peers}"],
    guards: ["allowlist"],
    can: "Send every amount and balance, but no customer's name, to a listed broker or peer.",
  },
  {
    of: exported,
    fields: ["{credentialsSecret,caSecret}"],
    guards: ["use"],
    can: "Send the same to that Secret's database. The operator refuses a swarm's Secrets.",
  },
  {
    of: exported,
    fields: [
      "{startFromBalances,restoredChainId}",
      "{postgres.{schema,tls},kafka.{topic,sasl,tls},fabric.{channel,chaincode,mspId,serverName,tls}}",
    ],
    can: "Stop that export, or send it without TLS.",
  },

  { of: agent, fields: ["{swarm,group}"], guards: ["fixed"], can: "Choose a netting group. Its key is on the chain." },
  { of: agent, fields: ["image"], guards: ["allowlist"], can: "Run any release in an allowed repository." },
  {
    of: agent,
    fields: ["{keySecret,provingKeysClaim}"],
    guards: ["use"],
    can: "Propose cycles of what the members have signed. The operator refuses a swarm's Secrets and volumes.",
  },
  {
    of: agent,
    fields: [
      "{cycleSeconds,coSignSeconds,retentionDays,port,serviceType,serviceAnnotations}",
      `storage.{${volume},retainPolicy}`,
    ],
    can: "Stop the group's cycles, and delete the agent's own copies of them.",
  },
];
