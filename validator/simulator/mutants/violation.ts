/** The result of a scenario whose code under test broke a promise, as opposed to an error of the scenario. */

/** Properties that scenarios check, in the words of docs/internals/consensus.md. */
export type Property =
  | "one proposal a view"
  | "one notarize a view"
  | "never nullify and finalize"
  | "agreement"
  | "durable before sent"
  | "acknowledged is kept"
  | "only a certificate causes quarantine"
  | "finality without execution"
  | "back-pressure"
  | "overload only slows"
  | "revocation"
  | "settles once"
  | "a rejection is final"
  | "no starvation"
  | "governance can act"
  | "no stale proposal"
  | "money arrives"
  | "no money is made"
  | "pays at home"
  | "reservation"
  | "newest order"
  | "no key ends the chain"
  | "each key has its own turn"
  | "liveness"
  | "the attack does no harm"
  | "no member fills another's slot"
  | "no single member is trusted"
  | "each member's batches are bounded"
  | "late votes cover"
  | "the root commits to receipts"
  | "an epoch ends for a change"
  | "equivocation is detected"
  | "the core asks for nothing forbidden"
  | "the signing guard enforces the rules"
  | "only old copies are retired"
  | "an old copy signs nothing";

/** A property does not hold. Any other exception is a bug of the scenario, or a mutant that breaks too much. */
export class Violation extends Error {
  readonly property: Property;
  constructor(property: Property, detail: string) {
    super(detail);
    this.name = "Violation";
    this.property = property;
  }
}

/** One directed world. It passes for every seed on the shipped source, and throws a `Violation` if a rule is broken. */
export interface Scenario {
  readonly name: string;
  readonly run: (seed: number) => Promise<void>;
}
