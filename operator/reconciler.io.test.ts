/** The quickstart from its creation to its deletion, over a real HTTP API. */
import { randomBytes, randomUUID } from "node:crypto";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { JsonObject } from "../devnet/api-server/json.ts";
import { statusError } from "../devnet/api-server/responses.ts";
import { readQuickstart } from "./api/testing/quickstart.ts";
import type { ValidatorSwarm } from "./api/validator-swarm.ts";
import { createServedChains } from "./apply/served-chains.ts";
import { clusterPlatform } from "./cluster/platform.ts";
import { startOperator } from "./controller.ts";
import { systemClock } from "./kube/clock.ts";
import { persistentVolumeClaims, pods, services, validatorSwarms } from "./kube/kinds.ts";
import { createMetrics } from "./kube/metrics.ts";
import { arrayAt, isRecord, type JsonRecord, numberAt, pathOf, textAt } from "./kube/object-types-and-accessors.ts";
import { createFixture, type Fixture } from "./kube/testing/fixture.ts";
import { mainContainer } from "./objects/containers.ts";
import { configAnnotation, seatLabel, swarmLabels } from "./objects/names.ts";
import { startModelKubelet } from "./testing/model-kubelet.ts";
import { createModelValidators, type ModelValidators, modelKey } from "./testing/model-validators.ts";

const namespace = "bank";
const firstImage = "validator-swarm:test";

function quickstart(): ValidatorSwarm {
  const swarm = readQuickstart();
  // The model runs no archiver, and these tests count validators' volumes.
  delete swarm.spec.archive;
  const withKey = <T>(each: T) => ({ ...each, key: randomBytes(32).toString("hex") });
  const institutions = swarm.spec.genesis.institutions.map(withKey);
  const delegate = swarm.spec.genesis.delegate && withKey(swarm.spec.genesis.delegate);
  const regions = swarm.spec.regions.map((region) => ({ ...region, weight: 2 }));
  const genesis = {
    ...swarm.spec.genesis,
    institutions,
    delegate,
  };
  const authority = { keySecretName: "quickstart-governance" };
  return {
    ...swarm,
    metadata: { name: "quickstart", namespace },
    spec: { ...swarm.spec, regions, genesis, authority },
  };
}

let fixture: Fixture;
let validators: ModelValidators;
const stop = new AbortController();
let kubelet: ReturnType<typeof startModelKubelet>;
let operator: ReturnType<typeof runOperator>;

function runOperator(image: string) {
  const own = new AbortController();
  const { enqueue, done } = startOperator({
    api: fixture.client("operator"),
    clock: systemClock,
    random: Math.random,
    scope: { kind: "namespaces", namespaces: [namespace] },
    metrics: createMetrics(),
    signal: own.signal,
    identity: randomUUID(),
    lease: { namespace, name: "operator" },
    uniqueId: () => randomUUID(),
    // The model validators take no certificates.
    platform: { ...clusterPlatform(image, "operators"), tlsSecret: () => undefined },
    validators,
    servedChains: createServedChains({ api: fixture.client("operator"), clock: systemClock, signal: own.signal }),
    keys: {
      operator: async ({ swarm }) => {
        if (swarm.metadata.name === "sick") throw new Error("unexpected failure");
        return { kind: "ok", key: modelKey };
      },
      institutions: async () => ({ kind: "ok", keys: new Map() }),
    },
  });
  function close() {
    own.abort();
    return done;
  }
  return { enqueue, close };
}

async function restartOperator(image = firstImage): Promise<void> {
  await operator.close();
  operator = runOperator(image);
}

beforeAll(async () => {
  fixture = await createFixture();
  validators = createModelValidators((key) => operator.enqueue(key));
  operator = runOperator(firstImage);
  kubelet = startModelKubelet(fixture.client("kubelet"), stop.signal);
});

afterAll(async () => {
  stop.abort();
  await Promise.all([operator.close(), kubelet.done]);
  await fixture[Symbol.asyncDispose]();
});

const key = `${namespace}/quickstart`;
const path = { resource: "validatorswarm.io/v1alpha1/validatorswarms", namespace, name: "quickstart" };
const read = (at: typeof path) => fixture.server.objects.get(at).body;
const list = (kind: typeof pods) =>
  fixture.server.objects.list(`${kind.group}/${kind.version}/${kind.plural}`, namespace);

