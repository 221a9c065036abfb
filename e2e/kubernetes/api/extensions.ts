/** Exports and netting agents on a real API server: its authorizer, its quotas and its garbage collector. */
import { hash } from "node:crypto";
import { expect } from "vitest";
import { readSample } from "../../../operator/api/testing/extensions.ts";
import { nettingAgents, persistentVolumeClaims, pods, swarmExports } from "../../../operator/kube/kinds.ts";
import type { Kind } from "../../../operator/kube/object-types-and-accessors.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { createAgent, readExtension } from "../../../testkit/swarm/extensions.ts";
import { deriveManifest, manifestPath } from "../../../testkit/swarm/manifests.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import { eventually } from "../../../testkit/wait.ts";
import { pollUntil, type Suite } from "../api-clients-fixture.ts";
import type { OperatedSwarm } from "./operated-swarm.ts";

/** `swarm` returns the running quickstart. */
export function defineExtensionScenarios(suite: Suite, swarm: () => OperatedSwarm): void {
  scenario("a data team names only what it may use", () => testDataTeam(suite));
  scenario("a swarm's editor names only what they may use", () => testEditors(suite));
  scenario("only the operator writes a status", () => testStatus(suite));
  scenario("an export and an agent quote refusals, outlast an operator upgrade, and go with their objects", () =>
    testLife(swarm()),
  );
}

async function testDataTeam({ plane, kubectl }: Suite): Promise<void> {
  const team = ["--as=dana", "--as-group=data-team"];
  await kubectl(["apply", "-f", manifestPath("extensions/data-team")]);
  const agentRole = "--clusterrole=nettingagent-editor.validatorswarm.io";
  await kubectl(["create", "rolebinding", "agents", agentRole, "--group=data-team"]);
  const refusalOf = async (kind: "SwarmExport" | "NettingAgent", spec: object) =>
    (await plane.kubectl([...team, "create", "--dry-run=server", "-f", "-"], JSON.stringify(readSample(kind, spec))))
      .stderr;
  await eventually(async () => expect(await refusalOf("SwarmExport", {})).toBe(""));
  expect(await refusalOf("SwarmExport", { image: "validator-swarm-extensions:2" })).toBe("");

  const forbidden = [
    [
      { credentialsSecret: "quickstart-gateway-tls" },
      "spec.credentialsSecret: you may not use the Secret quickstart-gateway-tls.",
    ],
    [{ caSecret: "other" }, "you may not use the Secret other."],
    [{ podTemplate: { serviceAccountName: "archive" } }, "you may not use the ServiceAccount archive."],
    [{ podTemplate: { priorityClassName: "high" } }, "you may not use the PriorityClass high."],
    [{ image: "evil/x" }, "imagePolicy.repositories"],
    [{ podTemplate: { sidecars: [{ name: "a", image: "evil/x" }] } }, "imagePolicy.repositories"],
    [{ podTemplate: { annotations: { "sidecar.istio.io/userVolume": "[]" } } }, "editorPolicy.podAnnotations"],
    [{ postgres: undefined, kafka: { brokers: ["evil.example:1"], topic: "a" } }, "editorPolicy.endpoints"],
    [
      { postgres: undefined, fabric: { peers: ["evil.example:1"], channel: "a", mspId: "a" } },
      "editorPolicy.endpoints",
    ],
  ] as const;
  for (const [spec, words] of forbidden) expect(await refusalOf("SwarmExport", spec)).toContain(words);
  const own = { keySecret: "books-app" };
  await eventually(async () => expect(await refusalOf("NettingAgent", own)).toBe(""));
  expect(await refusalOf("NettingAgent", {})).toContain("you may not use the Secret retail-agent.");
  expect(await refusalOf("NettingAgent", { ...own, provingKeysClaim: "any" })).toContain(
    "the PersistentVolumeClaim any.",
  );

  // The Secret of an administrator's export cannot be sent elsewhere, and the recorded image cannot be set.
  const theirs = readSample("SwarmExport", { swarm: "absent", credentialsSecret: "theirs" });
  await kubectl(["create", "-f", "-"], JSON.stringify(theirs));
  const patch = (...args: string[]) => kubectl([...team, "patch", "swex/books", "--type=merge", ...args]);
  await expect(patch("-p", '{"spec":{"postgres":{"tls":false}}}')).rejects.toThrow("may not use the Secret theirs");
  await expect(patch("--subresource=status", "-p", '{"status":{"image":"evil/x"}}')).rejects.toThrow("Forbidden");
  await expect(kubectl([...team, "patch", "vsw/quickstart", "--type=merge", "-p", "{}"])).rejects.toThrow("Forbidden");
  await eventually(async () =>
    expect(await kubectl([...team, "get", "swex"])).toMatch(/^books +absent +False +SwarmMissing /m),
  );
  await kubectl([...team, "delete", "swex/books"]);
}

