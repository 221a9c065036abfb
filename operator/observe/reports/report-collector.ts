/**
 * Reports of a swarm's validators. Each pod sends its status over one connection. Chain reports, which contain the
 * proofs, are requested from all pods in one round when a status shows something new; so heights are comparable, and an
 * idle swarm costs next to nothing.
 */

import { type LightClient, openLightClient, type TrackedTransaction } from "../../../client/light-client.ts";
import { sanitizeText } from "../../../client/sanitize-text.ts";
import { trustAnchorFile } from "../../../client/trusted-chain.ts";
import { awakeMs } from "../../../protocol/consensus/idling.ts";
import { checkExpiry } from "../../../protocol/ledger/proofs/trust-anchor.ts";
import { type Clock, systemClock } from "../../kube/clock.ts";
import { seatOfIdentity } from "../../objects/names.ts";
import type { RemoteView, Report } from "../../plan/observed-state-types.ts";
import type { Directory } from "../../sites/directory.ts";
import { type BankPolicies, createPolicyWatch, type PolicySource } from "./bank-policies.ts";
import {
  type AuditedCommand,
  type Connection,
  type ConnectionHandlers,
  type Credentials,
  connect,
  type ReportTarget,
} from "./connection.ts";
import { createEpochTransition } from "./epoch-transition-debounce.ts";
import { askMajority } from "./institution-keys.ts";
import { createOtherSites, seatsOfOthers } from "./other-sites.ts";
import { digestOf, initialPodState, reportOf } from "./pod-report.ts";
import { initialPollState } from "./poll-schedule.ts";
import { createPoller, type Pod } from "./poller.ts";
import { type SubmissionResult, submitToAll } from "./submit-governance.ts";

export interface ReportCollectorOptions {
  /** Name of this site; it decides which seats are managed. */
  readonly site: string;
  /** Called after a change that the planner acts on; never from within a call of this module. */
  readonly onChange: (identity: string) => void;
  /** Credentials for `https` connections, requested for each one because certificates are renewed. */
  readonly credentials?: Credentials | undefined;
  readonly clock?: Clock;
  readonly random?: () => number;
  /** Minimum interval between two statuses of one pod, and between two rounds of chain reports. */
  readonly statusEveryMs?: number;
  readonly roundEveryMs?: number;
  /** Maximum delay between two attempts to reach a pod. */
  readonly retryMs?: number;
}

export type CallResult = { readonly kind: "done" } | { readonly kind: "failed"; readonly reason: string };

export interface ReportCollector {
  /**
   * Sets the pods to ask from now on, and closes connections to others. A pod with another uid or url is another pod.
   */
  readonly setTargets: (targets: readonly ReportTarget[]) => void;
  /**
   * Sets the chain, and the text of the anchor file to start from. Repeating the same document changes nothing. Returns
   * "", or a sentence when the document is invalid.
   */
  readonly setGenesis: (document: string, anchor?: string) => string;
  readonly setDirectory: (directory: Directory | undefined) => void;
  /** What other sites have proven, while no validator here follows the chain. */
  readonly remote: () => RemoteView | undefined;
  /** Sets the transactions whose outcomes are awaited. */
  readonly follow: (transactions: readonly TrackedTransaction[]) => void;
  readonly report: (identity: string) => Report | undefined;
  /**
   * A consistent set of reports. While members enter a new epoch these are the previous ones, for up to
   * `maxTransitionMs`.
   */
  readonly reports: () => readonly Report[];
  /** Why the identity has no report, or no proven one; "" when all is well. */
  readonly lastError: (identity: string) => string;
  /** The chain's light client; undefined before genesis. */
  readonly lightClient: () => LightClient | undefined;
  /** Starts a round at once, whatever the statuses say; resolves when every pod has answered or failed. */
  readonly refresh: () => Promise<void>;
  readonly provideGenesis: (identity: string, document: Uint8Array) => Promise<CallResult>;
  /** Submits a governance transaction to every validator that answers; `done` when one of them accepted it. */
  readonly submitGovernance: (transaction: Uint8Array) => Promise<SubmissionResult>;
  /** Records the command in the trail of every validator that responds; `done` when one of them did. */
  readonly recordCommand: (order: AuditedCommand) => Promise<CallResult>;
  /** Confirms the date to every validator that waits for that; `done` when one of them accepted it. */
  readonly confirmDate: (date: string) => Promise<CallResult>;
  /** Asks validators for the institutions' public keys, and returns those on which they agree. */
  readonly institutionKeys: () => Promise<ReadonlyMap<string, string>>;
  /** The banks' controls on which validators last agreed; undefined before that. */
  readonly policies: () => BankPolicies | undefined;
  /** Returns the shards to which the chain has an open link; undefined until validators have agreed on them. */
  readonly shards: () => readonly string[] | undefined;
  /** Sets whether the chain is kept from resting, as a canary needs views to compare. */
  readonly keepTicking: (isWanted: boolean) => void;
  readonly close: () => Promise<void>;
}