/** Resolves as soon as the server's objects satisfy the condition. */
async function waitForObjects(wanted: () => boolean): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const recheck = () => {
    if (wanted()) resolve();
  };
  const unsubscribe = fixture.server.objects.onEntry(recheck);
  recheck();
  await promise;
  unsubscribe();
}

/** Resolves with the swarm, or with the Status that the server returns instead. */
async function waitForSwarm(wanted: (swarm: JsonRecord) => boolean): Promise<JsonRecord> {
  await waitForObjects(() => wanted(read(path)));
  return read(path);
}
const conditionOf = ({ status }: JsonRecord, type: string) =>
  arrayAt(status, "conditions").find((each) => textAt(each, "type") === type);
const isTrue = (swarm: JsonRecord, type: string) => textAt(conditionOf(swarm, type), "status") === "True";

async function create(value: ValidatorSwarm | JsonRecord, kind = validatorSwarms): Promise<void> {
  const answer = await fixture.api.request({
    method: "POST",
    path: pathOf(kind, namespace),
    body: { type: "application/json", value },
    signal: stop.signal,
    deadlineMs: 5_000,
  });
  expect(answer.kind, JSON.stringify(answer)).toBe("ok");
}

const change = (spec: JsonObject) => fixture.server.objects.merge(path, { spec }, "kubectl");

const voters = () => validators.set(key)?.members.map(({ id }) => id) ?? [];
const uids = () => list(pods).map(({ metadata }) => `${textAt(metadata, "name")} ${textAt(metadata, "uid")}`);

describe("a new swarm", () => {
  test("that causes an internal error reports it and blocks no other swarm", async () => {
    await create({ ...quickstart(), metadata: { name: "sick", namespace } });
    const status = () => JSON.stringify(read({ ...path, name: "sick" })["status"]);
    await waitForObjects(() => status()?.includes("InternalError"));
    expect(status()).toContain("A bug in the operator prevents its work on this swarm: unexpected failure.");
  });

  test("with an invalid genesis reports why, and proceeds once it is corrected", async () => {
    const right = quickstart();
    const { genesis } = right.spec;
    const accounts = genesis.accounts.map((account, i) => (i === 0 ? { ...account, currency: "JPY" } : account));
    const wrong = accounts.map((account, i) => (i === 0 ? { ...account, balance: "10.50" } : account));
    const invalid = { ...right, spec: { ...right.spec, genesis: { ...genesis, accounts: wrong } } };
    fixture.server.objects.create(path, JSON.parse(JSON.stringify(invalid)), "kubectl");
    await waitForSwarm((each) => JSON.stringify(each).includes("more decimals than its currency"));
    change({ genesis: JSON.parse(JSON.stringify(genesis)) });
    await waitForSwarm((each) => textAt(each["status"], "chainId") !== "");
  });

  test("is brought up: one pod and one volume for each seat, one genesis, and no false failure", async () => {
    const swarm = await waitForSwarm((each) => isTrue(each, "Ready"));
    expect(list(pods)).toHaveLength(4);
    expect(list(persistentVolumeClaims)).toHaveLength(4);
    expect(validators.set(`${namespace}/quickstart`)?.members).toHaveLength(4);
    expect(conditionOf(swarm, "Stalled")).toBeUndefined();
    await waitForSwarm((each) => textAt(conditionOf(each, "Reconciling"), "reason") === "Reconciled");
    expect(textAt(swarm["status"], "chainId")).toMatch(/^[0-9a-f]{64}$/);
    // The NetworkPolicy comes before the first pod, because the namespace may deny traffic by default.
    const made = fixture.server.objects.history().map(({ entry }) => entry.resource.id);
    expect(made.find((resource) => /networkpolicies|pods$/.test(resource))).toMatch(/networkpolicies$/);
  });

  test("blocks another swarm whose object names collide with its own, until it is deleted", async () => {
    const first = { ...path, name: "quickstart-peers" };
    const second = { ...path, name: `${first.name}-gateway` };
    const spec = { ...quickstart().spec, paused: true };
    for (const { name } of [first, second]) await create({ ...quickstart(), metadata: { name, namespace }, spec });
    const status = () => JSON.stringify(read(second)["status"]);
    await waitForObjects(() => status()?.includes("already has objects with the names that this swarm needs"));
    fixture.server.objects.remove(first);
    await waitForObjects(() => status().includes("Paused"));
    fixture.server.objects.remove(second);
  });

  test("does not interfere with a swarm whose name and region concatenate to the same string", async () => {
    const name = "quickstart-eu";
    const { spec } = quickstart();
    // The names collide with those of quickstart in eu-west and eu-north.
    const regions = spec.regions.map((region, i) => ({ ...region, name: ["west", "north", "south", "east"][i] ?? "" }));
    const consensus = { ...spec.consensus, coverage: {} };
    await create({ ...quickstart(), metadata: { name, namespace }, spec: { ...spec, regions, consensus } });
    const at = { ...path, name };
    await waitForObjects(() => isTrue(read(at), "Ready"));
    fixture.server.objects.remove(at);
    await waitForObjects(() => textAt(read(at), "kind") === "Status");
    // The volumes are kept, and this server has no garbage collector.
    for (const resource of ["/v1/persistentvolumeclaims", "apps/v1/deployments"])
      for (const { metadata } of fixture.server.objects.list(resource, namespace)) {
        const left = textAt(metadata, "name");
        if (/^quickstart-eu-(-|gateway)/.test(left)) fixture.server.objects.remove({ resource, namespace, name: left });
      }
  });
});

