/** A feature of the product that a world may use. Each is drawn on its own, so any two meet in some worlds. */
import type { Action } from "../../../protocol/ledger/state/governance/action.ts";
import type { Dice } from "../dice.ts";
import { grantedActions } from "../run-history-types.ts";
import type { Scenario } from "../scenario.ts";
import type { HostileWorld } from "../world.ts";

export interface Feature {
  /** As in `--with`. */
  readonly name: string;
  /** Share of the seeds that draw it. */
  readonly probability: number;
  /** Names a feature that no chain has together with this one. That one stays, unless this one is forced. */
  readonly excludes?: string;
  /** Returns what it needs of the scenario. */
  shape?(scenario: Scenario, dice: Dice): Partial<Scenario>;
  /** Returns its part in one run. */
  create(dice: Dice): Workload;
}

type Step = (world: HostileWorld) => void | Promise<void>;

/** The steps are in the order of a run. After a restore they all run again, in the new chain's world. */
export interface Workload {
  /** Runs first, until the chain takes payments. */
  readonly open?: Step;
  /** Runs before the first fault. */
  readonly prepare?: Step;
  /** Runs in each round, when any member may be down. `round` is unique in the run. */
  round?(world: HostileWorld, round: number): void | Promise<void>;
  /** Runs once the world has healed. `playRound` runs one more round of all features. */
  finish?(world: HostileWorld, playRound: () => Promise<void>): void | Promise<void>;
  /** Runs last, and may lose members for good. Governance must still be able to act afterwards. */
  readonly finale?: Step;
  /** Returns whether the chain shows that the feature was used. Only then has it met the others. */
  tookEffect(world: HostileWorld): boolean;
  /** Names what has happened in this run, of the things that it leaves to chance. A search counts the worlds for each. */
  readonly happened?: ReadonlySet<string>;
  /** Ends the chain, and returns the world of the one that continues it; undefined if there is none. */
  successor?(world: HostileWorld): Promise<HostileWorld | undefined>;
}

export const wasGranted = ({ recorder }: HostileWorld, kind: Action["kind"]): boolean =>
  grantedActions(recorder.facts).some(({ action }) => action.kind === kind);

/** Returns whether a settled block gave some record such a receipt code. */
export const hasReceipt = ({ recorder }: HostileWorld, matches: (code: number) => boolean): boolean =>
  recorder.facts.some((fact) => fact.kind === "settled" && fact.messages.some(({ codes }) => codes.some(matches)));
