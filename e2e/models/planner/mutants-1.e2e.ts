import { scenario } from "../../../testkit/scenario.ts";
import { explore } from "../searches.ts";

scenario("planner: mutants, slice 1", () => explore("--mutants --slice 1/3"));