/** How long a pod that does not answer keeps its last report, ms, because a connection may be lost and come back. */
const graceMs = 5_000;
/** A pod's error until the first connection attempt has ended. */
export const untried = "it has not answered yet";

export function createReportCollector(options: ReportCollectorOptions): ReportCollector {
  const { site, clock = systemClock, random = Math.random, credentials } = options;
  const { statusEveryMs = 1_000, roundEveryMs = 3_000, retryMs = 4_000 } = options;
  const pods = new Map<string, Pod>();
  const closings = new Set<Promise<void>>();
  let lightClient: LightClient | undefined;
  let document = "";
  let closed = false;
  const reportsNow = () => [...pods.values()].flatMap(({ state }) => reportOf(state, lightClient, site) ?? []);

  const transition = createEpochTransition({
    clock,
    pods,
    provenEpoch: () => lightClient?.newest.config.epoch ?? 0,
    reportsNow,
    onTimeout() {
      const [identity] = pods.keys();
      if (!closed && identity !== undefined) options.onChange(identity);
    },
  });
  const poller = createPoller({
    clock,
    roundEveryMs,
    pods,
    lightClient: () => lightClient,
    transition,
    onReport: notifyIfChanged,
    onGovernance: notify,
  });

  const others = createOtherSites({
    clock,
    site,
    roundEveryMs,
    followed: poller.followed,
    lightClient: () => lightClient,
    isFollowed: () => pods.values().some(followsChain),
    onChange: () => options.onChange(""),
  });

  const keepTicking = createTicker(clock, pods);
  const policyWatch = createPolicyWatch(
    clock,
    () => policySourcesOf(pods.values()),
    () => options.onChange(""),
  );

  function notifyIfChanged(pod: Pod): void {
    const digest = digestOf(reportOf(pod.state, lightClient, site)) + provenHourOf(pod);
    if (digest === pod.notifiedDigest) return;
    pod.notifiedDigest = digest;
    notify(pod);
  }

  function notify({ state }: Pod): void {
    queueMicrotask(() => {
      if (!closed) options.onChange(state.target.identity);
    });
  }

  function open(target: ReportTarget): Pod {
    /** Keys proven on the present connection; the pod's own state may expire while the connection is being opened. */
    let proven = initialPodState.keys;
    const handlers: ConnectionHandlers = {
      onConnected(keys) {
        proven = keys;
        pod.state = { ...pod.state, keys };
        pod.lastError = keys.kind === "verified" ? "" : "it does not prove that it holds its keys";
      },
      onStatus(status) {
        pod.expiry?.cancel();
        pod.expiry = undefined;
        if (status.role === "validator") transition.onEpochClaimed(status.epoch);
        pod.state = { ...pod.state, keys: proven, status, receivedAt: clock.wall() };
        notifyIfChanged(pod);
        poller.plan();
        void policyWatch.poll();
      },
      onDisconnected(reason) {
        pod.lastError = reason;
        if (pod.expiry) return;
        const cancel = clock.after(graceMs, () => {
          pod.state = { target, ...initialPodState };
          // Disconnecting must not clear a pod's record of invalid reports.
          pod.pollState = { ...initialPollState, refusals: pod.pollState.refusals };
          notifyIfChanged(pod);
        });
        pod.expiry = { cancel };
      },
    };
    const pod: Pod = {
      state: { target, ...initialPodState },
      connection: connect(target, handlers, { clock, random, statusEveryMs, retryMs, credentials }),
      lastError: untried,
      notifiedDigest: "",
      pollState: initialPollState,
      polling: false,
      expiry: undefined,
    };
    return pod;
  }

  function disconnect(identity: string, pod: Pod): void {
    pod.expiry?.cancel();
    pods.delete(identity);
    const closing = pod.connection.close().finally(() => closings.delete(closing));
    closings.add(closing);
  }

  return {
    setTargets(targets) {
      const wanted = new Map(targets.map((target) => [target.identity, target]));
      for (const [identity, pod] of [...pods]) {
        const { podUid, url } = wanted.get(identity) ?? {};
        if (podUid !== pod.state.target.podUid || url !== pod.state.target.url) disconnect(identity, pod);
      }
      for (const [identity, target] of wanted) if (!pods.has(identity)) pods.set(identity, open(target));
    },
    setGenesis(text, anchor = "") {
      if (text === document && !renewsTrust(anchor, lightClient, clock.wall())) return "";
      const opened = openLightClient(text, anchor, {
        now: () => clock.wall(),
        sources: () => [...pods.keys()],
        seatOf: seatOfIdentity,
      });
      if (opened.kind === "invalid") return opened.reason;
      document = text;
      ({ lightClient } = opened);
      for (const pod of pods.values()) pod.pollState = initialPollState;
      poller.plan();
      return "";
    },
    report: (identity) => {
      const pod = pods.get(identity);
      return pod && reportOf(pod.state, lightClient, site);
    },
    follow: poller.follow,
    setDirectory: (directory) => others.setSeats(seatsOfOthers(site, directory, credentials)),
    remote: others.view,
    reports: () => (others.view() ? withOutcomes(transition.reports(), lightClient) : transition.reports()),
    lastError: (identity) => pods.get(identity)?.lastError ?? "it has no pod",
    lightClient: () => lightClient,
    refresh: poller.round,
    provideGenesis: (identity, genesis) => provide(identity, pods.get(identity), genesis, lightClient?.anchor()),
    submitGovernance: (transaction) => submitToAll(others.recipients() ?? recipientsOf(pods.values()), transaction),
    recordCommand: (order) => callAll(pods.values(), (each) => each.recordCommand(order)),
    confirmDate: (date) => callAll(pods.values().filter(awaitsDate), (each) => each.confirmDate(date)),
    institutionKeys: () => askMajority(recipientsOf(pods.values()).map((each) => each.institutionKeys)),
    policies: policyWatch.policies,
    shards: policyWatch.shards,
    keepTicking,
    async close() {
      closed = true;
      keepTicking(false);
      poller.close();
      policyWatch.close();
      others.setSeats([]);
      transition.cancel();
      for (const [identity, pod] of [...pods]) disconnect(identity, pod);
      await Promise.all(closings);
    },
  };
}