describe("a running swarm", () => {
  test("grows to seven seats and shrinks to four, the power of every region unchanged", async () => {
    for (const replicas of [7, 4]) {
      change({ replicas });
      await waitForSwarm((each) => isTrue(each, "Ready") && isObserved(each) && list(pods).length === replicas);
      await waitForObjects(() => list(persistentVolumeClaims).length === replicas);
      expect(voters()).toHaveLength(replicas);
      const powers = Map.groupBy(validators.set(key)?.members ?? [], ({ region }) => region);
      for (const members of powers.values()) expect(members.reduce((sum, { power }) => sum + power, 0)).toBe(2);
    }
  });

  test("adds and removes a region and relabels its pods without a restart", async () => {
    const before = uids();
    const { regions } = quickstart().spec;
    const north = { name: "north", weight: 2, nodeSelector: { pool: "north" } };
    const apply = (all: readonly object[]) =>
      change({
        replicas: all.length,
        regions: JSON.parse(JSON.stringify(all)),
        disruption: { allowSettlementPause: true },
      });
    apply([...regions, north]);
    await waitForSwarm((each) => isTrue(each, "Ready") && isObserved(each) && list(pods).length === 5);
    expect(uids()).toEqual(expect.arrayContaining(before));

    const team = () => list(pods).map(({ metadata }) => textAt(isRecord(metadata) ? metadata["labels"] : {}, "team"));
    change({ podTemplate: { labels: { team: "payments" } } });
    await waitForObjects(() => team().every((each) => each === "payments"));
    change({ podTemplate: { labels: { team: null } } });
    await waitForObjects(() => team().every((each) => each === ""));

    // This server cannot resize pods in place, so they are restarted one at a time.
    const cpu = () =>
      JSON.stringify(list(pods).map(({ spec }) => arrayAt(spec, "containers"))).split('"cpu":"2"').length;
    change({ podTemplate: { resources: { requests: { cpu: "2" } } } });
    await waitForObjects(() => cpu() === 6);
    await waitForSwarm((each) => isTrue(each, "Ready") && isObserved(each));
    const after = uids();

    // The pod is lost while its power moves away, and has to come back in its former region.
    const selectorOf = () =>
      list(pods).flatMap(({ metadata, spec }) =>
        textAt(metadata, "name") === "quickstart-north-0-g1" && isRecord(spec) ? [spec["nodeSelector"]] : [],
      );
    const made: unknown[] = [];
    const unsubscribe = fixture.server.objects.onEntry(() => made.push(...selectorOf()));
    apply(regions);
    fixture.server.objects.remove({ resource: "/v1/pods", namespace, name: "quickstart-north-0-g1" });
    await waitForSwarm((each) => isTrue(each, "Ready") && isObserved(each) && list(pods).length === 4);
    unsubscribe();
    for (const selector of made) expect(selector).toMatchObject({ pool: "north" });
    expect(uids()).toEqual(after.filter((each) => !each.startsWith("quickstart-north")));
  });

  test("reports a quota rejection verbatim until the write is accepted", async () => {
    const rejection = "pods is forbidden: exceeded quota: small, requested: pods=1, used: pods=4, limited: pods=4";
    const explanation = { resource: "/v1/configmaps", namespace, name: "quickstart-explain" };
    const isExplained = () => JSON.stringify(read(explanation)["data"]).includes(rejection);
    const progressing = (swarm: JsonRecord) => conditionOf(swarm, "Reconciling");
    const isReported = (swarm: JsonRecord) => textAt(progressing(swarm), "message").includes(rejection);
    fixture.server.admission(({ resource }) =>
      resource === "/v1/pods" ? statusError(403, "Forbidden", rejection) : undefined,
    );
    change({ replicas: 5 });
    expect(progressing(await waitForSwarm(isReported))).toMatchObject({ status: "True", reason: "Refused" });
    await waitForSwarm((each) => textAt(conditionOf(each, "ValidatorsRunning"), "message").includes(rejection));
    await waitForObjects(isExplained);
    fixture.server.admission(() => undefined);
    await waitForSwarm((each) => isTrue(each, "Ready") && list(pods).length === 5 && !isReported(each));
    await waitForObjects(() => !isExplained());
    change({ replicas: 4 });
    await waitForSwarm((each) => isTrue(each, "Ready") && isObserved(each) && list(pods).length === 4);
  });
});

