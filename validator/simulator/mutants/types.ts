/** A mutant: a patch that breaks one rule, with the scenario that must detect it. */
import type { Edit } from "../../../lib/testing/source-text-patch.ts";
import type { Property } from "./violation.ts";

export interface Mutant {
  readonly name: string;
  /** The broken rule, and how it is broken. A rule of docs/internals/consensus.md is cited first, by number or section. */
  readonly breaks: string;
  readonly edits: readonly Edit[];
  /** Name from `scenarios/all.ts`. `seeds`: maximum number of seeds that it may need. */
  readonly scenario: string;
  readonly seeds: number;
  /** Properties that the scenario must then find violated. Nothing else counts. */
  readonly violates: readonly Property[];
}
