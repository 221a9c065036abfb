/** Types of the tables of invalid specs. */

/** Values by dotted path in the object; a number is a position in a list. */
export type Edits = Readonly<Record<string, unknown>>;

export interface InvalidSpec {
  readonly name: string;
  /** Differences from the quickstart's manifest; `undefined` removes a field. */
  readonly set: Edits;
  /** When present, the object itself is valid, but not as a change of one with these edits. */
  readonly before?: Edits;
  /** `schema`, the default: refused at admission. `planner`: admitted, and reported as a condition. */
  readonly layer?: "schema" | "planner";
  /** Dotted path, such as `spec.regions.0.name`; an API server writes `spec.regions[0].name`. */
  readonly field: string;
  readonly message: string;
  /** Part of the API server's own message, where it checks the type or the bounds itself. */
  readonly server?: string;
}