test("a webhook for volumes that is down is quoted, and a lost pod comes back meanwhile", async () => {
  const failure = 'Internal error occurred: failed calling webhook "volumes.example.org"';
  fixture.server.admission(({ resource }) =>
    resource === "/v1/persistentvolumeclaims" ? statusError(500, "InternalError", failure) : undefined,
  );
  change({ replicas: 5 });
  await waitForSwarm((each) => JSON.stringify(each["status"]).includes("failed calling webhook"));
  const before = uids();
  fixture.server.objects.remove({ resource: "/v1/pods", namespace, name: "quickstart-us-east-0-g1" });
  await waitForObjects(() => uids().some((each) => !before.includes(each)));
  change({ replicas: 4 });
  fixture.server.admission(() => undefined);
  await waitForSwarm((each) => isTrue(each, "Ready") && isObserved(each) && list(pods).length === 4);
});

describe("a swarm that is reached from outside", () => {
  test("exposes its seats as long as the spec asks for it", async () => {
    const exposed = () => list(services).filter(({ metadata }) => JSON.stringify(metadata).includes(seatLabel));
    change({ exposure: { type: "NodePort" } });
    await waitForObjects(() => exposed().length === 4);
    change({ exposure: { type: "ClusterIP" } });
    await waitForObjects(() => exposed().length === 0);
  });

  test("removes an annotation from the gateway Service once the spec drops it", async () => {
    const name = "cloud.example/scheme";
    const service = { resource: "/v1/services", namespace, name: "quickstart-gateway" };
    const isThere = () => annotationOf(read(service), name) === "internal";
    change({ gateway: { service: { annotations: { [name]: "internal" } } } });
    await waitForObjects(isThere);
    change({ gateway: { service: { annotations: { [name]: null } } } });
    await waitForObjects(() => !isThere());
  });

  test("leaves gateway replicas to an external scaler and keeps reconciling", async () => {
    const resource = "apps/v1/deployments";
    const gateways = { resource, namespace, name: "quickstart-gateway" };
    const replicas = () => numberAt(read(gateways)["spec"], "replicas");
    await waitForObjects(() => replicas() === 1);
    fixture.server.objects.merge(gateways, { spec: { replicas: 3 } }, "autoscaler");
    // Every region has a single seat, whose restart leaves the region without a vote.
    change({ disruption: { allowSettlementPause: true }, image: "validator-swarm:next" });
    await waitForSwarm((each) => isTrue(each, "Ready") && isObserved(each) && list(pods).every(isNext));
    await waitForObjects(() => JSON.stringify(read(gateways)).includes("validator-swarm:next"));
    expect(replicas()).toBe(3);

    const countPatches = () =>
      fixture.server.requests.filter(({ verb, path }) => verb === "patch" && path.endsWith("/quickstart-gateway"))
        .length;
    // An edit of the spec would not do: workloads record its generation.
    const runReconciles = async (count: number) => {
      for (let i = 0; i < count; i += 1) {
        fixture.server.objects.remove({ resource: "/v1/services", namespace, name: "quickstart" });
        await waitForObjects(() => list(services).some(({ metadata }) => textAt(metadata, "name") === "quickstart"));
      }
    };
    // Replicas are applied once more after the Deployment has changed.
    await waitForObjects(() => isObserved(read(gateways)));
    await runReconciles(2);
    const before = countPatches();
    await runReconciles(3);
    expect(countPatches()).toBe(before);
  });
});

