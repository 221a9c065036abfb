import { expect, test } from "vitest";
import type { StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import { withShardsBeside } from "./shards-beside.ts";

const point = { chainId: "ab".repeat(32), height: 9, settledHeight: 9, stateRoot: "cd".repeat(32) };
const swarm = (name: string, fields: object) =>
  ({ metadata: { name }, spec: {}, ...fields }) as unknown as StoredObject;
const shard = (name: string, hub: string) => swarm(`of-${hub}`, { spec: { links: [{ name, hub: { swarm: hub } }] } });
const other = swarm("other", { status: { chainId: "ef".repeat(32) } });

test("a restore names the shards of the former hub, of a deleted one and of its own swarm, but not another chain's", () => {
  const hubs = [swarm("former", { status: { chainId: point.chainId } }), swarm("next", {}), other];
  const shards = [shard("p1", "former"), shard("p2", "deleted"), shard("p3", "next"), shard("foreign", "other")];
  const named = withShardsBeside({ ...point, shards: ["p3", "lost"] }, "next", [...hubs, ...shards]);
  expect(named.shards).toEqual(["lost", "p1", "p2", "p3"]);
});

test("a restore without shards stays as it is", () => {
  expect(withShardsBeside(point, "next", [other, shard("foreign", "other")])).toBe(point);
});
