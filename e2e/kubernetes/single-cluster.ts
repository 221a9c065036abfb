/**
 * The single-cluster sample in a bank's network, after a new user has followed docs/operations/on-call.md up to
 * "Create a swarm". Each scenario returns its summary.
 */
import { randomBytes } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { ListObjectVersionsCommand, S3Client } from "@aws-sdk/client-s3";
import { expect } from "vitest";
import { preflightOutputSchema } from "../../cli/swarms/json-output-schemas.ts";
import { runProcess } from "../../lib/testing/run-process.ts";
import { progressIn } from "../../operator/api/progress.ts";
import { institutionKeys, managedSelector } from "../../operator/objects/names.ts";
import { readSections, runDocCommands } from "../../testkit/docs/command-runner.ts";
import { frankfurt } from "../../testkit/swarm/manifests.ts";
import { pollUntil, type Suite } from "./api-clients-fixture.ts";
import { terminalOf } from "./on-call-shell-fixture.ts";
import { namespace, storeHosts, swarm } from "./production-manifest-fixture.ts";
import type { ScenarioContext } from "./scenario-context.ts";
import { isReconciled } from "./swarm-watcher.ts";

const timeoutMs = 240_000;

function runSwarm(suite: Suite, ...args: readonly string[]) {
  const { directory: cwd, env } = terminalOf(suite);
  return runProcess("kubectl", ["swarm", ...args], { cwd, env });
}

/** Returns the lines that a new user types, from the heading "Install" to the end of the guide. */
function listCommands(): readonly string[] {
  const sections = readSections("operations/on-call.md");
  const first = sections.findIndex(({ link }) => link.endsWith("#install"));
  return sections.slice(first).flatMap(({ blocks }) => blocks.flatMap(({ commands }) => commands.trim().split("\n")));
}

export async function testFirstArchivedPayment({ suite, bank: { network } }: ScenarioContext): Promise<string> {
  const terminal = terminalOf(suite);
  await runDocCommands("operations/on-call.md#the-first-payment", terminal);
  // The test reads the buckets as their owner, who needs no proxy.
  const { endpoint, region, credentials } = network.store!;
  const save = (name: string, text: string) => writeFileSync(join(terminal.directory, name), text);
  for (const [name, text] of Object.entries(credentials)) save(name, text);
  for (const bucket of ["bank-settlement-archive", "bank-settlement-archive-eu"]) {
    save("bucket.json", JSON.stringify({ destination: { s3: { bucket, endpoint, region, credentials: "." } } }));
    await pollUntil(`${bucket} has the payment`, timeoutMs, async () => {
      const { code, stdout, stderr } = await runSwarm(suite, "audit", "verify-archive", "bucket.json", "--offline");
      expect([0, 3], stdout + stderr).toContain(code);
      // A bucket announces nothing, and each look costs a process.
      return stdout.includes("with 1 settled payments") || delay(5_000, false);
    });
  }

  expect(new Set(network.proxy.tunnels)).toEqual(
    new Set([...storeHosts, "sts.bank.example"].map((host) => `${host}:443`)),
  );
  const grants = network.tokenService.grants.map(
    ({ role, subject }) => `${subject.split(":")[3]} ${role.split("/")[1]}`,
  );
  expect([...new Set(grants)].toSorted()).toEqual([
    "archiver archive",
    "archiver checkpoints",
    "archiver keys",
    "archiver-eu archive-eu",
    "archiver-eu keys-eu",
    "checkpoints checkpoints",
  ]);
  const listSecrets = async (...filter: readonly string[]) =>
    (await suite.kubectl(["get", "secrets", "-n", namespace, "-o", "name", ...filter])).trim().split("\n");
  const generated = await listSecrets("-l", managedSelector);
  const provided = (await listSecrets()).filter((name) => !generated.includes(name));
  expect(provided).toEqual(["gateway-server", `${swarm}-institutions`, `${swarm}-operator`].map((n) => `secret/${n}`));
  const commands = listCommands().length;
  expect(commands).toBe(18);
  return `${commands} commands and ${provided.length} Secrets; the operator made ${generated.length} more; ${network.proxy.tunnels.length} tunnels`;
}

