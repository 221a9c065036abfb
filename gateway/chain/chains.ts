/** The chains that one gateway follows, a hub and its shards, and where each bank pays. */
import { type Home, homeOf, isMoving, recentHomeOf } from "../../protocol/ledger/state/links/homes.ts";
import { hubName } from "../../protocol/ledger/state/links/peer.ts";
import type { Directory } from "./participant-directory.ts";

/** Why an answer has to wait: a sentence for a 503 response. It is also a `FileResult`. */
export interface Unavailable {
  readonly kind: "unavailable";
  readonly reason: string;
}

export const isUnavailable = (found: object): found is Unavailable => "reason" in found;
export const unavailable = (reason: string): Unavailable => ({ kind: "unavailable", reason });

export const MOVING = unavailable("the institution is moving to another shard: repeat the request later, unchanged");

export interface Followed {
  /** `hub`, also for a swarm without links, or a shard's name. */
  readonly name: string;
  readonly directory: () => Directory | undefined;
  /** Returns why this chain cannot be used now; undefined when it can. */
  readonly notReady: () => string | undefined;
}

/** `height`: from there on, the chain has all that the bank paid before it left. 0 for its present home. */
export interface HomeChain<Chain> {
  readonly chain: Chain;
  readonly height: number;
}

/** A chain that is returned has a directory. Banks have the same index on all chains. */
export class Chains<Chain extends Followed> {
  private readonly byName: ReadonlyMap<string, Chain>;
  /** The shards' directories that were compared last, and the result. */
  private compared: { copies: readonly (Directory | undefined)[]; agreed?: Directory | undefined } = { copies: [] };

  constructor(byName: ReadonlyMap<string, Chain>) {
    this.byName = byName;
  }

  /** Returns the configured chains, whatever their state: for probes and shutdown, never for a bank's answer. */
  followed(): readonly Chain[] {
    return [...this.byName.values()];
  }

  /** Returns the hub's directory or, until the hub has answered once, a copy that all shards confirm. */
  directory(): Directory | undefined {
    const ofHub = this.byName.get(hubName)?.directory();
    if (ofHub) return ofHub;
    const copies = this.followed().flatMap((chain) => (chain.name === hubName ? [] : [chain.directory()]));
    const before = this.compared.copies;
    if (copies.length !== before.length || copies.some((copy, at) => copy !== before[at]))
      this.compared = { copies, agreed: agreeOnCopy(copies) };
    return this.compared.agreed;
  }

  /** Returns whether a shard's directory has its name, and calls no bank otherwise than the hub does. */
  isFaithful(name: string, copy: Directory): boolean {
    const banks = this.byName.get(hubName)?.directory()?.institutions;
    return (
      copy.name === name &&
      copy.institutions.values().every(({ index, bic }) => (banks?.get(index)?.bic ?? bic) === bic)
    );
  }

  /**
   * Returns whether the chain is or was the bank's home. Otherwise its word on that bank's payments counts for nothing.
   * False may only mean that directories are late, so callers wait, and neither skip nor deny a payment.
   */
  mayHavePaid(name: string, institution: number): boolean {
    if (name === hubName) return true;
    const bank = this.directory()?.institutions.get(institution);
    if (!bank || bank.bic !== this.byName.get(name)?.directory()?.institutions.get(institution)?.bic) return false;
    const names = (place: Home) => homeOf(place) === name || place.formerHomes?.some((one) => one.name === name);
    return Boolean(names(bank) || names(this.placeOf(institution)));
  }

  named(name: string): Chain | Unavailable {
    const chain = this.byName.get(name);
    if (chain === undefined) return unavailable(`this gateway does not follow the shard ${name}; another one may`);
    // A swarm without links serves what it can without a quorum.
    const why = chain.directory()?.isLinked === false ? undefined : chain.notReady();
    return why === undefined ? chain : unavailable(`${name}: ${why}`);
  }

  /** Returns the names of the hub and of its shards or, until the hub has answered once, of the configured ones. */
  names(): readonly string[] {
    const shards = this.byName.get(hubName)?.directory()?.shards;
    return shards ? [hubName, ...shards.toSorted()] : [...this.byName.keys()];
  }

