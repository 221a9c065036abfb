import { scenario } from "../../../testkit/scenario.ts";
import { sized } from "../../../testkit/size.ts";
import { firstSeed, simulate } from "../searches.ts";

scenario("simulator: no plan of the adversary delays a payment beyond the bound", () =>
  simulate(`--adversary --from ${firstSeed} --minutes ${sized({ usual: 2, long: 60 })}`),
);
