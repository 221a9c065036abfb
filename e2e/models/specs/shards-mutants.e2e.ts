/** The model of linked chains must fail without each of its rules. */
import { defineModelChecks } from "./check-models.ts";

defineModelChecks(({ model, mutant }) => model === "Shards" && mutant !== undefined);
