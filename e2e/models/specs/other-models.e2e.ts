/** Every model except that of votes. */
import { defineModelChecks } from "./check-models.ts";

defineModelChecks((model) => model !== "Simplex");
