import { scenario } from "../../../testkit/scenario.ts";
import { explore } from "../searches.ts";

scenario("planner: mutants, slice 3", () => explore("--mutants --slice 3/3"));
