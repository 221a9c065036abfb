import { expect, test } from "vitest";
import { agentSchema } from "../../../netting/config.ts";
import { siteSchema, subjectEntry } from "../../../protocol/ledger/state/membership/site.ts";
import { nettingAgentApi } from "../../api/netting-agent.ts";
import { sampleExtension } from "../../api/testing/extensions.ts";
import { fullSpec as spec } from "../../api/testing/full-swarm.ts";
import { storedSwarm } from "../../api/testing/quickstart.ts";
import { siteSubjects } from "../../certificates/site-identity.ts";
import { clusterPlatform } from "../../cluster/platform.ts";
import { textAt } from "../../kube/object-types-and-accessors.ts";
import { nettingAgentObjects } from "./agent.ts";

const validators = ["one-g1", "one-g2"].map((name) => ({ name, seat: "one", power: 1 }));
const input = { swarm: storedSwarm("a", "bank"), spec, validators };
const objectOf = (kind: string, changes = {}, agent = {}) =>
  nettingAgentObjects(
    { ...input, ...changes },
    sampleExtension(nettingAgentApi, { provingKeysClaim: "keys", ...agent }),
    clusterPlatform("image", "operators"),
  ).find(({ object }) => object.kind === kind)!.object;

test("the agent accepts its configuration, in which a seat's two identities count once", () => {
  const config = agentSchema.parse(JSON.parse(textAt(objectOf("ConfigMap")["data"], "config.json")));
  expect(config).toMatchObject({
    validators: [{ seat: "one" }, { seat: "one" }],
    prover: { program: "netting-prover" },
  });
});

test("new validators restart no agent", () => {
  expect(objectOf("Deployment", { validators: validators.slice(1) })).toEqual(objectOf("Deployment"));
});

test("long names give a valid Service name", () => {
  expect(objectOf("Service", {}, { swarm: "a".repeat(40), group: "b".repeat(32) }).metadata.name).toHaveLength(63);
});

test("at one of several sites the agent asks the others too, and they are told to admit it", () => {
  const endpoints = [{ seat: "b-0", p2p: ["/dns/b.example/tcp/1"], rpc: "https://b.example:2" }];
  const sites = [siteSchema.parse({ name: "b", regions: [{ name: "b", weight: 12 }], profile: { endpoints } })];
  const members = ["b", "c"].map((site) => ({ id: `${site}-0`, site, power: 12 }));
  const text = textAt(objectOf("ConfigMap", { directory: { sites, members } })["data"], "config.json");
  expect(agentSchema.parse(JSON.parse(text))).toMatchObject({
    validators: [{ power: 1 }, { power: 1 }, { site: "b", power: 12 }],
    unlistedPower: 12,
    sites: { b: {} },
  });
  expect(siteSubjects("a", "bank", spec)).toContain(subjectEntry("agent", "CN=a-agent,O=bank"));
});