async function testEditors({ plane, kubectl }: Suite): Promise<void> {
  async function grant(name: string, ...rule: string[]): Promise<void> {
    await kubectl(["create", "role", name, ...rule]);
    await kubectl(["create", "rolebinding", name, `--role=${name}`, "--user=erin"]);
  }
  async function refusalOf(spec: object): Promise<string> {
    const swarm = { ...deriveManifest("quickstart", spec), metadata: { name: "erins" } };
    return (await plane.kubectl(["create", "--as=erin", "--dry-run=server", "-f", "-"], JSON.stringify(swarm))).stderr;
  }
  const storesWith = (...names: string[]) => ({
    objectStores: names.map((credentialsSecret, at) => ({
      name: `s${at}`,
      bucket: "any",
      region: "here",
      credentialsSecret,
    })),
  });
  await grant("create-swarms", "--verb=create", "--resource=validatorswarms");
  await grant("read-one-secret", "--verb=get", "--resource=secrets", "--resource-name=erins");
  await eventually(async () => expect(await refusalOf(storesWith("erins"))).toBe(""));
  const forbidden = [
    [storesWith("erins", "theirs"), "spec.objectStores[].credentialsSecret: you may not use the Secret theirs."],
    [{ gateway: { tls: { secretName: "theirs" } } }, "spec.gateway.tls.secretName: you may not use the Secret theirs."],
    [{ podTemplate: { serviceAccountName: "signer" } }, "you may not use the ServiceAccount signer."],
    [{ gateway: { podTemplate: { priorityClassName: "high" } } }, "you may not use the PriorityClass high."],
    [storesWith(...Array(5).fill("erins"), "theirs"), "at most 5 further objects of the kind Secret"],
  ] as const;
  await eventually(async () => {
    for (const [spec, words] of forbidden) expect(await refusalOf(spec)).toContain(words);
  });

  // The most checks that one request can cause stay within the API server's budget.
  const template = { podTemplate: { serviceAccountName: "any", priorityClassName: "any" } };
  const stored = { ...template, destination: { pvc: {} } };
  const archive = { ...stored, zones: [{ name: "EU", destination: { pvc: {} }, serviceAccountName: "any" }] };
  const all = { ...template, gateway: template, archive, checkpoints: { ...stored, everyBlocks: 1_000 } };
  const rules = [
    { apiGroups: [""], resources: ["secrets"], verbs: ["get"] },
    { apiGroups: ["", "scheduling.k8s.io"], resources: ["serviceaccounts", "priorityclasses"], verbs: ["use"] },
  ];
  await kubectl(["patch", "role/read-one-secret", "--type=merge", "-p", JSON.stringify({ rules })]);
  await eventually(async () =>
    expect(await refusalOf({ ...all, ...storesWith(...Array(40).fill("theirs")) })).toBe(""),
  );
}

