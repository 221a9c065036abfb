import { scenario } from "../../../testkit/scenario.ts";
import { sized } from "../../../testkit/size.ts";
import { firstSeed, simulate } from "../searches.ts";

scenario("simulator: small swarms", () => simulate(`--from ${firstSeed} --seeds ${sized({ usual: 50, long: 200 })}`));
