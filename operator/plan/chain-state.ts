/**
 * The known state of the chain: its sets, which members vote, and whether a quorum's reports are fresh. Sets count only
 * once verified; claimed epochs and votes are weighted by power, so that Byzantine members with up to F power change
 * nothing.
 */

import { power } from "../../protocol/consensus/types.ts";
import { computeThresholds } from "../../protocol/consensus/voting-power.ts";
import type { Desired } from "./desired-state.ts";
import type { ClusterState, Pod, Report, SetMember, Snapshot, ValidatorSet, Volume } from "./observed-state-types.ts";
import { powerOf } from "./placement.ts";

/** Greatest age of a fresh report, ms. */
export const maxReportAgeMs = 30_000;
/** Maximum age of the newest final block of a live chain: an idle one may produce one a minute. */
const maxBlockAgeMs = 60_000 + maxReportAgeMs;

/**
 * Whether a member votes. `unknown` counts as voting when its power is to be taken, and as missing when other power is.
 */
export type Voting = "yes" | "no" | "unknown";

export interface Chain {
  readonly epoch: number;
  readonly current: ValidatorSet;
  readonly pending: ValidatorSet | undefined;
  /**
   * `current`: no evidence contradicts the set. `outdated`: a newer epoch was seen before. `forked`: two certified sets
   * of one epoch differ.
   */
  readonly state: "current" | "outdated" | "forked";
  readonly total: number;
  readonly fault: number;
  readonly quorum: number;
  /** Power of members whose fresh reports name this epoch, and of those run elsewhere whom all of them hear. */
  readonly reporting: number;
  /** Whether a quorum's reports are fresh and the state is `current`; voluntary disruptions need it. */
  readonly trusted: boolean;
  readonly voting: ReadonlyMap<string, Voting>;
  /**
   * Ids of members that at least one correct peer hears, whatever their own pods and kubelets say. Empty without a
   * quorum of reports: views may stand still then, and the votes of the last ones say nothing about now.
   */
  readonly liveMembers: ReadonlySet<string>;
  /** Returns the ids of the reporters that do not hear a member; none if so many hear it that any one of them may go. */
  readonly missingWitnesses: (id: string) => readonly string[];
  /** Power of the members that certainly vote. */
  readonly available: number;
  /** Newest height proven by a fresh report. */
  readonly height: number;
  /** BLS keys in any set that is or may become current. */
  readonly named: ReadonlySet<string>;
}

/** Reads the chain from the snapshot; undefined before genesis. */
export function readChain(desired: Desired, snapshot: Snapshot, now: number): Chain | undefined {
  const { genesis } = snapshot;
  if (!genesis) return undefined;
  const fresh = freshReports(snapshot, now);
  const certified = snapshot.reports.flatMap(({ sets }) => (sets.kind === "verified" ? [sets.value] : []));
  const remote = snapshot.remote ? [{ current: snapshot.remote.set, pending: undefined }] : [];
  const views = [{ current: genesis.set, pending: undefined }, ...certified, ...remote];
  const newest = views.reduce((best, each) => (each.current.epoch > best.current.epoch ? each : best));
  // An operator that has just started knows only the set of genesis, and must not plan by the grants of that day.
  const sites = (newest !== views[0] && newest.current.sites) || snapshot.recordedSites || newest.current.sites;
  const current = { ...newest.current, sites };
  const { faultModel = desired.faultModel } = current;
  const pendings = views.filter((each) => each.current.epoch === current.epoch).map((each) => each.pending);
  const pending = pendings.find((set) => set !== undefined);
  const known = snapshot.memory?.epoch ?? 0;
  const state = isForked(views) ? "forked" : current.epoch < known ? "outdated" : "current";

  const { total, fault, quorum } = computeThresholds(
    current.members.map((member) => ({ power: power(member.power) })),
    faultModel,
  );
  const own = (member: SetMember) => fresh.find((report) => provesKey(report, member.blsKey));
  const here = current.members.flatMap((member): Reporter[] => {
    const report = own(member);
    if (!report || report.epoch !== current.epoch || report.role !== "validator") return [];
    return [{ member, liveMembers: report.liveMembers, perhaps: report.liveMembers }];
  });
  const reporters = [...here, ...externalReporters(current, fresh, snapshot, now)];
  const reporting = powerOf(reporters.map(({ member }) => member));
  // When more than F power hears a member, at least one correct member does. In the crash model no member lies, and one
  // is enough.
  const threshold = faultModel === "Crash" ? 0 : fault;
  const liveness = tallyLiveness(reporters);
  // A member that is a quorum alone has too few others to hear it.
  const isHeard = (member: SetMember) =>
    liveness(member).by > threshold || (member.power >= quorum && reporting >= quorum);
  const liveMembers = new Set(reporting >= quorum ? current.members.filter(isHeard).map(({ id }) => id) : []);
  const voting = new Map(
    current.members.map((member) => {
      const silent = liveness(member).notBy >= quorum;
      return [
        member.id,
        silent ? ("no" as const) : evaluateVoting(member, own(member), isHeard(member), liveMembers, snapshot),
      ];
    }),
  );
  const heights = fresh.flatMap(({ height }) => (height.kind === "verified" ? [height.value] : []));
  return {
    epoch: current.epoch,
    current,
    pending,
    state,
    total,
    fault,
    quorum,
    reporting,
    trusted: state === "current" && reporting >= quorum,
    voting,
    liveMembers,
    missingWitnesses: (id) => findMissingWitnesses(reporters, id, threshold),
    available: powerOf(current.members.filter((member) => voting.get(member.id) === "yes")),
    height: heights
      .filter(Number.isSafeInteger)
      .reduce((max, each) => Math.max(max, each), snapshot.remote?.block?.height ?? 0),
    named: new Set([current, ...pendings].flatMap((set) => set?.members.map((member) => member.blsKey) ?? [])),
  };
}

