/**
 * Runs one attack in a child process. The parent selects the attack, is notified when it is in full effect, asks which
 * of its steps are missing, and stops it.
 */
import { constants, setPriority } from "node:os";
import { missingSteps } from "./attack-steps.ts";
import { attacks } from "./denial-of-service-attacks.ts";
import type { Target } from "./target.ts";

// Real attackers use their own hosts, so this one must not take CPU from the swarm.
setPriority(constants.priority.PRIORITY_LOW);
process.once("message", async ({ name, target }: { readonly name: string; readonly target: Target }) => {
  await attacks[name]?.(target);
  process.on("message", () => process.send?.(missingSteps()));
  process.send?.("in place");
});
process.once("disconnect", () => process.exit());
