import { expect, test } from "vitest";
import { type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import type { ValidatorSet } from "../plan/observed-state-types.ts";
import { genesisObject, readGenesis } from "./state-config-maps.ts";

const metadata = { name: "quickstart", uid: "1", resourceVersion: "1" };
const swarm: StoredObject = { apiVersion: "validatorswarm.io/v1alpha1", kind: "ValidatorSwarm", metadata };

test("the record of a genesis takes the protocol version and the zones from the document", () => {
  const keys = { blsKey: "ab".repeat(48), peerKey: "cd".repeat(32) };
  const set: ValidatorSet = {
    epoch: 0,
    members: [{ id: "eu-0", power: 1, region: "eu", zones: ["EU"], ...keys, managed: true }],
    learners: [],
    parameters: {},
    requiredRegions: { eu: 1 },
    degradedRegions: [],
    protocol: { version: 2 },
  };
  const named = { protocolVersion: 2, zones: ["CH", "EU"] };
  const document = Buffer.from(JSON.stringify({ ...named, members: [{ id: "eu-0", zones: ["EU"] }] }));
  const { data } = genesisObject(swarm, document, { set });
  expect(textAt(data, "set.json")).not.toMatch(/zones|protocol/);
  const stored = { ...swarm, kind: "ConfigMap", data };
  expect(readGenesis(stored)).toEqual({ kind: "found", value: { record: { set, zones: ["CH", "EU"] }, document } });
});
