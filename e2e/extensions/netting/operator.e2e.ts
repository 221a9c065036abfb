/**
 * The life of an entry of `spec.nettingAgents`, with mutual TLS, second keys and the real prover. The test acts as the
 * writers, until `spec.gateway.netting` starts one.
 */
import { hash } from "node:crypto";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, expect } from "vitest";
import { parse } from "yaml";
import { createHome } from "../../../cli/testing/run-cli-process.ts";
import { bundlePrograms } from "../../../devnet/devnet.ts";
import { type EmbeddedCluster, openEmbeddedCluster } from "../../../devnet/embedded-cluster.ts";
import { kubeletLayout } from "../../../devnet/kubelet/directory-layout.ts";
import { authoritySecret } from "../../../devnet/operator.ts";
import { connectAgent, memberTokens } from "../../../gateway/netting/agent-client.ts";
import type { TestPayment } from "../../../gateway/testing/pacs008-fixtures.ts";
import { hpkePublicKey } from "../../../lib/keys/hpke.ts";
import { developmentProver } from "../../../netting/testing/development-prover.ts";
import { syncUntil, testMember } from "../../../netting/testing/member.ts";
import type { ValidatorSwarmStatus } from "../../../operator/api/status.ts";
import { openAuthority } from "../../../operator/certificates/authority.ts";
import type { ContentType } from "../../../operator/kube/api-client.ts";
import { persistentVolumeClaims, pods, secrets, services, validatorSwarms } from "../../../operator/kube/kinds.ts";
import { type Kind, pathOf, type StoredObject, textAt } from "../../../operator/kube/object-types-and-accessors.ts";
import { componentOf, institutionKeys } from "../../../operator/objects/names.ts";
import { portAddress } from "../../../operator/objects/pod.ts";
import { banks, base64, keyNamed } from "../../../protocol/ledger/testing/netting.ts";
import { scenario, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { bundleInto } from "../../../tools/image/bundle.ts";
import { quickstart } from "../../faults/rollouts/harness.ts";
import { openBank } from "../../payments/gateways/bank-client.ts";
import { bics, eventually, fileOf, payment } from "./netting-swarm.ts";

const directory = useLogDirectory("netting-operator-");
const defer = useCleanup();
const home = createHome();
afterAll(() => home[Symbol.dispose]());
const port = 18_000;
const patience = { timeout: 120_000, interval: 250 };
const prover = await developmentProver();
let cluster: EmbeddedCluster;
let access: string;
const hybridKey = (name: string) => keyNamed(name, hash("sha256", `second ${name}`, "buffer"));
const keyFileOf = (name: string) => `${hash("sha256", name)}\nml-dsa-65:${hash("sha256", `second ${name}`)}\n`;
const agent = hybridKey("agent");

async function call(method: "GET" | "POST" | "PATCH", kind: Kind, name?: string, value?: object) {
  const type: ContentType = method === "PATCH" ? "application/merge-patch+json" : "application/json";
  const request = { method, path: pathOf(kind, cluster.namespace, name), ...(value && { body: { type, value } }) };
  const answer = await cluster
    .api("person")
    .request({ ...request, signal: new AbortController().signal, deadlineMs: 30_000 });
  if (answer.kind === "failed") throw new Error(answer.failure.message);
  return answer.body;
}

const create = (kind: Kind, name: string, fields: object) =>
  call("POST", kind, undefined, { apiVersion: "v1", kind: kind.kind, metadata: { name }, ...fields });
const list = async (kind: Kind, component = "netting-agent") =>
  ((await call("GET", kind))["items"] as StoredObject[]).filter((object) => componentOf(object) === component);
const status = async () => (await call("GET", validatorSwarms, "quickstart"))["status"] as ValidatorSwarmStatus;
const setAgents = (nettingAgents: readonly object[]) =>
  call("PATCH", validatorSwarms, "quickstart", { spec: { nettingAgents } });
const metrics = async () => (await fetch(`http://${portAddress((await list(pods))[0]!, "metrics")}/metrics`)).text();
const write = (name: string, content: string) => writeFileSync(join(home.path, name), content);

async function swarm(line: string): Promise<string> {
  const { code, out, err } = await home.run(line.split(" "), { env: { SWARM_DIR: directory } });
  if (code !== 0) throw new Error(err);
  return out;
}

beforeAll(async () => {
  const folder = join(directory, "programs");
  const programs = { ...(await bundlePrograms(folder)), netting: join(directory, "netting.mjs") };
  await bundleInto(directory, ["netting"]);
  const env = { PATH: `${dirname(prover.program)}:${process.env["PATH"]}` };
  const opened = await openEmbeddedCluster({
    directory,
    portBase: port + 1,
    programs,
    env,
    direct: true,
    secured: true,
    onProblem() {},
  });
  if (opened.kind === "failed") throw new Error(opened.reason);
  ({ cluster } = opened);
  defer(cluster.close);
  const genesis = {
    governance: { keys: [keyNamed("governor").key] },
    institutions: banks.map((bic) => ({ bic, key: hybridKey(bic).key, certificateSubject: `CN=${bic}` })),
    accounts: banks.map((institution) => ({ institution, currency: "EUR", balance: "1000.00" })),
  };
  const stringData = Object.fromEntries(banks.map((bic) => [`${bic}.hex`, keyFileOf(bic)]));
  await create(secrets, institutionKeys("quickstart"), { stringData });
  await call("POST", validatorSwarms, undefined, {
    ...quickstart,
    spec: { ...quickstart.spec, genesis, gateway: { replicas: 0 } },
  });
  for (const name of ["governor", "auditor"]) write(`${name}.key`, hash("sha256", name));
  for (const bic of banks) write(`${bic}.key`, keyFileOf(bic));
  write("trail.pub", base64(await hpkePublicKey(hash("sha256", "auditor", "buffer"))));
});

scenario("an agent added to a running swarm follows its group once that is open", async () => {
  await expect.poll(async () => (await status()).archive?.state, patience).toBe("Current");
  await create(secrets, "retail-agent", { stringData: { "agent.key": keyFileOf("agent") } });
  await create(persistentVolumeClaims, "keys", {
    spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
  });
  const volume = join(kubeletLayout(directory).volumes(""), "keys");
  await expect
    .poll(async () => textAt((await call("GET", persistentVolumeClaims, "keys"))["status"], "phase"), patience)
    .toBe("Bound");
  cpSync(prover.keys, volume, { recursive: true });
  const [sample] = parse(
    readFileSync(new URL("../../../manifests/patches/netting-agent.yaml", import.meta.url), "utf8"),
  ).spec.nettingAgents;
  await setAgents([{ ...sample, port, provingKeysClaim: "keys", cycleSeconds: 1 }]);
  await expect.poll(metrics, patience).toContain('swarm_netting_following{group="retail"} 0');

  const { data } = await call("GET", secrets, "quickstart-export-tls");
  for (const name of ["tls.crt", "tls.key", "ca.crt"]) write(name, atob(textAt(data, name)));
  const urls = (await list(pods, "validator")).map((pod) =>
    `https://${portAddress(pod, "rpc")}`.replace("127.0.0.1", "localhost"),
  );
  access = `--validator ${urls.join(" ")} --cert tls.crt --key tls.key --ca ca.crt`;
  const parties = `--agent https://127.0.0.1:${port} --agent-key ${agent.key} --auditor-key trail.pub`;
  const terms = `--member ${banks.map((bic) => `${bic}:10.00:500.00`).join(" ")} --verifying-key ${prover.keys}/verifying.key`;
  write("group.yaml", await swarm(`netting open retail --currency EUR ${parties} ${terms}`));
  await swarm("propose quickstart -f group.yaml --sign governor.key");
  await expect.poll(metrics, patience).toContain('swarm_netting_following{group="retail"} 1');
});

scenario("one cycle is co-signed, two are proven without the other members, and the auditor opens them", async () => {
  const [group] = JSON.parse(
    await swarm(`netting prefund retail 100.00 --as ${banks[0]} --sign ${banks[0]}.key ${access} --json`),
  ).groups;
  const chainId = (await status()).chainId!;
  const members = banks.map((bic, index) => {
    const { sign } = hybridKey(bic);
    const { client, close } = connectAgent(
      group.agent,
      memberTokens(chainId, group, index, async (digest) => sign(digest)),
    );
    defer(close);
    return { client, ...testMember(chainId, group, index, sign) };
  });
  const { client, pay } = members[0]!;
  await Promise.all(members.map((member) => member.client.sync({})));
  const signed = Promise.all(members.map((member) => member.coSignNext(member.client)));
  const segments = [pay(1, 123, 456)];
  await expect.poll(async () => (await client.append({ segments })).refusal, patience).toBe("");
  await signed;
  await client.append({ segments: [pay(2, ...Array(16).fill(10)), pay(1, 7)] });
  await syncUntil(client, ({ settledCycle }) => settledCycle === 3n);

  const audit = (options: string) => swarm(`netting audit retail ${access} --auditor-key ${options}`);
  const opened = async () =>
    (await audit("auditor.key --since 1 --json"))
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line));
  await expect.poll(opened, patience).toMatchObject([
    { cycle: 3, proven: true, payments: [{ from: banks[0], to: banks[1], minorUnits: 7 }] },
    { cycle: 2, proven: true, payments: Array(16).fill({ minorUnits: 10 }) },
    { cycle: 1, proven: false },
  ]);
  expect(await audit(`auditor.key --cycle 1 --agent https://localhost:${port}`)).toContain("4.56 EUR");
  await expect(audit("governor.key")).rejects.toThrow("not the key of the auditor");
});

