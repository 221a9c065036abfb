/** The driver's options, and the context that its components share. */
import type { CooperativeScheduler } from "../../lib/async/cooperative-scheduler.ts";
import type { State } from "../../protocol/consensus/state.ts";
import type { Parameters, SeatIndex } from "../../protocol/consensus/types.ts";
import type { Signers } from "../../protocol/crypto/quorum-certificate-verification.ts";
import type { TrustedSet } from "../../protocol/ledger/proofs/validator-set-handover.ts";
import type { createSigningGuard, SigningGuard } from "../signing/double-sign-guard.ts";
import type { StorageFault } from "../storage/storage-errors.ts";
import type { Store } from "../storage/types.ts";
import type { AuditLogger } from "./audit-logger.ts";
import type { ChainPosition } from "./chain/chain-position.ts";
import type { Chain } from "./chain/open-ledger.ts";
import type { CoreLoop } from "./core-loop.ts";
import type { Clock, Network, PeerName } from "./io-interfaces.ts";
import type { Limits } from "./limits.ts";
import type { Observer } from "./service-interfaces.ts";

export interface DriverOptions {
  readonly clock: Clock;
  readonly network: Network;
  readonly store: Store;
  readonly chain: Chain;
  readonly signers: Signers;
  /**
   * Creates the double-sign protection that every signature must pass (docs/internals/double-sign-protection.md);
   * absent: the real one.
   */
  readonly createSigningGuard?: typeof createSigningGuard;
  /** Lets a test stand between the driver's components and the core. */
  readonly wrapContext?: ((context: DriverContext) => DriverContext) | undefined;
  /** The network's name of an ed25519 public key (hexadecimal). */
  readonly peerName: (peerKey: string) => PeerName;
  /** Returns the configured addresses of a seat or learner. The driver adds those that its site has published. */
  readonly addressesOf: (id: string) => readonly string[];
  readonly limits?: Partial<Limits>;
  /** Local parameters (docs/reference/parameters.md) that override the chain's on this validator. */
  readonly parameters?: Partial<Parameters>;
  /** Protocol version to try beside the one in force while this process has no vote. */
  readonly rehearseProtocol?: number | undefined;
  /** Whether to execute the reference payments while the chain has learners. Simulated validators need not. */
  readonly runsReference?: boolean | undefined;
  /** Returns this many secret random bytes. The simulator derives them from its seed. */
  readonly random: (bytes: number) => Uint8Array;
  readonly observe: Observer;
  /** Called on a contradiction that takes more than F faulty power, or on a bug. The process must end. */
  readonly onFatal: (error: unknown) => void;
  /** Called when the record on disk is of a later epoch. The caller must end this driver and start a new one. */
  readonly onMoved: () => void;
  /**
   * Called when the volume was restored from an old copy and is marked as such. Its keys sign nothing any more, and the
   * caller must end the driver.
   */
  readonly onRetired: (fault: StorageFault) => void;
}

export interface DriverContext extends Omit<DriverOptions, "signers" | "createSigningGuard" | "limits">, ChainPosition {
  readonly limits: Limits;
  /**
   * Present if this process's own validator set is no longer trusted. The process then only fetches a checkpoint that
   * follows from this set, and restarts from it.
   */
  readonly joinAnchor: TrustedSet | undefined;
  /** True if this process can execute no block: it has a `joinAnchor`, or lacks the state of a restored chain. */
  readonly needsCheckpoint: boolean;
  /** Only the signing guard has the keys. */
  readonly signingGuard: SigningGuard;
  readonly auditLogger: AuditLogger;
  readonly runCooperatively: CooperativeScheduler;
  /** Returns the core's state. Throws before the core runs. */
  readonly state: () => State;
  readonly feed: CoreLoop["feed"];
  readonly slowdown: CoreLoop["slowdown"];
  readonly replaceCore: (state: State) => void;
  /**
   * Penalizes a member for a protocol violation. After awaiting a reply, use `penalizePeer`: the epoch may have ended
   * meanwhile, and the seat index may now be another member's.
   */
  readonly penalize: (seat: SeatIndex, reason: string) => void;
  readonly penalizePeer: (peer: PeerName, reason: string) => void;
}
