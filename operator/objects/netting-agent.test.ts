import { expect, test } from "vitest";
import { agentSchema } from "../../netting/config.ts";
import { fullSpec as spec } from "../api/testing/full-swarm.ts";
import { storedSwarm } from "../api/testing/quickstart.ts";
import { clusterPlatform } from "../cluster/platform.ts";
import { textAt } from "../kube/object-types-and-accessors.ts";
import { nettingAgentObjects } from "./netting-agent.ts";

const input = { swarm: storedSwarm("a", "bank"), spec, identities: ["one-g1", "one-g2"] };
const objectOf = (kind: string, changes = {}) =>
  nettingAgentObjects({ ...input, ...changes }, clusterPlatform("image", "operators")).find(
    ({ object }) => object.kind === kind,
  )!.object;

test("the agent accepts its configuration, in which a seat's two identities count once", () => {
  const config = agentSchema.parse(JSON.parse(textAt(objectOf("ConfigMap")["data"], "config.json")));
  expect(config).toMatchObject({
    validators: [{ seat: "one" }, { seat: "one" }],
    prover: { program: "netting-prover" },
  });
});

test("new validators restart no agent", () => {
  expect(objectOf("Deployment", { identities: ["two-g1"] })).toEqual(objectOf("Deployment"));
});

test("long names give a valid Service name", () => {
  expect(objectOf("Service", { swarm: storedSwarm("a".repeat(50), "bank") }).metadata.name).toHaveLength(63);
});
