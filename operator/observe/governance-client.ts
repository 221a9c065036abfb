/**
 * Turns the planner's request into a signed governance transaction and submits it to validators. The set and the
 * sites come only from certified state.
 */

import type { LightClient, TrackedTransaction } from "../../client/light-client.ts";
import type { Ed25519Signer } from "../../lib/keys/ed25519.ts";
import { isStaleTransaction } from "../../protocol/ledger/governance/authorization.ts";
import type { TrustedSet } from "../../protocol/ledger/proofs/validator-set-handover.ts";
import type { ActionDocument } from "../../protocol/ledger/state/governance/action.ts";
import { diffSeats, seatDocuments } from "../../protocol/ledger/state/governance/seat-changes.ts";
import {
  buildSiteTransaction,
  type Signer,
  transactionHash,
} from "../../protocol/ledger/state/governance/transaction.ts";
import { type Site, siteOfSeat, soleSite } from "../../protocol/ledger/state/membership/site.ts";
import { type Clock, systemClock } from "../kube/clock.ts";
import type { MemberChange, Transaction, TransactionBody } from "../plan/governance-transaction-types.ts";
import type { Report, TransactionOutcome } from "../plan/observed-state-types.ts";
import { createGovernanceRelay, type GovernanceRelay } from "./governance-relay.ts";
import type { ReportCollector } from "./reports/report-collector.ts";

/** Why a transaction was not signed; `message` is human-readable. */
export type SigningFailure =
  /** The chain is in another epoch, as far as proven. */
  | { readonly kind: "other-epoch"; readonly message: string }
  /** The chain's sets and governance are not proven yet. */
  | { readonly kind: "unknown-chain"; readonly message: string }
  /** The transaction needs keys that the operator does not hold. */
  | { readonly kind: "no-authority"; readonly message: string }
  /** The transaction names something that is not on the chain, or lacks something that the chain requires. */
  | { readonly kind: "not-possible"; readonly message: string };

export interface SignedTransaction extends TrackedTransaction {
  readonly kind: "signed";
  readonly bytes: Uint8Array;
}

export type SubmitResult =
  /** A validator accepted the transaction, whose outcome is followed by its hash. */
  | { readonly kind: "submitted"; readonly hash: Uint8Array }
  | SigningFailure
  /** No validator accepted it. */
  | { readonly kind: "not-taken"; readonly message: string };

export interface GovernanceClient {
  /** ed25519 public key, hexadecimal. */
  readonly publicKey: string;
  /**
   * Signs a transaction and submits it to validators. Repeating it gives the same bytes as long as it can still be
   * granted.
   */
  readonly submit: (transaction: Transaction) => Promise<SubmitResult>;
  /**
   * Adds what no receipt says of the followed transaction: that this key cannot sign it or validators keep refusing it,
   * which releases the disruption lock, or that it has outlived its epoch, which keeps the lock.
   */
  readonly withLocalOutcomes: (reports: readonly Report[]) => readonly Report[];
  /** Follows the outcome of a transaction that this or an earlier operator submitted; undefined stops following. */
  readonly follow: (transaction: Transaction | undefined) => void;
  /** Submits a user-signed transaction. */
  readonly relay: GovernanceRelay["relay"];
}

const refuse = <Kind extends SigningFailure["kind"]>(kind: Kind, message: string) => ({ kind, message }) as const;

