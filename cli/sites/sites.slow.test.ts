/** The commands against real operators, each with an API server of its own. Validators are models. */
import { hash, randomUUID } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { parse } from "yaml";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { readSites } from "../../operator/api/testing/samples.ts";
import { clusterPlatform } from "../../operator/cluster/platform.ts";
import { startOperator } from "../../operator/controller.ts";
import { systemClock } from "../../operator/kube/clock.ts";
import { createMetrics } from "../../operator/kube/metrics.ts";
import { createFixture } from "../../operator/kube/testing/fixture.ts";
import { joinRecord } from "../../operator/sites/records.ts";
import { cardInputOf, keyOf } from "../../operator/sites/testing/cards.ts";
import { startModelKubelet } from "../../operator/testing/model-kubelet.ts";
import { createModelValidators, modelKey } from "../../operator/testing/model-validators.ts";
import { createProgram } from "../program.ts";
import { mapResource, swarmResource } from "../testing/api-server-fixture.ts";

const namespace = "default";
const sample = readSites("consortium");
const banks = [...sample.sites.keys()];

async function startCluster() {
  const fixture = await createFixture();
  const { signal } = fixture.stop;
  const operator = startOperator({
    ...{ api: fixture.client("operator"), clock: systemClock, random: Math.random, metrics: createMetrics(), signal },
    ...{ identity: "operator-0", lease: { namespace, name: "operator" }, uniqueId: () => randomUUID() },
    scope: { kind: "namespaces", namespaces: [namespace] },
    platform: { ...clusterPlatform("validator-swarm:test", "operators"), tlsSecret: () => undefined },
    validators: createModelValidators((key): void => operator.enqueue(key), undefined, "consortium"),
    keys: {
      operator: async () => ({ kind: "ok", key: modelKey }),
      institutions: async () => ({ kind: "ok", keys: new Map() }),
    },
  });
  const kubelet = startModelKubelet(fixture.client("kubelet"), signal);
  onTestFinished(async () => {
    fixture.stop.abort();
    await Promise.all([operator.done, kubelet.done]);
    await fixture[Symbol.asyncDispose]();
  });
  return fixture.server;
}

/** Gives each bank a cluster, a kube context, `BANK.yaml` with these additions, and `BANK.hex`. */
async function startBanks(additions: object = {}) {
  const folder = temporaryFolder();
  const write = (file: string, text: string) => writeFileSync(join(folder, file), text);
  const servers = new Map(await Array.fromAsync(banks, async (bank) => [bank, await startCluster()] as const));
  for (const [bank, text] of sample.sites) {
    const { spec, ...rest } = parse(text);
    spec.site.owner = keyOf(bank);
    spec.exposure.announce = cardInputOf(text).members.map(({ id }) => ({ seat: id, host: `${id}.example` }));
    write(`${bank}.yaml`, JSON.stringify({ ...rest, spec: { ...spec, ...additions } }));
    write(`${bank}.hex`, hash("sha256", bank));
    write(`${bank}.kube`, servers.get(bank)!.kubeconfig(bank));
  }
  write("terms.yaml", sample.terms);
  vi.stubEnv("KUBECONFIG", banks.map((bank) => join(folder, `${bank}.kube`)).join(":"));
  onTestFinished(() => void vi.unstubAllEnvs());

  /** Runs a command line, whose words with a dot are files. Returns all that it wrote. */
  async function swarm(line: string, expected = 0): Promise<string> {
    const [command = "", target] = line.split(" > ");
    const spies = [process.stdout, process.stderr].map((stream) => vi.spyOn(stream, "write").mockReturnValue(true));
    const code = await createProgram().run(
      command.split(" ").map((word) => (word.includes(".") ? join(folder, word) : word)),
    );
    const [out = "", err] = spies.map(({ mock }) => mock.calls.map(([text]) => text).join(""));
    vi.restoreAllMocks();
    expect(code, `${line}\n${err}`).toBe(expected);
    if (target) write(target, out);
    return out + err;
  }
  const get = (bank: string, resource = swarmResource, name = bank) =>
    Object(servers.get(bank)!.objects.get({ resource, namespace, name }).body);
  return { swarm, write, get, servers, read: (file: string) => readFileSync(join(folder, file), "utf8") };
}

const each = (suffix: string) => banks.map((bank) => `${bank}.${suffix}`).join(" ");
const cardOf = (bank: string) => `site card -f ${bank}.yaml --sign ${bank}.hex --context ${bank} > ${bank}.card`;

