/** Holds back changes that the chain would refuse until the site's owner approves their keys. */
import { chargeUnapproved, isApproved } from "../../../protocol/ledger/governance/sites/key-approval.ts";
import { maxKeysPerApproval } from "../../../protocol/ledger/state/membership/site.ts";
import type { Facts } from "../derived-facts.ts";
import type { TransactionBody } from "../governance-transaction-types.ts";
import type { SetMember } from "../observed-state-types.ts";
import { ownSite } from "../sites.ts";
import { type Decision, type Topic, wait } from "../sub-planner-decision-types.ts";

/** How far block time, by which the chain counts the day, may be behind the operator's clock, ms. */
const maxBlockLagMs = 120_000;

/**
 * Returns `status.keyApproval`; undefined if the site needs none. It lists only keys on this cluster's volumes, never
 * a learner that someone else admitted with the operator's key.
 */
export function describeKeyApproval({ desired, chain, identities }: Facts) {
  const { keyApproval, owner = "" } = ownSite(desired, chain) ?? {};
  if (!chain || !keyApproval) return undefined;
  const peers = new Set([...chain.current.members, ...chain.current.learners].map(({ peerKey }) => peerKey));
  const unapproved = identities.flatMap(({ name, keys }) =>
    keys && peers.has(keys.peerKey) && !isApproved(keyApproval, keys)
      ? [{ identity: name, blsKey: keys.blsKey, peerKey: keys.peerKey }]
      : [],
  );
  return { owner, unapproved: unapproved.slice(0, maxKeysPerApproval) };
}

function awaitOwner({ desired }: Facts, topic: Topic, why: string): Decision {
  const how = `The owner approves the keys in status.keyApproval with \`swarm governance approve-keys ${desired.name} --sign OWNER_KEY\`.`;
  return wait(topic, "AwaitingKeyApproval", `${why} ${how}`);
}

/** A rollout begins to move seats only when both fleets are approved, so that neither it nor its rollback stops halfway. */
export function waitForFleetApproval(facts: Facts): Decision | undefined {
  if (!describeKeyApproval(facts)?.unapproved.length) return undefined;
  return awaitOwner(facts, "BlueGreen", "No seat moves before the keys of both old and new validators are approved.");
}

/** Returns the decision, or a wait in place of a claim that needs the owner. */
export function holdUnapproved(facts: Facts, decision: Decision): Decision {
  const { desired, chain, now } = facts;
  if (!chain || decision.kind !== "claim" || !decision.claim.transaction) return decision;
  const record = ownSite(desired, chain)?.keyApproval;
  if (!record) return decision;
  const from = chain.current.members;
  const to = membersAfter(from, decision.claim.transaction.body);
  const own = to.filter(({ id }) => from.find((member) => member.id === id)?.managed ?? true);
  const result = chargeUnapproved(record, { from, to, own, faultModel: desired.faultModel, time: now - maxBlockLagMs });
  return typeof result === "string"
    ? awaitOwner(
        facts,
        decision.topic,
        `${decision.message} That waits, because keys that the owner has not approved would get too much voting power in one day.`,
      )
    : decision;
}

type Voter = Pick<SetMember, "id" | "power" | "blsKey" | "peerKey">;

function membersAfter(members: readonly Voter[], body: TransactionBody): readonly Voter[] {
  if (body.kind === "set-members") return body.members.map(({ id, power, keys }) => ({ id, power, ...keys }));
  if (body.kind !== "rotate-seat") return members;
  return members.map((member) => (member.id === body.seat ? { ...member, ...body.keys } : member));
}
