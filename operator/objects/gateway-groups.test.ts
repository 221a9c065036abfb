import { describe, expect, test } from "vitest";
import { readGroup } from "../../protocol/gateway-groups.ts";
import { maxGatewayGroups, maxGroupedReplicas } from "../api/spec/gateway-groups.ts";
import { readQuickstartDocument, storedSwarm } from "../api/testing/quickstart.ts";
import { parseValidatorSwarm, type ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { clusterPlatform } from "../cluster/platform.ts";
import type { StoredObject } from "../kube/object-types-and-accessors.ts";
import { permitGateways } from "../reconcile/permitted-gateways.ts";
import { gatewayObjects } from "./gateway.ts";
import { groupCertificates, wantedGateways } from "./gateway-groups.ts";
import { readGateways } from "./gateway-status.ts";
import { networkPolicyObject } from "./network-policy.ts";

const swarm = storedSwarm("q", "bank");
const banks: string[] = readQuickstartDocument().spec.genesis.institutions.map(({ bic }: { bic: string }) => bic);
const [ann, bob, cat, dan] = banks as [string, string, string, string];
const bankEndpoints = [ann, cat].map((bic) => `${bic}:http://pki.example`);
const platform = { ...clusterPlatform("validator:0", "operators"), bankEndpoints };

function parse(gateway: object) {
  const document = readQuickstartDocument();
  return parseValidatorSwarm(JSON.stringify({ ...document, spec: { ...document.spec, gateway } }));
}

function specWith(gateway: object): ValidatorSwarmSpec {
  const parsed = parse(gateway);
  if (parsed.kind !== "ok") throw new Error(JSON.stringify(parsed.problems));
  return parsed.swarm.spec;
}

/** Returns the objects by `Kind name`, untyped. */
function build(spec: ValidatorSwarmSpec, green?: string) {
  const release = (revision: string) => ({ revision, spec });
  const input = { swarm, spec, validators: [], serving: release("r"), green: green ? release(green) : undefined };
  const all = gatewayObjects(input, platform).map(({ object }) => [`${object.kind} ${object.metadata.name}`, object]);
  return JSON.parse(JSON.stringify(Object.fromEntries(all)));
}

const groups = [
  { name: "west", replicas: 3, service: { type: "LoadBalancer" }, tls: { secretName: "west-server" } },
  { name: "east" },
];
const institutions = [
  { bic: ann, group: "west", zone: "EU", webhook: { url: "https://ann.example" } },
  { bic: bob, group: "west" },
  { bic: cat, group: "east" },
];
const spec = specWith({ groups, institutions, netting: {}, tls: { secretName: "default-server" } });
const objects = build(spec);
const configOf = (name: string, file = "config.json", of = objects) => JSON.parse(of[`ConfigMap ${name}`].data[file]);
const bicsOf = (config: { institutions: { bic: string }[] }) => config.institutions.map(({ bic }) => bic);
const podOf = (name: string) => objects[`Deployment ${name}`].spec.template;

describe("the objects", () => {
  test("each group has its banks, replicas, address, Lease and zones", () => {
    const names = ["q-gateway", "q-gateway-west", "q-gateway-east"];
    expect(names.map((name) => bicsOf(configOf(name)))).toEqual([[dan], [ann, bob], [cat]]);
    expect(names.map((name) => objects[`Deployment ${name}`].spec.replicas)).toEqual([2, 3, 2]);
    expect(names.map((name) => objects[`Service ${name}`].spec.type)).toEqual([
      "ClusterIP",
      "LoadBalancer",
      "ClusterIP",
    ]);
    expect(names.map((name) => configOf(name).zones)).toEqual([[], ["EU"], []]);
    expect(names.map((name) => podOf(name).spec.affinity?.nodeAffinity !== undefined)).toEqual([false, true, false]);
    expect(names.map((name) => configOf(name).webhookLease?.name)).toEqual([undefined, "q-webhooks-west", undefined]);
    expect(podOf("q-gateway-west").spec.serviceAccountName).toBe("q-webhooks-west");
    expect(configOf("q-gateway-west").elsewhere).toEqual({ [cat]: "q-gateway-east", [dan]: "q-gateway" });
  });

  test("no Service, budget or Deployment selects another group's pods", () => {
    const names = ["q-gateway", "q-gateway-west", "q-gateway-east"];
    for (const name of names)
      for (const kind of ["Service", "PodDisruptionBudget", "Deployment"]) {
        const { selector } = objects[`${kind} ${name}`].spec;
        const selects = (other: string) =>
          Object.entries(selector.matchLabels ?? selector).every(
            ([key, value]) => podOf(other).metadata.labels[key] === value,
          );
        expect(names.filter(selects)).toEqual([name]);
      }
  });

  test("a group mounts only its own keys, delegate and certificates", () => {
    const secretsOf = (name: string) =>
      podOf(name).spec.volumes.flatMap((volume: { secret?: object }) => volume.secret ?? []);
    const [keys, ...certificates] = secretsOf("q-gateway-east");
    expect(keys.items.map(({ key }: { key: string }) => key)).toEqual([
      ...["hex", "hex.previous", "pin", "webhook"].map((end) => `${cat}.${end}`),
      "delegate-east.hex",
      "delegate-east.pin",
    ]);
    expect(certificates).toMatchObject([{ secretName: "q-gateway-east-tls" }]);
    expect(secretsOf("q-gateway-west").at(-1).secretName).toBe("west-server");
    expect(JSON.stringify(secretsOf("q-gateway"))).not.toMatch(new RegExp([ann, bob, cat].join("|")));
  });

  test("the netting writer serves the banks of all groups", () => {
    expect(bicsOf(configOf("q-gateway", "writer.json"))).toEqual(banks);
    expect(configOf("q-gateway-east").netting.writerUrl).toContain("q-writer");
  });

  test("a move replaces the pods of two groups, and no others", () => {
    const moved = institutions.with(1, { bic: bob, group: "east" });
    const after = build(specWith({ groups, institutions: moved, netting: {}, tls: { secretName: "default-server" } }));
    const workloads = Object.keys(objects).filter((title) => /^(Deployment|StatefulSet)/.test(title));
    const changed = workloads.filter((title) => JSON.stringify(after[title]) !== JSON.stringify(objects[title]));
    expect(changed).toEqual(["Deployment q-gateway-west", "Deployment q-gateway-east"]);
  });

  test("a group without a bank keeps its address and runs nothing, and another proves a release", () => {
    const all = specWith({ groups, institutions: banks.map((bic) => ({ bic, group: "east" })) });
    const built = build(all, "next");
    const titles = Object.keys(built);
    expect(titles.filter((title) => title.startsWith("Deployment"))).toEqual([
      "Deployment q-gateway-east",
      "Deployment q-gateway-green",
    ]);
    expect(titles).toContain("Service q-gateway-west");
    expect(bicsOf(configOf("q-gateway", "green.json", built))).toEqual(banks);
    expect(wantedGateways(all)).toBe(2);
  });

  test("validators admit a group's pods, and only if there are groups", () => {
    const admits = (of: ValidatorSwarmSpec) =>
      JSON.stringify(networkPolicyObject(swarm, of, "operators")).includes("group-gateway");
    expect([admits(spec), admits(specWith({}))]).toEqual([true, false]);
  });
});

test("a bank that has left stays in the certificate until the last pod that serves it has ended", () => {
  const moved = specWith({ groups, institutions: institutions.with(1, { bic: bob, group: "east" }) });
  const certified = (...pods: readonly StoredObject[]) =>
    groupCertificates("q", "bank", moved, pods).map(({ subject, names }) => {
      const group = readGroup(subject, names.map((name) => `DNS:${name}`).join(", "))!;
      return [group.gateways, ...group.bics];
    });
  const former = podOf("q-gateway-west");
  const gateways = "CN=q-gateway,O=bank";
  const east = [gateways, ...[bob, cat].sort()];
  expect(certified(former)).toEqual([[gateways, ...[ann, bob].sort()], east]);
  expect(certified({ ...former, status: { phase: "Failed" } })).toEqual([[gateways, ann], east]);
});

test("an entry that the chain's controls hold back still moves", () => {
  const screening = { url: "https://screen.example" };
  const running = specWith({ groups, institutions: [{ bic: ann, group: "west", screening }] }).gateway.institutions;
  const wanted = [
    { bic: ann, group: "east" },
    { bic: bob, group: "east", screening },
  ];
  const edited = specWith({ groups: groups.slice(1), institutions: wanted });
  expect(permitGateways(edited, running, undefined).institutions).toEqual([
    { bic: ann, group: "east", screening },
    { bic: bob, group: "east" },
  ]);
});

test("a rollout is complete only when every group runs the release", () => {
  function read(eastsRevision: string | undefined, eastsReady = 2) {
    const workloads = ["q-gateway", "q-gateway-west", "q-gateway-east"].flatMap((name) => {
      const isEast = name.endsWith("east");
      const revision = isEast ? eastsRevision : "r";
      const { metadata, ...rest } = objects[`Deployment ${name}`];
      const { replicas } = rest.spec;
      const status = { replicas, updatedReplicas: replicas, availableReplicas: isEast ? eastsReady : replicas };
      const annotations = { "validatorswarm.io/revision": revision };
      return revision ? [{ ...rest, metadata: { ...metadata, annotations }, status }] : [];
    });
    return readGateways("q", spec, workloads, { pods: [], claims: [], now: 0 });
  }
  expect(read("r")).toMatchObject({ wanted: 7, ready: 7, revision: "r", replaced: true, message: "" });
  expect([read("former").replaced, read(undefined).replaced]).toEqual([false, false]);
  expect(read("r", 0).groups?.at(-1)).toEqual({ name: "east", banks: 1, replicas: 2, readyReplicas: 0 });
  expect(read("r", 0).message).toBe("Deployment q-gateway-east has 0 of 2 pods ready.");
});

describe("the spec", () => {
  const problemsOf = (gateway: object) => {
    const parsed = parse(gateway);
    return parsed.kind === "ok" ? "" : JSON.stringify(parsed.problems);
  };
  const many = (count: number, replicas: number) =>
    Array.from({ length: count }, (_, at) => ({ name: `g${at}`, replicas }));

  test("takes groups and replicas up to their bounds", () => {
    const full = many(maxGatewayGroups, maxGroupedReplicas / maxGatewayGroups);
    expect(problemsOf({ groups: full })).toBe("");
    expect(problemsOf({ groups: full.with(0, { name: "g0", replicas: 11 }) })).toContain("Lower their replicas");
    expect(problemsOf({ groups: many(maxGatewayGroups + 1, 1) })).toContain("gateway.groups");
    expect(problemsOf({ groups: many(1, 51) })).toContain("replicas");
  });

  test.each([
    ["a bank in two groups", { groups, institutions: [...institutions, { bic: ann, group: "east" }] }, "listed twice"],
    ["a group that does not exist", { institutions }, `${ann} names the group west`],
    ["a reserved name", { groups: [{ name: "green" }] }, "Choose another"],
    ["a name that a seat could have", { groups: [{ name: "eu-0" }] }, "letters and digits"],
  ])("refuses %s", (_, gateway, message) => expect(problemsOf(gateway)).toContain(message));
});

describe("during a rollout", () => {
  const allIn = (name: string) =>
    specWith({ groups: [{ name }], institutions: banks.map((bic) => ({ bic, group: name })) });

  test("renaming the only group keeps the gateways' revision", () => {
    const running = [build(allIn("west"))["Deployment q-gateway-west"]];
    expect(readGateways("q", allIn("east"), running, { pods: [], claims: [], now: 0 }).revision).toBe("r");
  });

  test("the green gateway serves no bank that runs its own gateways", () => {
    const built = build(specWith({ replicas: 0, groups, institutions }), "next");
    expect(bicsOf(configOf("q-gateway", "green.json", built))).toEqual([ann, bob]);
  });
});

test("a group may fetch revocation lists only where the installation allows that for its own banks", () => {
  expect(configOf("q-gateway-west").bankEndpoints).toEqual([bankEndpoints[0]]);
});
