import { scenario } from "../../../testkit/scenario.ts";
import { explore } from "../searches.ts";

scenario("planner: mutants, slice 2", () => explore("--mutants --slice 2/3"));
