import { scenario } from "../../../testkit/scenario.ts";
import { simulate } from "../searches.ts";

scenario("simulator: mutants, slice 6", () => simulate("--mutants --slice 6/8"));
