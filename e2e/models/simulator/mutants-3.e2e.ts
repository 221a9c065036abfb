import { scenario } from "../../../testkit/scenario.ts";
import { simulate } from "../searches.ts";

scenario("simulator: mutants, slice 3", () => simulate("--mutants --slice 3/8"));
