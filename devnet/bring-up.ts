/** Waits until a swarm accepts payments, and reports the progress. */
import { join } from "node:path";
import { logTail } from "./log-tail.ts";
import type { OpenedView } from "./swarm-view.ts";

export type BringUp =
  | { readonly kind: "ready" }
  /** A sentence that tells a person what to do. */
  | { readonly kind: "failed"; readonly reason: string };

/** Ends of one process after which the swarm is given up before it is ready. */
const startAttempts = 4;
/** Time without any progress after which the swarm is given up, ms. */
const patienceMs = 60_000;
/** How long a refused placement may last, ms: it may still be about the spec of an earlier start. */
const placementMs = 3_000;

/** Waits while the swarm hibernates, for as long as it takes: only through this process can anybody wake it. */
export async function untilAwake(
  { view, watch }: OpenedView,
  progress: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const given = view.swarm;
  const { name } = given.metadata;
  let isTold = false;
  const stop = watch(() => {
    // Until the API server has answered, this is what the file says.
    if (view.swarm === given) return;
    if (!view.swarm.spec.hibernate) return resolve();
    if (!isTold) progress(`${name} hibernates: npx swarm wake ${name} starts it`);
    isTold = true;
  });
  signal.addEventListener("abort", () => resolve(), { once: true });
  if (signal.aborted) resolve();
  await promise;
  stop();
}

export async function awaitReady(
  { view, status, pods, gatewayReady, watch, onCrash }: OpenedView,
  progress: (line: string) => void,
  signal: AbortSignal,
): Promise<BringUp> {
  const { promise, resolve } = Promise.withResolvers<BringUp>();
  const fail = (reason: string) => resolve({ kind: "failed", reason });
  const told = new Set<string>();
  const tell = (milestone: string, line = "") => {
    if (told.has(milestone)) return;
    told.add(milestone);
    if (line !== "") progress(line);
    patience.refresh();
  };
  const condition = (type: string) => status()?.conditions.find((each) => each.type === type);
  const patience = setTimeout(() => {
    const why = ["PlacementSatisfied", "Ready"].flatMap((type) => {
      const found = condition(type);
      return found && found.status !== "True" ? [found.message] : [];
    });
    fail(`Nothing has moved for ${patienceMs / 1_000} s. ${why[0] ?? "The gateway does not answer."}`);
  }, patienceMs);

  const ends = new Map<string, number>();
  let goesOn: boolean | undefined;
  let misplaced: NodeJS.Timeout | undefined;
  const look = () => {
    const now = status();
    if (!now) return;
    const refused = condition("PlacementSatisfied");
    // `RegionWithoutNodes` passes: every region gets its node here, later on a busy machine.
    if (refused?.status !== "False" || refused.reason === "RegionWithoutNodes") clearTimeout(misplaced);
    else if (now.chainId === "") misplaced ??= setTimeout(() => fail(refused.message), placementMs);
    const { replicas, regions } = view.swarm.spec;
    // Each pod and each answer counts as progress, which tells a busy machine from a stuck one.
    for (const pod of pods()) tell(`pod ${pod}`);
    for (const { seat, reachable } of view.state.seats()) if (reachable) tell(`answer of ${seat.name}`);
    const validators = view.seats.filter(({ identity }) => pods().includes(identity)).length;
    if (validators >= replicas) tell("pods", `${validators} validators start in ${regions.length} regions`);
    goesOn ??= now.chainId !== "";
    if (now.chainId !== "")
      tell(
        "genesis",
        goesOn
          ? `the chain ${now.chainId.slice(0, 16)}… goes on`
          : `genesis of the keys that each made in its own volume: ${now.chainId.slice(0, 16)}…`,
      );
    // The validators are asked too, since the conditions may be those of an earlier operator.
    const answer = view.state.seats().every((seat) => seat.reachable && seat.status?.notReady === "");
    if (!answer || condition("QuorumAvailable")?.status !== "True") return;
    tell("quorum", `a quorum formed: every validator is ready, in epoch ${now.epoch}`);
    if (condition("Ready")?.status !== "True" || !gatewayReady()) return;
    if (view.swarm.spec.gateway.replicas > 0)
      tell("gateway", `the gateway takes ISO 20022 files at ${view.endpoints.gateway}/iso20022`);
    resolve({ kind: "ready" });
  };
  const stops = [
    watch(look),
    view.state.watch(look),
    onCrash(({ pod, how }) => {
      if (ends.set(pod, (ends.get(pod) ?? 0) + 1).get(pod)! < startAttempts) return;
      fail(`${pod} does not start (${how}). Its last words:\n${logTail(join(view.layout.logs, `${pod}.log`))}`);
    }),
  ];
  const abort = () => fail("It was stopped while it started.");
  signal.addEventListener("abort", abort, { once: true });
  if (signal.aborted) abort();
  look();
  const outcome = await promise;
  clearTimeout(patience);
  clearTimeout(misplaced);
  signal.removeEventListener("abort", abort);
  for (const stop of stops) stop();
  return outcome;
}
