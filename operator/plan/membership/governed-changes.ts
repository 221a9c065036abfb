/**
 * Requests to the chain to admit and dismiss learners and to change parameters; each is one transaction under the
 * disruption lock.
 */
import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import type { Chain } from "../chain-state.ts";
import { type Facts, type Identity, isConvicted, isKept } from "../derived-facts.ts";
import type { TransactionBody } from "../governance-transaction-types.ts";
import type { RefusedTransaction, SetLearner } from "../observed-state-types.ts";
import { blueName } from "../rollout-state.ts";
import { type Decision, type Topic, wait } from "../sub-planner-decision-types.ts";
import { formatTime } from "../time.ts";

/** Maximum blocks that a learner may lag the newest proven height and still count as caught up. */
export const maxLearnerLag = 64;
/**
 * How long to wait before a refused request is repeated, ms; a change of the spec repeats it at once. The usual cause
 * passes by itself: a member was silent for a moment, or another site's change came first.
 */
const refusalBackoffMs = 30_000;

/** Learners that one transaction admits or dismisses. With the longest names they take 41 of its 48 KiB. */
const maxLearnersAtOnce = 64;
/** Longest id that the status holds. */
const maxIdLength = 253;

/** Replaces the end of a long id by a digest, so that different requests keep different ids. */
const shorten = (id: string): string =>
  id.length <= maxIdLength
    ? id
    : `${id.slice(0, maxIdLength - 20)}... ${bytesToHex(sha256(utf8ToBytes(id))).slice(0, 16)}`;

interface MembershipRequest {
  readonly topic: Topic;
  readonly purpose?: "membership" | "parameters";
  readonly epoch: number;
  readonly what: string;
  /** What is at stake, as in `Disruption`; nothing by default. */
  readonly seats?: readonly string[];
  readonly identities?: readonly string[];
  readonly power?: number;
  readonly body: TransactionBody;
  readonly reason: string;
  readonly message: string;
}

/**
 * Claims the disruption lock for a transaction. The lock stores the transaction, so that every operator submits the
 * same one.
 */
export function membershipClaim(request: MembershipRequest): Decision {
  const { topic, epoch, what, body, reason, message } = request;
  const { purpose = "membership", seats = [], identities = [], power = 0 } = request;
  const id = shorten(`${epoch} ${body.kind} ${what}`);
  const claim = { id, purpose, seats, identities, power, podUid: "", transaction: { id, epoch, body } };
  return { kind: "claim", topic, reason, message, claim, steps: () => [] };
}

/**
 * Says why the chain can take no request now; undefined when it can. A seat that is lost, or goes back to the former
 * release, is `urgent`: it does not wait because the chain refused something else, such as a parameter.
 */
export function waitIfChainBusy(facts: Facts, chain: Chain, urgent = false): Decision | undefined {
  const { memory, snapshot, now } = facts;
  if (chain.pending)
    return wait(
      "Membership",
      "EpochClosing",
      `A change of the validator set is agreed, and takes effect when epoch ${chain.epoch + 1} begins. Further changes wait for that.`,
    );
  const { refused } = memory;
  const again = !refused || refused.generation !== snapshot.swarm.generation || now - refused.at >= refusalBackoffMs;
  return again || (urgent && !wasUrgent(facts, refused))
    ? undefined
    : wait(
        "Membership",
        "ChainRefused",
        `The chain refused "${refused.id}": ${refused.reason}. The operator tries again at ${formatTime(refused.at + refusalBackoffMs)}, or when the spec changes.`,
      );
}

/**
 * Whether the chain refused an urgent request. Then all of them wait, or two would be refused in turns for ever. Power
 * for a convicted seat is not urgent: an operator without the authority for it is refused every time.
 */
function wasUrgent({ seats, memory: { rollout } }: Facts, { identities }: RefusedTransaction): boolean {
  if (seats.filter(isConvicted).some(({ candidate }) => identities.includes(candidate?.name ?? ""))) return false;
  const successors = seats.flatMap(({ orphaned, candidate }) => (orphaned && candidate ? [candidate.name] : []));
  const blues = rollout?.stage === "RollingBack" ? rollout.seats.map(blueName) : [];
  return [...successors, ...blues].some((name) => identities.includes(name));
}

const isAdmitted = ({ current, pending }: Chain, peerKey: string) =>
  (pending ?? current).learners.some((learner) => learner.peerKey === peerKey);

/** The claim or wait that an identity needs before it may follow the chain; undefined when it may already. */
export function ensureAdmitted(facts: Facts, chain: Chain, identity: Identity): Decision | undefined {
  if (!identity.keys)
    return wait(
      "Membership",
      "KeysMissing",
      `${identity.name} has not reported its public keys yet. If that lasts, see its pod's events and log.`,
    );
  return claimAdmission(facts, chain, [identity], "Membership");
}

/**
 * Claims one transaction that admits identities with known keys that are not admitted yet, as many as fit; undefined
 * when there are none.
 */
