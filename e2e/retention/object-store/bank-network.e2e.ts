/** A swarm in a bank's network: a private authority, a proxy as the only way out, and no static keys. */
import { once } from "node:events";
import { get } from "node:https";
import { join } from "node:path";
import { expect } from "vitest";
import { devnetJwks } from "../../../devnet/kubelet/service-account-tokens.ts";
import { startWebhookServer } from "../../../gateway/testing/webhook-server.ts";
import { issueCertificate, makeAuthority } from "../../../lib/testing/certificates.ts";
import { configMaps, pods, secrets } from "../../../operator/kube/kinds.ts";
import { institutionKeys } from "../../../operator/objects/names.ts";
import { lazy, scenario, step, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { startBankNetwork } from "../../../testkit/servers/bank-network.ts";
import { takeCheckpoint } from "../../../testkit/swarm/checkpoints.ts";
import { frankfurt, singapore, stockholm } from "../../../testkit/swarm/manifests.ts";
import { objectsOf } from "../../../testkit/swarm/objects.ts";
import { type Swarm, startSwarm } from "../../../testkit/swarm/swarm.ts";
import { eventually } from "../../../testkit/wait.ts";

const directory = useLogDirectory("bank-network-");
const defer = useCleanup();
const delivered: string[] = [];

const shared = lazy(async () => {
  const network = await startBankNetwork({
    directory: join(directory, "store"),
    jwks: () => devnetJwks(directory),
    roles: {
      archive: { accounts: ["default:archiver"], buckets: { archive: "locked" } },
      keys: { accounts: ["default:archiver"], buckets: { keys: "plain" } },
      checkpoints: { accounts: ["default:checkpoints", "default:archiver"], buckets: { checkpoints: "plain" } },
      signer: { accounts: ["default:quickstart-webhooks"] },
      stranger: { accounts: [] },
    },
  });
  defer(() => network[Symbol.asyncDispose]());
  const webhook = await startWebhookServer(({ type }) => delivered.push(type) && 204);
  defer(webhook.close);
  const url = await network.publish("hooks.bank.example", Number(new URL(webhook.url).port));
  const spec = {
    outgoing: { ...network.outgoing, kms: { ...network.outgoing.kms, gatewayRoleArn: network.roleArn("signer") } },
    objectStores: ["archive", "keys", "checkpoints"].map((name) => ({ name, ...network.bucket(name) })),
    archive: {
      destination: { pvc: null, objectStore: "archive" },
      keyStore: "keys",
      intervalSeconds: 1,
      podTemplate: { serviceAccountName: "archiver" },
    },
    consensus: { checkpointInterval: 10, advanced: { idleInterval: 1_000 } },
    checkpoints: {
      schedule: "0 0 1 1 *",
      destination: { pvc: null, objectStore: "checkpoints" },
      podTemplate: { serviceAccountName: "checkpoints" },
    },
    gateway: { replicas: 1, institutions: [{ bic: stockholm, webhook: { url } }] },
  };
  const { cert: wrong } = await makeAuthority("CN=Another Root");
  const swarm = await startSwarm("quickstart", spec, {
    directory,
    async prepare(cluster) {
      await objectsOf(cluster).createSecret("bank-ca", { "ca.crt": wrong });
      await objectsOf(cluster).createSecret("proxy", network.secrets.proxy);
    },
  });
  defer(swarm.close);
  return { swarm, network };
});

/** Waits until the condition has this reason, and its message matches. */
const awaitCondition = (swarm: Swarm, type: string, reason: string, message = /./) =>
  swarm.waitForStatus(`${type}: ${reason} ${message}`, ({ conditions }) =>
    conditions.some((each) => each.type === type && each.reason === reason && message.test(each.message)),
  );

const unreached = step("an archiver that has never reached its bucket is not reported as running", async () => {
  const { swarm } = await shared();
  const claims = new Set<string>();
  const stop = swarm.watch(() => {
    for (const { message } of swarm.status()?.conditions ?? []) claims.add(message);
  });
  const cause = /^Archiver quickstart-archive-main .* bucket (archive|keys): .* unknown authority .*trustedAuthorities/;
  await awaitCondition(swarm, "Stalled", "StoreUnreachable", cause);
  stop();
  expect([...claims].filter((message) => /Every archiver|matches the spec/.test(message))).toEqual([]);
  return swarm.status()?.conditions.find(({ type }) => type === "Stalled")?.message;
});

const reached = step("with the bank's authority, and without a restart, a payment is archived and pushed", async () => {
  await unreached();
  const { swarm, network } = await shared();
  const starts = () =>
    [...swarm.logs()]
      .filter(([pod]) => /archive|gateway/.test(pod))
      .flatMap(([, lines]) => lines.filter((line) => line.includes('"event":"started"'))).length;
  const before = starts();
  await swarm.objects.patch(secrets, "bank-ca", { data: { "ca.crt": btoa(network.authority.cert) } });
  await swarm.bank(stockholm).startWebhook();
  await swarm.bank(frankfurt).pay(stockholm).accepted();
  await swarm.waitForStatus("a current archive", ({ archive }) => archive?.state === "Current");
  await awaitCondition(swarm, "Reconciling", "Reconciled");
  await eventually(() => expect(delivered).toContain("feed.entry"));
  expect([before > 0, starts()]).toEqual([true, before]);
});

scenario("only outside servers are asked of the proxy, and its password is in no log or object", async () => {
  await reached();
  const { swarm, network } = await shared();
  expect(new Set(network.proxy.tunnels)).toEqual(
    new Set(["s3", "sts", "hooks"].map((name) => `${name}.bank.example:443`)),
  );
  expect(network.proxy.refused).toEqual([]);
  const seen = [
    [...swarm.logs()],
    swarm.status(),
    await swarm.objects.list(pods),
    await swarm.objects.list(configMaps),
  ];
  const { username, password } = network.secrets.proxy;
  for (const secret of [password, btoa(`${username}:${password}`), "eyJhbGciOi"])
    expect(JSON.stringify(seen).includes(secret), secret).toBe(false);
});

scenario("a store keeps its tunnel for the next request", async () => {
  await reached();
  const { swarm, network } = await shared();
  const before = network.proxy.tunnels.length;
  const archived = async () => (await swarm.validator(0).admin.getStatus({})).archive?.height ?? 0;
  for (let round = 0; round < 5; round++) {
    const height = await archived();
    await swarm.bank(frankfurt).pay(stockholm).accepted();
    await eventually(async () => expect(await archived()).toBeGreaterThan(height));
  }
  const opened = network.proxy.tunnels.slice(before).filter((target) => target.startsWith("s3."));
  expect(opened.length).toBeLessThan(10);
  return `${opened.length} tunnels`;
});

scenario("the bank's authority admits no client, even with the subject of one", async () => {
  await reached();
  const { swarm, network } = await shared();
  async function ask(identity: object): Promise<number> {
    const options = { ...swarm.tls, ...identity, headers: { "x-institution": singapore }, agent: false };
    return (await once(get(`${swarm.gateway(0).url}/institutions`, options), "response"))[0].resume().statusCode;
  }
  expect(await ask(swarm.bank(singapore).tls!)).toBe(200);
  expect(await ask(await issueCertificate(network.authority, "CN=trial"))).toBe(403);
});

scenario("a gateway that has never reached a key in KMS says why, until it does", async () => {
  await reached();
  const { swarm, network } = await shared();
  const name = (arn: string) =>
    swarm.objects.patch(secrets, institutionKeys(swarm.name), { data: { [`${singapore}.hex`]: btoa(arn) } });
  await name(network.createKey("stranger"));
  await swarm.objects.delete(pods, swarm.gateway(0).name);
  const cause = new RegExp(`^Gateway quickstart-gateway .* the key of ${singapore}: AWS KMS answers AccessDenied`);
  await awaitCondition(swarm, "Reconciling", "KeyOrListUnreachable", cause);
  await name(network.createKey("signer"));
  await awaitCondition(swarm, "Reconciling", "Reconciled");
});

scenario("a checkpoint is written and restored with the role of its own account", async () => {
  await reached();
  const { swarm, network } = await shared();
  await takeCheckpoint(swarm, "one", null);
  const own = network.tokenService.grants.filter(({ subject }) => subject.endsWith(":checkpoints"));
  expect(new Set(own.map(({ role }) => role))).toEqual(new Set([network.roleArn("checkpoints")]));
});
