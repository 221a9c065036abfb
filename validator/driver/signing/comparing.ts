/**
 * Finds members that send different things to different peers. Every member remembers for a while what others signed,
 * and passes on what does not fit the view: a vote or proposal for another block than the known one, and anything that
 * a certificate's signer cannot also have signed. A member that received the opposite can then prove the equivocation.
 */
import { bytesEqual } from "../../../protocol/codec/bytes.ts";
import { encodeGossip } from "../../../protocol/codec/peer.ts";
import { Contradiction } from "../../../protocol/consensus/certificates.ts";
import { leader } from "../../../protocol/consensus/leader.ts";
import { earlyViews, lateViews, type State } from "../../../protocol/consensus/state.ts";
import type {
  Certificate,
  Digest,
  EpochConfig,
  Proposal,
  SeatIndex,
  Statement,
  Vote,
} from "../../../protocol/consensus/types.ts";
import type { MemberKeys } from "../../../protocol/crypto/bls.ts";
import { verifyStatement } from "../../../protocol/crypto/proposals.ts";
import { areContradictory, statementOfProposal } from "../../../protocol/ledger/evidence.ts";
import type { Clock, Network, PeerName } from "../ports.ts";

/** Two statements of one member, both genuine, that the rules never allow together. */
export interface Equivocation {
  /** The epoch in which both were signed. */
  readonly config: EpochConfig;
  readonly first: Statement;
  readonly second: Statement;
}

export interface ComparingOptions {
  readonly clock: Pick<Clock, "after">;
  readonly network: Pick<Network, "broadcast">;
  readonly keys: () => MemberKeys;
  readonly state: () => State;
  /** Returns whether no more evidence against the seat is needed. */
  readonly isAccused: (config: EpochConfig, seat: SeatIndex) => boolean;
  readonly charge: (equivocation: Equivocation) => void;
  readonly penalize: (peer: PeerName, reason: string) => void;
}

export interface Comparing {
  /** Takes a message received from its signer. A proposal's signature has been checked. */
  heard(from: PeerName, said: Vote | Proposal): void;
  /** Takes a statement passed on by any peer, of any epoch. */
  told(from: PeerName, statement: Statement): void;
  certified(certificate: Certificate): void;
  /**
   * Ends the process after an error of the core. If certificates contradict each other, everything received about their
   * views is first passed on and compared, so that it can be proven who signed both.
   */
  lastWord(error: unknown, end: (error: unknown) => void): void;
}

/** Everything known about one view. */
interface Scene {
  readonly keys: MemberKeys;
  said: readonly Statement[];
  /** The certified block; before there is one, the first block that the leader proposed. */
  block: Digest | undefined;
  /** Whether a quorum signed for the block. */
  isCertified: boolean;
  /** Statements already passed on. */
  readonly told: Set<Statement>;
}

/** Number of views remembered: this epoch's, and the last ones of the epoch before. */
const remembered = 2 * (lateViews + earlyViews);
/** Time that a process still compares statements after a contradiction, before it ends, ms. */
const lastWordMs = 1_000;
/**
 * Limit on passing on nullify votes in views with a certified block: `most` for each signer in `views` views. Honest
 * slow members send such votes too.
 */
const nullifies = { most: 4, views: 64 };

