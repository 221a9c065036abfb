/**
 * The server's guarantees that the operator's writes depend on: field ownership, preconditions, Events.
 */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { expect } from "vitest";
import { bodyOf } from "../../../operator/contract/api-server-fixture.ts";
import { systemClock } from "../../../operator/kube/clock.ts";
import { createEventRecorder } from "../../../operator/kube/event-recorder.ts";
import { configMaps, events } from "../../../operator/kube/kinds.ts";
import {
  arrayAt,
  isRecord,
  numberAt,
  pathOf,
  readObject,
  type StoredObject,
  textAt,
} from "../../../operator/kube/object-types-and-accessors.ts";
import { createWriter } from "../../../operator/kube/writer.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { namespace, type Suite } from "../api-clients-fixture.ts";

const signal = new AbortController().signal;

export function defineWriteScenarios(suite: Suite): void {
  scenario("server-side apply: conflicts by field and manager, preconditions", () => testFieldOwnership(suite));
  scenario("Events: once, then a series", () => testEventSeries(suite));
}

const buildConfigMap = (name: string, data: Readonly<Record<string, string>>, extra: object = {}) => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: { name, namespace, ...extra },
  data,
});

async function testFieldOwnership(suite: Suite): Promise<string> {
  const ours = createWriter({ api: suite.api, fieldManager: "ours", signal });
  const theirs = createWriter({ api: suite.api, fieldManager: 'the "other" one', signal });
  const first = await ours.apply(configMaps, buildConfigMap("shared", { a: "1", b: "1" }));
  if (first.kind !== "applied") throw new Error(JSON.stringify(first));
  assert(first.created, "not created");
  const known = first.object.metadata.resourceVersion;
  const again = await ours.apply(configMaps, buildConfigMap("shared", { a: "1", b: "1" }), { known });
  assert(again.kind === "unchanged", JSON.stringify(again));

  const conflicting = await theirs.apply(configMaps, buildConfigMap("shared", { a: "2" }));
  const expected = { kind: "fields", fields: [{ field: ".data.a", manager: "ours" }] };
  expect(conflicting.kind === "conflict" ? conflicting.conflict : conflicting).toEqual(expected);
  const forced = await theirs.apply(configMaps, buildConfigMap("shared", { a: "2" }), { force: true });
  assert(forced.kind === "applied", JSON.stringify(forced));
  const back = await ours.apply(configMaps, buildConfigMap("shared", { a: "1", b: "1" }));
  assert(back.kind === "conflict" && back.conflict.kind === "fields", JSON.stringify(back));
  // An apply removes the manager's fields that it no longer contains, and keeps those of others.
  const less = await ours.apply(configMaps, buildConfigMap("shared", {}));
  assert(less.kind === "applied" && JSON.stringify(less.object["data"]) === '{"a":"2"}', JSON.stringify(less));

  const old = await ours.apply(configMaps, buildConfigMap("shared", { c: "1" }, { resourceVersion: known }));
  assert(old.kind === "conflict" && old.conflict.kind === "precondition", JSON.stringify(old));
  const uid = "00000000-0000-4000-8000-000000000000";
  const other = await ours.apply(configMaps, buildConfigMap("absent", { c: "1" }, { uid }));
  assert(other.kind === "conflict", JSON.stringify(other));
  const twice = await ours.create(configMaps, buildConfigMap("shared", {}));
  assert(twice.kind === "conflict" && twice.conflict.kind === "exists", JSON.stringify(twice));
  const unknown = await ours.apply(configMaps, { ...buildConfigMap("shared", {}), colour: "red" });
  assert(unknown.kind === "invalid", JSON.stringify(unknown));
  const wrong = await ours.remove(configMaps, { name: "shared", namespace, uid });
  assert(wrong.kind === "conflict" && wrong.conflict.kind === "precondition", JSON.stringify(wrong));
  const right = await ours.remove(configMaps, { name: "shared", namespace, uid: first.object.metadata.uid });
  assert(right.kind === "applied", JSON.stringify(right));
  const gone = await ours.remove(configMaps, { name: "shared", namespace, uid: first.object.metadata.uid });
  assert(gone.kind === "gone", JSON.stringify(gone));
  return "field conflict names .data.a and its manager; uid, resourceVersion, exists and unknown fields as classified";
}

async function testEventSeries(suite: Suite): Promise<string> {
  const object = await createConfigMap(suite, buildConfigMap("talked-about", {}));
  const recorder = createEventRecorder({
    api: suite.api,
    clock: systemClock,
    signal,
    controller: "validatorswarm.io/operator",
    instance: "operator-0",
    uniqueId: () => randomBytes(8).toString("hex"),
  });
  const event = { type: "Normal", reason: "SeatAdded", action: "AddSeat", note: "Seat eu-west-1 votes." } as const;
  for (let i = 0; i < 10; i++) recorder.report(object, event);
  await recorder.flush();
  assert(recorder.dropped() === 0, `${recorder.dropped()} dropped`);
  const query = { fieldSelector: "reason=SeatAdded" };
  const list = arrayAt(bodyOf(await suite.send("GET", pathOf(events, namespace), undefined, query)), "items");
  const [only] = list;
  assert(list.length === 1, `${list.length} Events for ten identical reports`);
  const series = isRecord(only) ? only["series"] : undefined;
  assert((numberAt(series, "count") ?? 0) >= 2, JSON.stringify(only));
  const shown = await suite.kubectl(["describe", "-n", namespace, "configmap/talked-about"]);
  assert(/SeatAdded/.test(shown) && shown.includes(event.note), shown);
  return `one Event with a series of ${numberAt(series, "count")}, shown by kubectl describe`;
}

async function createConfigMap(suite: Suite, object: ReturnType<typeof buildConfigMap>): Promise<StoredObject> {
  const stored = readObject(configMaps, bodyOf(await suite.create(configMaps, object)));
  if (!stored) throw new Error(`${textAt(object.metadata, "name")} was not stored`);
  return stored;
}
