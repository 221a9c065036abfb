import { scenario } from "../../../testkit/scenario.ts";
import { simulate } from "../searches.ts";

scenario("simulator: mutants, slice 5", () => simulate("--mutants --slice 5/8"));
