/** Waits until a swarm accepts payments, and reports the progress. */

import { join } from "node:path";
import { banksOfGroup } from "../operator/objects/gateway-groups.ts";
import type { SwarmObserver } from "./live-swarm-state.ts";
import { readLogTail } from "./log-tail.ts";

export type ReadinessResult =
  | { readonly kind: "ready" }
  /** `reason` is an actionable message for the user. */
  | { readonly kind: "failed"; readonly reason: string };

/** Startup fails once one process has exited this many times. */
const maxStartAttempts = 4;
/** Longest time between two milestones, ms. One machine makes the handshakes of all pairs: a minute for 20 seats. */
const stallTimeoutFor = (seats: number) => Math.max(60_000, 500 * seats * (seats - 1));
/** A placement failure is tolerated this long, because it may refer to the spec of an earlier start. */
const placementGraceMs = 3_000;

/** Waits indefinitely while the swarm hibernates: it can only be woken through this process's API server. */
export async function waitUntilAwake(
  { view, watch }: SwarmObserver,
  progress: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const fromManifest = view.swarm;
  const { name } = fromManifest.metadata;
  let isAnnounced = false;
  const stop = watch(() => {
    // Until the API server has responded, the view holds the manifest's spec.
    if (view.swarm === fromManifest) return;
    if (!view.swarm.spec.hibernate) return resolve();
    if (!isAnnounced) progress(`${name} hibernates: npx swarm wake ${name} starts it`);
    isAnnounced = true;
  });
  signal.addEventListener("abort", () => resolve(), { once: true });
  if (signal.aborted) resolve();
  await promise;
  stop();
}

export async function waitUntilReady(
  { view, status, pods, gatewayReady, watch, onCrash }: SwarmObserver,
  progress: (line: string) => void,
  signal: AbortSignal,
): Promise<ReadinessResult> {
  const { promise, resolve } = Promise.withResolvers<ReadinessResult>();
  const fail = (reason: string) => resolve({ kind: "failed", reason });
  const milestones = new Set<string>();
  const reportMilestone = (milestone: string, line = "") => {
    if (milestones.has(milestone)) return;
    milestones.add(milestone);
    if (line !== "") progress(line);
    stallTimer.refresh();
  };
  const condition = (type: string) => status()?.conditions.find((each) => each.type === type);
  const awaitsDate = () => condition("Ready")?.reason === "DateUnconfirmed";
  const stallTimeoutMs = stallTimeoutFor(view.swarm.spec.replicas);
  const stallTimer = setTimeout(() => {
    // The date can only be confirmed through this process's API server.
    if (awaitsDate()) return void stallTimer.refresh();
    const why = ["PlacementSatisfied", "Ready"].flatMap((type) => {
      const found = condition(type);
      return found && found.status !== "True" ? [found.message] : [];
    });
    fail(`Startup made no progress for ${stallTimeoutMs / 1_000} s. ${why[0] ?? "The gateway does not answer."}`);
  }, stallTimeoutMs);

  const exitCounts = new Map<string, number>();
  let isExistingChain: boolean | undefined;
  let placementTimer: NodeJS.Timeout | undefined;
  const checkProgress = () => {
    const now = status();
    if (!now) return;
    const placement = condition("PlacementSatisfied");
    // `RegionWithoutNodes` is transient: the devnet creates a node for every region, which takes longer on a busy host.
    if (placement?.status !== "False" || placement.reason === "RegionWithoutNodes") clearTimeout(placementTimer);
    else if (now.chainId === "") placementTimer ??= setTimeout(() => fail(placement.message), placementGraceMs);
    const { replicas, regions } = view.swarm.spec;
    // Each new pod and each first response counts as progress, which distinguishes a slow start from a stuck one.
    for (const pod of pods()) reportMilestone(`pod ${pod}`);
    for (const { seat, reachable } of view.state.seats()) if (reachable) reportMilestone(`answer of ${seat.name}`);
    const validators = view.seats.filter(({ identity }) => pods().includes(identity)).length;
    if (validators >= replicas) reportMilestone("pods", `${validators} validators start in ${regions.length} regions`);
    isExistingChain ??= now.chainId !== "";
    if (now.chainId !== "")
      reportMilestone(
        "genesis",
        isExistingChain
          ? `the chain ${now.chainId.slice(0, 16)}… goes on`
          : `genesis created from the keys that the validators generated: ${now.chainId.slice(0, 16)}…`,
      );
    if (awaitsDate()) reportMilestone("date", condition("Ready")?.message);
    else if (milestones.has("date")) reportMilestone("date confirmed");
    // The validators are asked too, since the conditions may be those of an earlier operator.
    const allReady = view.state.seats().every((seat) => seat.reachable && seat.status?.notReady === "");
    if (!allReady || condition("QuorumAvailable")?.status !== "True") return;
    reportMilestone("quorum", `a quorum formed: every validator is ready, in epoch ${now.epoch}`);
    if (condition("Ready")?.status !== "True" || !gatewayReady()) return;
    if (view.swarm.spec.gateway.replicas > 0)
      reportMilestone(
        "gateway",
        `the gateway accepts ISO 20022 files at ${view.endpoints.gateway}/iso20022 and by gRPC at ${view.endpoints.grpc}`,
      );
    for (const { name } of view.swarm.spec.gateway.groups ?? []) {
      const [bic] = banksOfGroup(view.swarm.spec, name);
      if (bic) reportMilestone(`group ${name}`, `the gateways of the group ${name} are at ${view.gatewayOf(bic)}`);
    }
    resolve({ kind: "ready" });
  };
  const stops = [
    watch(checkProgress),
    view.state.watch(checkProgress),
    onCrash(({ pod, cause }) => {
      if (exitCounts.set(pod, (exitCounts.get(pod) ?? 0) + 1).get(pod)! < maxStartAttempts) return;
      fail(`${pod} does not start (${cause}). Last log lines:\n${readLogTail(join(view.layout.logs, `${pod}.log`))}`);
    }),
  ];
  const abort = () => fail("Startup was interrupted.");
  signal.addEventListener("abort", abort, { once: true });
  if (signal.aborted) abort();
  checkProgress();
  const outcome = await promise;
  clearTimeout(stallTimer);
  clearTimeout(placementTimer);
  signal.removeEventListener("abort", abort);
  for (const stop of stops) stop();
  return outcome;
}
