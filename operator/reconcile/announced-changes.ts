/** Builds `status.announcedChanges`, and says what has become of each (docs/operations/controls.md). */

import { interleaveRoundRobin } from "../../protocol/consensus/fair-interleaving.ts";
import { canonicalJson } from "../../protocol/ledger/canonical-json.ts";
import { type Announcement, controlOf } from "../../protocol/ledger/state/institutions/controls.ts";
import { type AnnouncedChange, maxAnnouncedChanges, maxAnnouncedValue } from "../api/governance-status.ts";
import type { BankPolicies } from "../observe/reports/bank-policies.ts";

function abridge(value: unknown): string {
  const text = canonicalJson(value);
  return text.length > maxAnnouncedValue ? `${text.slice(0, maxAnnouncedValue - 1)}…` : text;
}

function describe(bic: string, announcement: Announcement): AnnouncedChange {
  const { change, dueAt, by } = announcement;
  const control = controlOf(announcement);
  return { bic, control, value: abridge(change[control]), dueAt: new Date(dueAt).toISOString(), by };
}

/** Returns all announced changes. Where a policy is unknown, those of `before` stand. */
export function describeAnnounced(
  policies: BankPolicies | undefined,
  before: readonly AnnouncedChange[] = [],
): AnnouncedChange[] {
  if (!policies) return [...before];
  return [...policies].flatMap(
    ([bic, policy]) => policy?.announced.map((each) => describe(bic, each)) ?? before.filter((one) => one.bic === bic),
  );
}

/** Returns those that the status has room for. Banks take turns, so that one's changes cannot hide another's. */
export function listAnnouncedChanges(policies: BankPolicies | undefined, before?: readonly AnnouncedChange[]) {
  const soonest = describeAnnounced(policies, before).toSorted((a, b) => a.dueAt.localeCompare(b.dueAt));
  return interleaveRoundRobin(soonest, ({ bic }) => bic).slice(0, maxAnnouncedChanges);
}

const isSame = (a: AnnouncedChange, b: AnnouncedChange) => canonicalJson(a) === canonicalJson(b);

/** Returns an Event for each change that has left the list, and then for each that is new in it. */
export function findChangeEvents(
  before: readonly AnnouncedChange[],
  now: readonly AnnouncedChange[],
  policies: BankPolicies | undefined,
) {
  const ended = before.flatMap((change) => {
    const { bic, control, value } = change;
    const policy = policies?.get(bic);
    if (!policy || policy.announced.some((each) => isSame(describe(bic, each), change))) return [];
    return abridge(policy.controls[control]) === value
      ? event("Warning", "ControlWeakened", `The control ${control} of ${bic} is now ${value}.`)
      : event("Normal", "ControlChangeCancelled", `The change of ${control} of ${bic} was cancelled or replaced.`);
  });
  const begun = now
    .filter((change) => !before.some((each) => isSame(each, change)))
    .map(({ bic, control, value, dueAt, by }) => {
      const who = by === "bank" ? "The bank" : "Governance";
      const note = `${who} has ordered that the control ${control} of ${bic} becomes ${value} at ${dueAt}. Until then, the order cancel-changes stops it.`;
      return event("Warning", "ControlChangeAnnounced", note);
    });
  return [...ended, ...begun];
}

const event = (type: "Normal" | "Warning", reason: string, note: string) =>
  ({ type, reason, action: "FollowControls", note, isMilestone: true }) as const;
