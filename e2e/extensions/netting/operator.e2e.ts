/**
 * The life of a NettingAgent, with mutual TLS, second keys and the real prover. The test acts as the
 * writers, until `spec.gateway.netting` starts one.
 */
import { hash } from "node:crypto";
import { cpSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect } from "vitest";
import { kubeletLayout } from "../../../devnet/kubelet/directory-layout.ts";
import { connectAgent, memberTokens } from "../../../gateway/netting/agent-client.ts";
import { developmentProver } from "../../../netting/testing/development-prover.ts";
import { syncUntil, testMember } from "../../../netting/testing/member.ts";
import { nettingAgents, persistentVolumeClaims, pods, services } from "../../../operator/kube/kinds.ts";
import type { Kind } from "../../../operator/kube/object-types-and-accessors.ts";
import { institutionKeys } from "../../../operator/objects/names.ts";
import { keyNamed } from "../../../protocol/ledger/testing/netting.ts";
import { scenario, step, useCleanup, useSwarm } from "../../../testkit/scenario.ts";
import { createAgent, readExtension } from "../../../testkit/swarm/extensions.ts";
import { agentPort, groupOf } from "../../../testkit/swarm/netting-group.ts";
import { objectsOf } from "../../../testkit/swarm/objects.ts";
import { banks } from "../../../testkit/swarm/three-banks.ts";
import { eventually } from "../../../testkit/wait.ts";
import { clientOf, fileOf, genesis, payment } from "./netting-swarm.ts";

const prover = await developmentProver();
/** As in the image, the bundled agent finds its prover on the PATH. */
const programs = dirname(prover.program);
const hybridKey = (name: string) => keyNamed(name, hash("sha256", `second ${name}`, "buffer"));
const keyFileOf = (name: string) => `${hash("sha256", name)}\nml-dsa-65:${hash("sha256", `second ${name}`)}\n`;
const institutions = genesis.institutions.map((each) => ({ ...each, key: hybridKey(each.bic).key }));
const spec = { genesis: { ...genesis, institutions, delegate: null }, gateway: { replicas: 0 } };
const shared = useSwarm("quickstart", spec, {
  env: { PATH: `${programs}:${process.env["PATH"]}` },
  async prepare(cluster) {
    const keys = Object.fromEntries(banks.map((bic) => [`${bic}.hex`, keyFileOf(bic)]));
    await objectsOf(cluster).createSecret(institutionKeys("quickstart"), keys);
  },
});
const defer = useCleanup();
let commands: Awaited<ReturnType<typeof groupOf>>;

const opened = step("an agent added to a running swarm follows its group once that is open", async () => {
  const swarm = await shared();
  const { objects, directory } = swarm;
  await swarm.waitForStatus("a current archive", ({ archive }) => archive?.state === "Current");
  await objects.createSecret("retail-agent", { "agent.key": keyFileOf("agent") });
  await objects.create(persistentVolumeClaims, "keys", {
    spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
  });
  await eventually(() =>
    expect(objects.get(persistentVolumeClaims, "keys")).resolves.toHaveProperty("status.phase", "Bound"),
  );
  cpSync(prover.keys, join(kubeletLayout(directory).volumes(""), "keys"), { recursive: true });
  await createAgent(swarm, { port: agentPort, provingKeysClaim: "keys", cycleSeconds: 1 });
  await eventually(async () =>
    expect(await readExtension(objects, nettingAgents, "retail")).toMatchObject({ ready: true }),
  );
  const metrics = () => swarm.pods("netting-agent")[0]!.metrics();
  await eventually(async () => expect(await metrics()).toContain('swarm_netting_following{group="retail"} 0'));

  commands = await groupOf(swarm);
  await commands.open(hybridKey("agent").key, "10.00:500.00", `--verifying-key ${prover.keys}/verifying.key`);
  await eventually(async () => expect(await metrics()).toContain('swarm_netting_following{group="retail"} 1'));
});

const settled = step("one cycle is co-signed, two are proven, and the auditor opens them", async () => {
  await opened();
  const [group] = JSON.parse(await commands.order(0, "prefund retail 100.00 --json")).groups;
  const { chainId } = (await shared()).view.endpoints;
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
  // The third member neither pays nor receives, so it is not asked.
  const signed = Promise.all(members.slice(0, 2).map((member) => member.coSignNext(member.client)));
  const segments = [pay(1, 123, 456)];
  await eventually(async () => expect((await client.append({ segments })).refusal).toBe(""));
  await signed;
  // The other members fall silent.
  await client.append({ segments: [pay(2, ...Array(16).fill(10)), pay(1, 7)] });
  await syncUntil(client, ({ settledCycle }) => settledCycle === 3n);

  const audit = (options: string) => commands.call(`audit retail --auditor-key ${options}`);
  await eventually(async () => {
    const lines = (await audit("trail.key --since 1 --json")).trim().split("\n");
    expect(lines.map((line) => JSON.parse(line))).toMatchObject([
      { cycle: 3, proven: true, payments: [{ from: banks[0], to: banks[1], minorUnits: 7 }] },
      { cycle: 2, proven: true, payments: Array(16).fill({ minorUnits: 10 }) },
      { cycle: 1, proven: false },
    ]);
  });
  expect(await audit(`trail.key --cycle 1 --agent https://localhost:${agentPort}`)).toContain("4.56 EUR");
  commands.save("other.key", hash("sha256", "other"));
  await expect(audit("other.key")).rejects.toThrow("not the key of the auditor");
});

scenario("with `spec.gateway.netting`, a gateway pays by both routes through the writer", async () => {
  await settled();
  const swarm = await shared();
  await swarm.patchSpec({ gateway: { replicas: 2, netting: {} } });
  await swarm.gateway(1).ready();
  await eventually(async () =>
    expect(await swarm.objects.list(persistentVolumeClaims, "netting-writer")).toHaveLength(1),
  );
  await eventually(async () =>
    expect(await swarm.gateway(1).metric("gateway_netting_writer_ready", `bic="${banks[1]}"`)).toBe(1),
  );
  const replica = clientOf(swarm.bank(banks[1]!).at(1));
  // The bank's prefunding is what it has received.
  const netted = payment(2, "1.00");
  for (const [route, one, outcome] of [
    ["netted", netted, "ACSP"],
    ["ordinary", payment(2, "2.00"), "ACSC"],
    ["ordinary", netted, "DU03"],
  ] as const) {
    expect(await replica.pay(fileOf(1, [one], route))).toBe(outcome);
    await replica.reaches(one, "ACSC", 120_000);
  }
  const [group] = JSON.parse(await commands.call("status retail --json")).groups;
  expect(group.cycles.at(-1)).toMatchObject({ cycle: 4, positions: [{ net: 0 }, { net: -100 }, { net: 100 }] });
});

scenario("deleting the agent removes its pod and Service, and leaves its volume", async () => {
  await opened();
  const swarm = await shared();
  const list = (kind: Kind) => swarm.objects.list(kind, "netting-agent");
  expect(await list(services)).toHaveLength(1);
  await swarm.objects.delete(nettingAgents, "retail");
  await eventually(async () => expect([await list(pods), await list(services)]).toEqual([[], []]));
  expect(await list(persistentVolumeClaims)).toHaveLength(1);
});