describe("a changed swarm", () => {
  test("recovers soon after a nonexistent image is corrected", async () => {
    change({ image: "validator-swarm:missing", disruption: { allowSettlementPause: true } });
    await waitForSwarm((each) => JSON.stringify(each["status"]).includes("UpdatedPodNotVoting"));
    const gateways = { resource: "apps/v1/deployments", namespace, name: "quickstart-gateway" };
    expect(JSON.stringify(read(gateways))).toContain("validator-swarm:next");
    change({ image: "validator-swarm:next" });
    await waitForSwarm((each) => isTrue(each, "Ready") && isObserved(each) && list(pods).every(isNext));
  });

  test("is not current for a new spec before its objects are written", async () => {
    const reasonOf = (swarm: JsonRecord) => textAt(conditionOf(swarm, "Reconciling"), "reason");
    await waitForSwarm((each) => reasonOf(each) === "Reconciled");
    const reasons: string[] = [];
    const unsubscribe = fixture.server.objects.onEntry(
      () => isObserved(read(path)) && reasons.push(reasonOf(read(path))),
    );
    change({ gateway: { service: { annotations: { changed: "yes" } } } });
    await waitForSwarm((each) => isObserved(each) && reasonOf(each) === "Reconciled");
    unsubscribe();
    expect(reasons[0]).toBe("Applying");
  });

  test("is not current for a new operator that has not met its refusal yet", async () => {
    const reasonOf = (swarm: JsonRecord) => textAt(conditionOf(swarm, "Reconciling"), "reason");
    fixture.server.admission(({ resource }) =>
      resource === "/v1/services" ? statusError(403, "Forbidden", "denied by policy") : undefined,
    );
    change({ gateway: { service: { annotations: { changed: "again" } } } });
    const refused = await waitForSwarm((each) => reasonOf(each) === "GatewaysRefused");
    expect(textAt(conditionOf(refused, "GatewaysAvailable"), "message")).toContain("denied by policy");
    const reasons: string[] = [];
    const unsubscribe = fixture.server.objects.onEntry(() => reasons.push(reasonOf(read(path))));
    await restartOperator();
    await waitForSwarm((each) => reasonOf(each) !== "GatewaysRefused");
    await waitForSwarm((each) => reasonOf(each) === "GatewaysRefused");
    unsubscribe();
    expect(reasons).not.toContain("Reconciled");
    fixture.server.admission(() => undefined);
    await waitForSwarm((each) => reasonOf(each) === "Reconciled");
  });

  test("has its gateways read a changed configuration at once", async () => {
    const name = "quickstart-gateway-0";
    const request = { signal: stop.signal, deadlineMs: 5_000 };
    const metadata = { name, labels: swarmLabels("quickstart", "gateway") };
    const value = { apiVersion: "v1", kind: "Pod", metadata, spec: { containers: [{ name: "gateway", image: "a" }] } };
    await create(value, pods);
    const config = () => annotationOf(read({ resource: "/v1/pods", namespace, name }), configAnnotation);
    await waitForObjects(() => config() !== "");
    const first = config();
    change({ replicas: 5 });
    await waitForObjects(() => config() !== first);
    await fixture.api.request({ method: "DELETE", path: pathOf(pods, namespace, name), ...request });
    change({ replicas: 4 });
    await waitForSwarm((each) => isTrue(each, "Ready") && isObserved(each) && list(pods).length === 4);
  });

  test("lets its volumes grow, their keys still recorded", async () => {
    change({ storage: { size: "30Gi" } });
    const grown = ({ spec, metadata }: JsonRecord) =>
      JSON.stringify(spec).includes('"storage":"30Gi"') && JSON.stringify(metadata).includes("/bls-key");
    await waitForObjects(() => list(persistentVolumeClaims).every(grown));
  });

  test("gives a seat whose volume is lost to a new identity, and never uses the old name again", async () => {
    const lost = "quickstart-eu-west-0-g1";
    const resource = "/v1/persistentvolumeclaims";
    // The process on the volume notices the loss and stops voting.
    validators.silence(key, lost);
    fixture.server.objects.merge({ resource, namespace, name: lost }, { status: { phase: "Lost" } }, "provisioner");
    await waitForSwarm((each) => isTrue(each, "Ready") && identities(each).includes("quickstart-eu-west-0-g2"));
    const names = () =>
      [...list(pods), ...list(persistentVolumeClaims)].map(({ metadata }) => textAt(metadata, "name"));
    await waitForObjects(() => !names().includes(lost));
    expect(names()).toHaveLength(8);
  });
});