export function createGovernanceClient(
  site: string,
  signer: Ed25519Signer,
  collector: Pick<ReportCollector, "lightClient" | "refresh" | "submitGovernance" | "follow">,
  clock: Clock = systemClock,
): GovernanceClient {
  const publicKey = Buffer.from(signer.publicKey).toString("hex");
  const operator = { site, key: publicKey, sign: signer.sign };
  /** All submitted or possible encodings of one transaction, newest last. */
  let followed: readonly TrackedTransaction[] = [];
  let refused: readonly TransactionOutcome[] = [];
  let current: Transaction | undefined;
  let refusals = 0;
  const followAll = () => collector.follow([...followed, ...userRelay.followed()]);
  const userRelay = createGovernanceRelay(collector, clock, followAll);

  /** There are only a few candidates, because the bytes change only with the set. */
  function add(signed: TrackedTransaction): void {
    const others = followed.filter(({ id, hash }) => id === signed.id && Buffer.compare(hash, signed.hash) !== 0);
    followed = [...others.slice(-maxTracked + 1), { id: signed.id, hash: signed.hash }];
    followAll();
  }

  return {
    publicKey,
    async submit(transaction) {
      await collector.refresh();
      const known = collector.lightClient();
      if (!known) return refuse("unknown-chain", "The chain has no genesis yet.");
      const signed = signTransaction(transaction, known, operator);
      refused = refusalOf(transaction, signed);
      if (signed.kind !== "signed") return signed;
      add(signed);
      const result = await collector.submitGovernance(signed.bytes);
      refusals = result.kind === "refused" ? refusals + 1 : 0;
      if (result.kind === "refused" && refusals >= maxRefusals)
        refused = [{ id: transaction.id, outcome: "refused", reason: result.reason }];
      if (result.kind !== "done") return { kind: "not-taken", message: result.reason };
      return { kind: "submitted", hash: signed.hash };
    },
    withLocalOutcomes(reports) {
      const more = [...refused, ...outlivedOutcome(current, collector.lightClient(), operator)];
      return reports.map((report) => withOutcomes(report, more));
    },
    follow(transaction) {
      // The same request may come again under a new lock, when its obstacle is gone.
      if (transaction?.id !== current?.id) [refused, refusals] = [[], 0];
      current = transaction;
      if (!transaction) {
        if (followed.length === 0) return;
        followed = [];
        followAll();
        return;
      }
      if (followed.some(({ id }) => id === transaction.id)) return;
      const known = collector.lightClient();
      // It may have been executed since, so it is signed as in its own epoch.
      const trusted = known?.setOf(transaction.epoch) ?? known?.newest;
      const signed = known && trusted && signUnder(trusted, transaction, known, operator);
      if (signed?.kind === "signed") add(signed);
    },
    relay: userRelay.relay,
  };
}

const maxTracked = 8;
/** Refusals in a row that are final. Right after a rotation validators may not have seen the new member vote. */
const maxRefusals = 3;

/** Reports a transaction as pending if another has ended its epoch, and it can still be granted. */
function outlivedOutcome(
  transaction: Transaction | undefined,
  known: LightClient | undefined,
  operator: SiteOperator,
): readonly TransactionOutcome[] {
  if (!transaction || !known || known.newest.config.epoch <= transaction.epoch) return [];
  const isValid = signTransaction(transaction, known, operator).kind === "signed";
  return isValid ? [{ id: transaction.id, outcome: "pending", reason: "" }] : [];
}

type SiteOperator = Signer & { readonly site: string };
type KnownChain = Pick<LightClient, "chainId" | "newest" | "setOf" | "governance">;

/** The refusal of a transaction that cannot be signed, however often that is tried. */
function refusalOf({ id }: Transaction, signed: SignedTransaction | SigningFailure): readonly TransactionOutcome[] {
  if (signed.kind !== "no-authority" && signed.kind !== "not-possible") return [];
  return [{ id, outcome: "refused", reason: signed.message.replace(/\.$/, "") }];
}

function withOutcomes(report: Report, more: readonly TransactionOutcome[]): Report {
  const { outcomes } = report;
  if (outcomes.kind !== "verified" || more.length === 0) return report;
  return { ...report, outcomes: { kind: "verified", value: [...more, ...outcomes.value] } };
}

