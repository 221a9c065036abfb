import { scenario } from "../../../testkit/scenario.ts";
import { simulate } from "../searches.ts";

scenario("simulator: mutants, slice 2", () => simulate("--mutants --slice 2/8"));
