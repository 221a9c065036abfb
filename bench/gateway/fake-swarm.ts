/** Simulates the swarm behind a measured gateway, as a separate process that settles five blocks a second. */
import { startSwarm } from "../../gateway/testing/fake-swarm.ts";

const blockMs = 200;
const swarm = await startSwarm();
let settled = 0;
setInterval(() => {
  if (swarm.submissions.length === settled) return;
  settled = swarm.submissions.length;
  swarm.settle();
}, blockMs);
process.send?.(swarm.validators);
process.once("disconnect", () => process.exit());