/** Signs a transaction as its site's operator. Its bytes depend only on the request and certified state. */
export function signTransaction(
  transaction: Transaction,
  known: KnownChain,
  operator: SiteOperator,
): SignedTransaction | SigningFailure {
  const { id, epoch } = transaction;
  const newest = known.newest.config.epoch;
  const otherEpoch = refuse("other-epoch", `"${id}" is for epoch ${epoch}, the chain is in ${newest}.`);
  if (newest < epoch) return otherEpoch;
  const signed = signUnder(known.newest, transaction, known, operator);
  if (newest === epoch) return signed;
  const governance = known.governance()?.governance;
  if (signed.kind !== "signed" || !governance) return otherEpoch;
  return isStaleTransaction(signed.bytes, { governance, set: known.newest.set }) ? otherEpoch : signed;
}

function signUnder(
  { set }: TrustedSet,
  { id, epoch, body }: Transaction,
  known: KnownChain,
  operator: SiteOperator,
): SignedTransaction | SigningFailure {
  const proven = known.governance();
  if (!proven) return refuse("unknown-chain", "No validator has proven the chain's sites yet.");
  const { sites = [] } = proven.governance;
  // Another site may name the same key.
  const site = sites.find((each) => each.name === operator.site && each.operator === operator.key);
  if (!site) return refuse("no-authority", `"${id}" needs the key that the chain names as this site's operator.`);
  const action = actionOf(body, set, sites, site);
  if (action.kind === "not-possible") return action;
  const { bytes } = buildSiteTransaction(known.chainId, epoch, action, { ...operator, role: "operator" });
  return { kind: "signed", id, bytes, hash: transactionHash(bytes) };
}

/** Builds the chain's action. The planner describes the whole next set, of which the site signs the changes to its own seats. */
function actionOf(
  body: TransactionBody,
  set: TrustedSet["set"],
  sites: readonly Site[],
  site: Site,
): ActionDocument | Extract<SigningFailure, { kind: "not-possible" }> {
  switch (body.kind) {
    case "set-members": {
      const members = body.members
        .filter(({ id }) => siteOfSeat(sites, set, id) === site)
        .map((member) => memberOf(member, set));
      const unproven = members.find(({ proofOfPossession }) => proofOfPossession === "");
      if (unproven) return refuse("not-possible", `${unproven.id} brings a new key without a proof of possession.`);
      const requiredRegions = soleSite(sites, set) && { ...body.requiredRegions };
      const roles = soleSite(sites, set) && body.roles;
      const held = seatDocuments(set).filter((seat) => seat.site === site.name);
      return { kind: "set-seats", site: site.name, ...diffSeats(held, members), requiredRegions, roles };
    }
    case "rotate-seat": {
      const { seat, currentKey, keys, keepAs } = body;
      const kept = keepAs === undefined ? {} : { keepAs };
      return { kind: "rotate-seat", seat, currentKey, ...keys, ...kept };
    }
    case "change-learners": {
      const dismissed = body.dismiss.map((id) =>
        set.learners.find((each) => each.id === id && each.site === site.name),
      );
      const unknown = body.dismiss.find((_, i) => dismissed[i] === undefined);
      if (unknown !== undefined)
        return refuse("not-possible", `The chain has not admitted ${unknown} as a non-voting validator.`);
      const admit = body.admit.map((each) => ({ ...each }));
      const dismiss = dismissed.flatMap((each) =>
        each?.seat === undefined ? [] : [{ seat: each.seat, learner: each.id }],
      );
      return { kind: "change-learners", admit, dismiss };
    }
    case "set-site-profile":
      return { ...body, site: site.name };
    case "set-parameters":
      return { kind: "set-parameters", parameters: { ...body.parameters } };
    case "activate-protocol":
      return { kind: body.kind, version: body.version };
  }
}

/** Members that stay keep their proof of possession. */
function memberOf({ id, power, region, zones, keys, proofOfPossession }: MemberChange, set: TrustedSet["set"]) {
  const index = set.members.findIndex(({ blsKey }) => blsKey === keys.blsKey);
  const proof = set.possession[index] ?? proofOfPossession ?? "";
  const { blsKey, peerKey } = keys;
  return { id, power, region, zones: [...zones], blsKey, peerKey, proofOfPossession: proof };
}
