/** A site's ConfigMaps: its unsigned card, the request of `swarm site join`, and the last proven sites. All are public. */
import { z } from "zod";
import { tryParseJson } from "../../lib/json.ts";
import { canonicalJson } from "../../protocol/ledger/canonical-json.ts";
import type { ObjectCache } from "../kube/informers.ts";
import { configMaps } from "../kube/kinds.ts";
import { type KubeObject, objectId, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import { buildManifest } from "../kube/typed-manifest-builder.ts";
import { ownedMetadata } from "../objects/metadata.ts";
import { genesisName, swarmLabels } from "../objects/names.ts";
import { unsignedCardSchema } from "./card.ts";
import { type Directory, directorySchema, newestDirectory } from "./directory.ts";
import { joinRequestSchema } from "./join.ts";
import { readGenesis } from "./stored-genesis.ts";

/** Defines the ConfigMap `<swarm>-<suffix>`, whose `<suffix>.json` holds one value. */
function defineRecord<Value>(suffix: string, schema: z.ZodType<Value>) {
  const key = `${suffix}.json`;
  const name = ({ metadata }: StoredObject) => `${metadata.name}-${suffix}`;
  const parsed = new WeakMap<StoredObject, Value | undefined>();
  /** Returns undefined if the object is missing or malformed. */
  function parse(object: StoredObject | undefined): Value | undefined {
    if (!object) return undefined;
    if (!parsed.has(object)) parsed.set(object, schema.safeParse(tryParseJson(textAt(object["data"], key))).data);
    return parsed.get(object);
  }
  return {
    name,
    parse,
    read: (swarm: StoredObject, objects: Pick<ObjectCache, "get">) =>
      parse(objects.get(configMaps, objectId(swarm.metadata.namespace, name(swarm)))),
    build: (swarm: StoredObject, value: Value): KubeObject =>
      buildManifest("ConfigMap", {
        metadata: ownedMetadata(swarm, name(swarm), swarmLabels(swarm.metadata.name, "validator")),
        data: { [key]: canonicalJson(value) },
      }),
  };
}

/** `generation`: that of the spec which the card was made from. Without a card, `problem` may say what to change. */
export const cardRecord = defineRecord(
  "card",
  z.strictObject({ generation: z.int(), card: unsignedCardSchema.optional(), problem: z.string().optional() }),
);
export const joinRecord = defineRecord("join", joinRequestSchema);
export const directoryRecord = defineRecord("sites", directorySchema);

/** Returns the last proven sites, else those of the invitation or the genesis; undefined before genesis. */
export function readDirectory(swarm: StoredObject, objects: Pick<ObjectCache, "get">): Directory | undefined {
  const { namespace, name } = swarm.metadata;
  const genesis = readGenesis(objects.get(configMaps, objectId(namespace, genesisName(name))), name);
  if (genesis.kind !== "found") return undefined;
  const invited = joinRecord.read(swarm, objects)?.invitation?.directory;
  return newestDirectory(genesis.value.directory, invited, directoryRecord.read(swarm, objects));
}