/** Breaks the running swarm's surroundings in several ways at once, and mends them. */
export async function testLaterFaults({ suite, watcher, bank, seats }: ScenarioContext): Promise<string> {
  const inNamespace = (...args: readonly string[]) => suite.kubectl([...args, "-n", namespace]);
  const setKey = (text: string) =>
    inNamespace("patch", "secret", institutionKeys(swarm), "-p", JSON.stringify({ stringData: { [keyFile]: text } }));
  const keyFile = `${frankfurt}.hex`;
  await setKey(randomBytes(32).toString("hex"));
  await inNamespace("delete", "priorityclass/settlement", "storageclass/fast-ssd", "serviceaccount/checkpoints");
  const { network } = bank;
  const tokenService = network.proxy.routes.get("sts.bank.example:443")!;
  network.proxy.routes.delete("sts.bank.example:443");
  const named = [
    `another key than the chain names under ${keyFile}`,
    "PriorityClass settlement: It does not exist",
    "StorageClass fast-ssd: It does not exist",
    "ServiceAccount checkpoints: It does not exist",
  ];
  const ms = await watcher.waitFor("the status names every fault", timeoutMs, ({ conditions }) =>
    named.every((fault) => progressIn(conditions)?.message.includes(fault)),
  );
  for (const object of bank.objects) await suite.kubectl(["apply", "-f", "-"], JSON.stringify(object));

  const { code, stdout } = await runSwarm(suite, "preflight", swarm, "--json");
  const checks = preflightOutputSchema.parse(JSON.parse(stdout)).objects[0]!.checks;
  const withResult = (result: string) => checks.filter((each) => each.result === result).map(({ subject }) => subject);
  expect(code, stdout).toBe(1);
  expect(withResult("missing"), stdout).toEqual(["ServiceAccount checkpoints"]);
  expect(withResult("unknown"), stdout).toEqual([`bucket bank-settlement-checkpoints, from checkpoint-${swarm}`]);
  const [secret, ...buckets] = checks.filter(({ result }) => result === "wrong");
  expect(secret?.message).toContain(named[0]);
  expect(buckets.map(({ message }) => message)).toEqual(Array(9).fill(expect.stringContaining("proxy")));

  network.proxy.routes.set("sts.bank.example:443", tokenService);
  await setKey(readFileSync(join(terminalOf(suite).directory, "institutions", keyFile), "utf8"));
  await inNamespace("create", "serviceaccount", "checkpoints");
  await watcher.waitFor("the swarm is current again", timeoutMs, isReconciled(seats));
  await expectNoLeftovers({ suite, bank });
  return `the status named four faults after ${ms} ms; ${buckets[0]?.message}`;
}

/** Preflight leaves neither a pod nor a version of an object, not even in a locked bucket. */
async function expectNoLeftovers({ suite, bank }: Pick<ScenarioContext, "suite" | "bank">): Promise<void> {
  const listPods = () => suite.kubectl(["get", "pods", "-n", namespace, "-o", "name"]);
  await pollUntil("the pods of preflight are gone", 60_000, async () => !(await listPods()).includes("preflight"));
  const { endpoint, region, credentials } = bank.network.store!;
  const client = new S3Client({ endpoint, region, credentials: { ...credentials }, forcePathStyle: true });
  for (const name of ["archive", "keys", "archive-eu-2", "checkpoints"]) {
    const { Versions = [] } = await client.send(new ListObjectVersionsCommand({ Bucket: `bank-settlement-${name}` }));
    expect(Versions.filter(({ Key }) => Key?.includes("preflight"))).toEqual([]);
  }
  client.destroy();
}