scenario("with `spec.gateway.netting`, the second gateway pays by both routes through the first", async () => {
  await call("PATCH", validatorSwarms, "quickstart", { spec: { gateway: { replicas: 2, netting: {} } } });
  const [debtorAgent, creditorAgent, validMs] = [banks[1]!, banks[2]!, 3_600_000];
  const key = atob(textAt((await call("GET", secrets, authoritySecret))["data"], "ca.key"));
  const authority = (await openAuthority(key, { subject: "CN=validator-swarm-authority", validMs, now: Date.now }))!;
  const issued = await authority.issue({ subject: `CN=${debtorAgent}`, validMs });
  const tls = { cert: issued.certificate, key: issued.key, servername: "localhost" };
  const bank = openBank(authority.certificate, tls, "application/json");
  defer(bank.close);
  const replica = cluster.addresses.other("quickstart-gateway-1", "clients");
  const answers = (text: string, path: string, file?: string) =>
    eventually(async () => expect((await bank.send(replica, path, file)).body).toContain(text), patience.timeout);
  async function send(route: "netted" | "ordinary", one: TestPayment, text: string) {
    await answers(text, "/iso20022", fileOf(bics.indexOf(debtorAgent as never), [{ ...one, creditorAgent }], route));
    await answers("ACSC", `/payments/${one.uetr}`);
  }
  const group = async () => JSON.parse(await swarm(`netting status retail ${access} --json`)).groups[0];
  // The bank's prefunding is what it has received.
  const [netted, ordinary] = [payment(0, "1.00"), payment(0, "2.00")];
  await send("netted", netted, "ACSP");
  await send("ordinary", ordinary, "ACTC");
  await send("ordinary", netted, "DU03");
  expect((await group()).cycles.at(-1)).toMatchObject({
    cycle: 4,
    positions: [{ net: 0 }, { net: -100 }, { net: 100 }],
  });
});

scenario("removing the agent removes its pod and Service, and leaves its volume", async () => {
  expect(await list(services)).toHaveLength(1);
  await setAgents([]);
  await expect.poll(async () => [await list(pods), await list(services)], patience).toEqual([[], []]);
  expect(await list(persistentVolumeClaims)).toHaveLength(1);
});
