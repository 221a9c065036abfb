/** Compares the final blocks of a swarm's validators and of other sites every minute, for the alerts about forks. */

import type { LightClient } from "../../../client/light-client.ts";
import { signatureChecks } from "../../../protocol/crypto/set-signature-checks.ts";
import { checkExpiry } from "../../../protocol/ledger/proofs/trust-anchor.ts";
import type { TrustedSet } from "../../../protocol/ledger/proofs/validator-set-handover.ts";
import { type Clock, sleep } from "../../kube/clock.ts";
import { pickSeats } from "../reports/other-sites.ts";
import type { ForkCheck, ValidatorTarget } from "../validator-client-interface.ts";
import { compareChains, createHttpMember, createSiteMember, type OtherSite } from "./compare-chains.ts";

interface Sources {
  readonly targets: readonly Pick<ValidatorTarget, "identity" | "metrics">[];
  readonly others: readonly OtherSite[];
}

export interface ForkWatch {
  /** Sets the validators here, and the seats of other sites, to ask from now on. */
  readonly follow: (sources: Sources) => void;
  /** The last round's result. Once it shows a fork it stays. */
  readonly result: () => ForkCheck;
  readonly close: () => Promise<void>;
}

const intervalMs = 60_000;
/** In a larger consortium the sites take turns. */
const maxSitesPerRound = 8;

/** `site`: this site's name. `lightClient`: returns undefined before genesis. */
export function createForkWatch(
  clock: Clock,
  site: string,
  lightClient: () => Pick<LightClient, "newest" | "isExpired"> | undefined,
): ForkWatch {
  const stop = new AbortController();
  const { signal } = stop;
  let sources: Sources = { targets: [], others: [] };
  let result: ForkCheck = {};
  /** A branch that left ours a while ago may share no keys with the newest set, but follows from this one. */
  let earlier: TrustedSet | undefined;

  async function check(round: number): Promise<ForkCheck> {
    const known = lightClient();
    if (!known) return {};
    if (known.isExpired()) return { compared: 0 };
    const { newest } = known;
    const now = clock.wall();
    if (!earlier || checkExpiry(earlier, { now })) earlier = { ...newest, time: now };
    const anchors = [newest, earlier].map((trusted) => ({ ...trusted, ...signatureChecks }));
    const own = sources.targets.flatMap(({ identity, metrics }) =>
      metrics === undefined ? [] : [createHttpMember(identity, `http://${metrics}`, signal)],
    );
    const others = pickSeats(sources.others, round, maxSitesPerRound).map((seat) => createSiteMember(seat, signal));
    // The first member is compared with every other, so each validator here takes its turn at that.
    const turn = round % Math.max(1, own.length);
    const { verdict } = await compareChains([...own.slice(turn), ...own.slice(0, turn), ...others], [], anchors);
    if (verdict.kind === "forked") return { forkedAt: verdict.height };
    const countOf = (members: typeof own) => members.filter(({ name }) => verdict.holders.includes(name)).length;
    const { members, siteOf } = newest.set;
    const isShared = members.some(({ id }) => (siteOf[id] ?? site) !== site);
    if (isShared) return { compared: countOf(own) > 0 ? 1 + countOf(others) : 0 };
    return members.length > 1 ? { compared: countOf(own) } : {};
  }

  async function run(): Promise<void> {
    for (let round = 0; result.forkedAt === undefined; round++) {
      await sleep(clock, intervalMs, signal);
      if (signal.aborted) return;
      result = await check(round);
    }
  }
  const ended = run();

  return {
    follow(next) {
      sources = next;
    },
    result: () => result,
    close() {
      stop.abort();
      return ended;
    },
  };
}