export function claimAdmission(
  facts: Facts,
  chain: Chain,
  identities: readonly Identity[],
  topic: Topic,
): Decision | undefined {
  const open = identities
    .flatMap(({ name, seat, keys }) =>
      keys && !isAdmitted(chain, keys.peerKey)
        ? [{ seat, learner: name, peerKey: keys.peerKey, peerProof: keys.peerProof }]
        : [],
    )
    .slice(0, maxLearnersAtOnce);
  if (open.length === 0) return undefined;
  const names = open.map(({ learner }) => learner);
  // These would stand in the way: a seat has two learners at most, and no two have one name.
  const dismiss = findObsoleteLearners(facts, chain).filter((id) =>
    open.some(({ seat }) => id === seat || id.startsWith(`${seat}-g`)),
  );
  return membershipClaim({
    topic,
    epoch: chain.epoch,
    what: names.join(", "),
    identities: names,
    body: { kind: "change-learners", admit: open, dismiss },
    reason: "LearnersPending",
    message: `Admitting new validators, which copy the ledger and do not vote yet: ${names.join(", ")}.`,
  });
}

/** Newest height that a report proves; -1 when it proves none. */
export const heightOf = (report: Identity["report"]): number =>
  report?.height.kind === "verified" && Number.isSafeInteger(report.height.value) ? report.height.value : -1;

/** Says why a learner cannot take a seat yet; undefined when it can. */
export function waitForCatchUp(chain: Chain, { name, pod, report, keys }: Identity): Decision | undefined {
  if (pod?.state === "running" && !pod.started)
    return wait(
      "Membership",
      "PodNotStarted",
      `The pod of ${name} has not started yet. If that lasts, see its events: its image may not exist.`,
    );
  // On a young chain even a learner that reaches no peer is only a few blocks behind, so it must also have seen its own
  // admission.
  const { sets } = report ?? {};
  const follows =
    sets?.kind === "verified" && sets.value.current.learners.some(({ peerKey }) => peerKey === keys?.peerKey);
  const progress = report?.catchingUp ? ` It reports "${report.catchingUp}".` : "";
  if (!follows)
    return wait(
      "Membership",
      "CatchingUp",
      `${name} is new, and still catching up with the other validators.${progress}`,
    );
  const height = heightOf(report);
  if (report?.role === "learner" && height >= chain.height - maxLearnerLag) return undefined;
  const seen =
    height < 0 ? "has not shown how much of the ledger it has yet" : `is at height ${height} of ${chain.height}`;
  return wait(
    "Membership",
    "CatchingUp",
    `${name} ${seen}; it gets its seat when it is at most ${maxLearnerLag} blocks behind.${progress}`,
  );
}

/** Dismisses the operator's own learners that no seat or rollout needs. */
export function planDismissals(facts: Facts): readonly Decision[] {
  const { chain } = facts;
  if (!chain || waitIfChainBusy(facts, chain)) return [];
  const dismiss = findObsoleteLearners(facts, chain).slice(0, maxLearnersAtOnce);
  if (dismiss.length === 0) return [];
  return [
    membershipClaim({
      topic: "Membership",
      epoch: chain.epoch,
      what: `without ${dismiss.join(", ")}`,
      body: { kind: "change-learners", admit: [], dismiss },
      reason: "RemovingOldValidators",
      message: `Withdrawing the admission of validators that have no seat and are no longer needed: ${dismiss.join(", ")}.`,
    }),
  ];
}

/**
 * The operator's own learners that no identity needs. Some have former keys, and the name of an identity that is
 * needed: names are given a second time after the status was lost, or restored from a backup.
 */
function findObsoleteLearners(facts: Facts, chain: Chain): readonly string[] {
  const kept = new Map(
    facts.identities.filter((each) => isKept(facts, each)).map(({ name, keys }) => [name, keys?.peerKey]),
  );
  // The learners of a card are named after their seats.
  const keys = new Set(kept.values());
  const isNeeded = ({ id, peerKey }: SetLearner) => keys.has(peerKey) || (kept.has(id) && kept.get(id) === undefined);
  const own = chain.current.learners.filter(({ id }) => id.startsWith(facts.desired.seatPrefix));
  return own.filter((learner) => !isNeeded(learner)).map(({ id }) => id);
}

/** Asks the chain for the governed parameters that differ from the spec. */
export function planParameters(facts: Facts): readonly Decision[] {
  const { chain, desired } = facts;
  if (!chain) return [];
  const changed = Object.fromEntries(
    Object.entries(desired.parameters).filter(([name, value]) => chain.current.parameters[name] !== value),
  );
  const names = Object.keys(changed).sort();
  if (names.length === 0) return [];
  const busy = waitIfChainBusy(facts, chain);
  if (busy) return [busy];
  return [
    membershipClaim({
      topic: "Membership",
      purpose: "parameters",
      epoch: chain.epoch,
      what: names.map((name) => `${name} ${changed[name]}`).join(", "),
      body: { kind: "set-parameters", parameters: changed },
      reason: "ParametersChanged",
      message: `Changing the chain's parameters to those of the spec: ${names.join(", ")}.`,
    }),
  ];
}
