/** A swarm from manifests/ over a real HTTP API, with objects read directly from the server's store. */
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseValidatorSwarm, type ValidatorSwarmSpec } from "../../api/validator-swarm.ts";
import type { ObjectCache } from "../../kube/informers.ts";
import { type Kind, readObject, type StoredObject } from "../../kube/objects.ts";
import { createFixture, type Fixture } from "../../kube/testing/fixture.ts";
import { createWriter, type Writer } from "../../kube/writer.ts";

export interface SwarmFixture {
  readonly fixture: Fixture;
  readonly swarm: StoredObject;
  readonly spec: ValidatorSwarmSpec;
  readonly writer: Writer;
  /** Objects of the kind that the test is about. */
  readonly all: () => readonly StoredObject[];
  /** Stands in for the operator's caches. */
  readonly objects: ObjectCache;
}

const namespace = "bank";

/** Creates the swarm `name` from the manifest of that name. */
export async function createSwarmFixture(name: string, kind: Kind): Promise<SwarmFixture> {
  const parsed = parseValidatorSwarm(
    readFileSync(join(import.meta.dirname, `../../../manifests/${name}.yaml`), "utf8"),
  );
  if (parsed.kind !== "ok") throw new Error(`${name} is not valid`);
  const { apiVersion, kind: own, spec } = parsed.swarm;
  const fixture = await createFixture();
  const list = (each: Kind) =>
    fixture.server.objects
      .list(`${each.group}/${each.version}/${each.plural}`, namespace)
      .flatMap((body) => readObject(each, body) ?? []);
  return {
    fixture,
    spec,
    swarm: { apiVersion, kind: own, metadata: { name, namespace, uid: randomUUID(), resourceVersion: "1" } },
    writer: createWriter({ api: fixture.api, fieldManager: "operator", signal: fixture.stop.signal }),
    all: () => list(kind),
    objects: {
      get: (each, key) => list(each).find(({ metadata }) => key === `${namespace}/${metadata.name}`),
      list,
      childrenOf: list,
      hasReached: () => true,
    },
  };
}
