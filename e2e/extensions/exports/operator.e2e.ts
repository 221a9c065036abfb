/** The life of an entry of `spec.exports`, with mutual TLS inside the swarm and Secrets as CloudNativePG writes them. */
import { beforeAll, expect } from "vitest";
import { bundlePrograms } from "../../../devnet/devnet.ts";
import { type EmbeddedCluster, openEmbeddedCluster } from "../../../devnet/embedded-cluster.ts";
import type { ValidatorSwarmStatus } from "../../../operator/api/status.ts";
import { pods, secrets, validatorSwarms } from "../../../operator/kube/kinds.ts";
import { type Kind, pathOf, type StoredObject } from "../../../operator/kube/object-types-and-accessors.ts";
import { componentOf } from "../../../operator/objects/names.ts";
import { portAddress } from "../../../operator/objects/pod.ts";
import { scenario, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { type PostgresServer, startPostgres } from "../../../testkit/servers/postgres.ts";
import { quickstart } from "../../faults/rollouts/harness.ts";

const directory = useLogDirectory("exports-operator-");
const defer = useCleanup();
const portBase = 26_800;
const patience = { timeout: 180_000, interval: 250 };
let cluster: EmbeddedCluster;
let postgres: PostgresServer;

async function call(method: "GET" | "POST" | "PATCH", kind: Kind, name?: string, value?: object) {
  const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
  const answer = await cluster.api("person").request({
    method,
    path: pathOf(kind, cluster.namespace, name),
    ...(value && { body: { type, value } }),
    signal: new AbortController().signal,
    deadlineMs: 30_000,
  });
  if (answer.kind === "failed") throw new Error(answer.failure.message);
  return answer.body;
}

const status = async () => (await call("GET", validatorSwarms, "quickstart"))["status"] as ValidatorSwarmStatus;
const expectExport = (expected: object) =>
  expect.poll(async () => (await status()).exports, patience).toMatchObject([expected]);
const setExports = (exports: readonly object[]) => call("PATCH", validatorSwarms, "quickstart", { spec: { exports } });
const createSecret = (name: string, stringData: object) =>
  call("POST", secrets, undefined, { apiVersion: "v1", kind: "Secret", metadata: { name }, stringData });
const podsOf = async (component: string) =>
  ((await call("GET", pods))["items"] as StoredObject[]).filter((pod) => componentOf(pod) === component);
const validatorUids = async () => (await podsOf("validator")).map(({ metadata }) => metadata.uid);

beforeAll(async () => {
  postgres = await startPostgres(portBase - 1);
  defer(postgres.close);
  const programs = await bundlePrograms(`${directory}/programs`);
  const opened = await openEmbeddedCluster({
    directory,
    portBase,
    programs,
    direct: true,
    secured: true,
    onProblem() {},
  });
  if (opened.kind === "failed") throw new Error(opened.reason);
  ({ cluster } = opened);
  defer(cluster.close);
  await call("POST", validatorSwarms, undefined, {
    ...quickstart,
    spec: { ...quickstart.spec, gateway: { replicas: 0 } },
  });
});

scenario("an export added to a running swarm names its missing credential, then catches up", async () => {
  await expect.poll(async () => (await status()).archive?.state, patience).toBe("Current");
  const before = await validatorUids();
  await createSecret("books-ca", { "ca.crt": postgres.secret["ca.crt"] });
  await setExports([{ name: "books", postgres: {}, credentialsSecret: "books-app", caSecret: "books-ca" }]);
  await expectExport({ state: "Stopped", message: expect.stringContaining("uri") });
  await createSecret("books-app", { uri: postgres.secret.uri });
  await expectExport({ name: "books", state: "Current" });
  expect(await postgres.query("select from swarm.balances")).toHaveLength(quickstart.spec.genesis.accounts.length);
  const metrics = await fetch(`http://${portAddress((await podsOf("exporter"))[0]!, "metrics")}/metrics`);
  expect(await metrics.text()).toMatch(/^swarm_exporter_lag_seconds\{export="books"\} \d/m);
  expect(await validatorUids()).toEqual(before);
});

scenario("the status follows a crash of the database, and has no password", async () => {
  await postgres.crash();
  await expectExport({ state: "Stopped", reason: "SinkUnavailable" });
  expect(JSON.stringify(await status())).not.toContain(new URL(postgres.secret.uri).password);
  await postgres.start();
  await expectExport({ state: "Current" });
});

scenario("removing the export removes its pod and status, and leaves the books", async () => {
  await setExports([]);
  await expect
    .poll(async () => [await podsOf("exporter"), (await status()).exports], patience)
    .toEqual([[], undefined]);
  expect(await postgres.query("select from swarm.balances")).not.toEqual([]);
});