/** Whether the chain has convicted the member of equivocation. No other member is without power. */
export const hasEquivocated = ({ power, offender }: SetMember): boolean => power === 0 || offender === true;

export const convictedIn = ({ current }: Chain): readonly SetMember[] => current.members.filter(hasEquivocated);

/** Fresh reports with verified keys, each from the pod that runs now. */
export function freshReports(snapshot: Snapshot, now: number): readonly Report[] {
  const pods = new Map(snapshot.pods.map((pod) => [pod.name, pod.uid]));
  return snapshot.reports.filter(
    (report) =>
      report.keys.kind === "verified" &&
      Math.abs(now - report.observedAt) <= maxReportAgeMs &&
      pods.get(report.identity) === report.podUid,
  );
}

export const provesKey = ({ keys }: Report, blsKey: string) => keys.kind === "verified" && keys.value.blsKey === blsKey;

/** The volume that holds a member's key, by the keys recorded on it. */
export function volumeOf(volumes: readonly Volume[], blsKey: string): Volume | undefined {
  return volumes.find(({ keys }) => keys?.blsKey === blsKey);
}

/** A member that reports whose votes it receives, or for which the validators here do. */
interface Reporter {
  readonly member: SetMember;
  /** Ids of the members that it hears. */
  readonly liveMembers: readonly string[];
  /** Ids of the members that it may hear. */
  readonly perhaps: readonly string[];
}

/**
 * External members send no reports. The local validators stand in for those that they all hear. This spends no more
 * power than may fail, because the seat to be taken down is one of these validators: if it is honest, the others vote;
 * if it is Byzantine, its power was already lost.
 */
function externalReporters(
  { epoch, members }: ValidatorSet,
  fresh: readonly Report[],
  { pods, remote }: Snapshot,
  now: number,
): readonly Reporter[] {
  if (members.every(({ managed }) => managed)) return [];
  const ready = new Set(pods.filter((pod) => pod.ready).map(({ uid }) => uid));
  const isLive = ({ blockTime = 0 }: Report) => now - blockTime <= maxBlockAgeMs;
  const following = fresh.filter((report) => report.epoch === epoch && isLive(report));
  const voters = following.filter(({ role, voting, podUid }) => role === "validator" && voting && ready.has(podUid));
  // While a green that holds the only seat is down, its blue still hears the others.
  const observers = voters.length > 0 ? voters : following.filter(({ role }) => role === "learner");
  // A finalization shows who voted a moment ago: too little to take a seat down, so it counts only if none is up.
  const isUp = (uid: string) => fresh.every(({ podUid, role }) => podUid !== uid || role === "validator");
  const block = observers.length === 0 && remote?.set.epoch === epoch && ![...ready].some(isUp) && remote.block;
  if (block && now - block.time <= maxBlockAgeMs) {
    const signers = members.filter(({ managed, id }) => !managed && block.signers.includes(id));
    const liveMembers = signers.map(({ id }) => id);
    const perhaps = members.map(({ id }) => id);
    return signers.map((member) => ({ member, liveMembers, perhaps }));
  }
  const heard = observers.map(({ liveMembers }) => new Set(liveMembers));
  const perhaps = [...new Set(observers.flatMap(({ liveMembers }) => liveMembers))];
  const liveMembers = perhaps.filter((id) => heard.every((each) => each.has(id)));
  return members
    .filter(({ managed, id }) => !managed && liveMembers.includes(id))
    .map((member) => ({ member, liveMembers, perhaps }));
}

