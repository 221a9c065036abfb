/**
 * Vitest setup: property tests draw the same inputs in every run, so that a failure is caused by the change under test.
 * `SEED` selects other inputs; `npm run verify` sets a new one each day.
 */
import * as fc from "fast-check";

export const seed = Number(process.env["SEED"] ?? 1);
if (!Number.isSafeInteger(seed)) throw new Error(`SEED must be an integer, not "${process.env["SEED"]}"`);
fc.configureGlobal({ seed });
