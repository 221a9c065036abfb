/** The seat type of the devnet's views. */

/** A place in the validator set. */
export interface Seat {
  /** Unique in the swarm, e.g. `quickstart-eu-west-0`. */
  readonly name: string;
  /** Generation of the key pair that holds the seat, after which its process and volume are named. */
  readonly identity: string;
  readonly region: string;
  /** Voting power in the current set; 0 for a seat that is joining. */
  readonly power: number;
  readonly zones: readonly string[];
}
