import { expect, test } from "vitest";
import { type Announcement, controlsOf, type SomeControls } from "../../protocol/ledger/state/institutions/controls.ts";
import { announcedChanges } from "../api/governance-status.ts";
import { findChangeEvents, listAnnouncedChanges } from "./announced-changes.ts";

const bic = "QSWADEFFXXX";
const shorter: Announcement = { change: { personalDataDays: 1 }, dueAt: 9_000, by: "bank" };
const bank = (announced: Announcement[], controls: SomeControls = {}) => ({
  controls: controlsOf({ controls }),
  announced,
});

test("a change has an Event when it is announced and when it ends, and none while its fate is unknown", () => {
  const waiting = new Map([[bic, bank([shorter])]]);
  const listed = listAnnouncedChanges(waiting);
  const reasons = (before: typeof listed, policies?: typeof waiting) =>
    findChangeEvents(before, listAnnouncedChanges(policies, before), policies).map(({ reason }) => reason);
  expect(reasons([], waiting)).toEqual(["ControlChangeAnnounced"]);
  expect([reasons(listed, waiting), reasons(listed), listAnnouncedChanges(undefined, listed)]).toEqual([
    [],
    [],
    listed,
  ]);
  expect(reasons(listed, new Map([[bic, bank([])]]))).toEqual(["ControlChangeCancelled"]);
  expect(reasons(listed, new Map([[bic, bank([], shorter.change)]]))).toEqual(["ControlWeakened"]);
});

test("many long changes fit the status, and hide no other bank's", () => {
  const webhooks = Array.from({ length: 8 }, (_, at) => `https://${"x".repeat(200)}.example/${at}`);
  const flood = bank([
    { change: { webhooks }, dueAt: 1, by: "bank" },
    { ...shorter, dueAt: 1 },
  ]);
  const others = Array.from({ length: 100 }, (_, at) => [`QSWBUS33${100 + at}`, flood] as const);
  const listed = listAnnouncedChanges(new Map([...others, [bic, bank([shorter])]]));
  expect(announcedChanges.parse(listed)).toContainEqual(expect.objectContaining({ bic }));
});
