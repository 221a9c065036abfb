/** A kubelet with an API server and a directory of its own. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { systemClock } from "../../../operator/kube/clock.ts";
import { configMaps, persistentVolumeClaims, pods, validatorSwarms } from "../../../operator/kube/kinds.ts";
import {
  apiVersionOf,
  type JsonRecord,
  type Kind,
  readObject,
  type StoredObject,
} from "../../../operator/kube/object-types-and-accessors.ts";
import { createFixture, type Fixture } from "../../../operator/kube/testing/fixture.ts";
import type { ObjectPath } from "../../../testkit/api-server/backend.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import { createAddresses } from "../../addresses.ts";
import type { JsonObject } from "../../api-server/json.ts";
import { createLinks, type Links } from "../../links/links.ts";
import { killOrphans } from "../../pid-files.ts";
import { openPortAllocator, type PortAllocator } from "../../port-allocator.ts";
import { kubeletLayout } from "../directory-layout.ts";
import { sourcesImage } from "../images.ts";
import { type Kubelet, startKubelet } from "../kubelet.ts";
import { isReady } from "../pod/status.ts";

export interface KubeletFixture {
  readonly fixture: Fixture;
  readonly directory: string;
  readonly ports: PortAllocator;
  readonly links: Links;
  readonly problems: readonly string[];
  readonly start: (options?: { readonly backoffMs?: number }) => Promise<Kubelet>;
  readonly put: (kind: Kind, object: JsonObject) => void;
  readonly patch: (kind: Kind, name: string, patch: JsonObject) => void;
  /** A pod gets its grace period only if the deletion is `graceful`. */
  readonly remove: (kind: Kind, name: string, options?: { readonly graceful: boolean }) => void;
  readonly get: (kind: Kind, name: string) => StoredObject | undefined;
  /** Resolves with the object's first matching state, now or later; undefined stands for a deleted object. */
  readonly waitFor: (
    kind: Kind,
    name: string,
    fits: (object: StoredObject | undefined) => boolean,
  ) => Promise<StoredObject | undefined>;
  /** Creates a swarm of one region, and a pod with its claim and configuration. */
  readonly createMember: (name: string, options?: MemberOptions) => Promise<number>;
  /** Starts a kubelet, creates the member, and waits until its pod is ready. */
  startWithMember(name: string, options?: MemberOptions): Promise<Kubelet>;
  readonly [Symbol.asyncDispose]: () => Promise<void>;
}

export interface MemberOptions {
  readonly config?: JsonObject;
  readonly spec?: JsonObject;
  readonly container?: JsonObject;
  readonly metadata?: JsonObject;
}

const program = join(import.meta.dirname, "fake-validator.ts");

const pathOf = (kind: Kind, name: string): ObjectPath => ({
  resource: `${kind.group}/${kind.version}/${kind.plural}`,
  namespace: kind.namespaced ? "default" : undefined,
  name,
});

