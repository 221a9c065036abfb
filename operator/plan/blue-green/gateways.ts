/**
 * Gateways in a blue-green rollout: one gateway of the new release is proven beside those that take payments; all of
 * them are promoted with the seats, and rolled back with them.
 */
import { hasCrashed } from "../crashes.ts";
import type { Facts } from "../derived-facts.ts";
import { revisionFor } from "../revision-for-pod.ts";
import { joinRevision, runsRelease } from "../revision-name.ts";
import type { GreenRollout } from "../rollout-state.ts";
import type { Fault } from "./green-health.ts";

/** Revisions that gateways are made from. */
export interface GatewayRevisions {
  /** Revision of the gateways that take payments. */
  readonly serving: string;
  /** Revision of a gateway that runs beside them without traffic; undefined when there is to be none. */
  readonly green: string | undefined;
}

/**
 * How long a promotion may wait for so many gateways without a break before it fails, ms. They are replaced one after
 * the other, and each may have to pull the image and catch up with the chain.
 */
const replaceTimeoutMs = (gateways: number) => Math.max(600_000, 120_000 * gateways);
/** Matches no seat: gateways have no canaries. */
const noSeat = { seat: "", generation: 0 };

export function gatewayRevisions(facts: Facts): GatewayRevisions {
  const { rollout } = facts.memory;
  const { wanted = 0, revision = "" } = facts.snapshot.gateways ?? {};
  // Gateways follow only after every seat, so that a release or a setting that fails on the first seat reaches none.
  if (!rollout)
    return {
      serving: revision === "" || areAllSeatsUpdated(facts) ? revisionFor(facts, noSeat) : revision,
      green: undefined,
    };
  const { settings = "" } = rollout;
  const [from, to] = [joinRevision(rollout.from, settings), joinRevision(rollout.to, settings)];
  switch (rollout.stage) {
    case "Shadowing":
    case "AwaitingPromotion":
      return { serving: from, green: wanted > 0 ? to : undefined };
    case "Promoting":
    case "Promoted":
      return { serving: to, green: undefined };
    // The green gateway is the last to start, and is withdrawn with the validators.
    case "Starting":
    case "RollingBack":
    case "Recovering":
      return { serving: from, green: undefined };
  }
}

/** Whether every seat runs its intended revision and votes. */
const areAllSeatsUpdated = (facts: Facts) =>
  facts.seats.every(({ member, holder }) => {
    if (!member) return true;
    const isCurrent = holder !== undefined && holder.pod?.revision === revisionFor(facts, holder);
    return isCurrent && facts.chain?.voting.get(member.id) === "yes";
  });

/** Says in a sentence why the gateways delay the next stage; undefined when they do not. */
export function describeGatewayWait(
  { snapshot: { gateways } }: Facts,
  { stage, to }: GreenRollout,
): string | undefined {
  if (!gateways || gateways.wanted === 0) return undefined;
  const { green, replaced, ready, stopped, message } = gateways;
  // An unready gateway of the former release is ended before one of the new release has shown that it works.
  if (stage === "Promoting")
    return runsRelease(gateways, to) && replaced && (ready > 0 || stopped)
      ? undefined
      : `Gateways are being replaced by those of the new release. ${message}`.trimEnd();
  return green?.ready && runsRelease(green, to)
    ? undefined
    : `The gateway of the new release is not ready yet. ${green?.message ?? ""}`.trimEnd();
}

/** The gateways' fault that speaks against the release, if any. */
export function gatewayFault(facts: Facts, rollout: GreenRollout): Fault | undefined {
  const { gateways } = facts.snapshot;
  const { green, wanted = 0 } = gateways ?? {};
  if (green && runsRelease(green, rollout.to) && hasCrashed(green))
    return {
      reason: "GatewayCrashed",
      message: `The gateway of the new release ended by itself with exit code ${green.lastEnd?.exitCode}. See its log.`,
      retryable: false,
    };
  const { gatewaysSince = facts.now } = rollout;
  return facts.now - gatewaysSince >= replaceTimeoutMs(wanted)
    ? { reason: "GatewaysNotReady", message: describeGatewayWait(facts, rollout) ?? "", retryable: false }
    : undefined;
}
