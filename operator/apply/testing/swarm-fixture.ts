/** A swarm from manifests/ over a real HTTP API, with objects read directly from the server's store. */
import { randomUUID } from "node:crypto";
import { readSample } from "../../api/testing/samples.ts";
import { parseValidatorSwarm } from "../../api/validator-swarm.ts";
import { clusterPlatform } from "../../cluster/platform.ts";
import { type Kind, readObject } from "../../kube/object-types-and-accessors.ts";
import { createFixture } from "../../kube/testing/fixture.ts";
import { createWriter } from "../../kube/writer.ts";
import type { ApplyContext } from "../context.ts";
import { createExpectations } from "../pending-write-expectations.ts";

const namespace = "bank";

/** Creates the swarm `name` from the manifest of that name. `all` lists the objects of `kind`. */
export async function createSwarmFixture(name: string, kind: Kind) {
  const parsed = parseValidatorSwarm(readSample(name));
  if (parsed.kind !== "ok") throw new Error(`${name} is not valid`);
  const { apiVersion, kind: own, spec } = parsed.swarm;
  const fixture = await createFixture();
  const list = (each: Kind) =>
    fixture.server.objects
      .list(`${each.group}/${each.version}/${each.plural}`, namespace)
      .flatMap((body) => readObject(each, body) ?? []);
  const context: ApplyContext = {
    platform: clusterPlatform("validator-swarm:test", "operators"),
    writes: createExpectations(),
    spec,
    swarm: { apiVersion, kind: own, metadata: { name, namespace, uid: randomUUID(), resourceVersion: "1" } },
    writer: createWriter({ api: fixture.api, fieldManager: "operator", signal: fixture.stop.signal }),
    objects: {
      get: (each, key) => list(each).find(({ metadata }) => key === `${namespace}/${metadata.name}`),
      list,
      childrenOf: list,
      hasReached: () => true,
    },
  };
  return { ...context, context, fixture, all: () => list(kind) };
}
