/**
 * Derives each other member's participation in each view from its votes, because a member cannot itself report whether
 * it voted in time. A view is evaluated some views later, so that votes from distant regions still count. Memory is
 * bounded by a fixed number of views. With aggregators, only the views in which this validator is one are evaluated.
 */
import type { DriverEvent } from "../../driver/service-interfaces.ts";

/** `voted`: for a block. `nullified`: to end the view without one. `missed`: no such vote reached this validator. */
export type ViewOutcome = "voted" | "nullified" | "missed";

export interface MemberView {
  readonly member: string;
  readonly outcome: ViewOutcome;
}

/** Number of views after which a view is evaluated. */
export const evaluationDelayViews = 16;

/** Returns a function that takes each event and returns the views that it closed, once for each member. */
export function createParticipationTracker(expected: readonly string[]): (event: DriverEvent) => readonly MemberView[] {
  let members: readonly string[] = expected;
  let newest = 0;
  /** Votes by member, in each view that is not evaluated yet. */
  const views = new Map<number, Map<string, Exclude<ViewOutcome, "missed">>>();

  function enter(view: number, aggregates: boolean | undefined): readonly MemberView[] {
    const before = newest;
    newest = Math.max(newest, view);
    // Views that this validator skipped, or whose votes go elsewhere, hold only the few votes that were sent to all.
    if (aggregates !== undefined) for (const each of views.keys()) if (each > before && each < view) views.delete(each);
    if (aggregates === false) views.delete(view);
    else if (!views.has(view)) views.set(view, new Map());
    const closed: MemberView[] = [];
    for (const [past, votes] of views) {
      if (past > newest - evaluationDelayViews) continue;
      views.delete(past);
      for (const member of members) closed.push({ member, outcome: votes.get(member) ?? "missed" });
    }
    return closed;
  }

  return (event) => {
    switch (event.kind) {
      case "vote-received": {
        const { seat, vote, view } = event;
        if (seat === undefined) return [];
        // Votes slightly ahead of this validator are remembered. Views far ahead are ignored.
        if (view > newest && view <= newest + evaluationDelayViews && !views.has(view)) views.set(view, new Map());
        const votes = views.get(view);
        // A member that votes for a block and then gives up the view counts as voting: it had the block in time.
        if (votes && votes.get(seat) !== "voted") votes.set(seat, vote === "nullify" ? "nullified" : "voted");
        return [];
      }
      case "consensus":
        return event.event.kind === "entered-view" ? enter(event.event.view, event.event.aggregates) : [];
      case "epoch":
        // Views count from 1 again.
        views.clear();
        newest = 0;
        members = event.others;
        return [];
      default:
        return [];
    }
  };
}
