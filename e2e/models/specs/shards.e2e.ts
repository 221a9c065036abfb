/** The model of linked chains, in each of its worlds. */
import { defineModelChecks } from "./check-models.ts";

defineModelChecks(({ model, mutant }) => model === "Shards" && !mutant);