export async function createKubeletFixture(): Promise<KubeletFixture> {
  const fixture = await createFixture();
  const { objects } = fixture.server;
  const directory = mkdtempSync(join(tmpdir(), "kubelet-"));
  const { base, release: releasePorts } = await reservePorts();
  const ports = openPortAllocator({ file: join(directory, "ports.json"), base });
  const addresses = createAddresses(ports);
  const links = createLinks();
  const problems: string[] = [];
  const kubelets: Kubelet[] = [];

  const get = (kind: Kind, name: string) => readObject(kind, objects.get(pathOf(kind, name)).body);
  const put = (kind: Kind, object: JsonObject) => {
    const metadata = object["metadata"] as JsonObject;
    const complete = { apiVersion: apiVersionOf(kind), kind: kind.kind, ...object };
    const { status, body } = objects.create(pathOf(kind, String(metadata["name"])), complete, "test");
    if (status !== 201) throw new Error(JSON.stringify(body));
  };

  const waitFor: KubeletFixture["waitFor"] = (kind, name, matches) => {
    const { promise, resolve } = Promise.withResolvers<StoredObject | undefined>();
    const check = () => {
      const found = get(kind, name);
      if (matches(found)) resolve(found);
    };
    const stop = objects.onEntry(check);
    check();
    return promise.finally(stop);
  };

  return {
    fixture,
    directory,
    ports,
    links,
    problems,
    put,
    get,
    waitFor,
    patch: (kind, name, patch) => void objects.merge(pathOf(kind, name), patch, "test"),
    remove: (kind, name, options) => void objects.remove(pathOf(kind, name), options),
    async start({ backoffMs = 20 } = {}) {
      await killOrphans(kubeletLayout(directory).run);
      const kubelet = await startKubelet({
        api: fixture.client("kubelet"),
        clock: systemClock,
        random: Math.random,
        directory,
        namespaces: ["default"],
        programs: { validator: program, gateway: program },
        addresses,
        links,
        onProblem: (message) => problems.push(message),
        backoff: { initialMs: backoffMs, maxMs: 5 * backoffMs, healthyMs: 60_000 },
      });
      kubelets.push(kubelet);
      return kubelet;
    },
    async createMember(name, { config = {}, spec = {}, container = {}, metadata = {} } = {}) {
      const port = ports.port(`${name} metrics`);
      if (!get(validatorSwarms, "quick"))
        put(validatorSwarms, { metadata: { name: "quick" }, spec: { regions: [{ name: "eu-west" }] } });
      if (!get(persistentVolumeClaims, name))
        put(persistentVolumeClaims, { metadata: { name, labels: labelsOf(name) }, ...newClaim });
      const data = { "config.json": JSON.stringify({ dataDir: "var/lib/validator", port, ...config }) };
      if (!get(configMaps, name)) put(configMaps, { metadata: { name }, data });
      put(pods, {
        metadata: { name, labels: labelsOf(name), ...metadata },
        spec: { ...podSpec(name, port, container, ports), ...spec },
      });
      return port;
    },
    async startWithMember(this: KubeletFixture, name, options) {
      const kubelet = await this.start();
      await this.createMember(name, options);
      await waitFor(pods, name, ready);
      return kubelet;
    },
    async [Symbol.asyncDispose]() {
      for (const kubelet of kubelets) await kubelet.close(2_000);
      await links.close();
      releasePorts();
      await fixture[Symbol.asyncDispose]();
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

/** The status is the one that API servers give every new claim. */
const newClaim = {
  spec: { accessModes: ["ReadWriteOncePod"], resources: { requests: { storage: "1Gi" } } },
  status: { phase: "Pending" },
};

export const labelsOf = (name: string) => ({
  "app.kubernetes.io/instance": "quick",
  "app.kubernetes.io/component": "validator",
  "validatorswarm.io/seat": name.replace("quick-", ""),
});

function podSpec(name: string, port: number, container: JsonObject, ports: PortAllocator): JsonObject {
  return {
    nodeSelector: { "topology.kubernetes.io/region": "eu-west" },
    restartPolicy: "Always",
    terminationGracePeriodSeconds: 5,
    containers: [
      {
        name: "validator",
        image: sourcesImage,
        args: ["--config", "/etc/validator/config.json"],
        ports: [
          { name: "p2p", containerPort: ports.port(`${name} p2p`) },
          { name: "metrics", containerPort: port },
        ],
        volumeMounts: [
          { name: "data", mountPath: "/var/lib/validator" },
          { name: "config", mountPath: "/etc/validator", readOnly: true },
        ],
        readinessProbe: { httpGet: { path: "/readyz", port: "metrics" }, periodSeconds: 1, failureThreshold: 1 },
        ...container,
      },
    ],
    volumes: [
      { name: "data", persistentVolumeClaim: { claimName: name } },
      { name: "config", configMap: { name } },
    ],
  };
}

export const ready = (pod: StoredObject | undefined) => isReady(pod?.["status"]);

export const statusOf = (object: StoredObject | undefined): JsonRecord => (object?.["status"] ?? {}) as JsonRecord;