test.each([
  ["is paused", { paused: true }, { paused: false }],
  [
    "has an invalid spec",
    { exposure: { announce: [{ seat: "none", host: "a.example" }] } },
    { exposure: { announce: [] } },
  ],
  ["may create no pod", {}, {}],
])("deleted pods all go while their swarm %s", async (_, spec, restored) => {
  fixture.server.admission(({ resource }, body) =>
    resource === "/v1/pods" && body["kind"] === "Pod" ? statusError(403, "Forbidden", "exceeded quota") : undefined,
  );
  change(spec);
  await waitForSwarm(isObserved);
  for (const name of list(pods).map(({ metadata }) => textAt(metadata, "name"))) {
    fixture.server.objects.remove({ resource: "/v1/pods", namespace, name });
    await waitForObjects(() => !uids().some((each) => each.startsWith(name)));
  }
  fixture.server.admission(() => undefined);
  change(restored);
  await waitForSwarm((each) => isTrue(each, "Ready") && isObserved(each) && list(pods).length === 4);
});

describe("a swarm that loses objects", () => {
  test("recreates a lost pod of the previous revision only from its revision record", async () => {
    const maps = { resource: "/v1/configmaps", namespace };
    const imageOf = (seat: string) =>
      list(pods).flatMap(({ metadata, spec }) =>
        textAt(metadata, "name") === seat ? [textAt(mainContainer({ metadata, spec }), "image")] : [],
      );
    const lose = async (pod: string) => {
      const { metadata } = read({ resource: "/v1/pods", namespace, name: pod });
      fixture.server.objects.remove({ resource: "/v1/pods", namespace, name: pod });
      await waitForObjects(() => !JSON.stringify(list(pods)).includes(`"${textAt(metadata, "uid")}"`));
    };
    const records = () =>
      fixture.server.objects
        .list(maps.resource, namespace)
        .map(({ metadata }) => textAt(metadata, "name"))
        .filter((name) => name.startsWith("quickstart-revision-"));
    await waitForObjects(() => records().length === 1);
    const [former = ""] = records();
    change({ rollout: { strategy: "BlueGreen" }, image: "validator-swarm:third" });
    await waitForObjects(() => list(pods).length === 8);
    const gateways = () =>
      fixture.server.objects
        .list("apps/v1/deployments", namespace)
        .map(({ metadata, spec }) => `${textAt(metadata, "name")} ${/validator-swarm:\w+/.exec(JSON.stringify(spec))}`);
    // The gateways that take payments stay, with one of the new release beside them.
    const beside = ["quickstart-gateway validator-swarm:next", "quickstart-gateway-green validator-swarm:third"];
    await waitForObjects(() => gateways().length === 2);
    expect(gateways().sort()).toEqual(beside);
    await lose("quickstart-us-east-0-g1");
    await waitForObjects(() => imageOf("quickstart-us-east-0-g1")[0] === "validator-swarm:next");

    fixture.server.objects.remove({ ...maps, name: former });
    await lose("quickstart-eu-north-0-g1");
    await waitForSwarm((each) => JSON.stringify(each["status"]).includes(`ConfigMap ${former}`));
    expect(imageOf("quickstart-eu-north-0-g1")).toEqual([]);
    // The spec asks for the revision again, and so describes it.
    change({ image: "validator-swarm:next" });
    await waitForObjects(() => imageOf("quickstart-eu-north-0-g1")[0] === "validator-swarm:next");
    await waitForObjects(() => [pods, persistentVolumeClaims].every((kind) => list(kind).length === 4));
    await waitForObjects(() => gateways().length === 1);
    expect(gateways()).toEqual(beside.slice(0, 1));
  });

  test("is deleted pod by pod with its volumes retained, even if its spec is unsatisfiable", async () => {
    const [name, labels] = ["data-quickstart-writer-0", swarmLabels("quickstart", "netting-writer")];
    const claim = { metadata: { name, namespace, labels }, spec: {} };
    fixture.server.objects.create({ resource: "/v1/persistentvolumeclaims", namespace, name }, claim, "controller");
    change({ exposure: { announce: [{ seat: "unknown", host: "seat.example.org" }] } });
    await waitForSwarm((each) => JSON.stringify(each["status"]).includes("No seat can be named unknown"));
    fixture.server.objects.remove(path);
    await waitForSwarm((each) => textAt(each, "kind") === "Status");
    expect(list(pods)).toHaveLength(0);
    expect(list(persistentVolumeClaims)).toHaveLength(5);
    expect(JSON.stringify(fixture.server.objects.list("/v1/configmaps", namespace))).toContain("delete the swarm");
  });

  test("when recreated, resumes the retained chain and reports where the spec differs from its genesis", async () => {
    await restartOperator("validator-swarm:upgraded");
    const again = quickstart();
    const { genesis } = again.spec;
    const accounts = genesis.accounts.map((account) => ({ ...account, balance: "7777.00" }));
    await create({ ...again, spec: { ...again.spec, genesis: { ...genesis, accounts } } });
    const matches = (swarm: JsonRecord) => conditionOf(swarm, "GenesisMatches");
    const swarm = await waitForSwarm((each) => textAt(matches(each), "status") === "False");
    const message = textAt(matches(swarm), "message");
    expect(message).toContain("Volumes of a former swarm quickstart were kept, and its chain continues.");
    expect(message).toContain("account QSWADEFFXXX EUR");
  });

  test("keeps the release that last ran on its volumes, although the operator has been upgraded", async () => {
    await waitForObjects(() => list(pods).length > 0);
    expect(list(pods).map((pod) => textAt(mainContainer(pod), "image"))).toContain("validator-swarm:next");
  });
});