/** Returns a function of a member: the power of the others that hear its votes, and of those that certainly do not. */
function tallyLiveness(all: readonly Reporter[]) {
  const tally = (listOf: (reporter: Reporter) => readonly string[]) => {
    const powers = new Map<string, number>();
    for (const reporter of all)
      for (const id of new Set(listOf(reporter)))
        if (id !== reporter.member.id) powers.set(id, (powers.get(id) ?? 0) + reporter.member.power);
    return powers;
  };
  const heard = tally((each) => each.liveMembers);
  const perhaps = tally((each) => each.perhaps);
  const reporters = new Set(all.map(({ member }) => member));
  const reporting = powerOf([...reporters]);
  return (member: SetMember) => ({
    by: heard.get(member.id) ?? 0,
    notBy: reporting - (reporters.has(member) ? member.power : 0) - (perhaps.get(member.id) ?? 0),
  });
}

/** `threshold`: a member is heard if more than this power hears it. */
function findMissingWitnesses(reporters: readonly Reporter[], id: string, threshold: number): readonly string[] {
  const others = reporters.filter(({ member }) => member.id !== id);
  const witnesses = others.filter(({ liveMembers }) => liveMembers.includes(id)).map(({ member }) => member);
  const heaviest = Math.max(0, ...witnesses.map(({ power }) => power));
  if (powerOf(witnesses) - heaviest > threshold) return [];
  return others.filter(({ perhaps }) => !perhaps.includes(id)).map(({ member }) => member.id);
}

/**
 * Whether a member votes that no quorum calls silent. `isHeard`: more than F power hears it, possibly in views that
 * stand still.
 */
function evaluateVoting(
  member: SetMember,
  own: Report | undefined,
  isHeard: boolean,
  liveMembers: Chain["liveMembers"],
  snapshot: Snapshot,
): Voting {
  const pod = podOf(member, snapshot);
  if (pod === "absent" || (pod !== undefined && pod.state !== "running")) return "no";
  // A pod that is being deleted may end at any moment.
  if (pod?.deleting) return "unknown";
  // A pod that can be asked has to confirm its vote itself: it may have restarted.
  const canQuery = pod !== undefined && isNodeReachable(pod, snapshot);
  if (!canQuery) return liveMembers.has(member.id) ? "yes" : "unknown";
  return isHeard && pod.ready && own?.voting === true && own.role === "validator" ? "yes" : "unknown";
}

/** The pod of a managed member; `absent` when its volume or the seat has no pod; undefined when that is unknown. */
function podOf(member: SetMember, snapshot: Snapshot): Pod | "absent" | undefined {
  if (!member.managed) return undefined;
  const volume = volumeOf(snapshot.volumes, member.blsKey);
  const byVolume = snapshot.pods.find((pod) => pod.name === volume?.name);
  const byReport = snapshot.reports.find((report) => provesKey(report, member.blsKey));
  const pod = byVolume ?? snapshot.pods.find((each) => each.uid === byReport?.podUid);
  if (pod) return pod;
  return volume || !snapshot.pods.some((each) => each.seat === member.id) ? "absent" : undefined;
}

/** Whether the pod's node answers. */
export function isNodeReachable(pod: Pod, { nodes }: ClusterState): boolean {
  if (pod.node === undefined) return true;
  if (nodes === undefined) return !pod.nodeLost;
  return nodes.find((node) => node.name === pod.node)?.reachable === true;
}

/**
 * Whether two certified sets of one epoch differ. That is a fork or a broken verifier, and either way the operator must
 * do nothing.
 */
function isForked(views: readonly { readonly current: ValidatorSet }[]): boolean {
  const seen = new Map<number, string>();
  return [...new Set(views.map(({ current }) => current))].some((current) => {
    const shape = current.members.map((member) => `${member.id} ${member.power} ${member.blsKey}`).join();
    const other = seen.get(current.epoch);
    seen.set(current.epoch, other ?? shape);
    return other !== undefined && other !== shape;
  });
}
