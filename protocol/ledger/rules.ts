/**
 * The rules of state transition by protocol version. The ledger chooses between versions only here. A later version is
 * the one before it with changes, `{ ...first, govern: … }`, and is executed only once it is in force on the chain.
 */
import { type BeaconRules, beaconOfEpoch, beaconOfViews } from "./beacon.ts";
import { transferEntries } from "./bundle-entries.ts";
import { applyGovernanceAction } from "./governance-actions.ts";
import type { Action } from "./governance-transaction.ts";
import { pruneFormerKeys, slashAndTrackRotations, slashOffenders } from "./membership.ts";
import { transferAll, transferEach } from "./transfers.ts";

export interface Rules {
  /** Execute a message's payments: each on its own, or all or none. */
  readonly transferEach: typeof transferEach;
  readonly transferAll: typeof transferAll;
  /** Executes the entries of a bundle. Absent: the protocol version has no bundles, and each entry is refused. */
  readonly transferEntries?: typeof transferEntries | undefined;
  readonly govern: typeof applyGovernanceAction;
  readonly beacon: BeaconRules;
  /** Takes the power of proven offenders at the end of an epoch, and from version 7 on forgets the oldest keys. */
  readonly disempower: typeof slashAndTrackRotations;
  /** Returns whether the version has this action. A transaction with an unknown one is invalid. */
  readonly knows: (action: Action) => boolean;
  /** True if no block may carry a transaction that closes its epoch but would be refused or change nothing. */
  readonly closesForChange: boolean;
  /** True if a header may contain the head of its proposer's audit trail. Earlier releases cannot read it. */
  readonly anchorsTrails: boolean;
  /** True if the peer keys of a small set sign its notarize and nullify votes, from the next epoch on. */
  readonly peerVotes: boolean;
  /** True if keys that the expiry window has left count as absent at once. False: until the store has deleted them. */
  readonly forgetsAtOnce: boolean;
  /** True if batches state how many bytes their private payloads have. Earlier releases cannot read such a batch. */
  readonly statesPrivate: boolean;
  /**
   * True if a suspended institution's payment that has expired is rejected as expired. It may have settled long ago,
   * and "suspended" would be reported as its outcome.
   */
  readonly expiryFirst: boolean;
}

export type RuleBook = ReadonlyMap<number, Rules>;

/** The only currencies in which accounts could be opened before version 4. */
const firstCurrencies = new Set(
  (
    "AED AUD BGN BHD BRL CAD CHF CNY CZK DKK EUR GBP HKD HUF INR ISK JPY KRW KWD MXN NOK NZD PLN RON SAR SEK SGD THB TRY " +
    "USD ZAR"
  ).split(" "),
);

/** Returns the first protocol version with the action. */
function versionOf(action: Action): number {
  switch (action.kind) {
    case "delegate-institution":
    case "route-parties":
      return 4;
    case "add-institution":
      return action.institution.delegate === undefined ? 1 : 4;
    case "open-account":
      return firstCurrencies.has(action.account.currency) ? 1 : 4;
    case "rotate-institution":
      return 3;
    case "set-governance":
      return action.operators === undefined ? 1 : 3;
    default:
      return 1;
  }
}

const first: Rules = {
  transferEach,
  transferAll,
  govern: applyGovernanceAction,
  beacon: beaconOfEpoch,
  disempower: slashOffenders,
  knows: (action) => versionOf(action) <= 2,
  closesForChange: false,
  anchorsTrails: false,
  peerVotes: false,
  forgetsAtOnce: false,
  statesPrivate: false,
  expiryFirst: false,
};

/** Version 2: no epoch ends for nothing, and ending one gains nobody more turns as leader. */
const second: Rules = { ...first, beacon: beaconOfViews, closesForChange: true };

/** Version 3: operators govern only validators, and institutions can change their keys. */
const third: Rules = { ...second, knows: (action) => versionOf(action) <= 3 };

/**
 * Version 4: accounts may be in any currency, and agents are paid through institutions. Institutions may name
 * delegates, which sign payments for many institutions at once in bundles.
 */
const fourth: Rules = { ...third, transferEntries, knows: (action) => versionOf(action) <= 4 };

/** Version 5: headers anchor audit trails. */
const fifth: Rules = { ...fourth, anchorsTrails: true };

/** Version 6: votes that only members see need no BLS signature in a small set. */
const sixth: Rules = { ...fifth, peerVotes: true };

/**
 * Version 7: new keys do not save a seat from evidence against the former ones. Only the newest keys of validators are
 * remembered. All members forget executed keys from the same block on.
 */
const seventh: Rules = {
  ...sixth,
  disempower: (...epoch) => pruneFormerKeys(slashAndTrackRotations(...epoch)),
  forgetsAtOnce: true,
};

/**
 * Version 8: everybody knows how large the private payloads are that only members of a residency zone get, and nobody is
 * told that a settled payment was rejected.
 */
const eighth: Rules = { ...seventh, statesPrivate: true, expiryFirst: true };

/** All protocol versions known to this release. */
export const ruleBook: RuleBook = new Map([
  [1, first],
  [2, second],
  [3, third],
  [4, fourth],
  [5, fifth],
  [6, sixth],
  [7, seventh],
  [8, eighth],
]);
