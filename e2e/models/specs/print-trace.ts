/** `print-trace.ts SEED` prints a simulated world's votes as JSON. It needs its own process for modelled signatures. */
import { runSeed } from "../../../validator/simulator/run-seed.ts";
import { buildTrace } from "./votes-to-tla-trace.ts";

// The model enumerates all subsets of the members.
await runSeed(Number(process.argv[2]), {
  without: ["aggregators"],
  onHistory: (history) => console.log(JSON.stringify(buildTrace(history))),
});
