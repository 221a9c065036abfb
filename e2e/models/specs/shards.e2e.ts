/** The model of linked chains, which has the most worlds. */
import { defineModelChecks } from "./check-models.ts";

defineModelChecks((model) => model === "Shards");
