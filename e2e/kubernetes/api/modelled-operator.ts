/** The operator inside the test's process, on a real API server, with models of validators and of cert-manager. */
import { randomUUID } from "node:crypto";
import { createMutex } from "../../../lib/async/mutex.ts";
import { issueCertificate, makeAuthority } from "../../../lib/testing/certificates.ts";
import { createCertificates } from "../../../operator/certificates/swarm-certificates.ts";
import { clusterPlatform } from "../../../operator/cluster/platform.ts";
import { startOperator } from "../../../operator/controller.ts";
import type { ApiClient } from "../../../operator/kube/api-client.ts";
import { systemClock as clock } from "../../../operator/kube/clock.ts";
import { certificates, secrets } from "../../../operator/kube/kinds.ts";
import { startListWatch } from "../../../operator/kube/list-watch.ts";
import { createMetrics } from "../../../operator/kube/metrics.ts";
import { createWriter } from "../../../operator/kube/writer.ts";
import type { BankPolicies } from "../../../operator/observe/reports/bank-policies.ts";
import { createModelValidators, modelKey } from "../../../operator/testing/model-validators.ts";
import type { Genesis } from "../../../protocol/ledger/state/genesis.ts";
import { hasCallers } from "../../../protocol/ledger/state/institutions/access.ts";
import { controlsOf, type SomeControls } from "../../../protocol/ledger/state/institutions/controls.ts";
import { eventually } from "../../../testkit/wait.ts";
import type { Suite } from "../api-clients-fixture.ts";

/** The controls that banks have set since the genesis of every chain, by BIC. */
export type Orders = Readonly<Record<string, SomeControls>>;

/** Returns what validators report of the banks, once these orders are in force. */
function policiesOf(genesis: Uint8Array, orders: Orders): BankPolicies {
  const { institutions }: Genesis = JSON.parse(Buffer.from(genesis).toString("utf8"));
  return new Map(
    institutions.map(({ bic, access, controls: first }) => {
      const controls = controlsOf({ controls: { ...first, ...orders[bic] } });
      return [bic, { controls, announced: [], lacksAccess: !hasCallers(access) }];
    }),
  );
}

/** Its Lease and its authority are in the first namespace. */
export function startModelledOperator(client: ApiClient, namespaces: readonly string[], orders: Orders = {}) {
  const stop = new AbortController();
  const { signal } = stop;
  const namespace = namespaces[0]!;
  const writes: string[] = [];
  const api: ApiClient = {
    ...client,
    request(request) {
      if (request.method !== "GET" && !/\/(leases|events)\b/.test(request.path)) writes.push(request.path);
      return client.request(request);
    },
  };
  const validators = createModelValidators((id) => operator.enqueue(id));
  const policies = new Map<string, BankPolicies>();
  const reconciles = new Map<string, number>();
  const countOf = (id: string) => reconciles.get(id) ?? 0;
  const operator = startOperator({
    api,
    clock,
    random: Math.random,
    scope: { kind: "namespaces", namespaces },
    metrics: createMetrics(),
    signal,
    identity: "operator-0",
    lease: { namespace, name: "operator" },
    uniqueId: randomUUID,
    platform: clusterPlatform("validator-swarm:1", "operators"),
    certificates: createCertificates({ api, clock, signal, secret: { namespace, name: "authority" } }),
    validators: {
      ...validators,
      follow(id, swarm) {
        reconciles.set(id, countOf(id) + 1);
        validators.follow(id, swarm);
      },
      provideGenesis(id, identity, genesis) {
        policies.set(id, policiesOf(genesis, orders));
        return validators.provideGenesis(id, identity, genesis);
      },
      policies: (id) => policies.get(id),
    },
    keys: {
      operator: async () => ({ kind: "ok", key: modelKey }),
      institutions: async () => ({ kind: "ok", keys: new Map() }),
    },
  });
  return {
    /** Returns the paths written to while the swarm is reconciled once from start to end. */
    async writesOfReconcile(id: string): Promise<readonly string[]> {
      const first = writes.length;
      // The start of the second proves that the first has ended.
      for (const count of [countOf(id) + 1, countOf(id) + 2]) {
        operator.enqueue(id);
        await eventually(() => {
          if (countOf(id) < count) throw new Error(`${id} is not reconciled`);
        });
      }
      return writes.slice(first);
    },
    async [Symbol.asyncDispose]() {
      stop.abort();
      await operator.done;
    },
  };
}

/** Serves Certificates, and gives each a Secret with its template's metadata, as cert-manager does. */
export async function startModelIssuer({ api, kubectl }: Suite, signal: AbortSignal): Promise<void> {
  const { group, version, plural, kind } = certificates;
  const texts = { type: "object", additionalProperties: { type: "string" } };
  const having = (properties: object) => ({ type: "object", properties, "x-kubernetes-preserve-unknown-fields": true });
  const spec = having({ secretTemplate: having({ labels: texts, annotations: texts }) });
  const schema = { openAPIV3Schema: having({ spec }) };
  const definition = {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.${group}` },
    spec: {
      group,
      scope: "Namespaced",
      names: { plural, kind },
      versions: [{ name: version, served: true, storage: true, schema }],
    },
  };
  await kubectl(["create", "-f", "-"], JSON.stringify(definition));
  await eventually(() => kubectl(["get", `${plural}.${group}`]));
  const authority = await makeAuthority("CN=bank");
  const { cert, key } = await issueCertificate(authority, "CN=anyone");
  const data = { "ca.crt": btoa(authority.cert), "tls.crt": btoa(cert), "tls.key": btoa(key) };
  const writer = createWriter({ api, fieldManager: "cert-manager", signal });
  // Otherwise the Secret of a Certificate's earlier version could be written last.
  const inTurn = createMutex();
  startListWatch({
    api,
    clock,
    random: Math.random,
    signal,
    selection: { kind: certificates, namespace: undefined },
    onChange(change) {
      if (change.kind === "deleted") return;
      const { secretName, secretTemplate } = Object(change.object["spec"]);
      const metadata = { ...secretTemplate, name: secretName, namespace: change.object.metadata.namespace };
      const secret = { apiVersion: "v1", kind: "Secret", metadata, type: "kubernetes.io/tls", data };
      void inTurn(() => writer.apply(secrets, secret, { force: true }));
    },
  });
}
