/**
 * Detects a stale signing record by asking members for this member's latest signatures. A volume restored from an old
 * copy does not know what its keys have signed since, and would contradict it. So a member signs nothing new until
 * members with a quorum's power, its own included, have replied. If its record proves stale, it never signs again
 * (docs/internals/double-sign-protection.md).
 */

import { verifyEd25519 } from "../../../lib/keys/ed25519.ts";
import { signedBytes } from "../../../protocol/codec/certificate.ts";
import { decodeSigned, encodeSigned } from "../../../protocol/codec/peer-requests.ts";
import type { State } from "../../../protocol/consensus/state.ts";
import type { Certificate, Input, SeatIndex, Verified, Vote } from "../../../protocol/consensus/types.ts";
import { powerOf } from "../../../protocol/consensus/voting-power.ts";
import { verifyBls } from "../../../protocol/crypto/bls.ts";
import { verifyCertificate } from "../../../protocol/crypto/quorum-certificate-verification.ts";
import { describeStatement, type Statement } from "../../signing/signing-record.ts";
import type { Store } from "../../storage/types.ts";
import type { DiskGuard } from "../disk-fault-guard.ts";
import type { Network, PeerName, Reply } from "../io-interfaces.ts";
import type { Limits } from "../limits.ts";
import type { DriverContext } from "../options.ts";
import type { VotingEligibility } from "./voting-eligibility.ts";

export interface StaleStateCheck {
  /** Starts asking. */
  start(): void;
  /** Called when a member's connection is up. */
  connected(seat: SeatIndex): void;
  /** Remembers the votes among the core's inputs, and returns every input unchanged. */
  recordVotes(input: Input): Input;
  certified(certificate: Verified<Certificate>): void;
  /** Returns what this member holds of the peer's signatures. */
  signedBy(peer: PeerName): Uint8Array;
  /** True if too few members have answered for a while. */
  readonly isOverdue: boolean;
  stop(): void;
}

export interface StaleStateCheckOptions
  extends Pick<DriverContext, "clock" | "signingGuard" | "keys" | "membership" | "state" | "onRetired" | "onFatal"> {
  readonly network: Pick<Network, "request">;
  readonly limits: Pick<Limits, "requestTimeoutMs">;
  readonly store: Pick<Store, "retire">;
  readonly guard: Pick<DiskGuard, "retry">;
  readonly voting: Pick<VotingEligibility, "confirmFreshState" | "disablePermanently">;
}

/** Interval at which members that did not answer are asked again, ms. */
const retryIntervalMs = 500;
/** Maximum requests in flight to one member. */
const maxInFlight = 4;
/** Number of rounds after which missing answers are reported. */
const overdueAfterRounds = 10;

