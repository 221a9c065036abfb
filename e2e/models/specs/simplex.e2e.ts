/** The model of votes, which has the most states. */
import { defineModelChecks } from "./check-models.ts";

defineModelChecks(({ model }) => model === "Simplex");