test("four banks found a chain with two commands each and one to assemble, and see who governs before they join", async () => {
  const { swarm, read, write, get, servers } = await startBanks();
  for (const bank of banks) await swarm(cardOf(bank));
  expect(await swarm("site card frankfurt --sign stockholm.hex --context frankfurt", 2)).toContain("spec.site.owner");
  await swarm(`site found terms.yaml ${each("card")} > genesis.json`);

  const asked = await swarm("site join frankfurt genesis.json --context frankfurt", 4);
  expect(asked).toMatch(/new-york +12 \(25 %\) +1 +us-east +QSWBUS33XXX/);
  expect(asked).toContain("Any 3 of these 4 keys can create money");
  expect(asked).toContain(`${keyOf("singapore")}  owner of singapore`);
  expect(asked).toMatch(/QSWADEFFXXX +100,000,000.00 EUR/);
  expect(asked).not.toContain("Warning");
  write("seized.json", read("genesis.json").replace('"threshold":3', '"threshold":1'));
  expect(await swarm("site join frankfurt seized.json --context frankfurt", 4)).toContain(
    "Warning: a single key governs.",
  );

  const forged = read("genesis.json").replace(
    JSON.parse(read("frankfurt.card")).content.institutions[0].key,
    keyOf("thief"),
  );
  const refusal = "alters the card of frankfurt: institution QSWADEFFXXX";
  write("forged.json", forged);
  expect(await swarm("site join frankfurt forged.json --context frankfurt --yes", 4)).toContain(refusal);
  const bypass = Object(joinRecord.build(get("frankfurt"), { genesis: forged }));
  servers
    .get("frankfurt")!
    .objects.create({ resource: mapResource, namespace, name: "frankfurt-join" }, bypass, "kubectl");
  await expect.poll(() => JSON.stringify(get("frankfurt").status.conditions)).toContain(refusal);
  expect(get("frankfurt").status.chainId).toBe("");

  for (const bank of banks) await swarm(`site join ${bank} genesis.json --context ${bank} --yes`);
  for (const bank of banks) expect(get(bank).status.chainId).toBe(hash("sha256", read("genesis.json")));
  expect(await swarm("site join frankfurt seized.json --context frankfurt --yes", 4)).toContain(
    "belongs to another chain",
  );
  expect(await swarm("status stockholm --context stockholm", 1)).toMatch(/stockholm \(here\) +12 +2/);
});

test("a company founds its chain with one command, which can be repeated", async () => {
  const { swarm, read, write, get } = await startBanks();
  const command = `site found terms.yaml --context ${banks.join()} --sign ${each("hex")} --yes`;
  await swarm(`${command} > genesis.json`);
  for (const bank of banks) expect(get(bank).status.chainId).toBe(hash("sha256", read("genesis.json")));
  await swarm(`${command} > again.json`);
  expect(read("again.json")).toBe(read("genesis.json"));
  write("terms.yaml", sample.terms.replace("threshold: 3", "threshold: 4"));
  expect(await swarm(command, 4)).toContain("has joined a chain with other terms");
});

test("banks restore with three commands each, and their statements allow no other genesis", async () => {
  const objectStores = [{ name: "backup", bucket: "backup", region: "eu-central-1", credentialsSecret: "store" }];
  const restoreFrom = { objectStore: "backup", manifest: "m.json" };
  const { swarm, write, get } = await startBanks({ objectStores, restoreFrom });
  const point = { chainId: "ab".repeat(32), height: 1_000, stateRoot: "cd".repeat(32) };
  const found = `site found terms.yaml ${each("card")} --from checkpoint.json`;
  for (const bank of banks) await swarm(cardOf(bank));
  write("checkpoint.json", JSON.stringify(point));
  expect(await swarm(found, 4)).toContain("is not verified");
  write("checkpoint.json", JSON.stringify({ ...point, verification: {} }));
  write("wrong.yaml", "- { kind: expel-site, site: frankfurt }");
  expect(await swarm(`${found} --corrections wrong.yaml`, 2)).toContain("a restore cannot carry expel-site");
  write("since.yaml", "- { kind: relimit, institution: QSWADEFFXXX, currency: EUR, perDayLimit: 5 }");
  expect(await swarm(`${found} --corrections since.yaml > genesis.json`)).toMatch(/Correction 1.*perDayLimit: "5.00"/s);
  expect(await swarm(`${found} > other.json`)).toContain("keys that were revoked since are valid again");
  for (const bank of banks) await swarm(`site sign-recovery genesis.json --sign ${bank}.hex > ${bank}.recovery`);

  const join = (file: string) => `site join frankfurt ${file} --context frankfurt --yes`;
  expect(await swarm(join("genesis.json"), 4)).toContain("No recovery statement allows this genesis");
  expect(await swarm(`${join("other.json")} --recovery ${each("recovery")}`, 4)).toContain(
    "signed for another genesis",
  );
  // Signatures can be added after the site has joined with too few.
  await swarm(`${join("genesis.json")} --recovery frankfurt.recovery`);
  await swarm(`${join("genesis.json")} --recovery ${each("recovery")}`);
  const { recovery = "" } = joinRecord.parse(get("frankfurt", mapResource, "frankfurt-join")) ?? {};
  expect(JSON.parse(recovery).signatures).toHaveLength(4);
});
