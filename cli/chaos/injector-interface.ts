/** The interface through which an experiment injects faults. Implemented for the devnet and for a cluster. */
import type { Experiment } from "./experiment/parser.ts";
import type { Fault } from "./experiment/steps.ts";

export interface FaultInjector {
  /** Name for the report. */
  readonly name: string;
  /** Returns one message for each part of the experiment that cannot be injected. */
  readonly validate: (experiment: Experiment) => Promise<readonly string[]>;
  /** Resolves when the fault is active. On failure, rejects and leaves nothing of the fault behind. */
  readonly inject: (fault: Fault, signal: AbortSignal) => Promise<InjectedFault>;
}

export interface InjectedFault {
  /** The injected fault and its pods. */
  readonly description: string;
  /** Removes the fault. */
  readonly end: () => Promise<void>;
}
