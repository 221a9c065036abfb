import { scenario } from "../../../testkit/scenario.ts";
import { explore, firstSeed } from "../searches.ts";

scenario("planner: reachable states", () => explore(`--seed ${firstSeed}`));