export function createComparing({
  clock,
  network,
  keys,
  state,
  isAccused,
  charge,
  penalize,
}: ComparingOptions): Comparing {
  const scenes = new Map<string, Scene>();
  const toldNullifies = new Map<string, number>();

  /** Returns undefined for views out of reach, so that no peer pushes out statements by naming many views. */
  function sceneOf({ epoch, view }: Pick<Statement, "epoch" | "view">): Scene | undefined {
    const name = `${epoch} ${view}`;
    const known = scenes.get(name);
    if (known) return known;
    const { view: now, finalized, config } = state();
    if (epoch !== config.epoch || epoch !== keys().config.epoch) return undefined;
    if (view > now + earlyViews || view < finalized.view - lateViews) return undefined;
    const scene: Scene = { keys: keys(), said: [], block: undefined, isCertified: false, told: new Set() };
    scenes.set(name, scene);
    for (const [oldest] of scenes) {
      if (scenes.size <= remembered) break;
      scenes.delete(oldest);
    }
    return scene;
  }

  /**
   * Remembers the statement, unless the member's own are already known: of those that contradict each other or say the
   * same, one is kept. Signatures are checked only when there are two, so that a forged one hides no genuine one.
   * `from`: its signer, or the peer that passed it on (`isTold`).
   */
  function take(scene: Scene, statement: Statement, from: PeerName, isTold: boolean): void {
    const { kind, block, signer, signature } = statement;
    if (isAccused(scene.keys.config, signer)) return;
    const isSame = (other: Statement) => other.kind === kind && other.block === block;
    const known = scene.said.find(
      (other) => other.signer === signer && (isSame(other) || areContradictory(other, statement)),
    );
    if (known) {
      if (isSame(known) && bytesEqual(known.signature, signature)) return;
      if (!verifyStatement(scene.keys, statement)) return penalize(from, "what it says that a member signed is forged");
      if (verifyStatement(scene.keys, known)) {
        if (!isSame(known)) return charge({ config: scene.keys.config, first: known, second: statement });
        // Honest members' signatures of the same bytes are equal. A liar can make any number, each to be passed on.
        return isTold ? undefined : penalize(from, "one statement with two signatures");
      }
    }
    scene.said = [...scene.said.filter((other) => other !== known), statement];
    if (isTold) scene.told.add(statement);
    else tellIfOdd(scene, statement);
  }

  /**
   * Passes on a statement about another block than the known one, because its leader or signer may have signed two, and
   * a nullify vote in a view with a certified block, because its signer may have told others to finalize it.
   */
  function tellIfOdd(scene: Scene, statement: Statement): void {
    if (statement.kind === "nullify") {
      if (scene.isCertified && !scene.told.has(statement) && mayTellNullify(toldNullifies, statement))
        tell(scene, statement);
      return;
    }
    if (scene.block === undefined || statement.block === scene.block) return;
    tell(scene, statement);
    for (const other of scene.said) if (other.kind === "proposal") tell(scene, other);
  }

  function tell(scene: Scene, statement: Statement): void {
    if (state().self === undefined || scene.told.has(statement)) return;
    if (isAccused(scene.keys.config, statement.signer)) return;
    scene.told.add(statement);
    // The signer may have sent a bad signature, and a peer that passed it on would look like the liar.
    if (verifyStatement(scene.keys, statement)) network.broadcast(encodeGossip({ kind: "heard", statement }));
  }

  return {
    heard(from, said) {
      const statement = "kind" in said ? said : statementOfProposal(said);
      const scene = sceneOf(statement);
      if (!scene) return;
      const { kind, view, signer } = statement;
      if (kind === "proposal" && signer === leader(scene.keys.config, view)) scene.block ??= statement.block;
      take(scene, statement, from, false);
    },
    told(from, statement) {
      // Statements about other views are ignored, because there is nothing to compare them with.
      const scene = scenes.get(`${statement.epoch} ${statement.view}`);
      if (scene?.keys.config.members[statement.signer]) take(scene, statement, from, true);
    },
    certified(certificate) {
      const { kind, block, signers } = certificate;
      const scene = sceneOf(certificate);
      if (!scene) return;
      if (kind !== "nullify") {
        scene.block = block;
        scene.isCertified = true;
      }
      for (const statement of scene.said) {
        const certain =
          signers.includes(statement.signer) && areContradictory(statement, { ...statement, kind, block });
        if (certain) tell(scene, statement);
        else tellIfOdd(scene, statement);
      }
    },
    lastWord(error, end) {
      if (!(error instanceof Contradiction)) return end(error);
      for (const scene of error.certificates.map(sceneOf))
        for (const statement of scene?.said ?? []) if (scene) tell(scene, statement);
      clock.after(lastWordMs, () => end(error));
    },
  };
}

/** Returns whether one more nullify vote may be passed on, and counts it in `told`, by signer and views. */
function mayTellNullify(told: Map<string, number>, { epoch, view, signer }: Statement): boolean {
  const name = `${epoch} ${signer} ${Math.floor(view / nullifies.views)}`;
  const before = told.get(name) ?? 0;
  if (told.size > 1_024) told.clear();
  told.set(name, before + 1);
  return before < nullifies.most;
}
