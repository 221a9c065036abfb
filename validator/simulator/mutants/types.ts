/** A mutant: a patch that breaks one rule, with the scenario or the test that must detect it. */
import type { Edit } from "../../../lib/testing/source-text-patch.ts";
import type { Property } from "./violation.ts";

interface Mutation {
  readonly name: string;
  /** The broken rule, and how it is broken. A rule of docs/internals/consensus.md is cited first, by number or section. */
  readonly breaks: string;
  readonly edits: readonly Edit[];
}

export interface ScenarioMutant extends Mutation {
  /** Name from `scenarios/all.ts`. `seeds`: maximum number of seeds that it may need. */
  readonly scenario: string;
  readonly seeds: number;
  /** Properties that the scenario must then find violated. Nothing else counts. */
  readonly violates: readonly Property[];
}

export interface TestMutant extends Mutation {
  /** A Vitest file, from the repository's root, and a part of the title as it is written there. */
  readonly test: { readonly file: string; readonly title: string };
  /** Part of the error with which a test of that title must fail. Default: `AssertionError`, so no crash or timeout. */
  readonly failsWith?: string;
}

export type Mutant = ScenarioMutant | TestMutant;

/** The outcome of a mutant or a control, as one line of the report. */
export interface Row {
  readonly passed: boolean;
  readonly text: string;
}
