import { afterEach, beforeEach, expect, test } from "vitest";
import { createEventRecorder, type EventLimits, type EventRecorder, type Report } from "./event-recorder.ts";
import { readObject, type StoredObject } from "./object-types-and-accessors.ts";
import { configMaps, createFixture, type Fixture, pathOfMap, putConfigMap } from "./testing/fixture.ts";
import { createManualTime, type ManualTime, type TestClock } from "./testing/manual-clock.ts";
import { until } from "./testing/until.ts";

let fixture: Fixture;
let time: ManualTime;
let clock: TestClock;
beforeEach(async () => {
  fixture = await createFixture();
  time = createManualTime();
  clock = time.clock();
});
afterEach(() => fixture[Symbol.asyncDispose]());

const report: Report = { type: "Normal", reason: "PodCreated", action: "CreatePod", note: "the pod was created" };

function create(limits: Partial<EventLimits> = {}): EventRecorder {
  let ids = 0;
  return createEventRecorder({
    api: fixture.client("test", clock),
    clock,
    signal: fixture.stop.signal,
    controller: "example.org/operator",
    instance: "ann",
    uniqueId: () => `id${++ids}`,
    limits,
  });
}

function object(name: string): StoredObject {
  putConfigMap(fixture, name, {});
  const stored = readObject(configMaps, fixture.server.objects.get(pathOfMap(name)).body);
  if (!stored) throw new Error("no object");
  return stored;
}

const stored = () => fixture.server.objects.list("events.k8s.io/v1/events", "swarm");
const seriesOf = (at: number) => stored()[at]?.["series"] as { readonly count: number } | undefined;

test("records the reporter, the message and the object", async () => {
  const events = create();
  events.report(object("a"), report);
  await events.flush();
  expect(stored()).toMatchObject([
    {
      metadata: { name: expect.stringMatching(/^a\.[0-9a-f]+id1$/), namespace: "swarm" },
      ...report,
      reportingController: "example.org/operator",
      reportingInstance: "ann",
      regarding: { kind: "ConfigMap", name: "a", namespace: "swarm", uid: object("a").metadata.uid },
    },
  ]);
});

test("repeated reports form one series, written at once and then once a minute", async () => {
  const events = create();
  const about = object("a");
  for (let i = 0; i < 3; i++) events.report(about, report);
  await events.flush();
  expect(seriesOf(0)?.count).toBe(3);
  for (let i = 0; i < 10; i++) events.report(about, report);
  await events.flush();
  expect(seriesOf(0)?.count).toBe(3);
  time.advance(60_000);
  await until(() => seriesOf(0)?.count === 13);
  expect(stored()).toHaveLength(1);
});

test("after a quiet time it is a new Event; another note is another Event", async () => {
  const events = create();
  const about = object("a");
  events.report(about, report);
  events.report(about, { ...report, note: "something else" });
  await events.flush();
  time.advance(360_000);
  events.report(about, report);
  await events.flush();
  expect(stored()).toHaveLength(3);
});

test("a series continues after the server has deleted its Event", async () => {
  const events = create();
  const about = object("a");
  events.report(about, report);
  await events.flush();
  fixture.server.objects.remove({
    resource: "events.k8s.io/v1/events",
    namespace: "swarm",
    name: expect.stringMatching(/id1$/),
  });
  events.report(about, report);
  await events.flush();
  expect(stored()).toMatchObject([{ metadata: { name: expect.stringMatching(/id1$/) }, series: { count: 2 } }]);
});

test("one noisy object does not silence the others, and what is dropped is counted", async () => {
  const events = create({ perObject: { perSecond: 1, burst: 2 } });
  const noisy = object("noisy");
  for (let i = 0; i < 5; i++) events.report(noisy, { ...report, note: `${i}` });
  events.report(object("calm"), report);
  await events.flush();
  expect(stored()).toHaveLength(3);
  expect(events.dropped()).toBe(3);
});

test("requests are rate-limited and the queue is bounded", async () => {
  const events = create({ overall: { perSecond: 1, burst: 1 }, waiting: 2 });
  for (let i = 0; i < 6; i++) events.report(object(`map-${i}`), report);
  await until(() => stored().length === 1 && clock.waiting().includes(1_000));
  expect(events.dropped()).toBe(3);
  time.advance(1_000);
  await until(() => stored().length === 2 && clock.waiting().includes(1_000));
  time.advance(1_000);
  await events.flush();
  expect(stored()).toHaveLength(3);
});

test("a rejection or a shutdown drops reports without failing the caller", async () => {
  const events = create();
  fixture.server.inject("create", { kind: "status", status: 403 });
  events.report(object("a"), report);
  await events.flush();
  fixture.stop.abort();
  events.report(object("b"), report);
  await events.flush();
  expect(events.dropped()).toBe(2);
  expect(stored()).toHaveLength(0);
});

test("strings are truncated to the server's limits at a character boundary", async () => {
  const events = create();
  const name = `${"x".repeat(199)}.${"y".repeat(40)}`;
  events.report(object(name), { ...report, note: "😀".repeat(600) });
  await events.flush();
  const [event] = stored();
  const note = String(event?.["note"]);
  expect(Buffer.byteLength(note)).toBeLessThanOrEqual(1_024);
  expect(note.isWellFormed()).toBe(true);
  expect(event).toMatchObject({ metadata: { name: expect.stringMatching(/^x{199}\.[0-9a-f]+id1$/) } });
});

test("milestones of 150 seats are all recorded, apart and in order, however many other reports there are", async () => {
  const events = create({ overall: { perSecond: 1, burst: 10_000 } });
  const swarm = object("a");
  for (let pod = 0; pod < 300; pod++)
    events.report(pod < 30 ? swarm : object(`pod-${pod}`), { ...report, note: `${pod}` });
  const notes = [...Array.from({ length: 150 }, (_, seat) => `seat ${seat} has moved`), "promoted", "promoted"];
  for (const note of notes) events.report(swarm, { ...report, reason: "Step", note, isMilestone: true });
  await events.flush();
  const nameOf = (event: object) => String(Object(event).metadata.name);
  const steps = stored().filter(({ reason }) => reason === "Step");
  expect(steps.toSorted((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1)).map(({ note }) => note)).toEqual(notes);
});

test("milestones are bounded too", async () => {
  const events = create({ milestones: { perSecond: 1, burst: 3 } });
  const swarm = object("a");
  for (let step = 0; step < 5; step++) events.report(swarm, { ...report, isMilestone: true });
  await events.flush();
  expect([stored().length, events.dropped()]).toEqual([3, 2]);
});
