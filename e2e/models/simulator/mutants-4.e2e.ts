import { scenario } from "../../../testkit/scenario.ts";
import { simulate } from "../searches.ts";

scenario("simulator: mutants, slice 4", () => simulate("--mutants --slice 4/8"));