/** Returns the switch of a timer that asks for blocks before the last request has run out. */
function createTicker(clock: Clock, pods: ReadonlyMap<string, Pod>): (isWanted: boolean) => void {
  let cancel: (() => void) | undefined;
  function request(): void {
    // Each validator that is asked tells all others. While the first ones are down, the chain ticks anyway.
    const asked = pods.values().filter(({ state }) => state.status?.role === "validator");
    void callAll(asked.take(2), (each) => each.requestBlocks());
    cancel = clock.after(awakeMs - 1_000, request);
  }
  return (isWanted) => {
    if (isWanted) return cancel ? undefined : request();
    cancel?.();
    cancel = undefined;
  };
}

const awaitsDate = ({ state }: Pod) => state.status?.dateProblem === "unconfirmed";

/** Age of its newest block from which a validator may be cut off, so that other sites are asked too, ms. */
const maxFollowingLagMs = 15_000;

const followsChain = ({ state: { status, receivedAt, examined } }: Pod) =>
  (status?.role === "validator" || status?.role === "learner") &&
  examined.kind === "proven" &&
  receivedAt - (status.blockTime ?? 0) <= maxFollowingLagMs;

/** Adds the outcomes that other sites have proven to the reports of pods that prove nothing themselves. */
const withOutcomes = (reports: readonly Report[], known: LightClient | undefined): readonly Report[] =>
  reports.map((report) => ({ ...report, outcomes: { kind: "verified", value: known?.outcomes() ?? [] } }));

/** Whether the anchor, which a new invitation has brought, replaces one that has expired. */
function renewsTrust(text: string, known: LightClient | undefined, now: number): boolean {
  if (!known?.isExpired()) return false;
  const { anchor } = trustAnchorFile(text) ?? {};
  return anchor?.config.chainId === known.chainId && !checkExpiry(anchor, { now });
}

/** Changes hourly, so that a swarm at rest is reconciled too and its published trust anchor stays current. */
const provenHourOf = ({ state: { examined } }: Pod) =>
  examined.kind === "proven" ? Math.floor(examined.header.time / 3_600_000) : "";

async function provide(identity: string, pod: Pod | undefined, genesis: Uint8Array, anchor = ""): Promise<CallResult> {
  return pod
    ? call(pod.connection.provideGenesis(genesis, anchor))
    : { kind: "failed", reason: `${identity} has no pod` };
}

/**
 * Returns every validator that answers. When none does it returns learners: an institution's only seat may be down,
 * while its former holder still reaches the others.
 */
function answering(pods: Iterable<Pod>): readonly Pod[] {
  const found = Map.groupBy(pods, ({ state }) => state.status?.role);
  return found.get("validator") ?? found.get("learner") ?? [];
}

const recipientsOf = (pods: Iterable<Pod>): readonly Connection[] =>
  answering(pods).map(({ connection }) => connection);

const policySourcesOf = (pods: Iterable<Pod>): readonly PolicySource[] =>
  answering(pods).map(({ state, connection }) => ({ status: state.status!, policies: connection.policies }));

/** Calls every recipient; `done` when one of the calls succeeded. */
async function callAll(pods: Iterable<Pod>, use: (connection: Connection) => Promise<void>): Promise<CallResult> {
  const results = await Promise.all(recipientsOf(pods).map((connection) => call(use(connection))));
  const accepted = results.find(({ kind }) => kind === "done");
  return accepted ?? results[0] ?? { kind: "failed", reason: "no validator answers" };
}

async function call(work: Promise<void>): Promise<CallResult> {
  try {
    await work;
    return { kind: "done" };
  } catch (error) {
    return { kind: "failed", reason: sanitizeText(error instanceof Error ? error.message : String(error)) };
  }
}
