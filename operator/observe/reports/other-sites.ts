/**
 * Follows the chain through other sites while no validator here does: before the site is admitted, and after it has
 * lost its seats. Their reports count only as far as the light client verifies them.
 */

import { ConnectError } from "@connectrpc/connect";
import type { LightClient, TrackedTransaction } from "../../../client/light-client.ts";
import { sanitizeText } from "../../../client/sanitize-text.ts";
import { readFinalHeader } from "../../../protocol/ledger/proofs/chain-report-verification.ts";
import { serverTrustOf } from "../../../protocol/ledger/state/membership/site.ts";
import type { Clock } from "../../kube/clock.ts";
import { remoteSeats } from "../../objects/seat-endpoints.ts";
import type { RemoteView } from "../../plan/observed-state-types.ts";
import type { Directory } from "../../sites/directory.ts";
import { type Connection, type Credentials, type RemoteCalls, remoteCalls } from "./connection.ts";
import { certifiedSets } from "./validator-set-for-planner.ts";

export interface RemoteSeat extends Pick<Connection, "chainReport" | "submitGovernance"> {
  readonly site: string;
}

/** The members of other sites, each accepted only under its own site's authority. */
export function seatsOfOthers(
  own: string,
  directory: Directory | undefined,
  credentials?: Credentials,
): readonly (RemoteSeat & RemoteCalls)[] {
  return remoteSeats(own, directory).map(({ rpc, site }) => ({
    site: site.name,
    ...remoteCalls(rpc, { tls: credentials, pinnedTo: serverTrustOf(site.profile) }),
  }));
}

export interface OtherSitesOptions {
  readonly clock: Clock;
  /** Name of this site. */
  readonly site: string;
  readonly roundEveryMs: number;
  readonly lightClient: () => LightClient | undefined;
  /** Whether a validator here follows the chain. */
  readonly isFollowed: () => boolean;
  readonly followed: () => readonly TrackedTransaction[];
  readonly onChange: () => void;
}

const maxSitesPerRound = 4;

export function createOtherSites(options: OtherSitesOptions) {
  const { clock, site, roundEveryMs, lightClient, isFollowed } = options;
  let seats: readonly RemoteSeat[] = [];
  let block: (NonNullable<RemoteView["block"]> & { readonly epoch: number }) | undefined;
  /** By site: the seat that was asked last, and its error. */
  const answers = new Map<string, { readonly seat: RemoteSeat; readonly error: string }>();
  const asking = new Set<string>();
  let rounds = 0;
  let cancel: (() => void) | undefined;
  const isNeeded = () => seats.length > 0 && !isFollowed();

  async function ask(seat: RemoteSeat, known: LightClient): Promise<void> {
    asking.add(seat.site);
    const proven = await fetchBlock(seat, known, options.followed());
    asking.delete(seat.site);
    const error = typeof proven === "string" ? proven : "";
    const isNewer = typeof proven !== "string" && proven.height > (block?.height ?? 0);
    const hasChanged = isNewer || answers.get(seat.site)?.error !== error;
    if (isNewer) block = proven;
    answers.set(seat.site, { seat, error });
    if (hasChanged && isNeeded()) options.onChange();
  }

  function round(): void {
    cancel = clock.after(roundEveryMs, round);
    const known = lightClient();
    if (!known || !isNeeded()) return answers.clear();
    // A site that stalls delays only its own answers.
    for (const seat of pickSeats(seats, rounds++, maxSitesPerRound)) if (!asking.has(seat.site)) void ask(seat, known);
  }

  return {
    /** An empty list ends the rounds. */
    setSeats(next: readonly RemoteSeat[]): void {
      seats = next;
      for (const name of answers.keys()) if (!next.some((seat) => seat.site === name)) answers.delete(name);
      if (next.length === 0) cancel?.();
      cancel = next.length === 0 ? undefined : (cancel ?? clock.after(roundEveryMs, round));
    },
    view(): RemoteView | undefined {
      const known = lightClient();
      if (!known || !isNeeded()) return undefined;
      const set = certifiedSets(known.newest, known, site).current;
      const errors = [...answers].flatMap(([name, { error }]) => (error === "" ? [] : `${name}: ${error}.`));
      const problem = errors.length < answers.size ? "" : errors.sort().slice(0, maxSitesPerRound).join(" ");
      return { set, block: block?.epoch === set.epoch ? block : undefined, problem };
    },
    /** The seats to submit transactions to; undefined if a validator here can take them, or no other answers. */
    recipients(): readonly RemoteSeat[] | undefined {
      const answering = [...answers.values()].flatMap(({ seat, error }) => (error === "" ? seat : []));
      return isNeeded() && answering.length > 0 ? answering : undefined;
    },
  };
}

/** Takes turns among the sites, and within each among its seats. */
export function pickSeats<Seat extends Pick<RemoteSeat, "site">>(
  seats: readonly Seat[],
  round: number,
  maxSites: number,
): readonly Seat[] {
  const sites = [...Map.groupBy(seats, ({ site }) => site).values()];
  const count = Math.min(maxSites, sites.length);
  return Array.from({ length: count }, (_, i) => round * count + i).flatMap((turn) => {
    const own = sites[turn % sites.length] ?? [];
    return own[Math.floor(turn / sites.length) % own.length] ?? [];
  });
}

/** Returns the block that the seat proves, or why it proves none. Never rejects. */
async function fetchBlock(seat: RemoteSeat, known: LightClient, followed: readonly TrackedTransaction[]) {
  try {
    const answer = await seat.chainReport(
      known.newest.config.epoch,
      followed.slice(0, 16).map(({ hash }) => hash),
    );
    // Without a source it has no say in renewing expired trust.
    const result = known.verifyReport(answer, followed);
    const read = readFinalHeader(answer.header, answer.finalization);
    if (result.kind === "refused") return result.reason;
    if (result.kind === "nothing" || read.kind === "refused")
      return "its report does not follow from the trust anchor; if that has expired, join again with a new invitation";
    const { height, time, epoch } = result.header;
    const signers = read.finalization.signers.flatMap((index) => result.trusted.set.members[index]?.id ?? []);
    return { height, time, epoch, signers };
  } catch (error) {
    return sanitizeText(ConnectError.from(error).rawMessage);
  }
}
