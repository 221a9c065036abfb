/**
 * Runs every sequence of statements, final views and restarts on the signing guard's record, which must keep the rules.
 */
import { explore, twoEpochs, twoViews } from "../../../signing/testing/key-model.ts";
import { type Scenario, Violation } from "../violation.ts";

export const signingRecord: Scenario = {
  name: "signing-record",
  async run() {
    try {
      for (const events of [twoViews, twoEpochs]) explore(events);
    } catch (error) {
      throw new Violation(
        "the signing guard enforces the rules",
        error instanceof Error ? error.message : String(error),
      );
    }
  },
};