async function testStatus({ kubectl }: Suite): Promise<void> {
  const rules = [{ apiGroups: ["validatorswarm.io"], resources: ["*"], verbs: ["*"] }];
  const role = { apiVersion: "rbac.authorization.k8s.io/v1", kind: "Role", metadata: { name: "everything" }, rules };
  await kubectl(["create", "-f", "-"], JSON.stringify(role));
  await kubectl(["create", "rolebinding", "everything", "--role=everything", "--user=eve"]);
  const patch = (...args: string[]) =>
    kubectl(["patch", "vsw/quickstart", "--dry-run=server", "--type=merge", ...args]);
  await eventually(() => patch("--as=eve", "-p", '{"spec":{"paused":true}}'));
  const image = ["--subresource=status", "-p", '{"status":{"image":"evil/x"}}'];
  await expect(patch("--as=eve", ...image)).rejects.toThrow("Only the operator writes a status");
  await patch(...image);
}

async function testLife(swarm: OperatedSwarm): Promise<void> {
  const { objects, kubectl } = swarm;
  const expectStatus = (kind: Kind, name: string, expected: object) =>
    eventually(async () => expect(await readExtension(objects, kind, name)).toMatchObject(expected), 120_000);
  const quoting = (words: string) => ({ ready: false, message: expect.stringContaining(words) });
  const uids = async () => {
    const found = [...(await objects.list(pods, "exporter")), ...(await objects.list(pods, "netting-agent"))];
    return found.map(({ metadata }) => metadata.uid);
  };
  // No quota controller runs here, and the server enforces a quota only once it has a status.
  const hard = { "requests.storage": "1Gi" };
  const status = JSON.stringify({ status: { hard, used: { "requests.storage": "0" } } });
  await kubectl("create", "quota", "small", "--hard=requests.storage=1Gi");
  await kubectl("patch", "quota/small", "--subresource=status", "--type=merge", "-p", status);
  const ports = await reservePorts();
  await using _ = { [Symbol.asyncDispose]: async () => ports.release() };
  await createAgent({ name: "quickstart", objects }, { port: ports.base, storage: { retainPolicy: "Delete" } });
  await expectStatus(nettingAgents, "retail", { ...quoting("exceeded quota: small"), stalled: true });
  await kubectl("delete", "quota/small");
  await expectStatus(nettingAgents, "retail", quoting("retail-agent"));
  await objects.createSecret("retail-agent", { "agent.key": hash("sha256", "agent") });
  await kubectl("wait", "--for=condition=Ready", "nettingagent/retail", "--timeout=115s");

  const missing = `validator-swarm-extensions@sha256:${"0".repeat(64)}`;
  await objects.create(swarmExports, "books", {
    spec: { swarm: "quickstart", postgres: {}, credentialsSecret: "books", image: missing },
  });
  await expectStatus(swarmExports, "books", { ...quoting(missing), reason: "ImagePullBackOff" });
  await objects.patch(swarmExports, "books", { spec: { image: swarm.nextImage } });
  await expectStatus(swarmExports, "books", { ...quoting("has no archive"), state: "Stopped", stalled: true });
  // A change that does not help reports the same again, which continues the Event instead of adding one.
  await objects.patch(swarmExports, "books", { spec: { postgres: { tls: false } } });
  await eventually(async () => {
    const series = ["--field-selector=involvedObject.name=books", "-o", "jsonpath={.items[*].series.count}"];
    expect(await kubectl("get", "events", ...series)).toMatch(/\d/);
  });
  console.log(await kubectl("get", "swex,swna", "-o", "wide"));

  const before = await uids();
  await swarm.leader().kill("SIGTERM");
  await pollUntil("the next leads", 60_000, swarm.startOperator({ extensionsImage: missing }).isLeader);
  // A change that restarts nothing shows that the next operator has reconciled.
  await objects.patch(nettingAgents, "retail", { spec: { serviceAnnotations: { "example.org/a": "" } } });
  await expectStatus(nettingAgents, "retail", { ready: true });
  expect(await uids()).toEqual(before);
  expect(before).toHaveLength(2);

  await kubectl("delete", "swex/books", "swna/retail");
  await eventually(async () => {
    expect(await uids()).toEqual([]);
    expect(await objects.list(persistentVolumeClaims, "netting-agent")).toEqual([]);
  });
}
