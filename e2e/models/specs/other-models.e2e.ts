/** Every model except those of votes and of shards. */
import { defineModelChecks } from "./check-models.ts";

defineModelChecks(({ model }) => model !== "Simplex" && model !== "Shards");
