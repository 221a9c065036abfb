/**
 * The operator's own notes on a swarm, in the ConfigMap `<swarm>-state`. Many people may edit a ConfigMap, but only the
 * operator may write a status. So a record counts only if `status.stateVersion` has its digest. The ConfigMap holds two
 * records, because it is written before the status: the one that counts stays until the status names the next.
 */
import { createHash } from "node:crypto";
import { z } from "zod";
import { tryParseJson } from "../../lib/json.ts";
import { parseStored } from "../api/common.ts";
import { governance, memberFields } from "../api/governance-status.ts";
import { announcedSchema, operatorState } from "../api/operator-state.ts";
import { gateway } from "../api/spec/exposure-gateway-monitoring.ts";
import { type KubeObject, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import { buildManifest } from "../kube/typed-manifest-builder.ts";
import { ownedMetadata } from "./metadata.ts";
import { swarmLabels } from "./names.ts";
import type { ReadResult } from "./state-config-maps.ts";

const recordSchema = z.strictObject({
  /** Makes every record's digest new, also where the state returns to an earlier one. */
  serial: z.int().min(0),
  planner: operatorState,
  members: governance.pick(memberFields).optional(),
  announced: announcedSchema.optional(),
  /** What gateways are made from: `spec.gateway.institutions`, as far as the chain has permitted its changes. */
  served: gateway.unwrap().shape.institutions.unwrap().optional(),
});

export type SwarmState = Omit<z.infer<typeof recordSchema>, "serial">;

export interface StateRecord {
  readonly text: string;
  readonly value: SwarmState;
}

export const stateName = (swarm: string) => `${swarm}-state`;

const digestOf = (text: string) => createHash("sha256").update(text).digest("hex").slice(0, 32);

/** `status.stateVersion` for this text of a record, or for none. */
export const stateVersionOf = (serial: number, text: string | undefined) =>
  `${serial}-${text === undefined ? "" : digestOf(text)}`;

export const serialOf = (stateVersion = "0-"): number => Number.parseInt(stateVersion, 10);

export const stateText = (serial: number, state: SwarmState): string => JSON.stringify({ serial, ...state });

export const stateKeys = ["newest.json", "former.json"];

export const newestText = (map: StoredObject | undefined): string => textAt(map?.["data"], "newest.json");

/** Builds the ConfigMap. `replaced` is the version of it that has to be there still. */
export function stateObject(
  swarm: StoredObject,
  texts: { readonly newest: string; readonly former: string | undefined },
  replaced?: StoredObject,
): KubeObject {
  const { name } = swarm.metadata;
  const metadata = ownedMetadata(swarm, stateName(name), swarmLabels(name, "validator"));
  return buildManifest("ConfigMap", {
    metadata: { ...metadata, ...(replaced && { resourceVersion: replaced.metadata.resourceVersion }) },
    data: { "newest.json": texts.newest, "former.json": texts.former ?? "" },
  });
}

/** Finds the record that the status names: in the ConfigMap, or else among the texts that this process has kept. */
export function readState(
  swarm: string,
  stateVersion: string | undefined,
  map: StoredObject | undefined,
  copies: readonly string[] = [],
): ReadResult<StateRecord> {
  const digest = stateVersion?.split("-")[1];
  if (!digest) return { kind: "none" };
  const text = [newestText(map), textAt(map?.["data"], "former.json"), ...copies].find(
    (each) => digestOf(each) === digest,
  );
  const parsed = text === undefined ? undefined : parseStored(recordSchema, tryParseJson(text)).data;
  if (text === undefined || !parsed)
    return {
      kind: "damaged",
      message: `ConfigMap ${stateName(swarm)} is gone, or is not as the operator left it. Payments go on, but the operator changes nothing. Restore the ConfigMap, or see RecordsCorrupted in docs/operations/operator.md.`,
    };
  const { serial: _, ...value } = parsed;
  return { kind: "found", value: { text, value } };
}