  /** Returns the hub, then every shard that the hub names, by name; never only some of them. */
  all(): readonly Chain[] | Unavailable {
    const found = this.names().map((name) => this.named(name));
    return found.find(isUnavailable) ?? (found as Chain[]);
  }

  /** Returns the chain on which the bank pays. */
  homeOf(institution: number): Chain | Unavailable {
    const bank = this.placeOf(institution);
    return isMoving(bank) ? MOVING : this.named(homeOf(bank));
  }

  /** Returns the other chains on which the bank has paid, the latest first, each once. Retired ones are left out. */
  formerHomesOf(institution: number): readonly (HomeChain<Chain> | Unavailable)[] {
    const bank = this.placeOf(institution);
    const latest = (bank.formerHomes ?? []).filter(({ name }) => !this.isRetired(name)).toReversed();
    return latest
      .filter(({ name }, at) => name !== homeOf(bank) && latest.findIndex((one) => one.name === name) === at)
      .map(({ name, height }) => this.at(name, height));
  }

  /** Returns the chains that have the bank's payments: its home, then the former ones. */
  allHomesOf(institution: number): readonly (Chain | Unavailable)[] {
    const former = this.formerHomesOf(institution).map((one) => (isUnavailable(one) ? one : one.chain));
    return [this.homeOf(institution), ...former];
  }

  /** Returns the former home that may still know a copy of the bank's next file. `time`: ms since the Unix epoch. */
  recentHomeOf(institution: number, time: number): HomeChain<Chain> | Unavailable | undefined {
    const bank = this.placeOf(institution);
    if (!bank.formerHomes?.length) return undefined;
    // Each chain has a window of its own.
    const window = Math.max(...this.followed().map((chain) => chain.directory()?.duplicateWindow ?? 0));
    const recent = recentHomeOf(bank, window, time);
    // A longer window makes a home recent again, but does not bring a retired one back.
    if (!recent || recent.name === homeOf(bank) || this.isRetired(recent.name)) return undefined;
    return this.at(recent.name, recent.height);
  }

  private isRetired(name: string): boolean {
    return this.directory()?.retiredShards.has(name) === true;
  }

  private at(name: string, height: number): HomeChain<Chain> | Unavailable {
    const chain = this.named(name);
    return isUnavailable(chain) ? chain : { chain, height };
  }

  /** The hub's directory may be late, or restored. Only a bank's home can add to it, since any shard may lie. */
  private placeOf(institution: number): Home {
    let known: Home = this.directory()?.institutions.get(institution) ?? {};
    for (;;) {
      const atHome = this.byName.get(homeOf(known))?.directory()?.institutions.get(institution);
      if (!atHome || (atHome.moves ?? 0) <= (known.moves ?? 0)) return known;
      known = atHome;
    }
  }
}

/**
 * Returns the shortest copy, if all have answered and agree on who its banks are and where they pay.
 * A bank has no policy in it unless they agree on that too.
 */
function agreeOnCopy(copies: readonly (Directory | undefined)[]): Directory | undefined {
  if (!copies.every((copy) => copy !== undefined)) return undefined;
  // A new shard has no banks yet.
  const filled = copies.filter(({ institutions }) => institutions.size > 0);
  const [shortest] = filled.toSorted((a, b) => a.institutions.size - b.institutions.size);
  function identityIn({ institutions }: Directory, index: number): string {
    const { bic, secondReference, home, moves, formerHomes } = institutions.get(index) ?? {};
    return JSON.stringify([bic, secondReference, home, moves, formerHomes]);
  }
  const isAgreed = (index: number) => new Set(filled.map((copy) => identityIn(copy, index))).size === 1;
  if (!shortest?.institutions.keys().every(isAgreed)) return undefined;
  // The hub may have failed while a change was on its way. That must stop the one bank, and not all of them.
  const banks = shortest.institutions.values().map((bank) => {
    const isSame = filled.every((copy) => copy.institutions.get(bank.index)?.policyText === bank.policyText);
    return [bank.index, isSame ? bank : { ...bank, policy: undefined }] as const;
  });
  return { ...shortest, institutions: new Map(banks) };
}