test("a chain that is founded anew under a swarm's name gets no gateways until an administrator agrees", async () => {
  const { objects } = fixture.server;
  const at = (resource: string, name: string) => ({ resource, namespace, name });
  const [swarm, gateways] = [at(path.resource, "pay"), at("apps/v1/deployments", "pay-gateway")];
  const record = at("/v1/configmaps", "pay-served-chains");
  const exists = (each: typeof path) => textAt(read(each), "kind") !== "Status";
  const chainId = () => textAt(read(swarm)["status"], "chainId");
  const { spec, ...rest } = quickstart();
  const storage = { ...spec.storage, retainPolicy: "Delete" } as const;
  const manifest = { ...rest, metadata: { name: "pay", namespace }, spec: { ...spec, storage } };
  objects.create(at("/v1/secrets", "pay-institutions"), { metadata: { name: "pay-institutions", namespace } }, "admin");
  await create(manifest);
  await waitForObjects(() => exists(gateways));
  const first = chainId();

  // This is what `kubectl delete --cascade=orphan` does.
  await operator.close();
  objects.merge(gateways, { metadata: { ownerReferences: null } }, "collector");
  objects.remove(swarm);
  operator = runOperator(firstImage);
  await waitForObjects(() => !exists(swarm));
  expect(exists(gateways)).toBe(true);
  await create(manifest);
  await waitForObjects(() => chainId() !== "");
  expect(exists(gateways)).toBe(false);
  const advice = "kubectl delete configmap pay-served-chains -n bank";
  await waitForObjects(() => JSON.stringify(read(swarm)["status"]).includes(advice));
  expect([exists(gateways), textAt(read(record)["data"], "servedChains")]).toEqual([false, first]);

  objects.remove(record);
  await waitForObjects(() => exists(gateways));
  expect(chainId()).not.toBe(first);
  expect(textAt(read(record)["data"], "servedChains")).toBe(chainId());
});

const isNext = ({ spec }: JsonRecord) => JSON.stringify(spec).includes("validator-swarm:next");
const isObserved = ({ metadata, status }: JsonRecord) =>
  numberAt(status, "observedGeneration") === numberAt(metadata, "generation");
const identities = ({ status }: JsonRecord) => arrayAt(status, "seats").map((seat) => textAt(seat, "identity"));
const annotationOf = ({ metadata }: JsonRecord, name: string) =>
  textAt(isRecord(metadata) ? metadata["annotations"] : undefined, name);