export function createStaleStateCheck(options: StaleStateCheckOptions): StaleStateCheck {
  const { clock, network, signingGuard, keys, membership, state, store, guard, voting } = options;
  /** Newest vote received from each member, by seat id. */
  const newest = new Map<string, Vote>();
  /** Requests in flight to each member: a lost one must not hold up the next. */
  const inFlight = new Map<PeerName, number>();
  const answered = new Set<PeerName>();
  let rounds = 0;
  let passed = false;
  let ended = false;
  let cancel = () => {};

  /** Ends signing for good: the keys signed something that their record does not have. */
  function markStale(signed: Statement): void {
    if (ended) return;
    ended = true;
    cancel();
    signingGuard.close();
    const reason = `its keys have signed what it does not know, ${describeStatement(signed)}: it was put back from an old copy`;
    voting.disablePermanently(reason);
    retire(reason).catch(options.onFatal);
  }

  const retire = async (reason: string) => options.onRetired(await guard.retry(() => store.retire(reason)));

  /** Asks a member until it has answered once, even if enough others have. */
  async function queryPeer(peer: PeerName): Promise<void> {
    const open = inFlight.get(peer) ?? 0;
    if (ended || open >= maxInFlight || answered.has(peer)) return;
    inFlight.set(peer, open + 1);
    // No fixed timeout suits every link, so it grows with each round.
    const timeout = options.limits.requestTimeoutMs + 2 * rounds * retryIntervalMs;
    const reply = await network.request(peer, "fetch-signed", new Uint8Array(0), timeout);
    inFlight.set(peer, (inFlight.get(peer) ?? 1) - 1);
    if (processReply(reply)) answered.add(peer);
    checkQuorum();
  }

  /** Processes an answer. Returns false to ask again: there was none, or it names an epoch not begun here. */
  function processReply(reply: Reply): boolean {
    if (reply.kind === "failed") return false;
    const signed = decodeSigned(reply.bytes);
    let isComplete = true;
    for (const message of signed.kind === "ok" ? signed.value : []) {
      if (message.kind === "vote") checkVote(message.vote);
      if (message.kind !== "certificate") continue;
      if (message.certificate.epoch > keys().config.epoch) isComplete = false;
      const certificate = verifyCertificate(keys(), message.certificate);
      if (certificate) staleStateCheck.certified(certificate);
    }
    return isComplete;
  }

  /** Only a signature that verifies with this member's own key proves anything. */
  function checkVote(vote: Vote): void {
    const message = signedBytes(vote.kind, keys().config.chainId, vote);
    const isOwn = () =>
      verifyEd25519(signingGuard.keys.peer, message, vote.signature) ||
      verifyBls(signingGuard.keys.bls, message, vote.signature);
    if (signingGuard.lacks(vote) && isOwn()) markStale(vote);
  }

  function checkQuorum(): void {
    const { config, totals, self, others } = membership();
    const seats = others.filter(({ peer }) => answered.has(peer)).map(({ seat }) => seat);
    if (passed || ended || powerOf(config, self === undefined ? seats : [...seats, self]) < totals.quorum) return;
    passed = true;
    cancel();
    voting.confirmFreshState();
  }

  function queryAllPeers(): void {
    for (const { peer } of membership().others) void queryPeer(peer);
    rounds += 1;
    cancel = clock.after(retryIntervalMs, queryAllPeers);
    checkQuorum();
  }

  const staleStateCheck: StaleStateCheck = {
    start: queryAllPeers,
    connected(seat) {
      const peer = membership().peerOf(seat);
      if (peer !== undefined) void queryPeer(peer);
    },
    recordVotes(input) {
      const id = input.kind === "vote" ? membership().seats[input.from]?.member.id : undefined;
      if (input.kind !== "vote" || id === undefined) return input;
      const { vote } = input;
      const known = newest.get(id);
      const isNewer = !known || vote.epoch > known.epoch || (vote.epoch === known.epoch && vote.view >= known.view);
      if (isNewer) newest.set(id, vote);
      return input;
    },
    certified(certificate) {
      const { self } = membership();
      if (self !== undefined && certificate.signers.includes(self) && signingGuard.lacks(certificate))
        markStale(certificate);
    },
    signedBy(peer) {
      const seat = membership().seatOf(peer);
      if (seat === undefined) return encodeSigned([]);
      const vote = newest.get(membership().seats[seat]?.member.id ?? "");
      const certificate = newestSignedBy(state(), seat);
      return encodeSigned([
        ...(vote ? [{ kind: "vote", vote } as const] : []),
        ...(certificate ? [{ kind: "certificate", certificate } as const] : []),
      ]);
    },
    get isOverdue() {
      return !passed && rounds > overdueAfterRounds;
    },
    stop() {
      ended = true;
      cancel();
    },
  };
  return staleStateCheck;
}

/** Returns the newest certificate with the seat's signature. After a restart only certificates are left. */
function newestSignedBy({ rounds }: State, seat: SeatIndex): Certificate | undefined {
  let newest: Certificate | undefined;
  for (const { notarization, nullification, finalization } of rounds.values())
    for (const certificate of [notarization, nullification, finalization])
      if (certificate?.signers.includes(seat) && certificate.view >= (newest?.view ?? 0)) newest = certificate;
  return newest;
}
