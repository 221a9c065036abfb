/**
 * Runs one attack in a child process. The parent selects the attack, is notified when it is in full effect, and stops
 * it.
 */
import { constants, setPriority } from "node:os";
import { attacks } from "./denial-of-service-attacks.ts";
import type { Target } from "./mtls-swarm-fixture.ts";

// Real attackers use their own hosts, so this one must not take CPU from the swarm.
setPriority(constants.priority.PRIORITY_LOW);
process.once("message", async ({ name, target }: { readonly name: string; readonly target: Target }) => {
  await attacks[name]?.(target);
  process.send?.("in place");
});
process.once("disconnect", () => process.exit());
